/**
 * @file
 * @brief The member's database: loaded from the image, kept up with what is agreed on, and open to writes
 *        during a reign.
 *
 * Changes cannot be taken back. Whoever has made some that the others do not agree on loads its data anew.
 */
#ifndef BLITZDB_SERVER_FSM_H
#define BLITZDB_SERVER_FSM_H

#include "consensus/member_state.h"

/** Ends the reign as leader, if there is one. */
void bzs_fsm_step_down(struct bzs_member *member);
/** Begins one; all entries are applied. */
void bzs_fsm_lead(struct bzs_member *member);
/** Drops the data, and begins to load the image. */
void bzs_fsm_reload(struct bzs_member *member);
/** Loads or applies a bounded piece; true if more is to be done at once. */
bool bzs_fsm_advance(struct bzs_member *member);
/** Has the draft given up. */
void bzs_fsm_cancel_snapshot(struct bzs_member *member);
/** Whether a follower is so close behind that it could lead at once. */
bool bzs_fsm_is_ready(const struct bzs_member *member);

#endif
