/**
 * @file
 * @brief Timed waits on condition variables. They use the monotonic clock, which is never set back.
 */
#ifndef BLITZDB_SERVER_TIMED_WAIT_H
#define BLITZDB_SERVER_TIMED_WAIT_H

#include <pthread.h>
#include <stdbool.h>

#include "base/clock.h"

/** Initializes a condition variable for bzs_timed_wait(). */
static inline void bzs_timed_wait_init(pthread_cond_t *condition) {
    pthread_condattr_t attributes;
    pthread_condattr_init(&attributes);
    pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
    pthread_cond_init(condition, &attributes);
    pthread_condattr_destroy(&attributes);
}

/** Works like pthread_cond_wait(), but returns false once CLOCK_MONOTONIC has reached `until_ms`. */
static inline bool bzs_timed_wait(pthread_cond_t *condition, pthread_mutex_t *mutex, int64_t until_ms) {
    const struct timespec until = {until_ms / 1000, until_ms % 1000 * 1000000};
    return pthread_cond_timedwait(condition, mutex, &until) == 0;
}

#endif
