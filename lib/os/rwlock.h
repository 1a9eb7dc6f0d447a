/**
 * @file
 * @brief The reader-writer lock of a shard: one word, so that what a look-up needs fits beside it into the
 * same cache line.
 *
 *     state: | writer | queue | readers inside, and those who try |
 *
 * Taking and giving back are one atomic operation each. Who cannot have the lock tries again for some
 * microseconds, then goes to the gate, where one thread at a time sleeps: it marks the lock as queued, and
 * from then on nobody overtakes it, neither reader nor writer; whoever leaves the lock free wakes it. The
 * others wait behind it for the gate. So a stream of readers cannot starve a writer, nor one of writers a
 * reader.
 *
 * Builds with assertions remember whether it is held for writing, and by whom. Waiting cannot fail.
 */
#ifndef BZD_RWLOCK_H
#define BZD_RWLOCK_H

#include <stdatomic.h>

#include "os/lock.h"

enum {
    BZD_RWLOCK_WRITER = 1 << 30, /**< held for writing */
    BZD_RWLOCK_QUEUE = 1 << 29,  /**< somebody sleeps at the gate, and is next */
};

/** Where those wait who cannot have the lock. */
struct bzd_rwlock_waiters {
    struct bzd_mutex mutex; /**< held by the one who is next */
    struct bzd_wakeup left; /**< posted when the lock may be free for it */
};

struct bzd_rwlock {
    _Atomic uint32_t state;
#ifndef NDEBUG
    _Bool write_held; /**< changed by the holder only */
    uintptr_t writer; /**< valid while `write_held` */
#endif
    struct bzd_rwlock_waiters *waiters;
};

/** The gate belongs to the lock until bzd_rwlock_deinit(). */
blitzdb_status bzd_rwlock_init(struct bzd_rwlock *lock, struct bzd_rwlock_waiters *waiters);
void bzd_rwlock_deinit(struct bzd_rwlock *lock);

/* The unusual cases: waiting for the lock, and waking who waits. */
void bzd_rwlock_read_wait(struct bzd_rwlock *lock);
void bzd_rwlock_write_wait(struct bzd_rwlock *lock);
void bzd_rwlock_wake(struct bzd_rwlock *lock);

/** Asserts that this thread holds the lock for writing. */
static inline void bzd_rwlock_assert_write_held(const struct bzd_rwlock *lock) {
    BZD_ASSERT(lock->write_held);
    BZD_ASSERT(lock->writer == bzd_thread_id());
    (void)lock;
}

static inline void bzd_rwlock_read_release(struct bzd_rwlock *lock) {
    uint32_t before = atomic_fetch_sub_explicit(&lock->state, 1, memory_order_release);
    if (__builtin_expect(before == (BZD_RWLOCK_QUEUE | 1), 0))
        bzd_rwlock_wake(lock);
}

/** Takes it only if it can be had at once; false: it cannot. */
static inline bool bzd_rwlock_read_try(struct bzd_rwlock *lock) {
    uint32_t before = atomic_fetch_add_explicit(&lock->state, 1, memory_order_acquire);
    if (__builtin_expect(before < BZD_RWLOCK_QUEUE, 1))
        return true;
    bzd_rwlock_read_release(lock);
    return false;
}

static inline void bzd_rwlock_read_acquire(struct bzd_rwlock *lock) {
    if (!bzd_rwlock_read_try(lock))
        bzd_rwlock_read_wait(lock);
}

/** Takes it for writing only if it can be had at once. */
static inline bool bzd_rwlock_write_try(struct bzd_rwlock *lock) {
    uint32_t is_free = 0;
    if (!atomic_compare_exchange_strong_explicit(&lock->state, &is_free, BZD_RWLOCK_WRITER,
                                                 memory_order_acquire, memory_order_relaxed))
        return false;
#ifndef NDEBUG
    lock->writer = bzd_thread_id();
    lock->write_held = true;
#endif
    return true;
}

static inline void bzd_rwlock_write_acquire(struct bzd_rwlock *lock) {
    if (!bzd_rwlock_write_try(lock))
        bzd_rwlock_write_wait(lock);
}

static inline void bzd_rwlock_write_release(struct bzd_rwlock *lock) {
    bzd_rwlock_assert_write_held(lock);
#ifndef NDEBUG
    lock->write_held = false;
#endif
    uint32_t before = atomic_fetch_sub_explicit(&lock->state, BZD_RWLOCK_WRITER, memory_order_release);
    if (__builtin_expect((before & BZD_RWLOCK_QUEUE) != 0, 0))
        bzd_rwlock_wake(lock);
}

#endif
