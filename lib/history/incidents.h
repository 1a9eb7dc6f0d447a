/**
 * @file
 * @brief Lists the events of a history that destroyed data, and finds the range of points that can be
 * restored.
 */
#ifndef BZD_INCIDENTS_H
#define BZD_INCIDENTS_H

#include "history/walk.h"

/** Does the work of blitzdb_history_list(). The reason for a failure is in `walk->error`. */
blitzdb_status bzd_incidents_list(struct bzd_walk *walk, blitzdb_history_point *first_out,
                                  blitzdb_history_point *last_out);

#endif
