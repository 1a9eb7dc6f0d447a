/* Threads commit batches on keys of their own in two shards, so that the tables grow, shrink and become empty
 * under transactions that run in parallel. Each thread compares its keys with a model. The WAL must replay to
 * the same state. Arguments: none. */
#include <string.h>

#include <blitzdb/blitzdb.h>

#include "expect.h"
#include "os/lock.h"
#include "rng.h"
#include "tmpdir.h"

enum { THREADS = 4, KEYS = 600, BATCH_KEYS = 3, WAVES = 18, SIZE_STEP = 70, SIZE_STEPS = 4 };

/** A value repeats one byte. The size 0 stands for an absent key. */
struct value {
    size_t size;
    uint8_t byte;
    bool expires;
};

struct worker {
    uint32_t first_key;
    struct rng rng;
    struct bzd_thread thread;
    struct value model[KEYS];
};

static blitzdb *db;

/** Keyspace 1 has so few keys that its tables are often empty. */
static unsigned keyspace_of(uint32_t key) {
    return key % 200 == 0;
}

static void add_write(blitzdb_batch *batch, uint32_t key, struct value value) {
    const blitzdb_set_options options = {.struct_size = sizeof options,
                                         .ttl_ms = value.expires ? 86400000 : 0};
    uint8_t bytes[SIZE_STEP * SIZE_STEPS];
    memset(bytes, value.byte, sizeof bytes);
    check(blitzdb_batch_select(batch, keyspace_of(key)), "select a keyspace");
    check(value.size == 0 ? blitzdb_batch_del(batch, &key, sizeof key)
                          : blitzdb_batch_set(batch, &key, sizeof key, bytes, value.size, &options),
          "add a write");
}

/** Writes or deletes some neighboring keys. One batch in twenty ends with a check that fails. */
static void commit_batch(struct worker *worker, blitzdb_batch *batch, uint32_t first, bool deletes) {
    const bool fails = rng_below(&worker->rng, 20) == 0;
    blitzdb_batch_clear(batch);
    for (uint32_t i = first; i < first + BATCH_KEYS; i++) {
        const uint64_t random = rng_next(&worker->rng);
        const struct value value = {deletes ? 0 : (1 + random % SIZE_STEPS) * SIZE_STEP,
                                    (uint8_t)(random >> 8), (random >> 16 & 1) != 0};
        add_write(batch, worker->first_key + i, value);
        if (!fails)
            worker->model[i] = value;
    }
    if (fails)
        check(blitzdb_batch_check_present(batch, "absent", 6), "add a check");
    expect(blitzdb_batch_commit(batch, BLITZDB_DURABILITY_DEFAULT, NULL) ==
               (fails ? BLITZDB_CONDITION_FAILED : BLITZDB_OK),
           "commit");
}

/** Compares the keys of a thread with its model, and returns how many exist in keyspace 0. */
static uint64_t compare_with_model(const struct worker *worker) {
    uint64_t count = 0;
    for (uint32_t i = 0, key = worker->first_key; i < KEYS; i++, key++) {
        const struct value *value = &worker->model[i];
        uint8_t bytes[SIZE_STEP * SIZE_STEPS];
        size_t size;
        int64_t expire_at_ms;
        blitzdb *handle;
        check(blitzdb_keyspace(db, keyspace_of(key), &handle), "get a keyspace");
        const blitzdb_status status = blitzdb_get(handle, &key, sizeof key, bytes, sizeof bytes, &size);
        expect(status == (value->size > 0 ? BLITZDB_OK : BLITZDB_NOT_FOUND), "the same keys exist");
        if (status != BLITZDB_OK)
            continue;
        expect(size == value->size && bytes[0] == value->byte && bytes[size - 1] == value->byte,
               "the values agree");
        check(blitzdb_expire_time(handle, &key, sizeof key, &expire_at_ms), "read an expiry");
        expect((expire_at_ms > 0) == value->expires, "the same keys expire");
        count += keyspace_of(key) == 0;
    }
    return count;
}

/** The waves take turns to delete all keys, to insert them and to replace them. */
static void work(void *argument) {
    struct worker *worker = argument;
    blitzdb_batch *batch;
    check(blitzdb_batch_create(db, &batch), "create a batch");
    for (unsigned wave = 0; wave < WAVES; wave++) {
        for (uint32_t first = 0; first < KEYS; first += BATCH_KEYS)
            commit_batch(worker, batch, first, wave % 3 == 0);
        (void)compare_with_model(worker);
    }
    blitzdb_batch_destroy(batch);
}

static void compare_and_close(const struct worker workers[]) {
    uint64_t expected = 0, count;
    for (unsigned i = 0; i < THREADS; i++)
        expected += compare_with_model(&workers[i]);
    check(blitzdb_count(db, &count, NULL), "count the keys");
    expect(count == expected, "the counter has lost no update");
    check(blitzdb_close(db), "close");
}

int main(void) {
    static struct worker workers[THREADS];
    const blitzdb_options options = {
        .struct_size = sizeof options, .shard_count = 2, .durability = BLITZDB_DURABILITY_NONE};
    struct tmpdir dir;
    tmpdir_create(&dir);
    check(blitzdb_open(dir.path, &options, &db), "open");
    for (unsigned i = 0; i < THREADS; i++) {
        workers[i] = (struct worker){.first_key = i * KEYS, .rng = {i}};
        check(bzd_thread_start(&workers[i].thread, work, &workers[i]), "start a thread");
    }
    for (unsigned i = 0; i < THREADS; i++)
        bzd_thread_join(&workers[i].thread);
    compare_and_close(workers);
    check(blitzdb_open(dir.path, &options, &db), "open again");
    compare_and_close(workers);
    tmpdir_remove(&dir);
    return 0;
}
