/**
 * @file
 * @brief Converts libraft's outgoing messages to our own (raft_message.h) and sends them.
 */
#ifndef BLITZDB_SERVER_RAFT_SEND_H
#define BLITZDB_SERVER_RAFT_SEND_H

#include "raft/consensus/member_state.h"

/** Sends one message that libraft has produced. A vote is held until the hard state is synced. */
void bzs_raft_send(struct bzs_member *member, const struct raft_message *rpc);
/** Sends the held votes of the current term, if the hard state is synced. */
void bzs_raft_send_held_votes(struct bzs_member *member);
/**
 * On the leader: tells every follower each member's position and the time since that member was last heard.
 */
void bzs_raft_send_peer_status(struct bzs_member *member);

#endif
