/**
 * @file
 * @brief The replicated state machine (FSM), which is the member's database.
 *
 * The database is loaded from the snapshot, and committed entries are then applied to it. On the leader it
 * accepts writes before they are committed. Those writes cannot be rolled back, so a former leader whose
 * writes are not committed reloads its data.
 *
 * Every call that takes shard locks runs as ::BZS_WORK_DATA (fsm_work.h). That work runs on another thread.
 * So the data can be ahead of `fsm.applied`, and the database becomes writable or read-only some time after
 * the member's role has changed.
 */
#ifndef BLITZDB_SERVER_FSM_H
#define BLITZDB_SERVER_FSM_H

#include "raft/consensus/member_state.h"

/**
 * Ends the member's role epoch (raft_status.h) as leader, if it has one. The database becomes read-only soon
 * after.
 */
void bzs_fsm_step_down(struct bzs_member *member);
/**
 * Starts making the database writable, unless other ::BZS_WORK_DATA is running. A role epoch as leader begins
 * when that has finished. Every entry of the log must have been applied.
 */
void bzs_fsm_lead(struct bzs_member *member);
/** Starts dropping the data and loading the snapshot. No ::BZS_WORK_DATA may be running. */
void bzs_fsm_reload(struct bzs_member *member);
/**
 * Begins to copy the next chunk of the leader's changes. `fsm.has_proposal` is set when the copy is complete.
 */
void bzs_fsm_copy_proposal(struct bzs_member *member);
/**
 * Starts freeing the database's frame buffers if no large frame has been handled for an election timeout. The
 * member must have nothing to propose or apply, and no ::BZS_WORK_DATA may be running.
 */
void bzs_fsm_trim_if_due(struct bzs_member *member);
/** Handles the end of ::BZS_WORK_DATA. */
void bzs_fsm_collect(struct bzs_member *member);
/** Begins the next work that the database needs. Returns the latest time at which it must be called again. */
int64_t bzs_fsm_advance(struct bzs_member *member);
/** Cancels the snapshot that is being written from this database. */
void bzs_fsm_cancel_snapshot(struct bzs_member *member);
/** Returns true if a follower has applied so much of the committed log that it could lead at once. */
bool bzs_fsm_is_ready(const struct bzs_member *member);
/**
 * Returns true while the member fetches or loads a snapshot, or has many entries to apply before it can serve
 * reads. The short pause after a step-down does not count, because clients refresh their topology just then.
 */
bool bzs_fsm_is_syncing(const struct bzs_member *member);
/** Returns true if so many committed entries wait to be applied that the leader should send no more. */
bool bzs_fsm_is_overloaded(const struct bzs_member *member);

#endif
