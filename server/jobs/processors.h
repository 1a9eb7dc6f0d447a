/**
 * @file
 * @brief Counts the processors that this process may use, which is the meaning of `threads 0`.
 *
 * The count is the minimum of the online processors, the processors in the affinity mask (taskset, cpusets),
 * and the CPU quota of the cgroups, which is how a container is limited to "1.5 processors".
 */
#ifndef BLITZDB_SERVER_PROCESSORS_H
#define BLITZDB_SERVER_PROCESSORS_H

/**
 * Returns the count, which is at least 1. A fractional quota is rounded up. `root` is the directory that
 * contains /proc and /sys, and is "" except in tests.
 */
unsigned bzs_processors(const char *root);

#endif
