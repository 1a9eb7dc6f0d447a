/**
 * @file
 * @brief Rebuilds the data as of a point in a history, and writes it as a new database.
 */
#ifndef BZD_RESTORE_H
#define BZD_RESTORE_H

#include "history/walk.h"

/** Does the work of blitzdb_history_restore(). The reason for a failure is in `walk->error`. */
blitzdb_status bzd_restore(struct bzd_walk *walk, const char *out_dir, blitzdb_history_point *point);

#endif
