/**
 * @file
 * @brief The database calls that may wait for shard locks or take a long time. They run as ::BZS_WORK_DATA.
 */
#ifndef BLITZDB_SERVER_FSM_WORK_H
#define BLITZDB_SERVER_FSM_WORK_H

#include "raft/consensus/member_state.h"

/** Performs the task in `member->fsm_work`, and leaves its result there. */
void bzs_fsm_work(struct bzs_member *member);

#endif
