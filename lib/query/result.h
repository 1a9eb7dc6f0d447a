/**
 * @file
 * @brief The rows of an answer on their way to the callback: kept until their order is known, then shown.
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
    const struct bzd_grouping *grouping; /**< NULL: the subject of a row is an entry, not a group */
    struct bzd_top_n kept;
    uint64_t emitted; /**< rows, those of the offset included */
    uint64_t end;     /**< of the rows that are wanted */
    blitzdb_datum *data;
    size_t capacity; /**< of `data` */
};

/** Of zeroed memory. False: the query has failed. */
bool bzd_result_init(struct bzd_result *result, struct bzd_execution *execution, blitzdb_row_fn fn,
                     void *user);

/* False from these three: no more rows are wanted, or the query has failed. */
bool bzd_result_emit(struct bzd_result *result, const void *subject);
bool bzd_result_keep(struct bzd_result *result, const void *subject);
bool bzd_result_emit_kept(struct bzd_result *result);
/** As bzd_result_emit() for some keys of a bunch, if rows have nothing else. */
bool bzd_result_emit_keys(struct bzd_result *result, struct bzd_key_batch *batch, uint64_t keys);

#endif
