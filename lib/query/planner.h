/**
 * @file
 * @brief A filter that was checked and planned: each part knows where the trees have its candidates.
 *
 * Those of a test are a span of its field's tree, of an AND those of its cheapest part, of an OR those of all
 * parts. Ranks tell their number exactly, so there are no statistics.
 */
#ifndef BZD_PLANNER_H
#define BZD_PLANNER_H

#include "query/field_distance.h"

/** As a cost: no tree helps. As a count: the keys have to be looked at. */
#define BZD_UNKNOWN UINT64_MAX

struct bzd_plan {
    const blitzdb_filter *filter;
    const struct bzd_plan *parent;
    uint64_t cost;  /**< candidates */
    uint64_t count; /**< keys that pass */
    bool repeats;   /**< a key may be a candidate more than once */
    /* of a test */
    bool is_exact; /**< every candidate passes */
    const struct bzd_field *field;
    const struct bzd_field_distance *measure;
    double radius;
    uint64_t low, high;        /**< a key that passes has one of these codes */
    struct bzd_pair_run first; /**< begins with the first candidate */
    /* of AND, OR and NOT */
    struct bzd_plan *parts;
    size_t part_count;
    const struct bzd_plan *cheapest;
};

/** Whether a key that has this field has exactly one pair for it. */
static inline bool bzd_has_one_pair(const struct bzd_field *field) {
    return field->is_sorted && field->is.kind != BLITZDB_FIELD_TEXT &&
           (field->is.kind != BLITZDB_FIELD_WORD || field->is.separator == 0);
}

/** That of the query; NULL: it has failed. */
const struct bzd_plan *bzd_plan_create(struct bzd_execution *execution);

/** Those of some keys that pass. */
uint64_t bzd_plan_select(const struct bzd_plan *plan, struct bzd_key_batch *batch, uint64_t keys);
/** Those candidates of a test that pass it and all that it is a part of. */
uint64_t bzd_plan_recheck(const struct bzd_plan *test, struct bzd_key_batch *batch, uint64_t keys);

#endif
