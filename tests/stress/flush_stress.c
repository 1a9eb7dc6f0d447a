/*
 * Threads create, fill, scan, swap and flush keyspaces at the same time, while the background thread and the
 * writers at the memory limit free what was flushed. One keyspace is never flushed and must lose nothing.
 */
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>

#include <blitzdb/blitzdb.h>

#include "rng.h"

enum { WRITERS = 3, ROUNDS = 30, KEYS_PER_ROUND = 600, KEPT_KEYS = 50, KEPT_KEYSPACE = 2 };

static const unsigned flushed_keyspaces[] = {0, 1, 16, 1023};
static blitzdb *db;
static atomic_int writers_left = WRITERS;

static void require(bool is_true, const char *what) {
    if (is_true)
        return;
    (void)fprintf(stderr, "flush_stress: %s\n", what);
    abort();
}

static blitzdb *keyspace(unsigned number) {
    blitzdb *handle;
    require(blitzdb_keyspace(db, number, &handle) == BLITZDB_OK, "the keyspace exists");
    return handle;
}

static unsigned any_flushed(struct rng *rng) {
    return flushed_keyspaces[rng_below(rng, sizeof flushed_keyspaces / sizeof *flushed_keyspaces)];
}

static void fill(blitzdb *handle, struct rng *rng) {
    static const char value[5000];
    const blitzdb_set_options options = {.struct_size = sizeof options,
                                         .ttl_ms = 1 + (int64_t)rng_below(rng, 200)};
    for (int i = 0; i < KEYS_PER_ROUND; i++) {
        const uint64_t key = rng_below(rng, 100000);
        const size_t size = i % 20 == 0 ? sizeof value : 40;
        require(blitzdb_set_with(handle, &key, sizeof key, value, size, &options) == BLITZDB_OK,
                "a write finds room");
    }
}

static void *write_and_flush(void *seed) {
    struct rng rng = {*(const uint64_t *)seed};
    for (int round = 0; round < ROUNDS; round++) {
        blitzdb *handle = keyspace(any_flushed(&rng));
        fill(handle, &rng);
        const uint64_t choice = rng_below(&rng, 4);
        if (choice == 0)
            require(blitzdb_swap_keyspaces(db, any_flushed(&rng), any_flushed(&rng)) == BLITZDB_OK, "swap");
        else if (choice < 3)
            require(blitzdb_flush(handle, choice == 1 ? BLITZDB_FLUSH_ASYNC : 0) == BLITZDB_OK, "flush");
    }
    writers_left--;
    return NULL;
}

static void count_key(void *count, const blitzdb_scan_entry *entry) {
    (void)entry;
    ++*(int *)count;
}

static int scan_all(blitzdb *handle) {
    uint64_t cursor = 0;
    int count = 0;
    do
        require(blitzdb_scan(handle, &cursor, NULL, 0, 100, count_key, &count) == BLITZDB_OK, "scan");
    while (cursor != 0);
    return count;
}

/** Compares the counts of the slots with that of the keyspace. No other thread may write meanwhile. */
static void expect_counted(blitzdb *handle) {
    uint64_t sum = 0, keys = 0;
    for (unsigned slot = 0; slot < BLITZDB_SLOTS; slot++) {
        require(blitzdb_count_slot(handle, slot, &keys) == BLITZDB_OK, "count a slot");
        sum += keys;
    }
    require(blitzdb_count(handle, &keys, NULL) == BLITZDB_OK && keys == sum, "the slots have all keys");
}

static void expect_all_counted(void) {
    const blitzdb_section_options options = {sizeof options, .kind = BLITZDB_SECTION_READS, .whole = 1};
    blitzdb_section *section;
    blitzdb *handle;
    require(blitzdb_section_begin(db, &options, &section) == BLITZDB_OK, "begin a section");
    for (size_t i = 0; i < sizeof flushed_keyspaces / sizeof *flushed_keyspaces; i++) {
        require(blitzdb_section_handle(section, flushed_keyspaces[i], &handle) == BLITZDB_OK, "its handle");
        expect_counted(handle);
    }
    require(blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT) == BLITZDB_OK, "end the section");
}

int main(int argc, char **argv) {
    const blitzdb_options options = {.struct_size = sizeof options,
                                     .flags = BLITZDB_OPEN_COUNT_SLOTS,
                                     .eviction = BLITZDB_EVICTION_VOLATILE_LRU,
                                     .memory_limit_bytes = 1 << 20,
                                     .background = BLITZDB_BACKGROUND_THREAD,
                                     .shard_count = 8,
                                     .keyspaces = BLITZDB_KEYSPACES_MAX};
    struct rng rng = {rng_seed(argc > 1 ? argv[1] : NULL)};
    pthread_t threads[WRITERS];
    uint64_t seeds[WRITERS];
    require(blitzdb_open(NULL, &options, &db) == BLITZDB_OK, "open");
    require(blitzdb_order_set(keyspace(16), BLITZDB_ORDER_ON) == BLITZDB_OK, "order the keys");
    for (int key = 0; key < KEPT_KEYS; key++)
        require(blitzdb_set(keyspace(KEPT_KEYSPACE), &key, sizeof key, "v", 1) == BLITZDB_OK, "set");
    for (int i = 0; i < WRITERS; i++) {
        seeds[i] = rng_below(&rng, UINT32_MAX) + 1;
        require(pthread_create(&threads[i], NULL, write_and_flush, &seeds[i]) == 0, "start a thread");
    }
    while (writers_left > 0) {
        require(scan_all(keyspace(KEPT_KEYSPACE)) == KEPT_KEYS, "the other keyspace keeps its keys");
        (void)scan_all(keyspace(any_flushed(&rng)));
    }
    for (int i = 0; i < WRITERS; i++)
        require(pthread_join(threads[i], NULL) == 0, "join a thread");
    expect_all_counted();
    return blitzdb_close(db) == BLITZDB_OK ? 0 : 1;
}
