/**
 * @file
 * @brief Empties keyspaces in a time that does not depend on their size.
 *
 * A flush has two phases. Under all write locks it *detaches* the tables from their partitions, which makes
 * the keys invisible. Afterwards any thread frees the detached tables and their entries, in short steps and
 * without the lock of any shard. Their memory counts towards the limit until then.
 *
 * A few small keys are simply removed one by one. So are the keys of a table, if the small structure that
 * would hold the detached table cannot be allocated, so a flush cannot fail.
 */
#ifndef BZD_FLUSH_H
#define BZD_FLUSH_H

#include "store/store.h"

/** Detaches the keys of one keyspace, given by its stored number (keyspaces.h), or those of
 * ::BZD_ALL_KEYSPACES. The caller holds all shard locks for writing. */
void bzd_flush_detach(struct bzd_store *store, unsigned keyspace);

/**
 * Frees some nodes of a tree that is no longer in use. Returns the root of the rest, or 0 if nothing is left.
 */
typedef uint64_t (*bzd_free_tree_fn)(struct bzd_store *store, uint64_t root);

/**
 * Queues a tree of an index or of ordered keys to be freed like a detached table. Until then its `bytes`
 * count as bytes of tables. Returns false if there is no memory, and the caller then still owns the tree.
 */
bool bzd_flush_detach_tree(struct bzd_store *store, bzd_free_tree_fn free_step, uint64_t root,
                           uint64_t bytes);

/** Moves the detached tables of one list to the end of another. */
void bzd_flush_splice(struct bzd_detached_list *to, struct bzd_detached_list *from);
/**
 * Drops one reference to a detached table, and queues the table to be freed if that was the last. The flush
 * holds one reference, and so does each read view that still needs the table.
 */
void bzd_flush_release(struct bzd_store *store, struct bzd_detached *detached);
/**
 * Calls bzd_flush_release() for each table of a list, and empties the list. No query may still be reading the
 * entries of these tables.
 */
void bzd_flush_enqueue(struct bzd_store *store, struct bzd_detached_list *tables);

/** Returns true if detached tables wait to be freed. It needs no lock. */
static inline bool bzd_flush_is_pending(const struct bzd_store *store) {
    return atomic_load_explicit(&store->detached.table_count, memory_order_relaxed) > 0;
}

/** Frees about a hundred detached entries and returns their bytes, or 0 if it has found no work. */
uint64_t bzd_flush_free_step(struct bzd_store *store);
/**
 * Works like bzd_flush_free_step(), but if other threads are working on all remaining tables, it waits until
 * a table is available or none is left.
 */
uint64_t bzd_flush_await_step(struct bzd_store *store);
/** Frees detached tables until none is left, and waits for those that other threads are freeing. */
void bzd_flush_free_all(struct bzd_store *store);
/** Ends a synchronous flush: calls bzd_flush_free_all(), and returns the pages that were kept for reuse. */
void bzd_flush_finish(struct bzd_store *store);

#endif
