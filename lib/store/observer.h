/**
 * @file
 * @brief Observers: structures that span all shards, and are told of every entry that is added, removed or
 * moved.
 *
 * Each observer has a lock, which is taken after the shard locks. A writer that changes several keys
 * atomically holds their shards until it has finished. So the observer holds no partial change if none of the
 * shards that have changed it is locked for writing. A reader of an observer waits for that state, and
 * writers do not have to announce anything.
 */
#ifndef BZD_OBSERVER_H
#define BZD_OBSERVER_H

#include "store/store.h"

struct bzd_observer_lock {
    struct bzd_rwlock lock; /**< Release it with the functions of rwlock.h. */
    struct bzd_store *store;
    _Atomic uint64_t touched[BZD_SHARDS_MAX / 64]; /**< the shards whose changes may be unfinished */
    struct bzd_rwlock_waiters waiters;
};

/** Initializes a zeroed lock. bzd_rwlock_deinit() destroys it. */
static inline blitzdb_status bzd_observer_lock_init(struct bzd_observer_lock *lock, struct bzd_store *store) {
    lock->store = store;
    return bzd_rwlock_init(&lock->lock, &lock->waiters);
}

/**
 * Takes the lock for writing, for a change in `shard`. If all shards are locked, any of them may be passed.
 */
void bzd_observer_acquire_for(struct bzd_observer_lock *lock, const struct bzd_shard *shard);
/** Works like bzd_observer_acquire_for(), but shares the lock. Readers must then take it exclusively. */
void bzd_observer_share_for(struct bzd_observer_lock *lock, const struct bzd_shard *shard);
/**
 * Takes the lock at a moment when no change is partly applied: for reading if `shares`, and otherwise for
 * writing. The caller has locked no shard.
 */
void bzd_observer_acquire_settled(struct bzd_observer_lock *lock, bool shares);

/** Lets the shards know that `store->observers` has changed. Every shard is locked for writing. */
void bzd_observers_announce(struct bzd_store *store);

/**
 * Adds memory of an observer to the statistics and to what counts against the limit. To subtract, pass the
 * negated amount. It needs no lock.
 */
static inline void bzd_observers_count(struct bzd_store *store, uint64_t bytes) {
    atomic_fetch_add_explicit(&store->observer_bytes, bytes, memory_order_relaxed);
    atomic_fetch_add_explicit(&store->table_claim, bytes, memory_order_relaxed);
}

#endif
