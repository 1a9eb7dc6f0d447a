/**
 * @file
 * @brief Handles the sessions of an event loop when the member's role epoch (raft/consensus/raft_status.h)
 * has ended.
 *
 * The command of a blocked client is dispatched again, which redirects it to the leader. A connection is
 * closed if its command is running on another thread, or if it listens to key events or invalidations, which
 * only a leader sends. Forwarded clients are closed too.
 *
 * A former leader also closes the clients that have written through it, because an ordinary client looks for
 * the new leader only when it reconnects. A busy client is closed a second later, so that a cluster client
 * can follow its redirection first.
 */
#ifndef BLITZDB_SERVER_ROLE_EPOCH_H
#define BLITZDB_SERVER_ROLE_EPOCH_H

#include "net/loop.h"

/** Moves the loop to the member's current role epoch. The loop must not hold any replies. */
void bzs_role_epoch_renew(struct bzs_loop *loop);

/**
 * Reacts to slots that the group has lost. All watches are invalidated, clients that are blocked on keys of
 * those slots are redirected, and subscribers of their shard channels are disconnected.
 */
void bzs_role_epoch_follow_slots(struct bzs_loop *loop);

/** Closes all subscribers if this member has been removed from its group, because no message would reach
 * them. */
void bzs_role_epoch_follow_removal(struct bzs_loop *loop);

/** Closes the remaining clients that wrote to this former leader, once their grace period is over. */
void bzs_role_epoch_close_writers(struct bzs_loop *loop);

#endif
