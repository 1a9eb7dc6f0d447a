/**
 * @file
 * @brief The reader-writer lock of a shard, whose state is one word.
 *
 *     state: | 32 stripes | writer | queue | count of readers that hold the lock or try to |
 *
 * Acquiring and releasing are one atomic operation each. A thread that cannot get the lock spins for some
 * microseconds, and then queues on the mutex of the lock's waiters. The thread that holds this mutex is first
 * in the queue. It sets the queue bit, which stops all readers and writers from overtaking it, and sleeps
 * until the lock is released. So readers cannot starve a writer, and writers cannot starve a reader.
 *
 * A thread may instead hold some of the lock's 32 *stripes*, each of which covers a subset of the key hashes.
 * It then excludes readers, writers, and any thread that wants one of the same stripes. A thread that has to
 * queue for stripes does so as a writer.
 *
 * Builds with assertions remember which thread holds the lock for writing. Waiting cannot fail.
 */
#ifndef BZD_RWLOCK_H
#define BZD_RWLOCK_H

#include <stdatomic.h>

#include "os/lock.h"

enum {
    BZD_RWLOCK_WRITER = 1 << 30, /**< held for writing */
    BZD_RWLOCK_QUEUE = 1 << 29,  /**< A thread is waiting, and gets the lock next. */
};

/** The queue of the threads that wait for a lock. */
struct bzd_rwlock_waiters {
    struct bzd_mutex mutex; /**< held by the first thread of the queue */
    struct bzd_wakeup left; /**< posted when the lock is released, to wake the first thread */
};

struct bzd_rwlock {
    _Atomic uint64_t state;
#ifndef NDEBUG
    _Bool write_held; /**< changed only by the thread that holds the lock */
    uintptr_t writer; /**< valid while `write_held` */
#endif
    struct bzd_rwlock_waiters *waiters;
};

/** Initializes a lock, which uses `waiters` until bzd_rwlock_deinit(). */
blitzdb_status bzd_rwlock_init(struct bzd_rwlock *lock, struct bzd_rwlock_waiters *waiters);
void bzd_rwlock_deinit(struct bzd_rwlock *lock);

/* These are the slow paths, which wait for the lock and wake the first waiter. */
void bzd_rwlock_read_wait(struct bzd_rwlock *lock);
void bzd_rwlock_write_wait(struct bzd_rwlock *lock);
void bzd_rwlock_stripes_wait(struct bzd_rwlock *lock, uint64_t stripes);
void bzd_rwlock_wake(struct bzd_rwlock *lock);

/** Asserts that this thread holds the lock for writing. */
static inline void bzd_rwlock_assert_write_held(const struct bzd_rwlock *lock) {
    BZD_ASSERT(lock->write_held);
    BZD_ASSERT(lock->writer == bzd_thread_id());
    (void)lock;
}

/** Returns true if a thread has stopped spinning and has queued for the lock. */
static inline bool bzd_rwlock_has_waiters(const struct bzd_rwlock *lock) {
    return (atomic_load_explicit(&lock->state, memory_order_relaxed) & BZD_RWLOCK_QUEUE) != 0;
}

static inline void bzd_rwlock_read_release(struct bzd_rwlock *lock) {
    uint64_t before = atomic_fetch_sub_explicit(&lock->state, 1, memory_order_release);
    if (__builtin_expect(before == (BZD_RWLOCK_QUEUE | 1), 0))
        bzd_rwlock_wake(lock);
}

/** Takes the lock for reading if that needs no waiting, and returns whether it did. */
static inline bool bzd_rwlock_read_try(struct bzd_rwlock *lock) {
    uint64_t before = atomic_fetch_add_explicit(&lock->state, 1, memory_order_acquire);
    if (__builtin_expect(before < BZD_RWLOCK_QUEUE, 1))
        return true;
    bzd_rwlock_read_release(lock);
    return false;
}

static inline void bzd_rwlock_read_acquire(struct bzd_rwlock *lock) {
    if (!bzd_rwlock_read_try(lock))
        bzd_rwlock_read_wait(lock);
}

/** Takes the lock for writing if that needs no waiting, and returns whether it did. */
static inline bool bzd_rwlock_write_try(struct bzd_rwlock *lock) {
    uint64_t is_free = 0;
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

/** Releases the write lock. If this returns true, the caller must call bzd_rwlock_wake(). */
static inline bool bzd_rwlock_write_leave(struct bzd_rwlock *lock) {
    bzd_rwlock_assert_write_held(lock);
#ifndef NDEBUG
    lock->write_held = false;
#endif
    uint64_t before = atomic_fetch_sub_explicit(&lock->state, BZD_RWLOCK_WRITER, memory_order_release);
    return (before & BZD_RWLOCK_QUEUE) != 0;
}

static inline void bzd_rwlock_write_release(struct bzd_rwlock *lock) {
    if (__builtin_expect(bzd_rwlock_write_leave(lock), 0))
        bzd_rwlock_wake(lock);
}

/** Returns the stripe of a hash as a bit of the state. Several stripes are combined with a bitwise or. */
static inline uint64_t bzd_rwlock_stripe_of(uint64_t hash) {
    return UINT64_C(1) << (32 + hash % 32);
}

/** Acquires stripes of a lock. The thread must not already hold the lock or any of its stripes. */
static inline void bzd_rwlock_stripes_acquire(struct bzd_rwlock *lock, uint64_t stripes) {
    uint64_t is_free = 0;
    if (!atomic_compare_exchange_strong_explicit(&lock->state, &is_free, stripes, memory_order_acquire,
                                                 memory_order_relaxed))
        bzd_rwlock_stripes_wait(lock, stripes);
}

static inline void bzd_rwlock_stripes_release(struct bzd_rwlock *lock, uint64_t stripes) {
    uint64_t before = atomic_fetch_sub_explicit(&lock->state, stripes, memory_order_release);
    if (__builtin_expect((before & BZD_RWLOCK_QUEUE) != 0, 0))
        bzd_rwlock_wake(lock);
}

#endif
