/**
 * @file
 * @brief Prefetches what several searches of a tree will read, so that their cache misses overlap.
 *
 * A single search waits for each block before it knows the address of the next one. These functions move a
 * batch of searches down one level at a time instead. They change nothing.
 */
#ifndef BZD_TREE_PREFETCH_H
#define BZD_TREE_PREFETCH_H

#include "pages/place.h"

enum { BZD_PREFETCH_BATCH_MAX = 32 }; /**< the searches whose cache misses overlap */

/** Returns the size of the next batch if `left` searches remain. */
static inline size_t bzd_batch_size(uint64_t left) {
    return left < BZD_PREFETCH_BATCH_MAX ? (size_t)left : BZD_PREFETCH_BATCH_MAX;
}

/**
 * Returns false if a search may end after so few results that most of the prefetched memory would not be
 * used. A `limit` of 0 means no limit.
 */
static inline bool bzd_limit_allows_prefetch(uint64_t limit) {
    return limit == 0 || limit >= BZD_PREFETCH_BATCH_MAX;
}

/** One search of a batch. */
struct bzd_descent {
    uint64_t key;      /**< the hash, or the key in an ordered tree */
    const void *block; /**< the node or page that the search has reached */
    bzd_ref ref;       /**< the reference of `block` */
    bzd_ref parent;    /**< the node above `block`, or `ref` if there is none */
};

/** Prefetches the beginning of a block. That covers most of what a search reads first. */
void bzd_block_prefetch(const void *block);

/**
 * Moves each search to the last page whose lowest key does not exceed the search's key, and prefetches the
 * beginning of that page. The tree must not be empty.
 */
void bzd_tree_descend(const struct bzd_tree *tree, struct bzd_descent *descents, size_t count);

/**
 * Returns true for a hashed tree that is unlikely to be in the cache. In a smaller tree, prefetching would
 * only do each search twice.
 */
bool bzd_tree_is_worth_prefetching(const struct bzd_tree *tree);

/** Works like bzd_tree_descend() in such a tree, and also prefetches the items whose tags match. */
void bzd_tree_prefetch_hashes(const struct bzd_tree *tree, struct bzd_descent *descents, size_t count);

#endif
