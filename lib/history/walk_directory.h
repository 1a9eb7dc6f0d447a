/**
 * @file
 * @brief Reads the history in a database directory, which another process may be writing.
 */
#ifndef BZD_WALK_DIRECTORY_H
#define BZD_WALK_DIRECTORY_H

#include "history/walk.h"

/**
 * Finds the bases and the time marks of `walk->dir`. It skips any snapshot whose end position cannot be read.
 */
blitzdb_status bzd_walk_directory_open(struct bzd_walk *walk);

#endif
