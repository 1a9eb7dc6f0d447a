/**
 * @file
 * @brief Runs a query, from validating it to emitting its last row.
 */
#ifndef BZD_DB_QUERY_H
#define BZD_DB_QUERY_H

#include "query/execution.h"

/** Works like blitzdb_query_execute(), but the caller supplies `execution`, so that `fn` can use it. */
blitzdb_status bzd_query_execute(struct bzd_execution *execution, blitzdb *db, const blitzdb_query *query,
                                 blitzdb_row_fn fn, void *user);

/*
 * bzd_query_begin() and bzd_query_run() are the two parts of bzd_query_execute(). They are for a caller that
 * needs to see the index before it fills in the rest of the query. If bzd_query_begin() returns BLITZDB_OK,
 * the caller must call bzd_execution_end().
 */
blitzdb_status bzd_query_begin(struct bzd_execution *execution, blitzdb *db, const blitzdb_query *query);
void bzd_query_run(struct bzd_execution *execution, blitzdb_row_fn fn, void *user);

/**
 * Copies a caller's query, which may have the layout of an earlier release, and clears its error. Returns
 * INVALID if its `struct_size` is unknown. The `error` of the copy can be used even then.
 */
blitzdb_status bzd_query_copy(const blitzdb_query *given, blitzdb_query *query_out);

#endif
