/**
 * @file
 * @brief From a range, as callers say it, to the ranks that it means in a collection, and their elements.
 */
#ifndef BZD_RANK_RANGE_H
#define BZD_RANK_RANGE_H

#include "types/value.h"

/** Ranks count the elements that have not expired. */
struct bzd_rank_range {
    uint64_t rank; /**< the lowest */
    uint64_t count;
    bool backwards;
    uint64_t expired; /**< elements of the collection that have no rank */
    int64_t now_ms;   /**< by when */
};

/** Checks a caller's range, which may be NULL, and completes it. INVALID. */
blitzdb_status bzd_range_read(const blitzdb_range *given, blitzdb_range *range_out);

/** The elements before an index, or up to it; one below 0 counts from the end. */
uint64_t bzd_rank_of_index(int64_t index, bool is_behind, uint64_t length);

/** WRONG_TYPE: the collection has no such order. `now_ms` is 0 if no element expires. */
blitzdb_status bzd_rank_range_find(const struct bzd_value *value, const blitzdb_range *range, int64_t now_ms,
                                   struct bzd_rank_range *ranks_out);

/** Shows its elements until `see` returns something else than 0, and returns that. */
int bzd_rank_range_show(const struct bzd_value *value, const struct bzd_rank_range *ranks,
                        blitzdb_element_fn see, void *user);

#endif
