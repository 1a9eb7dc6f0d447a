/**
 * @file
 * @brief The file calls of a pending snapshot. They run as ::BZS_WORK_SNAPSHOT.
 */
#ifndef BLITZDB_SERVER_SNAPSHOT_WORK_H
#define BLITZDB_SERVER_SNAPSHOT_WORK_H

#include "raft/consensus/member_state.h"

/** Does the work of the current stage of `member->pending`, and leaves its result there. */
void bzs_snapshot_work(struct bzs_member *member);

#endif
