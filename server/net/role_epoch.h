/**
 * @file
 * @brief What becomes of the sessions of a loop when its member's reign (consensus/raft_status.h) has ended.
 *
 * Who is blocked asks again, and so is sent to the leader. The connection ends for who has a command under
 * way in another thread, and for who listens to what only a leader tells.
 */
#ifndef BLITZDB_SERVER_ROLE_EPOCH_H
#define BLITZDB_SERVER_ROLE_EPOCH_H

#include "net/loop.h"

/** Goes over to the member's present reign. No reply is held any more. */
void bzs_role_epoch_renew(struct bzs_loop *loop);

/** If slots have gone: ends all watches, and sends on who waits for their keys or listens to their channels.
 */
void bzs_role_epoch_follow_slots(struct bzs_loop *loop);

#endif
