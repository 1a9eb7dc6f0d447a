/**
 * @file
 * @brief Side threads: they do what would keep a worker from its other sessions for too long.
 *
 * Jobs begin in the order in which they came. A thread is started when a job finds none idle, so a server
 * without long commands has none. From any thread; the mutex is a leaf.
 */
#ifndef BLITZDB_SERVER_JOB_POOL_H
#define BLITZDB_SERVER_JOB_POOL_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>

#include "base/link.h"
#include "settings/config.h"

/** Something to do; it stands inside what it is about. */
struct bzs_job {
    struct bzs_link link;
    void (*run)(struct bzs_job *job);
};

/** The threads and their queue. */
struct bzs_job_pool {
    pthread_mutex_t mutex; /**< guards the rest */
    pthread_cond_t asked;
    struct bzs_link jobs;
    size_t job_count;      /**< that wait or run */
    _Atomic bool stopping; /**< jobs may look at it, and cut their work short */
    unsigned thread_count;
    pthread_t threads[BZS_THREADS_MAX + 1];
};

void bzs_job_pool_init(struct bzs_job_pool *side);
void bzs_job_pool_deinit(struct bzs_job_pool *side);

/** Has a job run, by one of `worker_count` + 1 threads at most; false: there is no thread for it. */
bool bzs_job_pool_submit(struct bzs_job_pool *side, struct bzs_job *job, unsigned worker_count);

/** Waits until all jobs have run, and takes no more. Once no worker runs; it may be repeated. */
void bzs_job_pool_stop(struct bzs_job_pool *side);

#endif
