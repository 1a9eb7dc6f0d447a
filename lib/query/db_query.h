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

#endif
