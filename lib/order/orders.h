/**
 * @file
 * @brief The key trees of all ordered keyspaces. They are updated by one observer, which the store notifies
 * of every change.
 *
 * A tree never has a key that the hash tables lack. A tree may be missing keys if it is new or if an
 * allocation has failed, and is then called *unsorted*. An unsorted tree is not read until *sorting*, which
 * is a scan of the hash tables, has added the missing keys. Any thread may advance that scan, in short steps.
 */
#ifndef BZD_ORDERS_H
#define BZD_ORDERS_H

#include "order/key_tree.h"
#include "store/observer.h"

struct bzd_orders {
    struct bzd_observer observer;
    /* These fields are changed under `lock`, and read without it. A change of `is_wanted` also requires the
     * write locks of all shards. */
    _Atomic uint32_t wanted_count;
    _Atomic uint32_t unsorted_count;
    _Atomic uint64_t map_version; /**< the keyspace map's version when the trees were assigned */
    _Atomic uint32_t next_shard;  /**< the shard in which sorting continues */
    _Atomic bool is_wanted[BLITZDB_KEYSPACES_MAX]; /**< indexed by selected keyspace */
    /* These fields are guarded by `lock`. */
    unsigned sorted_keyspace; /**< the stored keyspace (see store/keyspaces.h) that is being sorted */
    uint64_t next_bucket;     /**< the scan cursor in that shard's table */
    bool is_unsorted[BLITZDB_KEYSPACES_MAX];
    struct bzd_key_tree trees[BLITZDB_KEYSPACES_MAX];
    struct bzd_observer_lock lock;
};

/** Initializes a zeroed structure. The store need not be initialized yet. */
blitzdb_status bzd_orders_init(struct bzd_orders *orders, struct bzd_store *store);
/** Destroys the lock. The nodes are freed with the store. */
static inline void bzd_orders_deinit(struct bzd_orders *orders) {
    bzd_rwlock_deinit(&orders->lock.lock);
}

/** Returns true if a stored keyspace has a tree. The result changes only under the lock of the trees. */
static inline bool bzd_orders_has_tree(const struct bzd_orders *orders, unsigned keyspace) {
    return orders->lock.store->observers.is_ordered[keyspace];
}

/**
 * Sets whether a keyspace is ordered. `selected` is the number that callers use for the keyspace (see
 * store/keyspaces.h). The caller holds no lock.
 */
void bzd_orders_choose(struct bzd_orders *orders, unsigned selected, bool is_wanted);

/**
 * Sorts until all trees are complete, or returns BUSY after `steps` steps. If `locks` is false, the caller
 * has locked every shard. After NO_MEMORY the progress so far is kept.
 */
blitzdb_status bzd_orders_sort(struct bzd_orders *orders, size_t steps, bool locks);

/** Does a few milliseconds of sorting at most, and returns true if there is more to do. */
static inline bool bzd_orders_upkeep(struct bzd_orders *orders) {
    return bzd_orders_sort(orders, 256, true) == BLITZDB_BUSY;
}

#endif
