/**
 * @file
 * @brief Converts a caller's range to a range of ranks in a collection, and reads the elements in it.
 */
#ifndef BZD_RANK_RANGE_H
#define BZD_RANK_RANGE_H

#include "types/value.h"

/** A range of ranks. Ranks count only the elements that have not expired. */
struct bzd_rank_range {
    uint64_t rank; /**< the lowest rank */
    uint64_t count;
    bool backwards;
    uint64_t expired; /**< the expired elements of the collection, which have no rank */
    int64_t now_ms;   /**< the time against which expiries are checked */
};

/** Checks a caller's range, which may be NULL, and fills in the defaults. It may return INVALID. */
blitzdb_status bzd_range_read(const blitzdb_range *given, blitzdb_range *range_out);

/**
 * Returns the number of elements before an index, or up to and including it if `is_behind`. A negative index
 * counts from the end.
 */
uint64_t bzd_rank_of_index(int64_t index, bool is_behind, uint64_t length);

/**
 * Finds the ranks of a range. Returns WRONG_TYPE if the collection has no such order. `now_ms` is 0 if no
 * element has an expiry.
 */
blitzdb_status bzd_rank_range_find(const struct bzd_value *value, const blitzdb_range *range, int64_t now_ms,
                                   struct bzd_rank_range *ranks_out);

/** Passes the elements of a range to `see` until it returns a value other than 0, and returns that value. */
int bzd_rank_range_show(const struct bzd_value *value, const struct bzd_rank_range *ranks,
                        blitzdb_element_fn see, void *user);

#endif
