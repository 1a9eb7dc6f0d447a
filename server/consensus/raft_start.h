/**
 * @file
 * @brief From the files of a member to libraft's first step.
 */
#ifndef BLITZDB_SERVER_RAFT_START_H
#define BLITZDB_SERVER_RAFT_START_H

#include "consensus/member_state.h"

/** Starts libraft, or starts it anew, with ballot, image and journal. */
bool bzs_raft_start(struct bzs_member *member);
/** The same as the only member of a new group. */
bool bzs_raft_bootstrap(struct bzs_member *member);

#endif
