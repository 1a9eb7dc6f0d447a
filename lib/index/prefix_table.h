/**
 * @file
 * @brief Finds the indexes that may cover a key, so that a write does not pay for the other indexes.
 *
 * The table has the prefixes of all indexes in sorted order. Each prefix points to the nearest earlier prefix
 * that it begins with, and these links form a *chain*. A binary search finds the last prefix that is not
 * above the key, and the chain from there contains every prefix that the key begins with.
 *
 * A search needs the lock of any shard, and a change needs the locks of all shards.
 */
#ifndef BZD_PREFIX_TABLE_H
#define BZD_PREFIX_TABLE_H

#include "index/index.h"

struct bzd_index_prefix {
    struct bzd_slice bytes;
    struct bzd_index *index;
    const struct bzd_index_prefix *next; /**< the next prefix of the chain */
};

/** Adds an index to the table. Can return NO_MEMORY. */
blitzdb_status bzd_prefix_table_add(struct bzd_index *index);
void bzd_prefix_table_remove(const struct bzd_index *index);
/** Links the chains. It must be called between a change and the next search. */
void bzd_prefix_table_link(struct bzd_indexes *all);

/** Returns the chain of the prefixes that a key begins with, or NULL. No index is in it twice. */
const struct bzd_index_prefix *bzd_prefix_table_find(const struct bzd_indexes *all, struct bzd_slice key);
/** Works like bzd_prefix_table_find() for the key of an entry. */
const struct bzd_index_prefix *bzd_prefix_table_find_entry(const struct bzd_indexes *all,
                                                           const uint8_t *entry);

#endif
