/**
 * @file
 * @brief A mutex for critical sections of a few dozen instructions, such as those on the path of every logged
 * write and every allocation.
 *
 * Acquiring and releasing are one inline atomic operation each, whereas a pthread mutex adds about 60
 * instructions. A thread that finds the mutex taken spins for some microseconds and then sleeps. The mutex is
 * not fair: a running thread may overtake the sleepers, so that a busy mutex does not force a context switch
 * for each call. This is the third mutex of U. Drepper, "Futexes are tricky", with a semaphore in place of
 * the futex. It is not recursive, and waiting cannot fail.
 */
#ifndef BZD_SPIN_MUTEX_H
#define BZD_SPIN_MUTEX_H

#include <stdatomic.h>

#include "os/lock.h"

enum { BZD_SPIN_MUTEX_FREE, BZD_SPIN_MUTEX_HELD, BZD_SPIN_MUTEX_CONTENDED };

struct bzd_spin_mutex {
    struct bzd_wakeup released; /**< posted when a contended mutex is released */
    _Atomic uint32_t state;     /**< comes last, so that it can share a cache line with what it guards */
};

/** Hints to the processor that this thread is in a spin loop. */
static inline void bzd_spin_pause(void) {
#if defined(__x86_64__) || defined(__i386__)
    __builtin_ia32_pause();
#elif defined(__aarch64__)
    __asm__ volatile("yield");
#endif
}

static inline void bzd_spin_mutex_init(struct bzd_spin_mutex *mutex) {
    atomic_init(&mutex->state, BZD_SPIN_MUTEX_FREE);
    bzd_wakeup_init(&mutex->released);
}

static inline void bzd_spin_mutex_deinit(struct bzd_spin_mutex *mutex) {
    bzd_wakeup_deinit(&mutex->released);
}

/** The slow path of bzd_spin_mutex_acquire(). */
void bzd_spin_mutex_wait(struct bzd_spin_mutex *mutex);

/** Acquires the mutex if it is free, and returns whether it did. */
static inline bool bzd_spin_mutex_try_acquire(struct bzd_spin_mutex *mutex) {
    uint32_t is_free = BZD_SPIN_MUTEX_FREE;
    return atomic_compare_exchange_strong_explicit(&mutex->state, &is_free, BZD_SPIN_MUTEX_HELD,
                                                   memory_order_acquire, memory_order_relaxed);
}

static inline void bzd_spin_mutex_acquire(struct bzd_spin_mutex *mutex) {
    if (__builtin_expect(!bzd_spin_mutex_try_acquire(mutex), 0))
        bzd_spin_mutex_wait(mutex);
}

static inline void bzd_spin_mutex_release(struct bzd_spin_mutex *mutex) {
    uint32_t before = atomic_exchange_explicit(&mutex->state, BZD_SPIN_MUTEX_FREE, memory_order_release);
    BZD_ASSERT(before != BZD_SPIN_MUTEX_FREE);
    if (__builtin_expect(before == BZD_SPIN_MUTEX_CONTENDED, 0))
        bzd_wakeup_post(&mutex->released);
}

#endif
