#include "jobs/job_pool.h"

#include <assert.h>
#include <sys/resource.h>

#include "base/plain_locale.h"
#include "base/timed_wait.h"

enum { NORMAL, LOW };

/*
 * A low-priority thread gets a third of a worker's share of a busy processor. With a much smaller share, a
 * preempted job would hold a lock of the library for too long.
 */
enum { LOW_NICENESS = 5 };

void bzs_job_pool_init(struct bzs_job_pool *pool) {
    *pool = (struct bzs_job_pool){.priorities = {{.pool = pool}, {.pool = pool}}};
    pthread_mutex_init(&pool->mutex, NULL);
    bzs_timed_wait_init(&pool->drained);
    pthread_cond_init(&pool->priorities[NORMAL].borrowed, NULL);
    pthread_cond_init(&pool->priorities[LOW].borrowed, NULL);
    for (unsigned job_class = 0; job_class < BZS_JOB_CLASSES; job_class++) {
        struct bzs_job_queue *queue = &pool->queues[job_class];
        bzs_link_init(&queue->jobs);
        bzs_timed_wait_init(&queue->changed);
        queue->priority = &pool->priorities[job_class >= BZS_JOB_PASSWORD ? LOW : NORMAL];
        queue->limit = job_class == BZS_JOB_SCRIPT ? BZS_JOB_SCRIPTS_MAX : 1;
        queue->is_reserved = job_class < BZS_JOB_LOAD;
    }
    pool->queues[BZS_JOB_BACKUP].limit = BZS_JOB_BACKUPS_MAX;
}

void bzs_job_pool_set_workers(struct bzs_job_pool *pool, unsigned worker_count) {
    assert(worker_count <= BZS_THREADS_MAX);
    pool->queues[BZS_JOB_COMMAND].limit = worker_count + 1;
}

/* ---- The threads. The mutex is held, except while a job runs. ---- */

static struct bzs_job *first_job(const struct bzs_job_queue *queue) {
    return bzs_link_is_alone(&queue->jobs) ? NULL : BZS_LINK_OWNER(queue->jobs.next, struct bzs_job, link);
}

static void dequeue(struct bzs_job *job) {
    bzs_link_remove(&job->link);
    job->link = (struct bzs_link){NULL, NULL};
}

/** Waits for the next job of a class. Returns NULL if the class no longer needs this thread. */
static struct bzs_job *next_job(struct bzs_job_pool *pool, struct bzs_job_queue *queue) {
    for (;;) {
        struct bzs_job *job = first_job(queue);
        if (job != NULL && (job->due_ms == 0 || job->due_ms <= bzs_clock_ms(CLOCK_MONOTONIC)))
            return job;
        if (queue->is_stopping || (job == NULL && !queue->is_reserved))
            return NULL;
        if (job != NULL)
            bzs_timed_wait(&queue->changed, &pool->mutex, job->due_ms);
        else
            pthread_cond_wait(&queue->changed, &pool->mutex);
    }
}

static void serve(struct bzs_job_pool *pool, struct bzs_job_queue *queue) {
    queue->pending_threads--;
    for (struct bzs_job *job; (job = next_job(pool, queue)) != NULL;) {
        dequeue(job);
        pthread_mutex_unlock(&pool->mutex);
        job->run(job);
        pthread_mutex_lock(&pool->mutex);
        if (--queue->job_count == 0)
            pthread_cond_broadcast(&pool->drained);
    }
    queue->thread_count--;
    queue->priority->idle_count++;
    pthread_cond_broadcast(&pool->drained);
}

static struct bzs_job_queue *find_queue_awaiting_thread(const struct bzs_job_priority *priority) {
    struct bzs_job_queue *queues = priority->pool->queues;
    for (unsigned i = 0; i < BZS_JOB_CLASSES; i++)
        if (queues[i].priority == priority && queues[i].pending_threads > 0)
            return &queues[i];
    return NULL;
}

static void *run(void *argument) {
    struct bzs_job_priority *priority = argument;
    struct bzs_job_pool *pool = priority->pool;
    bzs_locale_use_plain();
    /* On Linux this affects only the calling thread. If it fails, the jobs run with normal priority. */
    if (priority == &pool->priorities[LOW])
        (void)setpriority(PRIO_PROCESS, 0, getpriority(PRIO_PROCESS, 0) + LOW_NICENESS);
    pthread_mutex_lock(&pool->mutex);
    while (!pool->is_closing) {
        struct bzs_job_queue *queue = find_queue_awaiting_thread(priority);
        if (queue != NULL)
            serve(pool, queue);
        else
            pthread_cond_wait(&priority->borrowed, &pool->mutex);
    }
    pthread_mutex_unlock(&pool->mutex);
    return NULL;
}

/** Gives a class one more thread. A new thread inherits the signal mask and the name of the caller. */
static bool borrow_thread(struct bzs_job_pool *pool, struct bzs_job_queue *queue) {
    struct bzs_job_priority *priority = queue->priority;
    assert(queue->thread_count < queue->limit);
    if (priority->idle_count > 0)
        priority->idle_count--;
    else if (pthread_create(&pool->threads[pool->thread_count], NULL, run, priority) == 0)
        pool->thread_count++;
    else
        return false;
    queue->thread_count++;
    queue->pending_threads++;
    pthread_cond_signal(&priority->borrowed);
    return true;
}

/* ---- Submitting and stopping ---- */

bool bzs_job_pool_reserve(struct bzs_job_pool *pool, enum bzs_job_class job_class) {
    assert(pool->queues[job_class].is_reserved);
    pthread_mutex_lock(&pool->mutex);
    bool has_thread = borrow_thread(pool, &pool->queues[job_class]);
    pthread_mutex_unlock(&pool->mutex);
    return has_thread;
}

static bool enqueue(struct bzs_job_pool *pool, struct bzs_job_queue *queue, struct bzs_job *job) {
    if (!queue->is_reserved) {
        if (queue->job_count >= queue->thread_count && queue->thread_count < queue->limit)
            (void)borrow_thread(pool, queue);
        if (queue->thread_count == 0)
            return false;
    }
    bzs_link_init(&job->link);
    bzs_link_append(&queue->jobs, &job->link);
    job->due_ms = INT64_MAX;
    queue->job_count++;
    return true;
}

bool bzs_job_pool_schedule(struct bzs_job_pool *pool, enum bzs_job_class job_class, struct bzs_job *job,
                           int64_t delay_ms) {
    struct bzs_job_queue *queue = &pool->queues[job_class];
    int64_t due_ms = delay_ms > 0 ? bzs_clock_ms(CLOCK_MONOTONIC) + delay_ms : 0;
    pthread_mutex_lock(&pool->mutex);
    bool is_queued = !queue->is_stopping && (job->link.next != NULL || enqueue(pool, queue, job));
    bool is_earlier = is_queued && due_ms < job->due_ms;
    if (is_earlier)
        job->due_ms = due_ms;
    pthread_mutex_unlock(&pool->mutex);
    /* Signal after unlocking, so that the woken thread does not block on the mutex at once. */
    if (is_earlier)
        pthread_cond_signal(&queue->changed);
    return is_queued;
}

bool bzs_job_pool_submit(struct bzs_job_pool *pool, enum bzs_job_class job_class, struct bzs_job *job) {
    return bzs_job_pool_schedule(pool, job_class, job, 0);
}

bool bzs_job_pool_wait(struct bzs_job_pool *pool, enum bzs_job_class job_class, int timeout_ms) {
    const struct bzs_job_queue *queue = &pool->queues[job_class];
    int64_t until_ms = bzs_clock_ms(CLOCK_MONOTONIC) + timeout_ms;
    pthread_mutex_lock(&pool->mutex);
    while (queue->job_count > 0)
        if (timeout_ms < 0)
            pthread_cond_wait(&pool->drained, &pool->mutex);
        else if (!bzs_timed_wait(&pool->drained, &pool->mutex, until_ms))
            break;
    bool is_drained = queue->job_count == 0;
    pthread_mutex_unlock(&pool->mutex);
    return is_drained;
}

void bzs_job_pool_stop(struct bzs_job_pool *pool, enum bzs_job_class job_class) {
    struct bzs_job_queue *queue = &pool->queues[job_class];
    pthread_mutex_lock(&pool->mutex);
    queue->is_stopping = true;
    pthread_cond_broadcast(&queue->changed);
    while (queue->thread_count > 0)
        pthread_cond_wait(&pool->drained, &pool->mutex);
    for (; queue->job_count > 0; queue->job_count--)
        dequeue(first_job(queue));
    pthread_mutex_unlock(&pool->mutex);
}

void bzs_job_pool_deinit(struct bzs_job_pool *pool) {
    for (unsigned job_class = 0; job_class < BZS_JOB_CLASSES; job_class++)
        bzs_job_pool_stop(pool, job_class);
    pthread_mutex_lock(&pool->mutex);
    pool->is_closing = true;
    pthread_cond_broadcast(&pool->priorities[NORMAL].borrowed);
    pthread_cond_broadcast(&pool->priorities[LOW].borrowed);
    pthread_mutex_unlock(&pool->mutex);
    for (unsigned i = 0; i < pool->thread_count; i++)
        pthread_join(pool->threads[i], NULL);
    for (unsigned job_class = 0; job_class < BZS_JOB_CLASSES; job_class++)
        pthread_cond_destroy(&pool->queues[job_class].changed);
    pthread_cond_destroy(&pool->priorities[NORMAL].borrowed);
    pthread_cond_destroy(&pool->priorities[LOW].borrowed);
    pthread_cond_destroy(&pool->drained);
    pthread_mutex_destroy(&pool->mutex);
}
