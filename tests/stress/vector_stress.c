/* Threads replace vectors, whose region drifts so that cells are replaced all the time. Meanwhile they search
 * for vectors that never change. Nearly every search must find its vector first, and none may return a key
 * twice.
 *
 * Arguments: rounds (default 1), seed.
 */
#include <inttypes.h>
#include <string.h>

#include <blitzdb/query.h>

#include "shared_database.h"
#include "tmpdir.h"

enum { KEYS = 1500, FIXED_KEYS = 100, DIMENSIONS = 8, OPERATIONS = 600, NEAREST = 10 };

static _Atomic unsigned searches[2]; /**< how many have missed their vector, and how many have found it */

static void make_vector(uint64_t seed, float shift, float vector_out[DIMENSIONS]) {
    struct rng rng = {seed};
    for (size_t i = 0; i < DIMENSIONS; i++)
        vector_out[i] = shift + (float)rng_below(&rng, 1000);
}

static void set_vector(uint32_t key, uint64_t seed, float shift) {
    float vector[DIMENSIONS];
    make_vector(seed, shift, vector);
    check(blitzdb_hash_set(db, &key, sizeof key, "v", 1, vector, sizeof vector), "set");
}

struct rows {
    uint32_t keys[NEAREST];
    size_t count;
};

static int take_row(void *user, const blitzdb_row *row) {
    struct rows *rows = user;
    memcpy(&rows->keys[rows->count], row->key.data, sizeof *rows->keys);
    for (size_t i = 0; i < rows->count; i++)
        expect(rows->keys[i] != rows->keys[rows->count], "no key comes twice");
    rows->count++;
    return sched_yield();
}

static void search(uint32_t key) {
    float vector[DIMENSIONS];
    struct rows rows = {0};
    make_vector(key, 0, vector);
    const blitzdb_query query = {
        sizeof query,       "i",          .near = {vector, sizeof vector}, .near_field = "v",
        .nearest = NEAREST, .breadth = 50};
    check(blitzdb_query_execute(db, &query, take_row, &rows), "search");
    expect(rows.count == NEAREST, "a search returns all its rows");
    atomic_fetch_add_explicit(&searches[rows.keys[0] == key], 1, memory_order_relaxed);
}

static void *work(void *rng) {
    for (unsigned i = 0; i < OPERATIONS; i++) {
        const uint32_t key = FIXED_KEYS + (uint32_t)rng_below(rng, KEYS - FIXED_KEYS);
        if (i % 16 == 0) {
            search(key % FIXED_KEYS);
            check(blitzdb_pump(db, NULL), "pump");
        }
        if (i % 8 == 1) {
            const blitzdb_status status =
                blitzdb_expire(db, &key, sizeof key, 1 + (int64_t)rng_below(rng, 3000));
            check(status == BLITZDB_NOT_FOUND ? BLITZDB_OK : status, "expire");
        } else {
            set_vector(key, rng_next(rng), 0.5F + (float)(4 * i));
        }
        pass_time();
    }
    return NULL;
}

int main(int argc, char **argv) {
    const uint64_t rounds = argc > 1 ? strtoull(argv[1], NULL, 10) : 1;
    const blitzdb_field field = {"v", BLITZDB_FIELD_VECTOR, BLITZDB_METRIC_L2,
                                 .size = sizeof(float[DIMENSIONS]), .flags = BLITZDB_FIELD_APPROXIMATE};
    const blitzdb_index index = {sizeof index, "i", BLITZDB_TYPE_HASH, .fields = &field, .field_count = 1};
    struct rng seeds = {rng_seed(argc > 2 ? argv[2] : NULL)};
    struct tmpdir dir;
    char path[TMPDIR_PATH_MAX];
    printf("seed %" PRIu64 "\n", seeds.state);
    tmpdir_create(&dir);
    tmpdir_join(&dir, "db", path, sizeof path);
    open_database(path, 0);
    for (uint32_t key = 0; key < KEYS; key++)
        set_vector(key, key, 0);
    check(blitzdb_index_create(db, &index, NULL), "create");
    for (uint64_t round = 0; round < rounds; round++) {
        run_writers(&seeds, work);
        reopen_and_compare(path, 0);
    }
    expect(searches[0] <= searches[1] / 20, "a vector is its own nearest neighbour");
    check(blitzdb_close(db), "close");
    tmpdir_remove(&dir);
    return 0;
}
