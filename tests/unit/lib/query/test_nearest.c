/* Compares the approximate search for the nearest vectors with the exact one, through the public interface.
 */
#include <criterion/criterion.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#include <blitzdb/blitzdb.h>
#include <blitzdb/filters.h>
#include <blitzdb/json.h>

#include "mem_env.h"
#include "rng.h"
#include "vector/component.h"
#include "vector/ivf_cell.h"

#define OK(call) cr_assert_eq(call, BLITZDB_OK)

enum { KEYS = 3000, DIMENSIONS = 20, GROUPS = 30, NEAREST = 10, QUERIES = 20, PADDED_SIZE = 5000 };

static struct mem_env *env;
static blitzdb *db;
static uint32_t type;
static blitzdb_field fields[3];
static struct rng rng;
static double offset; /**< where the groups of vectors are */

static void open_database(void) {
    blitzdb_options options = BLITZDB_OPTIONS_INIT;
    options.env = mem_env_table(env);
    OK(blitzdb_open("db", &options, &db));
}

static void set_up(uint32_t key_type, uint32_t metric, enum bzd_component component) {
    const bool is_json = key_type == BLITZDB_TYPE_JSON;
    fields[0] = (blitzdb_field){"v",
                                BLITZDB_FIELD_VECTOR,
                                metric,
                                .size = (uint32_t)(DIMENSIONS * bzd_component_size(component)),
                                .flags = BLITZDB_FIELD_APPROXIMATE | (uint32_t)component,
                                .source = is_json ? "$" : NULL};
    fields[1] = (blitzdb_field){"group", .kind = BLITZDB_FIELD_NUMBER};
    fields[2] = (blitzdb_field){"text", .kind = BLITZDB_FIELD_TEXT};
    const blitzdb_index index = {sizeof index, "i", key_type, .fields = fields,
                                 .field_count = key_type == BLITZDB_TYPE_HASH ? 3 : 1};
    type = key_type;
    rng.state = 1;
    offset = 0;
    env = mem_env_create(1);
    open_database();
    OK(blitzdb_index_create(db, &index, NULL));
}

static void tear_down(void) {
    OK(blitzdb_close(db));
    mem_env_destroy(env);
}

static double draw_number(struct rng *from) {
    return (double)rng_below(from, 2001) / 1000 - 1;
}

/** Draws a vector near the centre of a group. For the inner product, the lengths differ a hundredfold. */
static void draw_vector(uint32_t group, double vector_out[DIMENSIONS]) {
    struct rng centre = {group};
    const double scale = fields->format == BLITZDB_METRIC_INNER ? pow(10, draw_number(&rng)) : 1;
    for (size_t i = 0; i < DIMENSIONS; i++)
        bzd_component_store(bzd_component_of(fields), vector_out, i,
                            (offset + draw_number(&centre) + draw_number(&rng) / 2) * scale);
}

static blitzdb_status set_json(uint32_t key, const void *vector) {
    char text[DIMENSIONS * 20];
    size_t size = 0;
    for (size_t i = 0; i < DIMENSIONS; i++)
        size += (size_t)snprintf(text + size, sizeof text - size, "%c%.5f", i == 0 ? '[' : ',',
                                 bzd_component_load(bzd_component_of(fields), vector, i));
    text[size++] = ']';
    return blitzdb_json_set(db, &key, sizeof key, "$", text, size, NULL);
}

static blitzdb_status set_vector(uint32_t key, const void *vector) {
    if (type == BLITZDB_TYPE_JSON)
        return set_json(key, vector);
    return type == BLITZDB_TYPE_HASH ? blitzdb_hash_set(db, &key, sizeof key, "v", 1, vector, fields->size)
                                     : blitzdb_set_range(db, &key, sizeof key, 0, vector, fields->size, NULL);
}

static void fill(uint32_t count) {
    double vector[DIMENSIONS];
    for (uint32_t key = 0; key < count; key++) {
        draw_vector(key % GROUPS, vector);
        OK(set_vector(key, vector));
    }
}

struct found {
    uint32_t keys[NEAREST];
    double distances[NEAREST];
    size_t count;
};

static int collect(void *user, const blitzdb_row *row) {
    struct found *found = user;
    cr_assert(found->count < NEAREST);
    memcpy(&found->keys[found->count], row->key.data, sizeof *found->keys);
    found->distances[found->count++] = row->columns->real;
    return 0;
}

static blitzdb_query query_near(const void *vector) {
    static const blitzdb_column distance = {"v", BLITZDB_COLUMN_DISTANCE, 0};
    return (blitzdb_query){sizeof(blitzdb_query),
                           "i",
                           .columns = &distance,
                           .column_count = 1,
                           .near = {vector, fields->size},
                           .near_field = "v",
                           .nearest = NEAREST};
}

static struct found find(blitzdb_query query) {
    struct found found = {0};
    OK(blitzdb_query_execute(db, &query, collect, &found));
    return found;
}

/** Returns how many of the true neighbours were found. Their distances must be exact. */
static size_t count_hits(const struct found *found, const struct found *exact) {
    size_t hits = 0;
    cr_assert_eq(found->count, exact->count);
    for (size_t i = 0; i < found->count; i++) {
        cr_assert(found->distances[i] >= exact->distances[i]);
        for (size_t j = 0; j < exact->count; j++)
            hits += found->keys[i] == exact->keys[j] && found->distances[i] == exact->distances[j];
    }
    return hits;
}

/** An `effort` that is below the number of keys proves that the search was not exact. */
static void expect_recall(const blitzdb_filter *filter, uint64_t effort) {
    size_t hits = 0;
    for (uint32_t i = 0; i < QUERIES; i++) {
        double vector[DIMENSIONS];
        draw_vector(i, vector);
        blitzdb_query query = query_near(vector), exact_query = query;
        query.filter = exact_query.filter = filter;
        query.effort = effort;
        exact_query.flags = BLITZDB_QUERY_EXACT;
        const struct found found = find(query), exact = find(exact_query);
        hits += count_hits(&found, &exact);
    }
    cr_assert(hits >= QUERIES * NEAREST * 95 / 100, "type %u, metric %u: %zu hits", type, fields->format,
              hits);
}

static void take_memory(void *user, const blitzdb_index_info *info) {
    *(uint64_t *)user = info->memory_bytes;
}

static uint64_t index_memory(void) {
    uint64_t bytes;
    OK(blitzdb_index_describe(db, "i", take_memory, &bytes));
    return bytes;
}

Test(nearest, finds_the_neighbours_for_each_type_and_metric) {
    const uint32_t cases[][3] = {{BLITZDB_TYPE_HASH, BLITZDB_METRIC_INNER, BZD_FLOAT32},
                                 {BLITZDB_TYPE_HASH, BLITZDB_METRIC_COSINE, BZD_FLOAT16},
                                 {BLITZDB_TYPE_STRING, BLITZDB_METRIC_L2, BZD_BFLOAT16},
                                 {BLITZDB_TYPE_JSON, BLITZDB_METRIC_COSINE, BZD_FLOAT64}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        set_up(cases[i][0], cases[i][1], cases[i][2]);
        fill(KEYS);
        expect_recall(NULL, KEYS / 4);
        tear_down();
    }
}

/* Adding the other fields moves the entries. The group is correlated with the vector, and the text is not. */
Test(nearest, finds_the_neighbours_under_filters, .fini = tear_down) {
    set_up(BLITZDB_TYPE_HASH, BLITZDB_METRIC_L2, BZD_FLOAT32);
    fill(KEYS);
    for (uint32_t key = 0; key < KEYS; key++) {
        const char group[] = {(char)('0' + key % GROUPS / 10), (char)('0' + key % 10)};
        OK(blitzdb_hash_set(db, &key, sizeof key, "group", 5, group, sizeof group));
        OK(blitzdb_hash_set(db, &key, sizeof key, "text", 4, key % 7 < 4 ? "red" : "tan", 3));
        OK(blitzdb_expire(db, &key, sizeof key, 1000000));
    }
    const blitzdb_filter most = blitzdb_filter_range("group", blitzdb_datum_integer(1), blitzdb_datum_none());
    const blitzdb_filter filters[] = {
        blitzdb_filter_equal("text", blitzdb_datum_text("red")),
        blitzdb_filter_range("group", blitzdb_datum_integer(15), blitzdb_datum_none()),
        blitzdb_filter_equal("group", blitzdb_datum_integer(3)),
        blitzdb_filter_of(BLITZDB_TEST_NOT, &most, 1)};

    for (size_t i = 0; i < sizeof filters / sizeof *filters; i++)
        expect_recall(&filters[i], i == 0 ? KEYS / 4 : 0);
}

/* The new vectors are far from all old centres, which would leave them in one cell with useless codes. */
Test(nearest, follows_data_that_is_replaced, .fini = tear_down) {
    set_up(BLITZDB_TYPE_HASH, BLITZDB_METRIC_L2, BZD_FLOAT32);
    fill(KEYS);
    const uint64_t bytes = index_memory();

    for (unsigned round = 0; round < 2; round++) {
        offset += 100;
        fill(KEYS);
    }

    expect_recall(NULL, KEYS / 10);
    cr_assert(bytes > KEYS * 40 && index_memory() < 2 * bytes);
    OK(blitzdb_close(db));
    open_database();
    expect_recall(NULL, KEYS / 10);
}

/* A large struct is patched in place. */
Test(nearest, follows_patches, .fini = tear_down) {
    set_up(BLITZDB_TYPE_STRING, BLITZDB_METRIC_L2, BZD_FLOAT32);
    for (uint32_t key = 0; key < KEYS / 2; key++)
        OK(blitzdb_set_range(db, &key, sizeof key, PADDED_SIZE, "", 1, NULL));

    fill(KEYS / 2);

    expect_recall(NULL, KEYS / 4);
}

Test(nearest, skips_deleted_and_expired_keys, .fini = tear_down) {
    set_up(BLITZDB_TYPE_HASH, BLITZDB_METRIC_COSINE, BZD_FLOAT32);
    fill(KEYS);
    for (uint32_t key = 0; key < KEYS; key++)
        if (key % 7 < 4)
            OK(key % 7 < 2 ? blitzdb_del(db, &key, sizeof key) : blitzdb_expire(db, &key, sizeof key, 1000));
    mem_env_advance_ms(env, 2000);

    expect_recall(NULL, KEYS / 4);

    for (uint32_t key = 0; key < KEYS; key++)
        (void)!blitzdb_del(db, &key, sizeof key);
    for (unsigned i = 0; i < 10000 && index_memory() > 0; i++) {
        mem_env_advance_ms(env, 100);
        OK(blitzdb_pump(db, NULL));
    }
    cr_assert_eq(index_memory(), 0);
}

static void replace_everything(void) {
    offset += 100;
    fill(KEYS);
}

static int replace_once(void *is_done) {
    if (!*(bool *)is_done)
        replace_everything();
    *(bool *)is_done = true;
    return 0;
}

static int add_distance(void *sum, const blitzdb_row *row) {
    *(double *)sum += row->columns->real;
    return 0;
}

/* The callback that can cancel a query runs in the middle of the search, and replaces every cell. */
Test(nearest, searches_its_own_view, .fini = tear_down) {
    double vector[DIMENSIONS];
    bool is_done = false;
    set_up(BLITZDB_TYPE_HASH, BLITZDB_METRIC_L2, BZD_FLOAT32);
    fill(KEYS);
    draw_vector(GROUPS, vector);
    blitzdb_query query = query_near(vector);
    double before = 0, during = 0;
    query.nearest = 300;
    OK(blitzdb_query_execute(db, &query, add_distance, &before));
    query.cancel = replace_once;
    query.cancel_user = &is_done;

    OK(blitzdb_query_execute(db, &query, add_distance, &during));

    cr_assert(is_done);
    cr_assert(during == before);
    expect_recall(NULL, KEYS / 4);
}

static int cancel(void *unused) {
    (void)unused;
    return 1;
}

Test(nearest, obeys_its_limits, .fini = tear_down) {
    double vector[DIMENSIONS];
    struct found found = {0};
    set_up(BLITZDB_TYPE_HASH, BLITZDB_METRIC_L2, BZD_FLOAT32);
    fill(KEYS);
    draw_vector(0, vector);
    blitzdb_query small = query_near(vector), exact = small, canceled = small, narrow = small;
    small.effort = NEAREST;
    exact.effort = KEYS - 1;
    exact.flags = BLITZDB_QUERY_EXACT;
    canceled.breadth = 300;
    canceled.cancel = cancel;
    narrow.max_memory_bytes = 1000;

    cr_assert_eq(blitzdb_query_execute(db, &small, collect, &found), BLITZDB_TOO_LARGE);
    cr_assert_eq(blitzdb_query_execute(db, &exact, collect, &found), BLITZDB_TOO_LARGE);
    cr_assert_eq(blitzdb_query_execute(db, &canceled, collect, &found), BLITZDB_CANCELED);
    cr_assert_eq(blitzdb_query_execute(db, &narrow, collect, &found), BLITZDB_TOO_LARGE);
    cr_assert_eq(found.count, 0);
}

/* Half of the keys have the same vector. Others have vectors that floats cannot square, or that are not
 * finite. */
Test(nearest, takes_copies_and_extreme_vectors, .fini = tear_down) {
    const float extremes[][DIMENSIONS] = {{1e30F}, {1e-30F}, {0}, {NAN}}, ones[DIMENSIONS] = {1, 1, 1};
    set_up(BLITZDB_TYPE_HASH, BLITZDB_METRIC_COSINE, BZD_FLOAT32);
    fill(KEYS);
    for (uint32_t key = 0; key < KEYS; key++)
        OK(set_vector(KEYS + key, key < 4 ? extremes[key] : ones));

    expect_recall(NULL, 0);
    cr_assert(find(query_near(ones)).distances[NEAREST - 1] == 0);
    const struct found found = find(query_near((float[DIMENSIONS]){1}));
    cr_assert(found.keys[0] + found.keys[1] == 2 * KEYS + 1 && found.distances[1] == 0);
    cr_assert(find(query_near(extremes[0])).distances[1] == 0);
    for (uint32_t key = KEYS; key < 2 * KEYS; key++)
        OK(blitzdb_del(db, &key, sizeof key));
    cr_assert(find(query_near((float[DIMENSIONS]){1})).distances[0] > 0);
}

/** Writes until the n-th allocation has failed. A write that fails for that reason is left out. */
static void write_until_fault(uint64_t nth) {
    double vector[DIMENSIONS];
    mem_env_fail(env, &(struct mem_env_fault){.call = MEM_CALL_ALLOC, .nth = nth});
    for (uint32_t key = 0; mem_env_faults(env) == 0; key++) {
        draw_vector(key % GROUPS, vector);
        const blitzdb_status status = set_vector(key, vector);
        cr_assert(status == BLITZDB_OK || status == BLITZDB_NO_MEMORY);
    }
}

/* Each round begins with an empty index, so the faults hit the first cell, the directory and the first
 * splits. */
Test(nearest, is_rebuilt_after_a_failed_allocation, .fini = tear_down) {
    set_up(BLITZDB_TYPE_STRING, BLITZDB_METRIC_L2, BZD_FLOAT32);
    for (uint64_t nth = 1; nth <= 60; nth++) {
        OK(blitzdb_flush_keyspace(db));
        write_until_fault(nth);
        (void)find(query_near((float[DIMENSIONS]){0}));
    }
    fill(KEYS);
    write_until_fault(3);

    (void)find(query_near((float[DIMENSIONS]){0}));

    expect_recall(NULL, KEYS / 4);
}

/** The inner product orders cells by their radius, so a deleted outlier must not leave its radius behind. */
Test(ivf_cell, the_radius_follows_the_live_points) {
    enum { WIDTH = 64 };
    static _Alignas(64) const float points[][WIDTH] = {{0}, {2}, {100}, {1}};
    static const uint8_t entries[4];
    env = mem_env_create(1);
    struct bzd_ivf_space space = {.env = mem_env_table(env), .width = WIDTH};
    struct bzd_ivf_cell *cell = bzd_ivf_cell_create(&space, points[0]);
    for (size_t i = 1; i < sizeof entries; i++)
        cr_assert(bzd_ivf_cell_add(&cell, &space, &entries[i], points[i]));

    cr_assert(bzd_ivf_cell_replace(&cell, &space, &entries[2], NULL));

    cr_assert_float_eq(cell->radius, 2, 0.01);
    bzd_ivf_cell_discard(cell, &space);
    mem_env_destroy(env);
}
