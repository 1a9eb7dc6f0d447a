/**
 * @file
 * @brief Finds the indexes that may cover a key, so that a write does not pay for the other indexes.
 *
 * The indexes are sorted by their *common prefix*, with which all their declared prefixes begin. Each index
 * points to the last earlier one whose common prefix begins its own. A binary search finds the last common
 * prefix that is not above the key, and the chain from there has every index whose common prefix begins the
 * key.
 *
 * A search needs the lock of any shard, and a change needs the locks of all shards.
 */
#ifndef BZD_PREFIX_TABLE_H
#define BZD_PREFIX_TABLE_H

#include "index/index.h"

/** Adds an index to the table. Can return NO_MEMORY. */
blitzdb_status bzd_prefix_table_add(struct bzd_index *index);
void bzd_prefix_table_remove(const struct bzd_index *index);
/** Links the chains. It must be called between a change and the next search. */
void bzd_prefix_table_link(struct bzd_indexes *all);

/** Returns the first index that may cover a key, or NULL. bzd_index::enclosing leads to the others. */
struct bzd_index *bzd_prefix_table_find(const struct bzd_indexes *all, struct bzd_slice key);
/** Does the same for the key of an entry. */
struct bzd_index *bzd_prefix_table_find_entry(const struct bzd_indexes *all, const uint8_t *entry);

#endif
