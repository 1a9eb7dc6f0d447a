/**
 * @file
 * @brief The replicated state machine (FSM), which is the member's database.
 *
 * The database is loaded from the snapshot, and committed entries are then applied to it. On the leader it
 * accepts writes before they are committed. Those writes cannot be rolled back, so a former leader whose
 * writes are not committed reloads its data.
 */
#ifndef BLITZDB_SERVER_FSM_H
#define BLITZDB_SERVER_FSM_H

#include "raft/consensus/member_state.h"

/** Ends the member's role epoch as leader, if it has one, and makes the database read-only. */
void bzs_fsm_step_down(struct bzs_member *member);
/** Begins a role epoch as leader. Every entry of the log must have been applied. */
void bzs_fsm_lead(struct bzs_member *member);
/** Drops the data and starts loading the snapshot. */
void bzs_fsm_reload(struct bzs_member *member);
/** Loads a chunk of the snapshot, or applies a bounded number of entries. Returns true if work remains. */
bool bzs_fsm_advance(struct bzs_member *member);
/** Cancels the snapshot that is being written from this database. */
void bzs_fsm_cancel_snapshot(struct bzs_member *member);
/** Returns true if a follower has applied so much of the committed log that it could lead at once. */
bool bzs_fsm_is_ready(const struct bzs_member *member);

#endif
