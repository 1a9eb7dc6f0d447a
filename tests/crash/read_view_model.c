/**
 * @file
 * @brief Read views must not change under the changes that model_test.c does not make.
 *
 * Random operations are mixed with bulk changes, which grow and shrink the tables, make the arenas compact,
 * and leave many keys to a flush. That is done with eviction, with indexes and ordered keys, and on a replica
 * and a follower. Each view is compared with what an ordinary scan showed when the view was opened.
 *
 * Usage: read_view_model [steps [seed]].
 */
#include <inttypes.h>
#include <pthread.h>

#include "checked_view.h"
#include "expect.h"
#include "mem_env.h"

#define OK(call) check(call, #call)

enum { BULK_KEYS = 1200, KEYSPACES = 3, LARGE_BYTES = 300 * 1024 };

enum world { PLAIN, EVICTING, INDEXED, REPLICA, FOLLOWER, WORLDS };

struct run {
    enum world world;
    struct rng rng;
    struct mem_env *env;
    blitzdb *db;       /**< is written to */
    blitzdb *viewed;   /**< is the same database, or applies its changes */
    uint64_t position; /**< of the replica */
    struct checked_views views;
};

static char filling[LARGE_BYTES];

static blitzdb *any_keyspace(struct run *run) {
    blitzdb *db;
    OK(blitzdb_keyspace(run->db, (unsigned)rng_below(&run->rng, KEYSPACES), &db));
    return db;
}

static void expect_answer(const struct run *run, blitzdb_status status) {
    if (!operation_is_answer(status) && (run->world != EVICTING || status != BLITZDB_MEMORY_LIMIT))
        check(status, "a write");
}

/** Changes a range of keys in one way. Seven of eight are deleted, which leaves sparse pages to compact. */
static void change_many(struct run *run) {
    blitzdb *db = any_keyspace(run);
    const uint64_t kind = rng_below(&run->rng, 8), size = 8 + rng_below(&run->rng, 3) * 400;
    const uint32_t count = (uint32_t)rng_below(&run->rng, BULK_KEYS);
    memset(filling, 'a' + (int)rng_below(&run->rng, 26), size);
    for (uint32_t i = 0; i < count; i++) {
        const blitzdb_set_options options = {sizeof options, .ttl_ms = i % 5 == 0 ? 1 + i : 0};
        if (kind < 2)
            expect_answer(run, blitzdb_set(db, &i, sizeof i, filling, size));
        else if (kind == 2)
            expect_answer(run, blitzdb_set_with(db, &i, sizeof i, filling, size, &options));
        else if (kind == 3)
            expect_answer(run, blitzdb_hash_set(db, "h0", 2, &i, sizeof i, filling, 8));
        else if (kind == 4 && i % 8 == 0)
            expect_answer(run, blitzdb_hash_set(db, &i, sizeof i, "1", 1, filling, 8));
        else if (kind > 4 && (i % 8 != 0 || kind == 7))
            expect_answer(run, blitzdb_del(db, &i, sizeof i));
    }
}

/** Makes a write that has a path of its own in the library, on the keys of the random operations. */
static blitzdb_status change_one(struct run *run) {
    blitzdb *db = any_keyspace(run);
    const uint64_t number = rng_next(&run->rng);
    const blitzdb_key keys[] = {{"b0", 2, 0}, {"b1", 2, 0}, {"s0", 2, 0}, {"k1", 2, 1}};
    const blitzdb_element element = {&number, sizeof number, "1", 1, 0, 0};
    const blitzdb_range half = {sizeof half, BLITZDB_RANGE_RANK, .last = 100};
    const blitzdb_bitfield field = {BLITZDB_BITFIELD_INCREMENT, .width = 8, .offset = number % 800,
                                    .value = 1};
    memset(filling, (int)(number & 0x7F), sizeof filling);
    switch (rng_below(&run->rng, 16)) {
    case 0:
        return blitzdb_set(db, "b0", 2, filling, run->world == EVICTING ? 5000 : sizeof filling);
    case 1:
        return blitzdb_set(db, "b1", 2, filling, 5000);
    case 2:
        return blitzdb_set(db, "k1", 2, &number, sizeof number);
    case 3:
        return blitzdb_bitmap_set(db, "b0", 2, number % 30000, (int)(number >> 63), NULL, NULL);
    case 4:
        return blitzdb_bitmap_update_fields(db, "b1", 2, 1, &field, &(blitzdb_bitfield_result){0}, NULL);
    case 5:
        return blitzdb_bitmap_combine(db, BLITZDB_BITMAP_NOT, 1, &keys[1], &keys[0], NULL, NULL);
    case 6:
        return blitzdb_hyperloglog_add(db, "sketch", 6, 1, &element, NULL, NULL);
    case 7:
        return blitzdb_hyperloglog_count_and_cache(db, "sketch", 6, &(uint64_t){0}, NULL);
    case 8:
        return blitzdb_del_many(db, 4, keys, NULL, NULL);
    case 9:
        return blitzdb_move(db, "h0", 2, KEYSPACES);
    case 10:
        return blitzdb_collection_take(db, "z0", 2, BLITZDB_TYPE_SORTED_SET, &half, NULL, NULL, NULL);
    case 11:
        return blitzdb_piece_apply(db, "l1", 2, "\xFF\1\0\2\2ab\0", 9) == BLITZDB_OK ? BLITZDB_OK
                                                                                     : BLITZDB_NOT_FOUND;
    case 12:
        return blitzdb_flush(db, BLITZDB_FLUSH_ASYNC);
    default: {
        const uint32_t type = BLITZDB_TYPE_HASH + (uint32_t)(number % OPERATION_TYPES);
        const struct operation large = operation_large(number >> 63 ? STEP_STORE : STEP_COPY, type);
        return operation_run(run->db, &large);
    }
    }
}

static int deliver(void *to, const void *bytes, size_t size) {
    return blitzdb_changes_apply(to, bytes, size);
}

static void expect_views(const struct run *run, const char *wrong) {
    if (wrong != NULL)
        (void)fprintf(stderr, "world %d, status %s\n", run->world, blitzdb_status_name(run->views.status));
    expect(wrong == NULL, wrong);
}

static void replicate(struct run *run) {
    static char piece[16384];
    if (run->world == REPLICA) {
        OK(blitzdb_sync(run->db));
        while (run->position != blitzdb_log_position(run->db))
            OK(blitzdb_changes_read(run->db, &run->position, 0, deliver, run->viewed));
    }
    for (size_t size = run->world == FOLLOWER; size > 0;) {
        OK(blitzdb_consensus_propose(run->db, piece, sizeof piece, &size, &run->position));
        OK(deliver(run->viewed, piece, size));
        OK(blitzdb_consensus_commit(run->db, run->position));
        if (size == sizeof piece) /* A view may also be opened in the middle of a large change. */
            expect_views(run, checked_views_step(&run->views, &run->rng, run->viewed, NULL));
    }
}

static void run_operation(struct run *run) {
    struct operation operation = operation_random(&run->rng, mem_env_now_ms(run->env));
    operation.durability = BLITZDB_DURABILITY_NONE; /* Nobody would commit the write meanwhile. */
    if (operation_is_write(&operation))
        expect_answer(run, operation_run(run->db, &operation));
    replicate(run);
    expect_views(run, checked_views_read(&run->views, &operation));
}

/** Only keys of at least 8 bytes take the fast path of a SET. */
static void overwrite_in_place(struct run *run) {
    const uint64_t key[3] = {rng_below(&run->rng, 4)}, value = rng_next(&run->rng);
    expect_answer(run, blitzdb_set(any_keyspace(run), key, value % 2 ? 8 : sizeof key, &value, sizeof value));
}

/** Opens a view while an optimistic transaction that has edited its keys in place is paused. */
static void open_during_pause(struct run *run) {
    const blitzdb_section_options options = BLITZDB_SECTION_OPTIONS_INIT;
    const blitzdb_key keys[] = {{"patched", 7, 0}, {"edited", 6, 0}};
    struct checked_view *checked = &run->views.views[0];
    blitzdb_section *section;
    blitzdb *inside;
    OK(blitzdb_set_range(run->db, "patched", 7, 6000, "end", 3, NULL));
    OK(blitzdb_list_push(run->db, "edited", 6, BLITZDB_LIST_TAIL, "end", 3));
    OK(blitzdb_section_begin_optimistic(run->db, &options, &section));
    OK(blitzdb_section_handle(section, 0, &inside));
    for (uint64_t left = 1 + rng_below(&run->rng, 3); left > 0; left--) {
        const uint64_t number = rng_next(&run->rng);
        OK(blitzdb_section_add_keys(section, keys, 2));
        OK(blitzdb_set_range(inside, "patched", 7, number % 5000, &number, sizeof number, NULL));
        OK(blitzdb_list_push(inside, "edited", 6, BLITZDB_LIST_TAIL, &number, sizeof number));
        OK(blitzdb_section_pause(section));
        if (checked->view != NULL)
            expect_views(run, checked_views_retire(&run->views, checked, true));
        OK(checked_views_add(checked, &run->rng, run->db, NULL));
    }
    OK(rng_below(&run->rng, 4) == 0 ? blitzdb_section_rollback(section)
                                    : blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT));
}

static void run_step(struct run *run) {
    const uint64_t chance = rng_below(&run->rng, 20);
    if (chance == 0) {
        change_many(run);
    } else if (chance < 4) {
        expect_answer(run, change_one(run));
    } else if (chance < 6) {
        mem_env_advance_ms(run->env, rng_below(&run->rng, 300));
        OK(blitzdb_pump(run->db, NULL));
        OK(blitzdb_pump(run->viewed, NULL));
    } else if (chance == 6 && run->world == PLAIN && rng_below(&run->rng, 4) == 0) {
        open_during_pause(run);
    }
    overwrite_in_place(run);
    run_operation(run);
    expect_views(run, checked_views_step(&run->views, &run->rng, run->viewed, NULL));
}

static void add_indexes(blitzdb *db) {
    const blitzdb_field field = {.name = "1", .kind = BLITZDB_FIELD_WORD};
    const blitzdb_index index = {sizeof index, "words", BLITZDB_TYPE_HASH, .fields = &field,
                                 .field_count = 1};
    OK(blitzdb_index_create(db, &index, NULL));
    OK(blitzdb_order_set(db, 1));
    OK(blitzdb_keyspace(db, 1, &db));
    OK(blitzdb_order_set(db, 1));
}

static void open_databases(struct run *run) {
    blitzdb_options options = {sizeof options,
                               .flags = run->world == FOLLOWER ? BLITZDB_OPEN_CONSENSUS : 0,
                               .durability = BLITZDB_DURABILITY_NONE,
                               .snapshot_log_bytes = UINT64_MAX,
                               .shard_count = 1u << rng_below(&run->rng, 4),
                               .env = mem_env_table(run->env)};
    OK(blitzdb_open(run->world == REPLICA ? "db" : NULL, &options, &run->db));
    OK(blitzdb_format_limit(run->db, BLITZDB_FORMAT_PARTIAL_WRITES));
    run->viewed = run->db;
    options.flags = run->world == REPLICA ? BLITZDB_OPEN_REPLICA : options.flags;
    if (run->world >= REPLICA)
        OK(blitzdb_open(NULL, &options, &run->viewed));
    if (run->world == EVICTING)
        OK(blitzdb_set_memory_limit(run->db, 300000,
                                    rng_below(&run->rng, 2) ? BLITZDB_EVICTION_ALLKEYS_LRU
                                                            : BLITZDB_EVICTION_ALLKEYS_RANDOM));
    else if (run->world == INDEXED)
        add_indexes(run->db);
    else if (run->world == REPLICA)
        OK(blitzdb_changes_snapshot(run->db, deliver, run->viewed, &run->position));
    else if (run->world == FOLLOWER)
        OK(blitzdb_consensus_lead(run->db));
}

static void run_world(enum world world, uint64_t seed, uint64_t steps) {
    struct run run = {world, {seed}, mem_env_create(seed), .views = {.lifetime = 60}};
    open_databases(&run);
    overwrite_in_place(&run); /* A follower has no state to view before its first frame. */
    replicate(&run);
    for (uint64_t i = 0; i < steps; i++)
        run_step(&run);
    expect_views(&run, checked_views_close(&run.views));
    (void)printf("world %d: %" PRIu64 " whole scans, %" PRIu64 " views beyond their limit\n", world,
                 run.views.scans, run.views.failures);
    if (run.viewed != run.db)
        OK(blitzdb_close(run.viewed));
    OK(blitzdb_close(run.db));
    expect(mem_env_live_memory(run.env) == 0, "all memory is freed");
    mem_env_destroy(run.env);
}

/* The two memory limits */

/** Gives every string and element a new value of the same size. */
static void rewrite(blitzdb *db, char letter) {
    memset(filling, letter, sizeof filling);
    for (uint32_t i = 0; i < 400; i++) {
        OK(blitzdb_set(db, &i, sizeof i, filling, i % 10 == 0 ? 9000 : 500));
        OK(blitzdb_hash_set(db, "hash", 4, &i, sizeof i, filling, 1000));
        OK(blitzdb_hash_set(db, (uint32_t[]){i / 2, 0}, 8, &i, sizeof i, filling, 50));
    }
    OK(blitzdb_set_range(db, "large", 5, 0, filling, sizeof filling, NULL));
}

static blitzdb_stats_info stats_of(blitzdb *db) {
    blitzdb_stats_info stats = BLITZDB_STATS_INFO_INIT;
    OK(blitzdb_stats(db, &stats));
    return stats;
}

/** The database has no room for a second version of its data, but views must not make it refuse or evict. */
static void write_near_the_limit(uint32_t eviction, uint32_t flags, uint64_t view_limit) {
    const blitzdb_options options = {sizeof options, .shard_count = 4};
    struct checked_view views[3];
    struct model state = {0};
    blitzdb *db;
    OK(blitzdb_open(NULL, &options, &db));
    rewrite(db, 'a');
    OK(blitzdb_set_memory_limit(db, (stats_of(db).entry_bytes + stats_of(db).table_bytes) * 13 / 10,
                                eviction));
    for (unsigned i = 0; i < 3; i++) {
        OK(model_read_database(&state, db));
        OK(checked_view_open(&views[i], db, &state, flags, view_limit));
        if (i == 1)
            OK(blitzdb_flush_all(db));
        rewrite(db, (char)('b' + i));
    }
    for (unsigned i = 0; i < 3; i++) {
        const char *wrong = checked_view_finish(&views[i]);
        expect(wrong == NULL, wrong);
        expect(checked_view_has_failed(&views[i]) == (view_limit != 0), "only a small limit fails a view");
        checked_view_close(&views[i]);
        rewrite(db, (char)('e' + i));
    }
    expect(stats_of(db).evicted == 0, "a view causes no eviction");
    model_deinit(&state);
    OK(blitzdb_close(db));
}

static void *abandon_views(void *env) {
    const blitzdb_options options = {sizeof options, .flags = BLITZDB_OPEN_WITH_THREAD, .shard_count = 4,
                                     .env = env};
    blitzdb_read_view *view;
    blitzdb *db;
    OK(blitzdb_open(NULL, &options, &db));
    for (char letter = 'a'; letter < 'd'; letter++) {
        rewrite(db, letter);
        OK(blitzdb_read_view_open(db, NULL, &view));
    }
    OK(blitzdb_flush_all(db));
    return NULL;
}

/** A thread that is ended from outside, such as a worker of Node, cannot close its views. */
static void end_a_thread_with_open_views(void) {
    struct mem_env *env = mem_env_create(1);
    blitzdb_env table = *mem_env_table(env);
    pthread_t thread;
    expect(pthread_create(&thread, NULL, abandon_views, &table) == 0 && pthread_join(thread, NULL) == 0,
           "run a thread");
    expect(mem_env_live_memory(env) == 0, "the end of the thread frees its views");
    mem_env_destroy(env);
}

int main(int argc, char **argv) {
    const uint64_t steps = argc > 1 ? strtoull(argv[1], NULL, 10) : 2000;
    struct rng seeds = {rng_seed(argc > 2 ? argv[2] : NULL)};
    (void)printf("seed %" PRIu64 "\n", seeds.state);
    (void)fflush(stdout);
    for (enum world world = PLAIN; world < WORLDS; world++)
        run_world(world, rng_next(&seeds), steps);
    for (unsigned i = 0; i < 8; i++)
        write_near_the_limit(i & 1 ? BLITZDB_EVICTION_ALLKEYS_LRU : BLITZDB_EVICTION_NONE,
                             i & 2 ? BLITZDB_READ_VIEW_ONE_PASS : 0, i & 4 ? 100000 : 0);
    end_a_thread_with_open_views();
    return 0;
}
