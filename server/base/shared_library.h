/**
 * @file
 * @brief Libraries that are loaded when they are needed: each takes more memory than an idle server.
 */
#ifndef BLITZDB_SERVER_SHARED_LIBRARY_H
#define BLITZDB_SERVER_SHARED_LIBRARY_H

#include <stdbool.h>

/** Room for what the loader of the system says. */
enum { BZS_LOADER_TROUBLE_SIZE = 256 };

/**
 * Loads a library for good.
 *
 * @param file         as for dlopen(3)
 * @param names        of its symbols, each ended by a zero, and an empty one behind them
 * @param table_out    a structure with a pointer for each of them
 * @param trouble_out  why it failed; untouched if it did not
 */
bool bzs_shared_library_load(const char *file, const char *names, void *table_out,
                             char trouble_out[BZS_LOADER_TROUBLE_SIZE]);

#endif
