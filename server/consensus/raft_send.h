/**
 * @file
 * @brief Makes letters of libraft's messages.
 */
#ifndef BLITZDB_SERVER_RAFT_SEND_H
#define BLITZDB_SERVER_RAFT_SEND_H

#include "consensus/member_state.h"

/** Sends one. */
void bzs_raft_send(struct bzs_member *member, const struct raft_message *rpc);
/** Tells the followers what the leader knows of all members. */
void bzs_raft_send_peer_status(struct bzs_member *member);

#endif
