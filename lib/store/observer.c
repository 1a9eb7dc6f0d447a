#include "store/observer.h"

static void mark_touched(struct bzd_observer_lock *lock, const struct bzd_shard *shard) {
    _Atomic uint64_t *word = &lock->touched[shard->index / 64];
    const uint64_t bit = UINT64_C(1) << shard->index % 64;
    if ((atomic_load_explicit(word, memory_order_relaxed) & bit) == 0)
        atomic_fetch_or_explicit(word, bit, memory_order_relaxed);
}

void bzd_observer_acquire_for(struct bzd_observer_lock *lock, const struct bzd_shard *shard) {
    bzd_rwlock_write_acquire(&lock->lock);
    mark_touched(lock, shard);
}

void bzd_observer_share_for(struct bzd_observer_lock *lock, const struct bzd_shard *shard) {
    bzd_rwlock_read_acquire(&lock->lock);
    mark_touched(lock, shard);
}

/**
 * Clears the `touched` bits of shards that are not locked for writing. Returns the lock of the first touched
 * shard that is locked for writing, or NULL if there is none.
 */
static struct bzd_rwlock *find_unsettled(struct bzd_observer_lock *lock) {
    for (uint32_t word = 0; word * 64 < lock->store->shard_count; word++)
        for (uint64_t bits = atomic_load(&lock->touched[word]); bits != 0;) {
            struct bzd_shard *shard = &lock->store->shards[word * 64 + (uint32_t)__builtin_ctzll(bits)];
            if ((atomic_load(&shard->lock.state) & BZD_RWLOCK_WRITER) != 0)
                return &shard->lock;
            bits &= bits - 1;
            atomic_store_explicit(&lock->touched[word], bits, memory_order_release);
        }
    return NULL;
}

void bzd_observer_acquire_settled(struct bzd_observer_lock *lock, bool shares) {
    enum { ATTEMPTS = 4 }; /* After this many attempts, all writers are stopped for a moment. */
    void (*acquire)(struct bzd_rwlock *) = shares ? bzd_rwlock_read_acquire : bzd_rwlock_write_acquire;
    struct bzd_store *store = lock->store;
    for (unsigned i = 0; i < ATTEMPTS; i++) {
        acquire(&lock->lock);
        struct bzd_rwlock *unsettled = find_unsettled(lock);
        if (unsettled == NULL)
            return;
        (shares ? bzd_rwlock_read_release : bzd_rwlock_write_release)(&lock->lock);
        bzd_rwlock_read_acquire(unsettled);
        bzd_rwlock_read_release(unsettled);
    }
    for (uint32_t i = 0; i < store->shard_count; i++)
        bzd_rwlock_read_acquire(&store->shards[i].lock);
    acquire(&lock->lock);
    for (uint32_t i = 0; i < store->shard_count; i++)
        bzd_rwlock_read_release(&store->shards[i].lock);
}

void bzd_observers_announce(struct bzd_store *store) {
    bool has_any = store->observers.order != NULL || store->observers.guard != NULL;
    for (uint32_t i = 0; i < store->shard_count; i++)
        store->shards[i].observers = has_any ? &store->observers : NULL;
}
