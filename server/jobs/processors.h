/**
 * @file
 * @brief How many processors this process may use: what `threads 0` stands for.
 *
 * The least of three: the processors that are switched on, those the process is bound to (taskset, cpusets),
 * and the time that its control groups grant it, which is how containers are limited to "1.5 processors".
 */
#ifndef BLITZDB_SERVER_PROCESSORS_H
#define BLITZDB_SERVER_PROCESSORS_H

/** Counts them, at least one; a part of a processor counts as one. `root` is where /proc and /sys are looked
 * for:
 * "" but in tests. */
unsigned bzs_processors(const char *root);

#endif
