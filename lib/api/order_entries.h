/**
 * @file
 * @brief Walks a range of a key tree, and looks up the entries of its keys in the hash tables.
 *
 * The lock of the trees keeps the set of keys unchanged, so a short range adds only the locks of the shards
 * that hold its keys. Writers take the lock of the trees after their shards. To avoid a deadlock, a walk
 * therefore never waits for a shard, and it takes all its locks before it passes on the first entry.
 */
#ifndef BZD_ORDER_ENTRIES_H
#define BZD_ORDER_ENTRIES_H

#include <blitzdb/order.h>

#include "order/key_tree.h"
#include "store/store.h"

/**
 * Passes the entries of a walk to its callback. The caller holds the lock of the trees.
 *
 * @param db the database handle.
 * @param keyspace the stored keyspace number (see store/keyspaces.h).
 * @param flags the flags of a ::blitzdb_key_range.
 * @param walk the walk, which receives the status and the number of keys that are left.
 * @param locked_shards the number of shards, from the first one on, that the caller has locked for reading.
 * The function may lock more of them and raise this number. The caller releases them.
 * @return false if a shard was busy. The callback has then not been called, and `walk` is unchanged.
 */
bool bzd_order_walk_entries(const blitzdb *db, unsigned keyspace, uint32_t flags, struct bzd_key_walk *walk,
                            uint32_t *locked_shards);

#endif
