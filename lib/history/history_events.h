/**
 * @file
 * @brief Lists the events of a history that destroyed data, and finds the range of points that can be
 * restored.
 */
#ifndef BZD_HISTORY_EVENTS_H
#define BZD_HISTORY_EVENTS_H

#include "history/walk.h"

/** Does the work of blitzdb_history_list(). The reason for a failure is in `walk->error`. */
blitzdb_status bzd_history_events_list(struct bzd_walk *walk, blitzdb_history_point *first_out,
                                       blitzdb_history_point *last_out);

#endif
