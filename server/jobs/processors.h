/**
 * @file
 * @brief Counts the processors that this process may use, which is the meaning of `threads 0`, and chooses
 * the number of shards for the threads.
 *
 * The count is the minimum of the online processors, the processors in the affinity mask (taskset, cpusets),
 * and the CPU quota of the cgroups, which is how a container is limited to "1.5 processors".
 */
#ifndef BLITZDB_SERVER_PROCESSORS_H
#define BLITZDB_SERVER_PROCESSORS_H

#include "settings/config.h"

/**
 * Returns the count, which is at least 1. A fractional quota is rounded up. `root` is the directory that
 * contains /proc and /sys, and is "" except in tests.
 */
unsigned bzs_processors(const char *root);

/** Returns the number of threads that run commands. It is `threads`, or the processor count if that is 0. */
unsigned bzs_thread_count(const struct bzs_config *config);

/**
 * Returns the number of shards for the database of a server with this many threads. More shards make it rarer
 * that a command waits for the lock of another. Fewer shards speed up the commands that lock or read all of
 * them, such as SWAPDB, SORT with patterns, and INFO.
 */
unsigned bzs_shards_for_threads(unsigned threads);

#endif
