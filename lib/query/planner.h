/**
 * @file
 * @brief The query planner. It validates a filter and builds the query plan, which says where in the index
 * the candidate keys are.
 *
 * The candidates of a predicate (a *test*) are a range of its field's tree. An AND uses the candidates of its
 * cheapest part, and an OR uses those of all parts. The trees give exact counts by rank, so the planner needs
 * no statistics.
 */
#ifndef BZD_PLANNER_H
#define BZD_PLANNER_H

#include "query/field_distance.h"

/** As a cost, this means that no tree helps. As a count, it means that the keys must be examined. */
#define BZD_UNKNOWN UINT64_MAX

struct bzd_plan {
    const blitzdb_filter *filter;
    const struct bzd_plan *parent;
    uint64_t cost;  /**< the number of candidates */
    uint64_t count; /**< the number of matching keys */
    bool repeats;   /**< a key may be a candidate more than once */
    /* These members describe a predicate. */
    bool is_exact; /**< every candidate matches */
    const struct bzd_field *field;
    const struct bzd_field_distance *measure;
    double radius;
    uint64_t low, high;        /**< the range of codes that a matching key can have */
    struct bzd_pair_run first; /**< the run of pairs that begins with the first candidate */
    /* These members describe AND, OR and NOT. */
    struct bzd_plan *parts;
    size_t part_count;
    const struct bzd_plan *cheapest;
};

/** Returns true if every key that has this field has exactly one pair for it. */
static inline bool bzd_has_one_pair(const struct bzd_field *field) {
    return field->is_sorted && field->is.kind != BLITZDB_FIELD_TEXT &&
           (field->is.kind != BLITZDB_FIELD_WORD || field->is.separator == 0);
}

/** Plans the filter of the query. Returns NULL if the query has failed. */
const struct bzd_plan *bzd_plan_create(struct bzd_execution *execution);

/** Returns those of `keys` that match the plan. */
uint64_t bzd_plan_select(const struct bzd_plan *plan, struct bzd_key_batch *batch, uint64_t keys);
/** Returns those candidates of `test` that match it, and that match the other parts of every AND above it. */
uint64_t bzd_plan_recheck(const struct bzd_plan *test, struct bzd_key_batch *batch, uint64_t keys);

#endif
