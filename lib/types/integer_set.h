/**
 * @file
 * @brief The members of a small set of integers, in an array.
 *
 * Set operations on such an array need neither the text nor the hash of a member.
 */
#ifndef BZD_INTEGER_SET_H
#define BZD_INTEGER_SET_H

#include "pages/intset.h"

struct bzd_integer_set {
    unsigned count;
    bool is_sorted; /**< The numbers are known to be ascending and distinct. */
    int64_t numbers[BZD_INTSET_MAX];
};

/** Makes an empty set. An initializer would clear the whole array. */
static inline void bzd_integer_set_init(struct bzd_integer_set *set) {
    set->count = 0;
    set->is_sorted = true;
}

/**
 * Appends the members of a set in the order of their ranks. Returns false if they do not fit or, without
 * `skips_others`, if a member is not an integer. The array may then have some of them.
 */
bool bzd_integer_set_append(struct bzd_integer_set *set, const struct bzd_tree *tree, bool skips_others);
/** Sorts the integers and removes the duplicates. */
void bzd_integer_set_sort(struct bzd_integer_set *set);
/**
 * Keeps the integers that another set has too or, without `keeps_common`, those that it lacks. It
 * keeps at most `limit` of them, unless that is 0.
 */
void bzd_integer_set_filter(struct bzd_integer_set *set, const struct bzd_tree *other, bool keeps_common,
                            uint64_t limit);
/**
 * Returns true if a new set with this many integers should be an intset. `is_compact_out` then receives
 * whether it is compact.
 */
bool bzd_integer_set_suits_intset(const struct bzd_heap *heap, size_t count, bool *is_compact_out);

#endif
