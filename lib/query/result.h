/**
 * @file
 * @brief The result of a query. It buffers rows until their order is known, and then passes them to the
 * callback.
 */
#ifndef BZD_RESULT_H
#define BZD_RESULT_H

#include "query/grouping.h"
#include "query/top_n.h"

struct bzd_result {
    struct bzd_execution *execution;
    blitzdb_row_fn fn;
    void *user;
    struct bzd_columns columns;
    const struct bzd_grouping *grouping; /**< if NULL, rows are made from entries, otherwise from groups */
    struct bzd_top_n kept;
    uint64_t emitted; /**< the number of rows so far, including those skipped by the offset */
    uint64_t end;     /**< offset plus limit: the number of rows after which the query ends */
    blitzdb_datum *data;
    size_t capacity; /**< the capacity of `data` */
};

/** Initializes a zeroed result. Returns false if the query has failed. */
bool bzd_result_init(struct bzd_result *result, struct bzd_execution *execution, blitzdb_row_fn fn,
                     void *user);

/* bzd_result_emit() passes a row to the callback, bzd_result_keep() buffers a row, and bzd_result_emit_kept()
 * emits the buffered rows in sorted order. All three return false if no more rows are wanted, or if the query
 * has failed. */
bool bzd_result_emit(struct bzd_result *result, const void *subject);
bool bzd_result_keep(struct bzd_result *result, const void *subject);
bool bzd_result_emit_kept(struct bzd_result *result);
/** A faster bzd_result_emit() for `keys` of a batch, if the rows contain only the key. */
bool bzd_result_emit_keys(struct bzd_result *result, struct bzd_key_batch *batch, uint64_t keys);

#endif
