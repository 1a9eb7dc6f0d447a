/* The memory that a database holds follows its limit while the sizes of its values change. Nothing pumps
 * unless a test says so, so the writes do all the work. */
#include "write/core.h"

#include "db_fixture.h"
#include "rng.h"

enum { LIMIT = 16 << 20, HIGHEST = LIMIT / 100 * 103, LOWEST = LIMIT / 100 * 97, SIZE_MAX_USED = 60000 };

static uint64_t next_key;
static struct rng rng = {7};

static void open_with(const char *path, unsigned eviction) {
    blitzdb_options options = fixture_options();
    options.shard_count = 16;
    options.memory_limit_bytes = LIMIT;
    options.eviction = eviction;
    cr_assert_eq(blitzdb_close(db), BLITZDB_OK);
    cr_assert_eq(blitzdb_open(path, &options, &db), BLITZDB_OK);
}

static void check_and_close(void) {
    for (unsigned i = 0; i < BZD_ARENAS; i++)
        cr_assert(bzd_arena_is_valid(&db->core->store.arenas[i]));
    fixture_close();
}

TestSuite(reclaim, .init = fixture_open, .fini = check_and_close);

static blitzdb_stats_info stats_now(void) {
    blitzdb_stats_info stats = BLITZDB_STATS_INFO_INIT;
    cr_assert_eq(blitzdb_stats(db, &stats), BLITZDB_OK);
    return stats;
}

/** Returns a value whose bytes tell its key. */
static const uint8_t *value_of(uint64_t key, size_t size) {
    static uint8_t value[SIZE_MAX_USED];
    return memset(value, (int)(key % 251), size);
}

typedef blitzdb_status (*write_fn)(uint64_t key, size_t size);

static blitzdb_status write_string(uint64_t key, size_t size) {
    return blitzdb_set(db, &key, sizeof key, value_of(key, size), size);
}

static blitzdb_status write_expiring(uint64_t key, size_t size) {
    blitzdb_set_options options = BLITZDB_SET_OPTIONS_INIT;
    options.ttl_ms = 1000000;
    return blitzdb_set_with(db, &key, sizeof key, value_of(key, size), size, &options);
}

static blitzdb_status write_hash(uint64_t key, size_t size) {
    return blitzdb_hash_set(db, &key, sizeof key, "field", 5, value_of(key, size), size);
}

/** Writes `bytes` of new values and checks the memory on the way. Sizes are from `size` to `size + spread`.
 */
static void write_values(write_fn write, size_t size, size_t spread, uint64_t bytes) {
    for (uint64_t written = 0, checked = 0; written < bytes;) {
        size_t this_size = size + rng_below(&rng, spread + 1);
        if (write(next_key++, this_size) != BLITZDB_OK)
            cr_assert_fail("a write of %zu bytes was refused", this_size);
        written += this_size;
        if (written < checked + LIMIT / 256)
            continue;
        checked = written;
        blitzdb_stats_info stats = stats_now();
        cr_assert_leq(stats.memory_bytes, HIGHEST, "size %zu", size);
        cr_assert(stats.evicted == 0 || stats.memory_bytes >= LOWEST, "size %zu", size);
    }
}

static void expect_data_share(unsigned percent) {
    blitzdb_stats_info stats = stats_now();
    cr_assert_geq(stats.entry_bytes + stats.table_bytes, (uint64_t)LIMIT / 100 * percent);
}

static void expect_intact_strings(void) {
    static uint8_t value[SIZE_MAX_USED];
    uint64_t found = 0;
    for (uint64_t key = 0; key < next_key; key++) {
        size_t size;
        if (blitzdb_get(db, &key, sizeof key, value, sizeof value, &size) == BLITZDB_OK)
            found += memcmp(value, value_of(key, size), size) == 0;
    }
    cr_assert_eq(found, stats_now().keys);
}

/* Values grow from entries to blobs of a class and to blobs with a run of their own, and shrink again. */
Test(reclaim, sizes_change) {
    static const size_t sizes[] = {700, 3000, 20000, 50000, 900};
    open_with(NULL, BLITZDB_EVICTION_ALLKEYS_LRU);
    for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
        write_values(write_string, sizes[i], 0, LIMIT);
        expect_data_share(92);
    }
    expect_intact_strings();
}

/* The buffers of the log count too. */
Test(reclaim, with_a_log_and_expiring_keys) {
    open_with("db", BLITZDB_EVICTION_VOLATILE_RANDOM);
    for (unsigned i = 0; i < 96; i++) {
        write_values(write_expiring, i < 64 ? 1000 : 8000, 0, LIMIT / 64);
        cr_assert_eq(blitzdb_write_out(db), BLITZDB_OK);
    }
    cr_assert_gt(stats_now().log_buffer_bytes, LIMIT / 64);
    expect_data_share(88);
}

/* Many different sizes leave many runs partly filled. */
Test(reclaim, mixed_sizes) {
    open_with(NULL, BLITZDB_EVICTION_ALLKEYS_LFU);
    write_values(write_string, 100, 3900, 2 * LIMIT);
    expect_data_share(80);
    write_values(write_string, 100, 30000, 2 * LIMIT);
    expect_data_share(75);
    expect_intact_strings();
}

/* The blocks of collections move as well. */
Test(reclaim, collections) {
    open_with(NULL, BLITZDB_EVICTION_ALLKEYS_RANDOM);
    write_values(write_hash, 1000, 0, LIMIT);
    write_values(write_hash, 3000, 0, LIMIT);
    write_values(write_string, 2000, 0, LIMIT);
    expect_data_share(92);
}

static void fill(size_t size) {
    while (write_string(next_key, size) == BLITZDB_OK)
        next_key++;
}

/* Without eviction, large values get the room that scattered deletions of small ones have left. */
Test(reclaim, without_eviction) {
    open_with(NULL, BLITZDB_EVICTION_NONE);
    fill(1000);
    for (uint64_t key = 0; key < next_key; key += 2)
        cr_assert_eq(blitzdb_del(db, &key, sizeof key), BLITZDB_OK);

    write_values(write_string, 16000, 0, LIMIT / 100 * 45);
    fill(16000);

    cr_assert_leq(stats_now().memory_bytes, HIGHEST);
    cr_assert_geq(stats_now().memory_bytes, LOWEST);
    expect_intact_strings();
}

/* After the limit is lowered, writes evict and the upkeep gives the memory back. */
Test(reclaim, lowered_limit) {
    open_with(NULL, BLITZDB_EVICTION_NONE);
    cr_assert_eq(blitzdb_set_memory_limit(db, 2 * LIMIT, BLITZDB_EVICTION_NONE), BLITZDB_OK);
    fill(2000);
    cr_assert_eq(blitzdb_set_memory_limit(db, LIMIT, BLITZDB_EVICTION_ALLKEYS_LRU), BLITZDB_OK);

    for (unsigned i = 0; i < 300; i++)
        cr_assert_eq(write_string(next_key++, 2000), BLITZDB_OK);
    uint32_t next_ms = 0;
    for (unsigned round = 0; round < 10000 && next_ms == 0; round++)
        cr_assert_eq(blitzdb_pump(db, &next_ms), BLITZDB_OK);

    cr_assert_gt(next_ms, 0, "the upkeep comes to rest");
    cr_assert_leq(stats_now().memory_bytes, HIGHEST);
    expect_data_share(92);
    expect_intact_strings();
}

/** Opens a database without a limit, and writes 100,000 small keys and some large ones that expire. */
static void open_with_few_large_keys(unsigned count) {
    open_with(NULL, BLITZDB_EVICTION_NONE);
    cr_assert_eq(blitzdb_set_memory_limit(db, 0, BLITZDB_EVICTION_NONE), BLITZDB_OK);
    while (next_key < 100000 && write_string(next_key, 40) == BLITZDB_OK)
        next_key++;
    cr_assert_eq(next_key, 100000);
    for (unsigned i = 0; i < count; i++)
        cr_assert_eq(write_expiring(next_key++, 10000), BLITZDB_OK);
}

/* New values take the blocks of evicted ones, even those that were written before the limit was set. */
Test(reclaim, few_volatile_keys_cause_no_pass) {
    open_with_few_large_keys(400);
    cr_assert_eq(blitzdb_set_memory_limit(db, stats_now().memory_bytes, BLITZDB_EVICTION_VOLATILE_LRU),
                 BLITZDB_OK);

    for (unsigned i = 0; i < 1000; i++) {
        cr_assert_eq(write_expiring(next_key++, 10000), BLITZDB_OK);
        cr_assert_eq(db->core->reclaim.pass.shard, 0, "write %u has worked on a pass", i);
    }
    cr_assert_gt(stats_now().evicted, 900);
}

/* Reading every entry would take about 200 pieces. */
Test(reclaim, a_pass_for_values_reads_few_other_keys) {
    open_with_few_large_keys(64);

    struct bzd_compaction pass = {.is_passing = true};
    unsigned pieces = 1;
    while (!bzd_compact_piece(&pass, &db->core->store))
        pieces++;

    cr_assert_leq(pieces, 20);
}

static void write_until_a_pass_runs(void) {
    open_with(NULL, BLITZDB_EVICTION_ALLKEYS_LRU);
    write_values(write_string, 1000, 0, LIMIT);
    for (unsigned i = 0; i < 10000 && !db->core->reclaim.pass.is_passing; i++)
        cr_assert_eq(write_string(next_key++, 2000), BLITZDB_OK);
    cr_assert(db->core->reclaim.pass.is_passing);
}

/* A flush takes the chosen runs away from under a pass, and the overhead goes with them. */
Test(reclaim, flush_during_a_pass) {
    write_until_a_pass_runs();

    cr_assert_eq(blitzdb_flush_all(db), BLITZDB_OK);
    uint32_t next_ms = 0;
    while (next_ms == 0)
        cr_assert_eq(blitzdb_pump(db, &next_ms), BLITZDB_OK);

    for (unsigned i = 0; i < LIMIT / 2000; i++)
        cr_assert_eq(write_string(next_key++, 2000), BLITZDB_OK);
    expect_data_share(92);
    expect_intact_strings();
}

/* Without memory, blocks stay where they are and the chosen runs are used again. */
Test(reclaim, no_memory_during_a_pass) {
    write_until_a_pass_runs();

    mem_env_fail(disk, &(struct mem_env_fault){.call = MEM_CALL_MAP, .nth = 1, .for_good = true});
    for (unsigned i = 0; i < 3000; i++) {
        blitzdb_status status = write_string(next_key++, 30000);
        cr_assert(status == BLITZDB_OK || status == BLITZDB_NO_MEMORY);
    }
    mem_env_disarm(disk);

    expect_intact_strings();
}
