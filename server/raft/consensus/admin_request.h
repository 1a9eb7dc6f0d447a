/**
 * @file
 * @brief Carries out an operator's request in stages: adding a member, removing one, or transferring
 * leadership.
 */
#ifndef BLITZDB_SERVER_ADMIN_REQUEST_H
#define BLITZDB_SERVER_ADMIN_REQUEST_H

#include "raft/consensus/member_state.h"

/** Advances the current request, if there is one, and reports its result when it is complete. */
void bzs_admin_request_advance(struct bzs_member *member, bool is_heartbeat);

#endif
