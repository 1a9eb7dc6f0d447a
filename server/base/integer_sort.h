/**
 * @file
 * @brief Sorts integers without allocating memory. For a hundred numbers, qsort() takes several times as
 * long.
 */
#ifndef BLITZDB_SERVER_INTEGER_SORT_H
#define BLITZDB_SERVER_INTEGER_SORT_H

#include <stddef.h>
#include <stdint.h>

/** Sorts numbers in ascending order. */
void bzs_sort_integers(int64_t numbers[], size_t count);

#endif
