/**
 * @file
 * @brief Looks up several names of a collection at once, or prefetches the memory that later lookups read.
 *
 * These functions change nothing. The caller must be allowed to read the collection.
 */
#ifndef BZD_VALUE_LOOKUP_H
#define BZD_VALUE_LOOKUP_H

#include "pages/tree_prefetch.h"
#include "types/value.h"

enum { BZD_PREFETCH_NAMES_MIN = 3 }; /**< Prefetching or batching fewer names than this does not pay. */

/**
 * Works like bzd_value_find(), but leaves the places of `found_out` undefined. That is faster in a sorted
 * set.
 */
const blitzdb_element *bzd_value_look_up(const struct bzd_value *value, struct bzd_slice name, int64_t now_ms,
                                         struct bzd_found *found_out);

/**
 * Looks up the names of at most ::BZD_PREFETCH_BATCH_MAX elements, so that their cache misses overlap.
 * Returns a mask in which bit i is set if name i exists. Element i is then replaced with the collection's
 * element, which may borrow the given name. All other parts of the given elements must be zero. The score of
 * an absent element is undefined afterwards.
 */
uint32_t bzd_value_look_up_batch(const struct bzd_value *value, blitzdb_element elements[], size_t count,
                                 int64_t now_ms);

/**
 * Prefetches the root of the first tree of an entry, which for a small collection is its only page. It does
 * nothing if the entry has no trees.
 */
void bzd_value_prefetch_root(struct bzd_home home, const uint8_t *block);

/**
 * Prefetches the pages and items of some fields or members, and returns true, if the value is a large hash,
 * set or sorted set. Of a long list of names it takes only as many as the processor's cache can keep.
 */
bool bzd_value_prefetch_names(const struct bzd_value *value, const blitzdb_element *names, size_t count);

#endif
