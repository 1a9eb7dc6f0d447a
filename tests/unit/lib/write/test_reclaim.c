/* The memory that a database holds follows its limit while the sizes of its values change. Nothing pumps
 * unless a test says so, so the writes do all the work. */
#include "write/core.h"

#include <blitzdb/string_range.h>

#include "memory/arena_class.h"
#include "store/flush.h"
#include "store/run_entries.h"
#include "write/evict.h"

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
    cr_assert_leq(stats_now().log_buffer_bytes, LIMIT / 64);
    expect_data_share(88);
}

/* A large record makes the log's buffers grow after its write was admitted, so they must not stay that large.
 */
Test(reclaim, with_a_log_and_large_values) {
    open_with("db", BLITZDB_EVICTION_ALLKEYS_LRU);
    for (unsigned i = 0; i < 1200; i++) {
        write_values(write_string, 1000, 0, LIMIT / 1024);
        cr_assert_eq(blitzdb_write_out(db), BLITZDB_OK);
    }
    static const uint8_t large[500000];
    for (unsigned i = 0; i < 16; i++, next_key++) {
        cr_assert_eq(blitzdb_set(db, &next_key, sizeof next_key, large, sizeof large), BLITZDB_OK);
        cr_assert_eq(blitzdb_write_out(db), BLITZDB_OK);
        cr_assert_leq(stats_now().memory_bytes, HIGHEST);
    }
}

/* Many different sizes leave many runs partly filled. */
Test(reclaim, mixed_sizes) {
    open_with(NULL, BLITZDB_EVICTION_ALLKEYS_LFU);
    write_values(write_string, 100, 3900, 2 * LIMIT);
    expect_data_share(84);
    write_values(write_string, 100, 30000, 2 * LIMIT);
    expect_data_share(88);
    expect_intact_strings();
}

/* A pass that begins above the ceiling may let the footprint grow less than the first one, or a series of
 * passes would raise it without bound. */
Test(reclaim, passes_share_one_tolerance) {
    open_with(NULL, BLITZDB_EVICTION_ALLKEYS_LFU);
    const struct bzd_reclaim *reclaim = &db->core->reclaim;
    uint64_t highest = 0;
    while (stats_now().evicted < 4000) {
        write_values(write_string, 100, 3900, 1);
        if (reclaim->pass.is_passing && reclaim->threshold_bytes + reclaim->credit_left > highest)
            highest = reclaim->threshold_bytes + reclaim->credit_left;
    }
    cr_assert_gt(highest, LIMIT);
    cr_assert_leq(highest, LIMIT / 1000 * 1022);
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

/* After the limit is lowered, writes evict and maintenance gives the memory back. */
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
    while (!bzd_compact_step(&pass, &db->core->store))
        pieces++;

    cr_assert_leq(pieces, 20);
}

/* A walk through all keys would take about 30 pieces. */
Test(reclaim, a_pass_for_entries_reads_no_other_keys) {
    open_with_few_large_keys(0);
    for (; next_key < 102000; next_key++)
        cr_assert_eq(write_string(next_key, 200), BLITZDB_OK);
    for (uint64_t key = 100000; key < next_key; key += 2)
        cr_assert_eq(blitzdb_del(db, &key, sizeof key), BLITZDB_OK);
    struct bzd_store *store = &db->core->store;
    for (unsigned i = 0; i < BZD_ENTRY_ARENAS; i++)
        cr_assert_gt(bzd_arena_begin_evacuation(&store->arenas[i]), 0);

    struct bzd_compaction pass = {.is_passing = true, .moves_entries = true, .skips_values = true};
    unsigned pieces = 1;
    while (!bzd_compact_step(&pass, store))
        pieces++;

    cr_assert_leq(pieces, 10);
    for (unsigned i = 0; i < BZD_ENTRY_ARENAS; i++) {
        cr_assert_eq(bzd_arena_next_evacuated(&store->arenas[i], 0), 0, "the chosen runs are gone");
        bzd_arena_end_evacuation(&store->arenas[i]);
    }
    expect_intact_strings();
}

static bool has_key(uint64_t key) {
    static uint8_t value[SIZE_MAX_USED];
    size_t size;
    return blitzdb_get(db, &key, sizeof key, value, sizeof value, &size) == BLITZDB_OK;
}

/** Writes `count` new keys with `write`, and then sets the limit to the memory that is in use. */
static void reach_limit(write_fn write, size_t size, unsigned count, unsigned eviction) {
    for (uint64_t end = next_key + count; next_key < end; next_key++)
        if (write(next_key, size) != BLITZDB_OK)
            cr_assert_fail("a write was refused");
    cr_assert_eq(blitzdb_set_memory_limit(db, stats_now().memory_bytes, eviction), BLITZDB_OK);
}

/* A large value gets its room from whole runs, so that hardly any entry has to move. */
Test(reclaim, large_values_evict_whole_runs) {
    open_with_few_large_keys(0);
    reach_limit(write_expiring, 100, 30000, BLITZDB_EVICTION_VOLATILE_LRU);

    for (unsigned i = 0; i < 20; i++)
        cr_assert_eq(write_expiring(next_key++, SIZE_MAX_USED), BLITZDB_OK);

    cr_assert_gt(stats_now().evicted, 5000);
    cr_assert_eq(db->core->reclaim.pass.arena, 0, "no pass has moved entries");
    cr_assert_eq(stats_now().keys - stats_now().keys_with_expiry, 100000);
}

/* The other entries of a victim's run stay if they are in use, or if the policy protects them. */
Test(reclaim, a_run_keeps_what_the_policy_keeps) {
    open_with(NULL, BLITZDB_EVICTION_VOLATILE_LRU);
    for (; next_key < 60000; next_key++) /* Both kinds of entries have the same size. */
        if ((next_key % 10 == 0 ? write_string(next_key, 106) : write_expiring(next_key, 100)) != BLITZDB_OK)
            cr_assert_fail("a write was refused");
    for (uint64_t key = 1; key < 60000; key += 10)
        (void)has_key(key);
    reach_limit(write_string, 0, 0, BLITZDB_EVICTION_VOLATILE_LRU);

    for (unsigned i = 0; i < 10; i++)
        cr_assert_eq(write_expiring(next_key++, SIZE_MAX_USED), BLITZDB_OK);

    unsigned permanent = 0, used = 0;
    for (uint64_t key = 0; key < 60000; key += 10) {
        permanent += has_key(key);
        used += has_key(key + 1);
    }
    cr_assert_gt(stats_now().evicted, 4000);
    cr_assert_eq(permanent, 6000);
    cr_assert_geq(used, 5950); /* A few slots of a table have no room for the mark of an earlier use. */
}

/* Small keys are not evicted in the place of large ones. They lose a little less, because the hand does not
 * count those that have left with a run before it comes by. */
Test(reclaim, evicting_runs_is_fair_to_small_keys) {
    enum { LARGE = 400, SMALL = 50000 };
    open_with(NULL, BLITZDB_EVICTION_ALLKEYS_LRU);
    reach_limit(write_string, 10000, LARGE, BLITZDB_EVICTION_ALLKEYS_LRU);
    cr_assert_eq(blitzdb_set_memory_limit(db, LIMIT, BLITZDB_EVICTION_ALLKEYS_LRU), BLITZDB_OK);
    reach_limit(write_string, 100, SMALL, BLITZDB_EVICTION_ALLKEYS_LRU);

    for (unsigned i = 0; i < 80; i++)
        cr_assert_eq(write_string(next_key++, SIZE_MAX_USED), BLITZDB_OK);

    int large = 0, small = 0;
    for (uint64_t key = 0; key < LARGE + SMALL; key++)
        *(key < LARGE ? &large : &small) += has_key(key);
    const int lead_percent = small * 100 / SMALL - large * 100 / LARGE;
    cr_assert(lead_percent > -10 && lead_percent < 20, "%d and %d are left", large, small);
}

/* With few large keys the hand skips most buckets. Those keys must still lose as many as the small ones. */
Test(reclaim, skipping_is_fair_to_small_keys) {
    enum { SMALL_PER_LARGE = 400, KEYS = 200000 };
    open_with(NULL, BLITZDB_EVICTION_ALLKEYS_LRU);
    cr_assert_eq(blitzdb_set_memory_limit(db, 4 * LIMIT, BLITZDB_EVICTION_ALLKEYS_LRU), BLITZDB_OK);
    for (; next_key < KEYS; next_key++)
        if (write_string(next_key, next_key % SMALL_PER_LARGE == 0 ? 5000 : 100) != BLITZDB_OK)
            cr_assert_fail("a write was refused");
    reach_limit(write_string, 0, 0, BLITZDB_EVICTION_ALLKEYS_LRU);

    for (unsigned i = 0; i < 150; i++)
        cr_assert_eq(write_string(next_key++, SIZE_MAX_USED), BLITZDB_OK);

    int large = 0, small = 0;
    for (uint64_t key = 0; key < KEYS; key++)
        *(key % SMALL_PER_LARGE == 0 ? &large : &small) += has_key(key);
    const int lead_percent = small * 100 / KEYS - large * SMALL_PER_LARGE * 100 / KEYS;
    cr_assert(lead_percent > -10 && lead_percent < 15, "%d and %d are left", large, small);
}

/* A removal that the log cannot take ends the eviction of a run, and the write fails. */
Test(reclaim, no_memory_for_the_removals_of_a_run) {
    open_with("db", BLITZDB_EVICTION_ALLKEYS_LRU);
    reach_limit(write_string, 10, 200000, BLITZDB_EVICTION_ALLKEYS_LRU);

    blitzdb_status status = BLITZDB_OK;
    mem_env_fail(disk, &(struct mem_env_fault){.call = MEM_CALL_ANY_MEMORY, .nth = 1, .for_good = true});
    for (unsigned i = 0; i < 100 && status == BLITZDB_OK; i++)
        status = bzd_evict_make_room(db->core, (size_t)(i + 1) * SIZE_MAX_USED);
    mem_env_disarm(disk);

    cr_assert_eq(status, BLITZDB_NO_MEMORY);
    const uint64_t keys = stats_now().keys;
    open_with("db", BLITZDB_EVICTION_NONE);
    cr_assert_eq(stats_now().keys, keys);
}

static bool count_entry(void *count, const struct bzd_run_entry *entry) {
    (void)entry;
    ++*(uint64_t *)count;
    return true;
}

/* The blocks of flushed keys stay in their runs for a while, beside new entries with the same keys. */
Test(reclaim, a_run_with_flushed_entries) {
    open_with(NULL, BLITZDB_EVICTION_ALLKEYS_LRU);
    for (unsigned round = 0; round < 2; round++) {
        cr_assert_eq(blitzdb_flush(db, BLITZDB_FLUSH_ASYNC), BLITZDB_OK);
        for (next_key = 0; next_key < 2000; next_key++)
            cr_assert_eq(write_string(next_key, 1), BLITZDB_OK);
    }
    struct bzd_store *store = &db->core->store;
    cr_assert_gt(store->detached.keys, 0);

    uint64_t visited = 0;
    for (unsigned i = 0; i < BZD_ENTRY_ARENAS; i++)
        for (bzd_ref span = 0; span < 2 * BZD_REGION_SPANS; span++)
            bzd_run_entries_visit(store, &store->arenas[i],
                                  (BZD_REGION_SPANS + span) << (BZD_SPAN_BITS - BZD_UNIT_BITS), count_entry,
                                  &visited);

    cr_assert_eq(visited, 2000);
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

static const char large_value[1500000];

static void set_large(uint64_t key, size_t size) {
    cr_assert_eq(blitzdb_set(db, &key, sizeof key, large_value, size), BLITZDB_OK);
}

/* A limit in the options bounds the blocks that are kept for reuse, like a limit that is set later. */
Test(reclaim, the_limit_of_the_options_bounds_the_spares) {
    blitzdb_options options = fixture_options();
    options.memory_limit_bytes = 4 << 20;
    fixture_reopen(&options);
    cr_assert_leq(db->core->store.heap.spare_bytes_max, options.memory_limit_bytes / 32);
}

Test(reclaim, a_large_value_takes_over_the_block_of_its_victim) {
    open_with(NULL, BLITZDB_EVICTION_ALLKEYS_LRU);
    for (uint64_t key = 0; key < 40; key++)
        set_large(key, 1000000);
    const uint64_t mappings = mem_env_calls(disk, MEM_CALL_MAP);

    for (uint64_t key = 40; key < 140; key++) {
        set_large(key, 1000000);
        cr_assert_leq(stats_now().memory_bytes, HIGHEST);
    }

    cr_assert_leq(mem_env_calls(disk, MEM_CALL_MAP) - mappings, 2);
}

Test(reclaim, spares_of_other_sizes_give_way_to_the_limit) {
    open_with(NULL, BLITZDB_EVICTION_ALLKEYS_LRU);
    for (uint64_t key = 0; key < 300; key++) {
        set_large(key, 20000 + rng_below(&rng, sizeof large_value - 20000));
        cr_assert_leq(stats_now().memory_bytes, HIGHEST);
    }
}

/* Maintenance raises the threshold like this if it runs while a transaction exceeds the limit. */
Test(reclaim, spares_do_not_use_a_raised_threshold) {
    open_with(NULL, BLITZDB_EVICTION_ALLKEYS_LRU);
    for (uint64_t key = 0; key < 40; key++)
        set_large(key, 1000000);
    db->core->reclaim.threshold_bytes = (uint64_t)2 * LIMIT;
    for (uint64_t key = 40; key < 45; key++) {
        set_large(key, 1500000);
        cr_assert_leq(stats_now().memory_bytes, HIGHEST);
    }
}

/** SETRANGE learns its growth only while it holds the lock, so it evicts afterwards. */
static void write_large_ranges(void) {
    for (unsigned i = 0; i < 8; i++, next_key++) {
        cr_assert_eq(blitzdb_set_range(db, &next_key, sizeof next_key, 2000000, "x", 1, NULL), BLITZDB_OK);
        cr_assert_leq(stats_now().memory_bytes, HIGHEST);
        expect_data_share(75); /* The last victim may have been one of the large values. */
    }
}

Test(reclaim, a_write_that_does_not_announce_its_growth_frees_as_much) {
    open_with(NULL, BLITZDB_EVICTION_ALLKEYS_LRU);
    write_values(write_string, 200, 0, LIMIT);
    write_large_ranges();
}

Test(reclaim, the_first_write_beyond_the_limit_frees_its_growth) {
    open_with(NULL, BLITZDB_EVICTION_ALLKEYS_LRU);
    while (stats_now().memory_bytes < LOWEST)
        write_values(write_string, 200, 0, LIMIT / 256);
    cr_assert_eq(stats_now().evicted, 0);
    write_large_ranges();
}

Test(reclaim, growth_is_freed_although_maintenance_has_seen_it) {
    open_with(NULL, BLITZDB_EVICTION_ALLKEYS_LRU);
    write_values(write_string, 200, 0, LIMIT);
    db->core->reclaim.threshold_bytes = LIMIT + 2000000; /* as maintenance sets it during such a write */
    write_large_ranges();
}

Test(reclaim, a_flush_and_a_new_limit_leave_no_spares) {
    const uint64_t key = 1;
    set_large(key, 1000000);
    for (uint64_t other = 2; other < 20000; other++) /* Small tables would be freed at once. */
        set_large(other, 1);
    cr_assert_eq(blitzdb_flush_all(db), BLITZDB_OK);
    bzd_flush_free_all(&db->core->store);
    cr_assert_eq(bzd_heap_spare_bytes(&db->core->store.heap), 0);

    set_large(key, 1000000);
    cr_assert_eq(blitzdb_del(db, &key, sizeof key), BLITZDB_OK);
    bzd_evict_set_limit(db->core, LIMIT, BLITZDB_EVICTION_NONE);
    cr_assert_eq(bzd_heap_spare_bytes(&db->core->store.heap), 0);
}

Test(reclaim, the_block_of_a_deleted_value_is_kept_for_a_while) {
    const uint64_t key = 1;
    set_large(key, 1000000);
    const uint64_t mappings = mem_env_calls(disk, MEM_CALL_MAP);
    cr_assert_eq(blitzdb_del(db, &key, sizeof key), BLITZDB_OK);
    set_large(key, 900000);
    cr_assert_eq(mem_env_calls(disk, MEM_CALL_MAP), mappings);

    cr_assert_eq(blitzdb_del(db, &key, sizeof key), BLITZDB_OK);
    for (uint32_t round = 0, next_ms = 0; round < 20; round++) {
        cr_assert_eq(blitzdb_pump(db, &next_ms), BLITZDB_OK);
        mem_env_advance_ms(disk, next_ms);
    }
    cr_assert_lt(stats_now().arena_bytes, 500000);
}

/* The pages of a freed block wait for the next one, until maintenance gives them back. */
Test(reclaim, freed_pages_are_kept_until_maintenance) {
    enum { SIZE = 300000 };
    static const char value[SIZE];
    uint32_t next_ms = 0;
    cr_assert_eq(blitzdb_hash_set(db, "h", 1, "f", 1, value, SIZE), BLITZDB_OK);
    const uint64_t full = stats_now().memory_bytes;
    cr_assert_eq(blitzdb_hash_set(db, "h", 1, "f", 1, value, 1), BLITZDB_OK);
    bzd_heap_free_spares(&db->core->store.heap, false);
    cr_assert_geq(stats_now().memory_bytes, full);

    while (next_ms == 0)
        cr_assert_eq(blitzdb_pump(db, &next_ms), BLITZDB_OK);

    cr_assert_lt(stats_now().memory_bytes, full - SIZE / 2);
}

/** Writes and deletes 1 MB of entries, and returns the idle bytes that their arenas keep. */
static uint64_t idle_after_deleting_entries(void) {
    enum { FIRST_KEY = 1000000, END_KEY = FIRST_KEY + 500 };
    uint64_t idle_bytes = 0;
    for (uint64_t key = FIRST_KEY; key < END_KEY; key++)
        cr_assert_eq(write_string(key, 2000), BLITZDB_OK);
    for (uint64_t key = FIRST_KEY; key < END_KEY; key++)
        cr_assert_eq(blitzdb_del(db, &key, sizeof key), BLITZDB_OK);
    for (unsigned i = 0; i < BZD_ENTRY_ARENAS; i++)
        idle_bytes += db->core->store.arenas[i].idle_bytes;
    return idle_bytes;
}

/* Without these pages, most writes of mixed sizes to a few keys would cause page faults. */
Test(reclaim, the_pages_of_entries_are_kept_unless_the_memory_is_nearly_full) {
    cr_assert_gt(idle_after_deleting_entries(), 900000);
    open_with(NULL, BLITZDB_EVICTION_NONE);
    cr_assert_gt(idle_after_deleting_entries(), 900000);
    while (write_string(next_key++, SIZE_MAX_USED) == BLITZDB_OK)
        continue;
    for (uint64_t key = 0; key < 25; key++)
        cr_assert_eq(blitzdb_del(db, &key, sizeof key), BLITZDB_OK);
    cr_assert_lt(idle_after_deleting_entries(), 500000);
}

Test(reclaim, a_small_limit_keeps_few_idle_pages) {
    cr_assert_eq(blitzdb_set_memory_limit(db, 2 << 20, BLITZDB_EVICTION_NONE), BLITZDB_OK);
    cr_assert_lt(idle_after_deleting_entries(), 500000);
}
