/**
 * @file
 * @brief Runs a query from its checks to its last row.
 */
#ifndef BZD_DB_QUERY_H
#define BZD_DB_QUERY_H

#include "query/execution.h"

/** Works like blitzdb_query_execute(), with an `execution` that the caller owns and `fn` may therefore use.
 */
blitzdb_status bzd_query_execute(struct bzd_execution *execution, blitzdb *db, const blitzdb_query *query,
                                 blitzdb_row_fn fn, void *user);

/** Copies a caller's query, which may be of an earlier release, and clears its error. Returns INVALID if its
 * size is unknown. The `error` of the copy can be used even then. */
blitzdb_status bzd_query_copy(const blitzdb_query *given, blitzdb_query *query_out);

#endif
