/**
 * @file
 * @brief Turns the changes of the leader's database into entries of the Raft log.
 */
#ifndef BLITZDB_SERVER_PROPOSE_H
#define BLITZDB_SERVER_PROPOSE_H

#include "raft/consensus/member_state.h"

/** Returns true if the member could propose an entry now. */
bool bzs_propose_is_possible(const struct bzs_member *member);
/**
 * Appends the database's new changes to the log, which sends them to the followers. The chunks of a large
 * frame (batch of changes) are copied as ::BZS_WORK_DATA, and appended by a later call.
 */
void bzs_propose(struct bzs_member *member);

#endif
