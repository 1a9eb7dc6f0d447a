/**
 * @file
 * @brief Prefetches the memory that the next calls on a collection will read.
 *
 * These functions are hints that change nothing. The caller must be allowed to read the collection.
 */
#ifndef BZD_VALUE_PREFETCH_H
#define BZD_VALUE_PREFETCH_H

#include "pages/tree_prefetch.h"
#include "types/value.h"

enum { BZD_PREFETCH_NAMES_MIN = 3 }; /**< Prefetching fewer names than this does not pay. */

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

/** Does the work of bzd_value_prefetch_names() for names that are not in an array. */
struct bzd_name_prefetch {
    const struct bzd_value *value;
    const struct bzd_tree *hashed; /**< the tree in which the value looks names up */
    size_t count;                  /**< the names that have been added since the last flush */
    struct bzd_descent descents[BZD_PREFETCH_BATCH_MAX];
};

/** Returns false if the value is not a large hash, set or sorted set. `prefetch` must then not be used. */
bool bzd_name_prefetch_begin(struct bzd_name_prefetch *prefetch, const struct bzd_value *value);
/** Adds the name of an element, and flushes a full batch. It is a ::blitzdb_element_fn that returns 0. */
int bzd_name_prefetch_add(void *user, const blitzdb_element *element);
/** Prefetches the names that have been added. */
void bzd_name_prefetch_flush(struct bzd_name_prefetch *prefetch);

#endif
