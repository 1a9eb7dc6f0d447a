/**
 * @file
 * @brief Produces a member's next Raft snapshot from its own data, which is log compaction (thesis, section
 * 5.1). A fetched snapshot (snapshot_fetch.h) shares the last stages.
 *
 * Each stage that touches the file runs as ::BZS_WORK_SNAPSHOT (snapshot_work.h). libraft is told about a
 * snapshot only when it is published.
 */
#ifndef BLITZDB_SERVER_PENDING_SNAPSHOT_H
#define BLITZDB_SERVER_PENDING_SNAPSHOT_H

#include "raft/consensus/member_state.h"

/**
 * How many heartbeat intervals the leader waits for a follower that is fetching a snapshot or catching up.
 */
enum { BZS_CATCH_UP_HEARTBEATS = 4 * BZS_ELECTION_HEARTBEATS };

/** Handles the end of the work on a snapshot that is not being fetched, and begins the next stage. */
void bzs_pending_snapshot_advance(struct bzs_member *member);
/** Begins the work of a stage. */
void bzs_pending_snapshot_begin_work(struct bzs_member *member, enum bzs_pending_snapshot_stage stage);
/**
 * Returns the errno for which an unfinished snapshot must be discarded, or 0. That includes ENOSPC while the
 * log has no room, because discarding the snapshot frees disk space for the log.
 */
int bzs_pending_snapshot_error(const struct bzs_member *member);
/**
 * Returns true if `error` is 0. Otherwise it discards the pending snapshot and postpones the next one. No
 * work on it may be running.
 */
bool bzs_pending_snapshot_check(struct bzs_member *member, int error);
/**
 * Makes the member use the snapshot that has just been published on disk. Returns false if publishing has
 * failed, or if running work still uses the old snapshot.
 */
bool bzs_pending_snapshot_adopt(struct bzs_member *member);
/** On the leader: replies to a request for a chunk of its snapshot. */
void bzs_pending_snapshot_send_chunk(struct bzs_member *member, const struct bzs_raft_message *fetch);

#endif
