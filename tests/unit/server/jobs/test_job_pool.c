/* Tests the limits, priorities and shutdown of the job pool. A job runs until its test releases it. */
#include <criterion/criterion.h>
#include <errno.h>
#include <semaphore.h>
#include <sys/resource.h>

#include "jobs/job_pool.h"

enum { HOUR_MS = 3600 * 1000, NICENESS_MAX = 19 };

struct probe {
    struct bzs_job job;
    sem_t started, released;
    int niceness;
    _Atomic unsigned runs;
};

static struct bzs_job_pool pool;
static struct probe probes[BZS_JOB_SCRIPTS_MAX + BZS_JOB_CLASSES];
static bool refuses_threads;

__typeof__(pthread_create) __real_pthread_create, __wrap_pthread_create;

int __wrap_pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*run)(void *),
                          void *argument) {
    return refuses_threads ? EAGAIN : __real_pthread_create(thread, attributes, run, argument);
}

static void run_probe(struct bzs_job *job) {
    struct probe *probe = BZS_LINK_OWNER(job, struct probe, job);
    probe->niceness = getpriority(PRIO_PROCESS, 0);
    probe->runs++;
    sem_post(&probe->started);
    sem_wait(&probe->released);
}

static void set_up(void) {
    bzs_job_pool_init(&pool);
    for (size_t i = 0; i < sizeof(probes) / sizeof(probes[0]); i++) {
        probes[i].job.run = run_probe;
        sem_init(&probes[i].started, 0, 0);
        sem_init(&probes[i].released, 0, 0);
    }
}

static void tear_down(void) {
    for (size_t i = 0; i < sizeof(probes) / sizeof(probes[0]); i++)
        sem_post(&probes[i].released);
    bzs_job_pool_deinit(&pool);
}

static void submit(enum bzs_job_class job_class, size_t index) {
    cr_assert(bzs_job_pool_submit(&pool, job_class, &probes[index].job));
}

static void start(enum bzs_job_class job_class, size_t index) {
    submit(job_class, index);
    sem_wait(&probes[index].started);
}

static void finish(enum bzs_job_class job_class, size_t index) {
    sem_post(&probes[index].released);
    cr_assert(bzs_job_pool_wait(&pool, job_class, -1));
}

TestSuite(job_pool, .init = set_up, .fini = tear_down, .timeout = 60);

/* Jobs beyond the limit get no thread, and start in order as the running jobs end. */
Test(job_pool, keeps_limit_and_order) {
    bzs_job_pool_set_workers(&pool, 1);
    start(BZS_JOB_COMMAND, 0);
    start(BZS_JOB_COMMAND, 1);

    submit(BZS_JOB_COMMAND, 2);
    submit(BZS_JOB_COMMAND, 3);
    sem_post(&probes[0].released);
    sem_wait(&probes[2].started);

    cr_assert_eq(pool.thread_count, 2);
    cr_assert_eq(probes[3].runs, 0);
    cr_assert_not(bzs_job_pool_wait(&pool, BZS_JOB_COMMAND, 0));
}

/* Every class starts a job while all classes after it are full. Only the last three have low priority. */
Test(job_pool, no_class_waits_for_another) {
    int normal = getpriority(PRIO_PROCESS, 0);
    for (size_t i = 0; i < BZS_JOB_SCRIPTS_MAX - 1; i++)
        start(BZS_JOB_SCRIPT, BZS_JOB_CLASSES + i);

    for (unsigned job_class = BZS_JOB_CLASSES; job_class-- > 0;) {
        if (job_class < BZS_JOB_LOAD)
            cr_assert(bzs_job_pool_reserve(&pool, job_class));
        start(job_class, job_class);
        cr_assert_eq(probes[job_class].niceness > normal,
                     job_class >= BZS_JOB_PASSWORD && normal < NICENESS_MAX);
    }
    submit(BZS_JOB_SCRIPT, BZS_JOB_CLASSES + BZS_JOB_SCRIPTS_MAX - 1);

    cr_assert_eq(pool.thread_count, BZS_JOB_SCRIPTS_MAX + BZS_JOB_CLASSES - 1);
}

/* An idle thread serves another class of its priority, but never a class of the other priority. */
Test(job_pool, shares_idle_threads_within_a_priority) {
    cr_assert_eq(pool.thread_count, 0);
    start(BZS_JOB_SCRIPT, 0);
    finish(BZS_JOB_SCRIPT, 0);
    refuses_threads = true;

    cr_assert_not(bzs_job_pool_submit(&pool, BZS_JOB_LOAD, &probes[1].job));
    cr_assert_not(bzs_job_pool_reserve(&pool, BZS_JOB_SYNC));
    start(BZS_JOB_PASSWORD, 1);
}

/* Without a new thread, a job may wait for its own class. It is refused rather than wait for another class.
 */
Test(job_pool, refuses_a_job_whose_class_has_no_thread) {
    start(BZS_JOB_SCRIPT, 0);
    refuses_threads = true;

    cr_assert_not(bzs_job_pool_submit(&pool, BZS_JOB_COMMAND, &probes[1].job));
    submit(BZS_JOB_SCRIPT, 1);

    sem_post(&probes[0].released);
    sem_wait(&probes[1].started);
}

/* A reserved class remembers early requests, merges repeated ones, and does not lend its thread. */
Test(job_pool, reserved_class_keeps_its_thread) {
    submit(BZS_JOB_SYNC, 0);
    submit(BZS_JOB_SYNC, 0);
    cr_assert_eq(pool.thread_count, 0);

    cr_assert(bzs_job_pool_reserve(&pool, BZS_JOB_SYNC));
    sem_wait(&probes[0].started);
    submit(BZS_JOB_SYNC, 0);
    sem_post(&probes[0].released);
    finish(BZS_JOB_SYNC, 0);
    refuses_threads = true;

    cr_assert_eq(probes[0].runs, 2);
    cr_assert_not(bzs_job_pool_submit(&pool, BZS_JOB_LOAD, &probes[1].job));
    start(BZS_JOB_SYNC, 1);
}

/* The earliest of several delays applies, whichever was given first. */
Test(job_pool, earliest_delay_applies) {
    cr_assert(bzs_job_pool_schedule(&pool, BZS_JOB_CONSOLE, &probes[0].job, HOUR_MS));
    cr_assert(bzs_job_pool_schedule(&pool, BZS_JOB_MAINTENANCE, &probes[1].job, 1));

    cr_assert(bzs_job_pool_schedule(&pool, BZS_JOB_CONSOLE, &probes[0].job, 1));
    cr_assert(bzs_job_pool_schedule(&pool, BZS_JOB_MAINTENANCE, &probes[1].job, HOUR_MS));
    cr_assert(bzs_job_pool_reserve(&pool, BZS_JOB_MAINTENANCE));

    sem_wait(&probes[0].started);
    sem_wait(&probes[1].started);
}

/* Stopping runs the queued jobs, drops those that cannot start, and affects only its own class. */
Test(job_pool, stop_drains_one_class) {
    for (size_t i = 0; i < 3; i++) {
        sem_post(&probes[i].released);
        submit(BZS_JOB_PASSWORD, i);
    }
    cr_assert(bzs_job_pool_schedule(&pool, BZS_JOB_CONSOLE, &probes[3].job, HOUR_MS));
    submit(BZS_JOB_SYNC, 4);

    bzs_job_pool_stop(&pool, BZS_JOB_PASSWORD);
    bzs_job_pool_stop(&pool, BZS_JOB_CONSOLE);
    bzs_job_pool_stop(&pool, BZS_JOB_SYNC);

    for (size_t i = 0; i < 5; i++)
        cr_assert_eq(probes[i].runs, i < 3);
    cr_assert(bzs_job_pool_is_stopping(&pool, BZS_JOB_PASSWORD));
    cr_assert_not(bzs_job_pool_submit(&pool, BZS_JOB_PASSWORD, &probes[5].job));
    start(BZS_JOB_COMMAND, 5);
}
