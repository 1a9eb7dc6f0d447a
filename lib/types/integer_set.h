/**
 * @file
 * @brief The members of a small set of integers, in an array.
 *
 * Set operations on such an array need neither the text nor the hash of a member.
 */
#ifndef BZD_INTEGER_SET_H
#define BZD_INTEGER_SET_H

#include "pages/intset.h"

/** The array has room for the union of any two intsets. */
enum { BZD_INTEGER_SET_MAX = 2 * BZD_INTSET_MAX };

struct bzd_integer_set {
    unsigned count;
    unsigned small_count; /**< the number of added intsets that were much smaller than the array */
    bool is_sorted;       /**< The numbers are known to be ascending and distinct. */
    int64_t numbers[BZD_INTEGER_SET_MAX];
};

/** Makes an empty set. An initializer would clear the whole array. */
static inline void bzd_integer_set_init(struct bzd_integer_set *set) {
    set->count = 0;
    set->small_count = 0;
    set->is_sorted = true;
}

/**
 * Adds the members of a set. An intset is usually merged with the array, and any other set is appended in the
 * order of its ranks. Returns false if the set has more than ::BZD_INTSET_MAX members, if they do not fit or,
 * without `skips_others`, if a member is not an integer. The array may then have some of them.
 */
bool bzd_integer_set_add(struct bzd_integer_set *set, const struct bzd_tree *tree, bool skips_others);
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
