/**
 * @file
 * @brief The reducers, which turn the values of a group into one value.
 */
#ifndef BZD_REDUCER_H
#define BZD_REDUCER_H

#include "expression/operand.h"
#include "query/lookup_table.h"

/** What the reducers of one GROUP stage share. The caller sets `execution`, and zeroes the rest. */
struct bzd_reducers {
    struct bzd_execution *execution;
    struct bzd_lookup_table distinct; /**< the values that each COUNT_DISTINCT and TOLIST has seen */
    uint64_t random;
};

/** The state of one term in one group. It starts zeroed. */
struct bzd_reducer {
    uint64_t count;
    double number;  /**< the sum, the minimum or the maximum; for STDDEV, the mean */
    double squares; /**< the sum of the squared deviations from the mean */
    /**
     * For QUANTILE, this is the array of codes, and for a list it is the array of values. For FIRST_VALUE or
     * a group key, it is a saved row.
     */
    blitzdb_bytes buffer;
};

/** Adds the value of a row. The caller checks the status of the execution. */
void bzd_reducer_add(struct bzd_reducer *reducer, struct bzd_reducers *all, const blitzdb_step_term *term,
                     const blitzdb_datum *value, const blitzdb_datum *by);

blitzdb_datum bzd_reducer_result(const struct bzd_reducer *reducer, struct bzd_execution *execution,
                                 const blitzdb_step_term *term);

/**
 * Mixes a value into a hash, keyed with the database's secret. The value must not be a list. The result is
 * not 0.
 */
uint64_t bzd_reducer_hash(const struct bzd_execution *execution, uint64_t hash, const blitzdb_datum *value);

#endif
