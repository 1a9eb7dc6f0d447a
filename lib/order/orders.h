/**
 * @file
 * @brief The trees of all ordered keyspaces: a follower of the store.
 *
 * A tree never has a key that the tables lack. It may lack keys, when it is new or was refused memory: then
 * it is *unsorted*, and nobody reads it until the tables were gone through, in short steps that any thread
 * may take.
 */
#ifndef BZD_ORDERS_H
#define BZD_ORDERS_H

#include "order/key_tree.h"
#include "store/observer.h"

struct bzd_orders {
    struct bzd_observer observer;
    /* changed under `lock`, read without */
    _Atomic bool
        is_wanted[BLITZDB_KEYSPACES_MAX]; /**< by selected keyspace; changes under all write locks too */
    _Atomic uint32_t wanted_count;
    _Atomic uint32_t unsorted_count;
    _Atomic uint64_t map_version; /**< for which the stored keyspaces with a tree were chosen */
    _Atomic uint32_t next_shard;  /**< where sorting goes on ... */
    /* guarded by `lock` */
    unsigned sorted_keyspace; /**< ... in this stored keyspace ... */
    uint64_t next_bucket;     /**< ... as a cursor of its table */
    bool is_unsorted[BLITZDB_KEYSPACES_MAX];
    struct bzd_key_tree trees[BLITZDB_KEYSPACES_MAX];
    struct bzd_observer_lock lock;
};

/** Of zeroed ones. The store need not be made yet. */
blitzdb_status bzd_orders_init(struct bzd_orders *orders, struct bzd_store *store);
/** The nodes go with the store. */
static inline void bzd_orders_deinit(struct bzd_orders *orders) {
    bzd_rwlock_deinit(&orders->lock.lock);
}

/** Returns true if a stored keyspace has a tree. That changes under the lock of the trees. */
static inline bool bzd_orders_has_tree(const struct bzd_orders *orders, unsigned keyspace) {
    return orders->lock.store->observers.is_ordered[keyspace];
}

/** Says whether a selected keyspace is to be ordered. No lock is held. */
void bzd_orders_choose(struct bzd_orders *orders, unsigned selected, bool is_wanted);

/** Sorts until all is done, or for so many steps (BUSY). Without `locks` the caller holds every shard.
 * NO_MEMORY: what was sorted stays so. */
blitzdb_status bzd_orders_sort(struct bzd_orders *orders, size_t steps, bool locks);

/** Sorts for some milliseconds at most; returns whether another call would do more. */
static inline bool bzd_orders_upkeep(struct bzd_orders *orders) {
    return bzd_orders_sort(orders, 256, true) == BLITZDB_BUSY;
}

#endif
