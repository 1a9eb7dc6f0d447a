/**
 * @file
 * @brief InstallSnapshot on a follower (thesis, section 5.1).
 *
 * In the thesis the leader pushes the chunks. Here InstallSnapshot only announces the snapshot, and the
 * follower requests the chunks itself. It keeps several requests in flight, so that a distant leader can send
 * without pauses.
 */
#ifndef BLITZDB_SERVER_SNAPSHOT_FETCH_H
#define BLITZDB_SERVER_SNAPSHOT_FETCH_H

#include "raft/consensus/member_state.h"

/** Handles InstallSnapshot: starts or continues fetching a snapshot whose last entry this log lacks. */
void bzs_snapshot_fetch_receive_install(struct bzs_member *member, const struct bzs_raft_message *install);
/** Keeps a fetched chunk until it can be stored. */
void bzs_snapshot_fetch_receive_chunk(struct bzs_member *member, const struct bzs_raft_message *chunk);
/**
 * Stores chunks and requests more. After the last one, the snapshot replaces the log and the data. Returns
 * false if no snapshot is being fetched.
 */
bool bzs_snapshot_fetch_advance(struct bzs_member *member);

#endif
