/**
 * @file
 * @brief Brings the standing up to date: agreement, lease and view.
 */
#ifndef BLITZDB_SERVER_SHOWING_H
#define BLITZDB_SERVER_SHOWING_H

#include "consensus/state.h"

/** Does it, and tells the host of what has changed. */
void bzs_showing_update(struct bzs_member *member);

#endif
