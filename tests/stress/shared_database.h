/**
 * @file
 * @brief A fixture for threads that share one logged database. They advance its clock, and its syncs only
 * yield.
 */
#ifndef BLITZDB_TESTS_SHARED_DATABASE_H
#define BLITZDB_TESTS_SHARED_DATABASE_H

#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>

#include "expect.h"
#include "operation.h"

enum { WRITERS = 4 };

static blitzdb *db;
static blitzdb_stem_fn stemmer;            /**< A test may set it before it opens the database. */
static _Atomic int64_t clock_ms = 1000000; /* relaxed, so that it does not synchronize the threads */

static int64_t now_ms(void *user) {
    (void)user;
    return atomic_load_explicit(&clock_ms, memory_order_relaxed);
}

static int yield_instead(void *user, blitzdb_file *file) {
    (void)user;
    (void)file;
    return sched_yield();
}

static void open_database(const char *path, uint32_t flags) {
    blitzdb_env env = *blitzdb_env_default();
    blitzdb_options options = BLITZDB_OPTIONS_INIT;
    env.now_ms = now_ms;
    env.sync = yield_instead;
    options.env = &env;
    options.flags = flags;
    options.stem = stemmer;
    options.shard_count = 8;
    options.recovery_threads = 4;
    options.log_segment_bytes = 256 * 1024;
    check(blitzdb_open(path, &options, &db), "open");
    check(blitzdb_set_snapshot_share(db, 100), "share of snapshots");
}

static void reopen_and_compare(const char *path, uint32_t flags) {
    struct model shown = {0};
    check(model_read_database(&shown, db), "read everything");
    check(blitzdb_close(db), "close");
    open_database(path, flags);
    expect(model_matches(&shown, db, now_ms(NULL)), "all is there after opening again");
    model_deinit(&shown);
}

static void run_writers(struct rng *seeds, void *(*work)(void *rng)) {
    pthread_t threads[WRITERS];
    struct rng rngs[WRITERS];
    for (unsigned i = 0; i < WRITERS; i++) {
        rngs[i].state = rng_next(seeds);
        expect(pthread_create(&threads[i], NULL, work, &rngs[i]) == 0, "start a thread");
    }
    for (unsigned i = 0; i < WRITERS; i++)
        expect(pthread_join(threads[i], NULL) == 0, "join a thread");
}

static void pass_time(void) {
    atomic_fetch_add_explicit(&clock_ms, 10, memory_order_relaxed);
}

#endif
