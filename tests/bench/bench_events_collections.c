/**
 * @file
 * @brief Measures collections in a process: two threads against one, and the longest call while large
 * collections are created and removed.
 */
#include "bench_events.h"

#include <pthread.h>
#include <stdlib.h>

enum { FIELD_VALUE_SIZE = 20, ROUNDS = 15, CALLS = 100000 };

/** Adds `count` fields to the hash whose key is one letter. */
static void fill(blitzdb *db, char key, uint64_t count, int64_t expire_at_ms) {
    for (uint64_t i = 0; i < count; i++) {
        const blitzdb_element field = {&i, sizeof i, some_value(), FIELD_VALUE_SIZE, 0, expire_at_ms};
        must(blitzdb_collection_add(db, &key, 1, BLITZDB_TYPE_HASH, 1, &field, 0, NULL), "adding a field");
    }
}

struct job {
    blitzdb *db;
    char key;
    bool writes;
    uint64_t fields;
};

static void *work(void *argument) {
    const struct job job = *(const struct job *)argument;
    char value[FIELD_VALUE_SIZE] = {0};
    uint64_t random = wall_ns();
    for (unsigned i = 0; i < CALLS; i++) {
        uint64_t field = random_next(&random) % job.fields;
        must(job.writes
                 ? blitzdb_hash_set(job.db, &job.key, 1, &field, sizeof field, value, sizeof value)
                 : blitzdb_hash_get(job.db, &job.key, 1, &field, sizeof field, value, sizeof value, NULL),
             "a field");
    }
    return NULL;
}

/** Calls per microsecond. */
static double rate_of(struct job *jobs, unsigned threads) {
    pthread_t second;
    uint64_t start = wall_ns();
    if (threads == 2 && pthread_create(&second, NULL, work, &jobs[1]) != 0)
        give_up("cannot start a thread");
    work(jobs);
    if (threads == 2)
        pthread_join(second, NULL);
    return threads * CALLS / to_us(wall_ns() - start);
}

static int by_value(const void *a, const void *b) {
    return (*(const double *)a > *(const double *)b) - (*(const double *)a < *(const double *)b);
}

static void compare_threads(struct bench *bench, const char *what, struct job first, struct job second) {
    struct job jobs[2] = {first, second};
    double rates[ROUNDS], ratios[ROUNDS];
    char figure[96];
    for (unsigned i = 0; i < ROUNDS; i++) {
        rates[i] = rate_of(jobs, 1);
        ratios[i] = rate_of(jobs, 2) / rates[i];
    }
    qsort(rates, ROUNDS, sizeof *rates, by_value);
    qsort(ratios, ROUNDS, sizeof *ratios, by_value);
    snprintf(figure, sizeof figure, "%s: one thread", what);
    report(bench, figure, rates[ROUNDS / 2], "M/s", no_goal());
    snprintf(figure, sizeof figure, "%s: two threads to one", what);
    report(bench, figure, ratios[ROUNDS / 2], "", at_least(1.9));
}

static void compare_readers(struct bench *bench, blitzdb *db) {
    struct job reader = {db, 'a', false, bench->items};
    blitzdb_value *frozen = NULL;
    compare_threads(bench, "readers of one hash", reader, reader);
    must(blitzdb_value_freeze(db, "a", 1, BLITZDB_TYPE_HASH, &frozen), "blitzdb_value_freeze");
    reader.db = blitzdb_value_handle(frozen);
    compare_threads(bench, "readers of a read view", reader, reader);
    blitzdb_value_destroy(frozen);
}

/** Two databases share only the machine, so they show the best scaling that it allows. */
static void compare_writers(struct bench *bench, blitzdb *db) {
    const struct job writer = {db, 'a', true, bench->items};
    blitzdb *other = open_memory(BLITZDB_BACKGROUND_CALLER);
    fill(other, 'b', bench->items, 0);
    compare_threads(bench, "writers of a hash each", writer, (struct job){db, 'b', true, bench->items});
    compare_threads(bench, "writers of a database each", writer,
                    (struct job){other, 'b', true, bench->items});
    blitzdb_close(other);
}

/** Pumps until `keys` keys are left and no work remains. Returns the processor time of the longest call. */
static uint64_t pump_down(blitzdb *db, uint64_t keys) {
    uint64_t longest_ns = 0;
    for (uint32_t next_ms = 0; next_ms == 0 || stats_of(db).keys > keys;) {
        uint64_t start = cpu_ns();
        must(blitzdb_pump(db, &next_ms), "blitzdb_pump");
        uint64_t took_ns = cpu_ns() - start;
        longest_ns = took_ns > longest_ns ? took_ns : longest_ns;
        pass_time(next_ms > 0);
    }
    return longest_ns;
}

static void report_since(struct bench *bench, const char *what, uint64_t start_ns) {
    report(bench, what, to_us(cpu_ns() - start_ns), "us", at_most(1000));
}

static void let_go(struct bench *bench, blitzdb *db) {
    const blitzdb_key a = {"a", 1, 0}, b = {"b", 1, 0};
    (void)pump_down(db, 2);
    uint64_t start = cpu_ns();
    must(blitzdb_copy(db, &a, &b, BLITZDB_COPY_REPLACE), "blitzdb_copy");
    report_since(bench, "copy of a hash over another", start);
    start = cpu_ns();
    fill(db, 'a', 1, 0);
    report_since(bench, "first write to it", start);
    start = cpu_ns();
    must(blitzdb_del(db, "a", 1) | blitzdb_del(db, "b", 1), "blitzdb_del");
    report_since(bench, "deletion of both", start);
    report(bench, "longest pump that frees them", to_us(pump_down(db, 0)), "us", at_most(1000));
    fill(db, 'c', bench->items / 10, unix_ms() + 3000);
    report(bench, "longest pump while a tenth as many fields expire", to_us(pump_down(db, 0)), "us",
           at_most(1000));
}

void run_collections(struct bench *bench) {
    blitzdb *db = open_memory(BLITZDB_BACKGROUND_CALLER);
    fill(db, 'a', bench->items, 0);
    fill(db, 'b', bench->items, 0);
    report(bench, "memory for a field of 8 + 20 bytes",
           (double)stats_of(db).memory_bytes / 2 / (double)bench->items, "B", no_goal());
    compare_readers(bench, db);
    compare_writers(bench, db);
    let_go(bench, db);
    blitzdb_close(db);
}
