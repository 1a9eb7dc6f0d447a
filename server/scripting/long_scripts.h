/**
 * @file
 * @brief Remembers which scripts are long, so that they can start in the job pool.
 *
 * A script that turns out to be long on a worker is rolled back and runs again in the job pool. To avoid that
 * waste, a script whose last two runs were long starts in the job pool, until one of its runs is short.
 *
 * If such a script has also written and been restarted by a conflict, its calls probably conflict with each
 * other. Its calls with the same first key then get a conflict key (session/shared/offloaded_scripts.h).
 *
 * The history is a small table that all threads use without a lock. A collision or a race costs only time.
 */
#ifndef BLITZDB_SERVER_LONG_SCRIPTS_H
#define BLITZDB_SERVER_LONG_SCRIPTS_H

#include "session/dispatch/execution.h"

/** Returns the hash of a script's digest or a function's name, which the other functions need. */
uint64_t bzs_long_scripts_hash(const char *name);

/**
 * Moves a script that has just begun to the job pool if it is expected to be long. If this returns true, the
 * handler must return at once.
 */
bool bzs_long_scripts_offload(const struct bzs_call *call, struct bzs_execution *execution,
                              uint64_t name_hash);

/** Records whether the run that has just ended was long, and whether it followed a conflict. */
void bzs_long_scripts_note(const struct bzs_call *call, const struct bzs_execution *execution,
                           uint64_t name_hash);

#endif
