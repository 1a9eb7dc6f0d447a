/**
 * @file
 * @brief Produces a member's next Raft snapshot, by writing its own data or by fetching the leader's
 * snapshot.
 *
 * This is log compaction and InstallSnapshot (thesis, section 5.1). In the thesis the leader pushes the
 * chunks. Here InstallSnapshot only announces the snapshot, and the follower requests one chunk at a time.
 * libraft is told about a snapshot only when it is complete.
 */
#ifndef BLITZDB_SERVER_PENDING_SNAPSHOT_H
#define BLITZDB_SERVER_PENDING_SNAPSHOT_H

#include "raft/consensus/member_state.h"

/** Does a bounded amount of snapshot work. Returns true if more can be done at once. */
bool bzs_pending_snapshot_advance(struct bzs_member *member);
/** Does the slow part of the work, on the second thread. */
void bzs_pending_snapshot_work(struct bzs_member *member);
/** Handles InstallSnapshot: starts or continues fetching a snapshot whose last entry this log lacks. */
void bzs_pending_snapshot_receive_install(struct bzs_member *member, const struct bzs_raft_message *install);
/** Stores a fetched chunk. After the last chunk, the snapshot replaces the log and the data. */
void bzs_pending_snapshot_receive_chunk(struct bzs_member *member, const struct bzs_raft_message *chunk);
/** On the leader: replies to a request for a chunk of its snapshot. */
void bzs_pending_snapshot_send_chunk(struct bzs_member *member, const struct bzs_raft_message *fetch);

#endif
