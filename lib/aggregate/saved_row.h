/**
 * @file
 * @brief Copies values, with their strings and lists, so that they outlive the current row.
 */
#ifndef BZD_SAVED_ROW_H
#define BZD_SAVED_ROW_H

#include "query/execution.h"

/**
 * Copies the values to the start of a buffer, followed by their strings and lists. `*buffer` must be zeroed
 * before its first use, and is replaced only if it is too small. Returns the copy, or NULL if the query has
 * failed.
 */
const blitzdb_datum *bzd_saved_row_store(blitzdb_bytes *buffer, struct bzd_execution *execution,
                                         const blitzdb_datum *values, size_t count);

#endif
