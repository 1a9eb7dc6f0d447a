/**
 * @file
 * @brief Periodic maintenance, and the background thread that does it if the options ask for one.
 *
 * Maintenance syncs the log at intervals, runs the sweep and takes snapshots. A round of it runs about every
 * tenth of a second, either in that thread or in the program's calls of blitzdb_pump().
 */
#ifndef BZD_UPKEEP_H
#define BZD_UPKEEP_H

#include "write/core.h"

/** Does one bounded round of all work that is due; see blitzdb_pump(). */
blitzdb_status bzd_upkeep_pump(struct bzd_core *core, uint32_t *next_ms_out);

/** Starts the background thread. */
blitzdb_status bzd_upkeep_start(struct bzd_core *core);
/** Stops the background thread if it is running. */
void bzd_upkeep_stop(struct bzd_core *core);

#endif
