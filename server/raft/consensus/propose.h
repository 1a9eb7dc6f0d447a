/**
 * @file
 * @brief Turns the changes of the leader's database into entries of the Raft log.
 *
 * On a local network, only one frame (one batch of database changes) is uncommitted at a time. The writes
 * that arrive meanwhile are batched into the next frame and share its syncs. With distant followers they
 * would wait for two round trips, so the leader then pipelines several frames (thesis, section 10.2.2).
 *
 * A large change is logged in pieces, and other writes must wait until the earlier pieces are committed. So a
 * window limits the total size of the uncommitted pieces. The window grows only as far as is needed to use
 * the bandwidth of a link with a long round-trip time.
 */
#ifndef BLITZDB_SERVER_PROPOSE_H
#define BLITZDB_SERVER_PROPOSE_H

#include "raft/consensus/member_state.h"

/** Sets `pipeline_ms` and `round_trip_ms`. Proposals are pipelined only if a round trip to a quorum takes
 * longer than a sync. */
void bzs_propose_choose_interval(struct bzs_member *member);
/** Returns when the pause after a pipelined proposal ends, or INT64_MAX if there is no pause. */
int64_t bzs_propose_due_ms(const struct bzs_member *member);
/** Returns true if the member could propose an entry now. */
bool bzs_propose_is_possible(const struct bzs_member *member);
/**
 * Appends the database's new changes to the log, which sends them to the followers. The chunks of a large
 * frame (batch of changes) are copied as ::BZS_WORK_DATA, and appended by a later call.
 */
void bzs_propose(struct bzs_member *member);

#endif
