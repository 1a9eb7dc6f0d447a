/**
 * @file
 * @brief Observers: structures that span all shards, and are notified of every entry that is added, removed
 * or moved.
 *
 * Each observer has a lock, which is taken after the shard locks. A writer that changes several keys
 * atomically holds their shards until it has finished. The observer therefore holds no partial change if none
 * of the shards that have updated it is still locked for writing. A reader of an observer waits for that
 * state, and writers do not have to announce anything.
 */
#ifndef BZD_OBSERVER_H
#define BZD_OBSERVER_H

#include "store/store.h"

struct bzd_observer_lock {
    struct bzd_rwlock lock; /**< Unlock it with bzd_rwlock_read_release() or bzd_rwlock_write_release(). */
    struct bzd_store *store;
    _Atomic uint64_t touched[BZD_SHARDS_MAX / 64]; /**< one bit for each shard whose change may be partial */
    struct bzd_rwlock_waiters waiters;
};

/** Initializes a zeroed observer lock. To destroy it, call bzd_rwlock_deinit() on its `lock` field. */
static inline blitzdb_status bzd_observer_lock_init(struct bzd_observer_lock *lock, struct bzd_store *store) {
    lock->store = store;
    return bzd_rwlock_init(&lock->lock, &lock->waiters);
}

/**
 * Takes the lock for writing, for a change in `shard`. If all shards are locked, any of them may be passed.
 */
void bzd_observer_acquire_for(struct bzd_observer_lock *lock, const struct bzd_shard *shard);
/**
 * Works like bzd_observer_acquire_for(), but takes the lock in shared mode. If an observer's writers use
 * this, its readers must take the lock in exclusive mode.
 */
void bzd_observer_share_for(struct bzd_observer_lock *lock, const struct bzd_shard *shard);
/**
 * Takes the lock at a moment when no change is partly applied: for reading if `shares`, and otherwise for
 * writing. The caller has locked no shard.
 */
void bzd_observer_acquire_settled(struct bzd_observer_lock *lock, bool shares);

/** Notifies the shards that `store->observers` has changed. Every shard is locked for writing. */
void bzd_observers_announce(struct bzd_store *store);

/**
 * Adds `bytes` of an observer's memory to the statistics, and counts them against the memory limit. To
 * subtract, pass the negated amount. It needs no lock.
 */
static inline void bzd_observers_count(struct bzd_store *store, uint64_t bytes) {
    atomic_fetch_add_explicit(&store->observer_bytes, bytes, memory_order_relaxed);
    atomic_fetch_add_explicit(&store->table_claim, bytes, memory_order_relaxed);
}

#endif
