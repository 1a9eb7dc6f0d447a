#include "os/lock.h"

#include <errno.h>
#include <sched.h>
#include <signal.h>
#include <time.h>

#include "base/invariant.h"

/** Misuse is the only way these calls can fail once the object exists. */
static void expect_success(int error) {
    BZD_ASSERT(error == 0);
    (void)error;
}

static blitzdb_status status_of(int error) {
    return error == 0 ? BLITZDB_OK : BLITZDB_NO_MEMORY;
}

blitzdb_status bzd_mutex_init(struct bzd_mutex *mutex) {
    pthread_mutexattr_t attributes;
    int error = pthread_mutexattr_init(&attributes);
    if (error != 0)
        return status_of(error);
#ifndef NDEBUG
    /* Taking it twice, or releasing another thread's, then fails the assertion instead of hanging. */
    expect_success(pthread_mutexattr_settype(&attributes, PTHREAD_MUTEX_ERRORCHECK));
#elif defined(__GLIBC__)
    /* Waits actively for a moment, as the reader-writer lock does. */
    expect_success(pthread_mutexattr_settype(&attributes, PTHREAD_MUTEX_ADAPTIVE_NP));
#endif
    error = pthread_mutex_init(&mutex->native, &attributes);
    expect_success(pthread_mutexattr_destroy(&attributes));
    return status_of(error);
}

void bzd_mutex_deinit(struct bzd_mutex *mutex) {
    expect_success(pthread_mutex_destroy(&mutex->native));
}

void bzd_mutex_acquire(struct bzd_mutex *mutex) {
    expect_success(pthread_mutex_lock(&mutex->native));
}

bool bzd_mutex_try_acquire(struct bzd_mutex *mutex) {
    return pthread_mutex_trylock(&mutex->native) == 0;
}

void bzd_mutex_release(struct bzd_mutex *mutex) {
    expect_success(pthread_mutex_unlock(&mutex->native));
}

blitzdb_status bzd_condition_init(struct bzd_condition *condition) {
    pthread_condattr_t attributes;
    int error = pthread_condattr_init(&attributes);
    if (error != 0)
        return status_of(error);
    expect_success(pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC));
    error = pthread_cond_init(&condition->native, &attributes);
    expect_success(pthread_condattr_destroy(&attributes));
    return status_of(error);
}

void bzd_condition_deinit(struct bzd_condition *condition) {
    expect_success(pthread_cond_destroy(&condition->native));
}

void bzd_condition_wait(struct bzd_condition *condition, struct bzd_mutex *mutex) {
    expect_success(pthread_cond_wait(&condition->native, &mutex->native));
}

void bzd_condition_wait_ms(struct bzd_condition *condition, struct bzd_mutex *mutex, uint32_t timeout_ms) {
    bzd_condition_wait_ns(condition, mutex, (uint64_t)timeout_ms * 1000000);
}

void bzd_condition_wait_ns(struct bzd_condition *condition, struct bzd_mutex *mutex, uint64_t timeout_ns) {
    struct timespec until;
    clock_gettime(CLOCK_MONOTONIC, &until);
    until.tv_sec += (time_t)(timeout_ns / 1000000000);
    until.tv_nsec += (long)(timeout_ns % 1000000000);
    if (until.tv_nsec >= 1000000000) {
        until.tv_sec++;
        until.tv_nsec -= 1000000000;
    }
    int error = pthread_cond_timedwait(&condition->native, &mutex->native, &until);
    expect_success(error == ETIMEDOUT ? 0 : error);
}

void bzd_condition_signal_all(struct bzd_condition *condition) {
    expect_success(pthread_cond_broadcast(&condition->native));
}

void bzd_wakeup_init(struct bzd_wakeup *wakeup) {
    expect_success(sem_init(&wakeup->native, 0, 0)); /* fails only for a value that is out of range */
}

void bzd_wakeup_wait(struct bzd_wakeup *wakeup) {
    while (sem_wait(&wakeup->native) != 0)
        BZD_ASSERT(errno == EINTR);
}

void bzd_wakeup_deinit(struct bzd_wakeup *wakeup) {
    expect_success(sem_destroy(&wakeup->native));
}

void bzd_wakeup_post(struct bzd_wakeup *wakeup) {
    (void)sem_post(&wakeup->native); /* This fails only if two billion posts are pending. */
}

/** What a new thread is to do; lives on the stack of the starting thread until the new one has copied it. */
struct start {
    void (*body)(void *argument);
    void *argument;
    struct bzd_mutex mutex;
    struct bzd_condition changed;
    bool taken; /* guarded by `mutex` */
};

static void *run(void *memory) {
    struct start *start = memory;
    void (*const body)(void *) = start->body;
    void *const argument = start->argument;
    bzd_mutex_acquire(&start->mutex);
    start->taken = true;
    bzd_condition_signal_all(&start->changed);
    bzd_mutex_release(&start->mutex);

    body(argument);
    return NULL;
}

static void wait_until_taken(struct start *start) {
    bzd_mutex_acquire(&start->mutex);
    while (!start->taken)
        bzd_condition_wait(&start->changed, &start->mutex);
    bzd_mutex_release(&start->mutex);
}

/** A new thread inherits the signal mask, so it never runs a moment with a signal open. */
static int create_with_signals_blocked(pthread_t *thread_out, struct start *start) {
    sigset_t all;
    sigset_t before;
    sigfillset(&all);
    expect_success(pthread_sigmask(SIG_SETMASK, &all, &before));
    int error = pthread_create(thread_out, NULL, run, start);
    expect_success(pthread_sigmask(SIG_SETMASK, &before, NULL));
    return error;
}

blitzdb_status bzd_thread_start(struct bzd_thread *thread, void (*body)(void *argument), void *argument) {
    thread->running = false;
    struct start start = {.body = body, .argument = argument};
    blitzdb_status status = bzd_mutex_init(&start.mutex);
    if (status != BLITZDB_OK)
        return status;
    status = bzd_condition_init(&start.changed);
    if (status != BLITZDB_OK)
        goto err_deinit_mutex;

    status = status_of(create_with_signals_blocked(&thread->native, &start));
    if (status == BLITZDB_OK) {
        thread->running = true;
        /* A name is a help for the debugger; a system that refuses it loses nothing. */
        (void)pthread_setname_np(thread->native, "blitzdb");
        wait_until_taken(&start);
    }
    bzd_condition_deinit(&start.changed);
err_deinit_mutex:
    bzd_mutex_deinit(&start.mutex);
    return status;
}

blitzdb_status bzd_thread_end_init(struct bzd_thread_end *end, void (*body)(void *argument), void *argument) {
    blitzdb_status status = status_of(pthread_key_create(&end->native, body));
    end->is_set = status == BLITZDB_OK;
    if (status == BLITZDB_OK)
        status = status_of(pthread_setspecific(end->native, argument));
    if (status != BLITZDB_OK)
        bzd_thread_end_deinit(end);
    return status;
}

void bzd_thread_end_deinit(struct bzd_thread_end *end) {
    if (end->is_set)
        expect_success(pthread_key_delete(end->native));
    end->is_set = false;
}

bool bzd_thread_end_is_mine(const struct bzd_thread_end *end) {
    return end->is_set && pthread_getspecific(end->native) != NULL;
}

void bzd_thread_yield(void) {
    (void)sched_yield();
}

void bzd_thread_join(struct bzd_thread *thread) {
    if (!thread->running)
        return;
    expect_success(pthread_join(thread->native, NULL));
    thread->running = false;
}

uintptr_t bzd_thread_id(void) {
    return (uintptr_t)pthread_self();
}

unsigned bzd_processor_index(void) {
    return (unsigned)sched_getcpu();
}

uint32_t bzd_processor_count(void) {
    cpu_set_t allowed;
    if (sched_getaffinity(0, sizeof allowed, &allowed) != 0)
        return 1; /* more processors than the set can name: nobody misses one */
    int count = CPU_COUNT(&allowed);
    return count > 0 ? (uint32_t)count : 1;
}

void bzd_once_run(struct bzd_once *once, void (*body)(void)) {
    expect_success(pthread_once(&once->native, body));
}

int bzd_cancel_disable(void) {
    int before = PTHREAD_CANCEL_ENABLE;
    expect_success(pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &before));
    return before;
}

void bzd_cancel_restore(int before) {
    expect_success(pthread_setcancelstate(before, &before));
}
