/* Vectors are prefetched far ahead, even across key batches. Each key must still get its own distance. */
#include <criterion/criterion.h>
#include <string.h>

#include <blitzdb/blitzdb.h>
#include <blitzdb/filters.h>
#include <blitzdb/hash.h>

enum { KEYS = 333, DIMENSIONS_MAX = 2100, LACKING = 17 };

static const float zeros[DIMENSIONS_MAX];

/** Writes vectors whose last component is their key. Every LACKING-th vector is too short to be indexed. */
static void fill(blitzdb *db, uint32_t type, uint32_t size) {
    float vector[DIMENSIONS_MAX] = {0};
    for (uint32_t key = 0; key < KEYS; key++) {
        const size_t stored = size - (key % LACKING == 0);
        vector[size / sizeof(float) - 1] = (float)key;
        cr_assert_eq(type == BLITZDB_TYPE_HASH
                         ? blitzdb_hash_set(db, &key, sizeof key, "v", 1, vector, stored)
                         : blitzdb_set(db, &key, sizeof key, vector, stored),
                     BLITZDB_OK);
    }
}

static void declare(blitzdb *db, uint32_t type, uint32_t size) {
    const blitzdb_field field = {
        .name = "v", .kind = BLITZDB_FIELD_VECTOR, .format = BLITZDB_METRIC_L2, .size = size};
    blitzdb_index index = BLITZDB_INDEX_INIT;
    index.name = "i";
    index.type = type;
    index.fields = &field;
    index.field_count = 1;
    cr_assert_eq(blitzdb_index_create(db, &index, NULL), BLITZDB_OK);
}

static int expect_next(void *user, const blitzdb_row *row) {
    uint32_t *last = user, key;
    memcpy(&key, row->key.data, sizeof key);
    *last += (*last + 1) % LACKING == 0 ? 2 : 1;
    cr_assert_eq(key, *last);
    return 0;
}

static void expect_all_in_order(uint32_t type, uint32_t size) {
    blitzdb *db;
    uint32_t last = 0;
    blitzdb_query query = BLITZDB_QUERY_INIT;
    query.index = "i";
    query.near = (blitzdb_bytes){zeros, size};
    query.near_field = "v";
    query.nearest = KEYS;
    cr_assert_eq(blitzdb_open(NULL, NULL, &db), BLITZDB_OK);
    fill(db, type, size);
    declare(db, type, size);

    cr_assert_eq(blitzdb_query_execute(db, &query, expect_next, &last), BLITZDB_OK);

    cr_assert_eq(last, KEYS - 1);
    cr_assert_eq(blitzdb_close(db), BLITZDB_OK);
}

/* The sizes give the longest prefetch distance, one in between, and the shortest. */
Test(field_distance, many_vectors_come_nearest_first) {
    const uint32_t dimensions[] = {3, 129, 384, DIMENSIONS_MAX};
    for (size_t i = 0; i < sizeof dimensions / sizeof *dimensions; i++) {
        expect_all_in_order(BLITZDB_TYPE_STRING, dimensions[i] * sizeof(float));
        expect_all_in_order(BLITZDB_TYPE_HASH, dimensions[i] * sizeof(float));
    }
}
