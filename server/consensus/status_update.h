/**
 * @file
 * @brief Brings the standing up to date: agreement, lease and view.
 */
#ifndef BLITZDB_SERVER_STATUS_UPDATE_H
#define BLITZDB_SERVER_STATUS_UPDATE_H

#include "consensus/member_state.h"

/** Does it, and tells the host of what has changed. */
void bzs_status_update(struct bzs_member *member);

#endif
