/**
 * @file
 * @brief How a member comes by its next image: writes it from its own data, or fetches the leader's.
 *
 * libraft only hears of images that are complete. One travels beside it, a piece for each request.
 */
#ifndef BLITZDB_SERVER_PENDING_SNAPSHOT_H
#define BLITZDB_SERVER_PENDING_SNAPSHOT_H

#include "consensus/member_state.h"

/** Does a bounded piece of what is due; true if more is to be done at once. */
bool bzs_pending_snapshot_advance(struct bzs_member *member);
/** Does the part that takes long, in another thread. */
void bzs_pending_snapshot_work(struct bzs_member *member);
/** Begins or goes on to fetch an image, whose last entry the journal lacks. */
void bzs_pending_snapshot_receive_install(struct bzs_member *member, const struct bzs_raft_message *install);
/** Takes a piece of it; with the last one it replaces journal and data. */
void bzs_pending_snapshot_receive_chunk(struct bzs_member *member, const struct bzs_raft_message *chunk);
/** Answers a request for a piece of the own image. */
void bzs_pending_snapshot_send_chunk(struct bzs_member *member, const struct bzs_raft_message *fetch);

#endif
