/**
 * @file
 * @brief Computes unions, intersections and differences of sets and sorted sets, for blitzdb_combine().
 *
 * The members of the result are collected in an array, which is then bulk loaded, or is left to the caller if
 * there is no target. A stored result that is close to one large source is instead made by editing a copy of
 * that source. Small sets of integers are combined as arrays of numbers.
 */
#ifndef BZD_COMBINATION_H
#define BZD_COMBINATION_H

#include <blitzdb/value.h>

#include "collections/members.h"

struct bzd_combined_source {
    const struct bzd_value *value;
    double weight;
    size_t index;
    int64_t order; /**< the sort key: the number of members, negated for a difference */
};

struct bzd_combination {
    blitzdb_combine_options options;
    blitzdb_element_fn see;
    void *user;
    blitzdb_outcome *outcome_out;
    size_t count;
    const blitzdb_key *keys;
    struct bzd_combined_source *sources;
    const struct bzd_combined_source *walked;
    size_t skipped; /**< the search for the current member skips this many sources */
    struct bzd_value *result;
    struct bzd_members members; /**< the members that are to be added to `result` */
    size_t candidate_mark;      /**< See sift_in_table(). */
    uint64_t length;
    uint64_t visits, visits_max; /**< See try_to_reach_limit(). */
    struct bzd_buffer delta;     /**< See bzd_derive(). */
};

static inline bool bzd_value_has_scores(const struct bzd_value *value) {
    return (value->type->parts & BZD_PART_SCORE) != 0;
}

/**
 * Builds `result` from the `sources`, which it reorders. If there is no target, it only sets `length`, and
 * collects the `members` if there is a callback.
 */
blitzdb_status bzd_combination_compute(struct bzd_combination *job);

#endif
