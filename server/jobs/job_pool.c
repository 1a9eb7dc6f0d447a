#include "jobs/job_pool.h"

#include <sys/resource.h>

#include "base/plain_locale.h"

/* A third of a worker's share of a busy processor. With much less, a job that loses the processor would keep
 * a lock of the library for long. */
enum { NICENESS = 5 };

void bzs_job_pool_init(struct bzs_job_pool *side) {
    *side = (struct bzs_job_pool){.job_count = 0};
    pthread_mutex_init(&side->mutex, NULL);
    pthread_cond_init(&side->asked, NULL);
    bzs_link_init(&side->jobs);
}

void bzs_job_pool_deinit(struct bzs_job_pool *side) {
    pthread_cond_destroy(&side->asked);
    pthread_mutex_destroy(&side->mutex);
}

/** Waits for the next job; NULL at the end. The mutex is held. */
static struct bzs_job *next_job(struct bzs_job_pool *side) {
    while (bzs_link_is_alone(&side->jobs) && !side->stopping)
        pthread_cond_wait(&side->asked, &side->mutex);
    if (bzs_link_is_alone(&side->jobs))
        return NULL;
    struct bzs_job *job = BZS_LINK_OWNER(side->jobs.next, struct bzs_job, link);
    bzs_link_remove(&job->link);
    return job;
}

static void *run(void *argument) {
    struct bzs_job_pool *side = argument;
    bzs_locale_use_plain();
    /* Linux means this thread alone. Where it is refused, the jobs are done all the same. */
    (void)setpriority(PRIO_PROCESS, 0, getpriority(PRIO_PROCESS, 0) + NICENESS);
    pthread_mutex_lock(&side->mutex);
    for (struct bzs_job *job = next_job(side); job != NULL; job = next_job(side)) {
        pthread_mutex_unlock(&side->mutex);
        job->run(job);
        pthread_mutex_lock(&side->mutex);
        side->job_count--;
    }
    pthread_mutex_unlock(&side->mutex);
    return NULL;
}

bool bzs_job_pool_submit(struct bzs_job_pool *side, struct bzs_job *job, unsigned worker_count) {
    pthread_mutex_lock(&side->mutex);
    bool grows =
        !side->stopping && side->job_count >= side->thread_count && side->thread_count <= worker_count;
    if (grows && pthread_create(&side->threads[side->thread_count], NULL, run, side) == 0)
        side->thread_count++;
    bool is_taken = side->thread_count > 0;
    if (is_taken) {
        bzs_link_init(&job->link);
        bzs_link_append(&side->jobs, &job->link);
        side->job_count++;
    }
    pthread_mutex_unlock(&side->mutex);
    pthread_cond_signal(&side->asked);
    return is_taken;
}

void bzs_job_pool_stop(struct bzs_job_pool *side) {
    pthread_mutex_lock(&side->mutex);
    unsigned count = side->thread_count;
    side->thread_count = 0;
    side->stopping = true;
    pthread_cond_broadcast(&side->asked);
    pthread_mutex_unlock(&side->mutex);
    for (unsigned i = 0; i < count; i++)
        pthread_join(side->threads[i], NULL);
}
