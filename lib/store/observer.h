/**
 * @file
 * @brief Followers: structures over all shards that are told of every entry that comes, goes or moves.
 *
 * A follower has a lock, which comes after those of the shards. Who changes several keys as one holds their
 * shards to the end. So no change is half done if none of the shards that changes came through is locked for
 * writing, and that is what a reader of a follower waits for. Writers announce nothing.
 */
#ifndef BZD_OBSERVER_H
#define BZD_OBSERVER_H

#include "store/store.h"

struct bzd_observer_lock {
    struct bzd_rwlock lock; /**< given back with the functions of rwlock.h */
    struct bzd_store *store;
    _Atomic uint64_t touched[BZD_SHARDS_MAX / 64]; /**< shards whose change may not be over */
    struct bzd_rwlock_waiters waiters;
};

/** Of a zeroed one. It ends with bzd_rwlock_deinit(). */
static inline blitzdb_status bzd_observer_lock_init(struct bzd_observer_lock *lock, struct bzd_store *store) {
    lock->store = store;
    return bzd_rwlock_init(&lock->lock, &lock->waiters);
}

/** Takes it for writing, for a change that comes through a shard; through any, if all are locked. */
void bzd_observer_acquire_for(struct bzd_observer_lock *lock, const struct bzd_shard *shard);
/** Takes it, for reading if it `shares`, at a moment when no change is half done. No shard is locked. */
void bzd_observer_acquire_settled(struct bzd_observer_lock *lock, bool shares);

/** Lets the shards know that `store->followers` has changed. Every shard is locked for writing. */
void bzd_observers_announce(struct bzd_store *store);

/** Counts memory of a follower in statistics and limit; less of it in unsigned arithmetic. No lock. */
static inline void bzd_observers_count(struct bzd_store *store, uint64_t bytes) {
    atomic_fetch_add_explicit(&store->observer_bytes, bytes, memory_order_relaxed);
    atomic_fetch_add_explicit(&store->table_claim, bytes, memory_order_relaxed);
}

#endif
