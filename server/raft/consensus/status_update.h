/**
 * @file
 * @brief Updates the shared Raft status (raft_status.h): the committed position, the lease and the view of
 * the group.
 */
#ifndef BLITZDB_SERVER_STATUS_UPDATE_H
#define BLITZDB_SERVER_STATUS_UPDATE_H

#include "raft/consensus/member_state.h"

/** Updates the status, and notifies the host if something has changed. */
void bzs_status_update(struct bzs_member *member);

#endif
