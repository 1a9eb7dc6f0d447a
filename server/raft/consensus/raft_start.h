/**
 * @file
 * @brief Starts libraft from the files of a member.
 */
#ifndef BLITZDB_SERVER_RAFT_START_H
#define BLITZDB_SERVER_RAFT_START_H

#include "raft/consensus/member_state.h"

/** Starts or restarts libraft with the hard state, the snapshot and the log. Returns false on failure. */
bool bzs_raft_start(struct bzs_member *member);
/** Starts libraft with this member as the only voter of a new group (thesis, section 4.4). */
bool bzs_raft_bootstrap(struct bzs_member *member);

#endif
