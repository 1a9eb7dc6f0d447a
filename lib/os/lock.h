/**
 * @file
 * @brief Mutexes, condition variables and threads. This is the library's only interface to pthreads.
 *
 * Waiting cannot fail. Initializing a lock can fail with NO_MEMORY.
 */
#ifndef BZD_LOCK_H
#define BZD_LOCK_H

#include <pthread.h>
#include <semaphore.h>
#include <stdbool.h>
#include <stdint.h>

#include <blitzdb/status.h>

#include "base/invariant.h"

/** Mutual exclusion, not recursive. */
struct bzd_mutex {
    pthread_mutex_t native;
};

blitzdb_status bzd_mutex_init(struct bzd_mutex *mutex);
void bzd_mutex_deinit(struct bzd_mutex *mutex);
void bzd_mutex_acquire(struct bzd_mutex *mutex);
/** Acquires the mutex if it is free. Returns false if it is not. */
bool bzd_mutex_try_acquire(struct bzd_mutex *mutex);
void bzd_mutex_release(struct bzd_mutex *mutex);

/** Condition to wait on with a mutex; timed waits use the monotonic clock. */
struct bzd_condition {
    pthread_cond_t native;
};

blitzdb_status bzd_condition_init(struct bzd_condition *condition);
void bzd_condition_deinit(struct bzd_condition *condition);
void bzd_condition_wait(struct bzd_condition *condition, struct bzd_mutex *mutex);
/** Waits at most `timeout_ms`; may return early, as every wait may. */
void bzd_condition_wait_ms(struct bzd_condition *condition, struct bzd_mutex *mutex, uint32_t timeout_ms);
void bzd_condition_wait_ns(struct bzd_condition *condition, struct bzd_mutex *mutex, uint64_t timeout_ns);
void bzd_condition_signal_all(struct bzd_condition *condition);

/**
 * A semaphore on which one thread waits until another thread posts. A post that comes before the wait is
 * remembered. Unlike a condition variable, it needs no mutex for waking up.
 */
struct bzd_wakeup {
    sem_t native;
};

void bzd_wakeup_init(struct bzd_wakeup *wakeup);
void bzd_wakeup_deinit(struct bzd_wakeup *wakeup);
void bzd_wakeup_wait(struct bzd_wakeup *wakeup);
void bzd_wakeup_post(struct bzd_wakeup *wakeup);

/** Records whether a function has run in this process. */
struct bzd_once {
    pthread_once_t native;
};

#define BZD_ONCE_INIT                                                                                        \
    { PTHREAD_ONCE_INIT }

/** Calls `body` unless it has run before. Other threads wait until it has returned. */
void bzd_once_run(struct bzd_once *once, void (*body)(void));

/**
 * Keeps this thread from being cancelled (pthread_cancel) while it does work that others wait for; returns
 * what bzd_cancel_restore() needs to put it back.
 */
int bzd_cancel_disable(void);
void bzd_cancel_restore(int before);

/** A thread of the library: all signals blocked, named "blitzdb". */
struct bzd_thread {
    pthread_t native;
    bool running;
};

/** Returns a number that identifies the calling thread among all running threads. */
uintptr_t bzd_thread_id(void);

/** Returns the number of the processor on which the thread runs. It is a hint, and may be any number. */
unsigned bzd_processor_index(void);

/** Processors that this process may use; at least 1. */
uint32_t bzd_processor_count(void);

blitzdb_status bzd_thread_start(struct bzd_thread *thread, void (*body)(void *argument), void *argument);

/**
 * A callback that runs when the thread that registered it ends. It does not run when the process calls
 * exit().
 */
struct bzd_thread_end {
    pthread_key_t native;
    bool is_set;
};

/** Registers the callback for the calling thread. Returns NO_MEMORY if the system has no room for it. */
blitzdb_status bzd_thread_end_init(struct bzd_thread_end *end, void (*body)(void *argument), void *argument);
/** Cancels the callback. Any thread may call this, and so may the callback. It accepts a zeroed structure. */
void bzd_thread_end_deinit(struct bzd_thread_end *end);
/** Returns true if the calling thread registered the callback, and the callback has not started yet. */
bool bzd_thread_end_is_mine(const struct bzd_thread_end *end);

/** Lets other threads run that can. */
void bzd_thread_yield(void);
/** Waits for the end of a thread that was started; otherwise does nothing. */
void bzd_thread_join(struct bzd_thread *thread);

#endif
