/** Maintenance while many values wait for compression: pauses, compaction and changes of the codec. */
#include "write/core.h"

#include "compression_fixture.h"

TestSuite(compression_backlog, .init = fixture_open, .fini = fixture_close, .timeout = 120);

enum { MANY_KEYS = 20000 };

Test(compression_backlog, compression_goes_on_after_many_quick_changes_of_the_codec) {
    set_records(0, MANY_KEYS);
    for (unsigned i = 0; i < 2 * BZD_ENTRY_DICTIONARIES; i++) {
        cr_assert_eq(blitzdb_set_codec(db, codec_named(i % 2 == 0 ? "lz4" : "zstd")), BLITZDB_OK);
        /* Each pass ends earlier than the one before, so that every dictionary keeps some values. */
        for (unsigned round = i; round < 2 * BZD_ENTRY_DICTIONARIES; round++)
            cr_assert_eq(blitzdb_pump(db, NULL), BLITZDB_OK);
    }

    const blitzdb_compression_info found = settle();

    cr_assert_eq(found.values, MANY_KEYS);
    cr_assert_eq(found.dictionaries, 1);
    expect_records(MANY_KEYS);
}

static bool training_fails;

static void *train_or_fail(void *user, const void *samples, const size_t sizes[], size_t count,
                           size_t *memory_out) {
    return training_fails ? NULL : codec_named("lz4")->train(user, samples, sizes, count, memory_out);
}

static void *alloc_nothing(void *user, size_t size) {
    (void)user;
    (void)size;
    return NULL;
}

static void *realloc_nothing(void *user, void *memory, size_t size) {
    (void)memory;
    return alloc_nothing(user, size);
}

/** Lets the pause after the last training pass, and returns the number of compressed values. */
static uint64_t settle_after_pause(void) {
    struct bzd_dictionaries *all = &db->core->store.dictionaries;
    all->trained_ns -= all->pause_ns;
    return settle().values;
}

/* No write follows the failures, so nothing else would make a training due. */
Test(compression_backlog, a_failed_training_is_repeated) {
    blitzdb_codec codec = *codec_named("lz4");
    const blitzdb_env working = db->core->env;
    codec.train = train_or_fail;
    set_records(0, KEYS);
    cr_assert_eq(blitzdb_set_codec(db, &codec), BLITZDB_OK);

    training_fails = true;
    cr_assert_eq(settle().values, 0);
    training_fails = false;
    db->core->env.alloc = alloc_nothing;
    db->core->env.realloc = realloc_nothing;
    cr_assert_eq(settle_after_pause(), 0);
    db->core->env = working;

    cr_assert_eq(settle_after_pause(), KEYS);
}

/** Opens a database whose keys share one arena, and fills many regions of it. */
static struct bzd_arena *fill_one_arena(void) {
    blitzdb_options options = fixture_options();
    char value[4000];
    options.shard_count = 1;
    cr_assert_eq(blitzdb_close(db), BLITZDB_OK);
    cr_assert_eq(blitzdb_open(NULL, &options, &db), BLITZDB_OK);
    memset(value, 'x', sizeof value);
    for (unsigned i = 0; i < MANY_KEYS; i++)
        cr_assert_eq(blitzdb_set(db, &i, sizeof i, value, sizeof value), BLITZDB_OK);
    return db->core->store.shards->arena;
}

Test(compression_backlog, compaction_waits_until_an_eighth_is_free) {
    const struct bzd_arena *arena = fill_one_arena();
    cr_assert_eq(blitzdb_set_codec(db, codec_named("lz4")), BLITZDB_OK);

    while (arena->drains == 0 && info().is_busy)
        cr_assert_eq(blitzdb_pump(db, NULL), BLITZDB_OK);

    cr_assert_gt(info().values, MANY_KEYS / 16, "the ready region counts as free too");
    cr_assert_lt(info().values, MANY_KEYS / 6);
}

static struct bzd_arena *watched_arena;

static size_t compress_and_want_region(void *dictionary, const void *value, size_t size, void *to,
                                       size_t room) {
    watched_arena->wants_region = true;
    return codec_named("lz4")->compress(dictionary, value, size, to, room);
}

Test(compression_backlog, the_lock_is_released_when_the_arena_needs_a_region) {
    blitzdb_options options = fixture_options();
    blitzdb_codec codec = *codec_named("lz4");
    options.shard_count = 1;
    fixture_reopen(&options);
    set_records(0, KEYS);
    watched_arena = db->core->store.shards->arena;
    codec.compress = compress_and_want_region;
    cr_assert_eq(blitzdb_set_codec(db, &codec), BLITZDB_OK);

    cr_assert_eq(blitzdb_pump(db, NULL), BLITZDB_OK);

    cr_assert(info().values > 0 && info().values < 200, "whole pieces would convert over 400 values");
}

static _Atomic bool has_paused;

/** Pretends that the background thread and another thread have both been busy since the last call. */
static void busy_cpu_ns(void *user, uint64_t *thread_out, uint64_t *process_out) {
    static uint64_t used_ns;
    mem_env_advance_ms(user, 20);
    *thread_out = used_ns += 20000000;
    *process_out = 2 * used_ns;
    /* The simulated clock stands still during a pause, so the pause is still owed afterwards. */
    if (db->core->compression_pace.owed_ns >= db->core->compression_pace.pause_min_ns)
        has_paused = true;
}

/** Each reading of this clock takes a millisecond, so that keys become due during every round. */
static int64_t running_now_ms(void *user) {
    mem_env_advance_ms(user, 1);
    return mem_env_now_ms(user);
}

/** Lets the background thread compress all values, beside a thread that seems to be busy. */
static void compress_in_background(bool is_near_limit) {
    enum { EXPIRING_KEYS = 2000, LEAD_MS = 1000000 };
    static blitzdb_env env;
    blitzdb_options options = fixture_options();
    env = *options.env;
    env.cpu_ns = busy_cpu_ns;
    env.now_ms = running_now_ms;
    options.env = &env;
    options.background = BLITZDB_BACKGROUND_THREAD;
    set_records(0, KEYS);
    fixture_reopen(&options);
    const int64_t begin_ms = mem_env_now_ms(disk);
    for (unsigned i = 0; i < EXPIRING_KEYS; i++) {
        cr_assert_eq(blitzdb_set(db, &i, sizeof i, "", 0), BLITZDB_OK);
        cr_assert_eq(blitzdb_expire_at(db, &i, sizeof i, begin_ms + LEAD_MS + i, 0), BLITZDB_OK);
    }
    mem_env_set_now_ms(disk, begin_ms + LEAD_MS);
    if (is_near_limit)
        cr_assert_eq(blitzdb_set_memory_limit(db, stats().entry_bytes / 4, BLITZDB_EVICTION_NONE),
                     BLITZDB_OK);
    cr_assert_eq(blitzdb_set_codec(db, codec_named("lz4")), BLITZDB_OK);
    while (info().values < KEYS)
        bzd_thread_yield();
}

Test(compression_backlog, the_background_thread_pauses_beside_busy_threads) {
    compress_in_background(false);

    cr_assert(has_paused);
}

Test(compression_backlog, the_background_thread_does_not_pause_near_the_memory_limit) {
    compress_in_background(true);

    cr_assert_not(has_paused);
}
