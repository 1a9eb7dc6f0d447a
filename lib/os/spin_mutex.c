#include "os/spin_mutex.h"

void bzd_spin_mutex_wait(struct bzd_spin_mutex *mutex) {
    enum { SPINS_MAX = 200 };
    for (unsigned spins = 0; spins < SPINS_MAX; spins++) {
        bzd_spin_pause();
        if (atomic_load_explicit(&mutex->state, memory_order_relaxed) == BZD_SPIN_MUTEX_FREE &&
            bzd_spin_mutex_try_acquire(mutex))
            return;
    }
    int cancel = bzd_cancel_disable();
    /* The new holder leaves the state contended, because other threads may still be asleep. */
    while (atomic_exchange_explicit(&mutex->state, BZD_SPIN_MUTEX_CONTENDED, memory_order_acquire) !=
           BZD_SPIN_MUTEX_FREE)
        bzd_wakeup_wait(&mutex->released);
    bzd_cancel_restore(cancel);
}
