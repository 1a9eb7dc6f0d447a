/**
 * @file
 * @brief Makes letters of libraft's messages.
 */
#ifndef BLITZDB_SERVER_OUTBOX_H
#define BLITZDB_SERVER_OUTBOX_H

#include "consensus/state.h"

/** Sends one. */
void bzs_outbox_send(struct bzs_member *member, const struct raft_message *message);
/** Tells the followers what the leader knows of all members. */
void bzs_outbox_send_news(struct bzs_member *member);

#endif
