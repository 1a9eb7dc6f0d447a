#include "os/rwlock.h"

#include "os/spin_mutex.h"

/*
 * The limits of spinning. A lock is usually held for less time than it takes to sleep and be woken, so a
 * thread first spins for some tens of microseconds. If that is not enough, the holder has probably been
 * descheduled. The waiters then sleep, so that the holder gets a processor. Yielding instead would use up
 * their time slices. The limit is long enough to outlast a small batch, because two threads that slept for
 * each batch would together have half the throughput of one. Spinning ends earlier if another thread has
 * already queued.
 */
enum { TRIES_MAX = 2000, QUEUED_TRIES = 40 };

blitzdb_status bzd_rwlock_init(struct bzd_rwlock *lock, struct bzd_rwlock_waiters *waiters) {
    *lock = (struct bzd_rwlock){.waiters = waiters};
    bzd_wakeup_init(&waiters->left);
    return bzd_mutex_init(&waiters->mutex);
}

void bzd_rwlock_deinit(struct bzd_rwlock *lock) {
    bzd_mutex_deinit(&lock->waiters->mutex);
    bzd_wakeup_deinit(&lock->waiters->left);
}

/**
 * Spins while one of the `blocking` bits is set, and then adds `wanted` to the state. Returns false if that
 * takes too long.
 */
static bool try_again(struct bzd_rwlock *lock, uint64_t blocking, uint64_t wanted) {
    for (unsigned tries = 0; tries < TRIES_MAX;) {
        uint64_t state = atomic_load_explicit(&lock->state, memory_order_relaxed);
        if ((state & blocking) == 0 &&
            atomic_compare_exchange_strong_explicit(&lock->state, &state, state + wanted,
                                                    memory_order_acquire, memory_order_relaxed))
            return true;
        bzd_spin_pause();
        tries += (state & BZD_RWLOCK_QUEUE) != 0 ? QUEUED_TRIES : 1;
    }
    return false;
}

/**
 * Sleeps until the thread has the lock. If a call inside a transaction asks for a lock that its own thread
 * holds, it deadlocks here, as the public documentation says.
 */
static void wait_in_queue(struct bzd_rwlock *lock, bool (*enter)(struct bzd_rwlock *)) {
    int cancel = bzd_cancel_disable();
    bzd_mutex_acquire(&lock->waiters->mutex);
    (void)atomic_fetch_or_explicit(&lock->state, BZD_RWLOCK_QUEUE, memory_order_relaxed);
    while (!enter(lock)) /* A wakeup may be left over from earlier, so the loop tries again. */
        bzd_wakeup_wait(&lock->waiters->left);
    bzd_mutex_release(&lock->waiters->mutex);
    bzd_cancel_restore(cancel);
}

void bzd_rwlock_wake(struct bzd_rwlock *lock) {
    bzd_wakeup_post(&lock->waiters->left);
}

/**
 * Takes the lock for reading on behalf of the first waiter. Returns false if the write lock or a stripe is
 * held.
 */
static bool enter_reading(struct bzd_rwlock *lock) {
    uint64_t state = atomic_load_explicit(&lock->state, memory_order_relaxed);
    while (state < BZD_RWLOCK_WRITER)
        if (atomic_compare_exchange_weak_explicit(&lock->state, &state,
                                                  (state + 1) & ~(uint64_t)BZD_RWLOCK_QUEUE,
                                                  memory_order_acquire, memory_order_relaxed))
            return true;
    return false;
}

/** Takes the lock for writing on behalf of the first waiter. Returns false if another thread holds it. */
static bool enter_writing(struct bzd_rwlock *lock) {
    uint64_t only_queue = BZD_RWLOCK_QUEUE;
    return atomic_compare_exchange_strong_explicit(&lock->state, &only_queue, BZD_RWLOCK_WRITER,
                                                   memory_order_acquire, memory_order_relaxed);
}

void bzd_rwlock_read_wait(struct bzd_rwlock *lock) {
    if (!try_again(lock, ~(uint64_t)(BZD_RWLOCK_QUEUE - 1), 1))
        wait_in_queue(lock, enter_reading);
}

void bzd_rwlock_write_wait(struct bzd_rwlock *lock) {
    if (!try_again(lock, UINT64_MAX, BZD_RWLOCK_WRITER))
        wait_in_queue(lock, enter_writing);
#ifndef NDEBUG
    lock->writer = bzd_thread_id();
    lock->write_held = true;
#endif
}

void bzd_rwlock_stripes_wait(struct bzd_rwlock *lock, uint64_t stripes) {
    if (try_again(lock, stripes | UINT32_MAX, stripes))
        return;
    wait_in_queue(lock, enter_writing);
    /* Converts the write lock into the stripes. No thread is woken, because the stripes still exclude every
     * queued thread. */
    (void)atomic_fetch_add_explicit(&lock->state, stripes - BZD_RWLOCK_WRITER, memory_order_acq_rel);
}
