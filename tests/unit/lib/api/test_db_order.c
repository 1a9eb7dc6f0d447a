/* Keys in order. The model is what a scan of the tables finds, sorted and filtered. */
#include "write/core.h" /* Its parameters would shadow the `db` of db_fixture.h. */

#include "base/bytes.h"
#include "db_fixture.h"
#include "expect.h"
#include "memory/arena.h"
#include "rng.h"

#define OK(call) check(call, #call)

enum { KEY_MAX = 400, ROWS_MAX = 30000 };

static struct rng rng = {1};
static unsigned refuse_in; /* the block that is refused, from 1 */
static unsigned refuse_one_of;

blitzdb_status __real_bzd_arena_alloc(struct bzd_arena *arena, size_t size, bzd_ref *ref_out);
blitzdb_status __wrap_bzd_arena_alloc(struct bzd_arena *arena, size_t size, bzd_ref *ref_out);
/** Refuses blocks of the heap only. */
blitzdb_status __wrap_bzd_arena_alloc(struct bzd_arena *arena, size_t size, bzd_ref *ref_out) {
    if (arena->spare_classes == BZD_ARENA_CLASSES &&
        ((refuse_in > 0 && --refuse_in == 0) || (refuse_one_of > 0 && rng_below(&rng, refuse_one_of) == 0)))
        return BLITZDB_NO_MEMORY;
    return __real_bzd_arena_alloc(arena, size, ref_out);
}

static void open_ordered(void) {
    disk = mem_env_create(1);
    blitzdb_options options = fixture_options();
    OK(blitzdb_open(NULL, &options, &db));
    OK(blitzdb_order_set(db, BLITZDB_ORDER_ON));
}

TestSuite(order, .init = open_ordered, .fini = fixture_close);

struct key {
    size_t size;
    uint8_t bytes[KEY_MAX];
};

/** Few different bytes, behind prefixes that end around the size from which a key is long. */
static struct key random_key(void) {
    static const size_t prefixes[] = {0, 0, 20, 156, 300};
    struct key key = {.size = prefixes[rng_below(&rng, 5)]};
    memset(key.bytes, 'a', sizeof key.bytes);
    for (uint64_t left = rng_below(&rng, 8); left > 0; left--)
        key.bytes[key.size++] = (uint8_t) "\0a\xff"[rng_below(&rng, 3)];
    key.size += rng_below(&rng, 8) == 0 ? 14 : 0;
    return key;
}

/* Nothing is written while the rows are used, so they may point into the tables. */
static blitzdb_scan_entry rows[ROWS_MAX];
static size_t row_count;

static void add_row(void *user, const blitzdb_scan_entry *entry) {
    (void)user;
    expect(row_count < ROWS_MAX, "room for a row");
    rows[row_count++] = *entry;
}

static int compare_with(const blitzdb_scan_entry *row, const void *key, size_t size) {
    int order = bzd_slice_compare(bzd_slice_of(row->key, row->key_size), bzd_slice_of(key, size));
    return (order > 0) - (order < 0);
}

static int compare_rows(const void *a, const void *b) {
    const blitzdb_scan_entry *other = b;
    return compare_with(a, other->key, other->key_size);
}

static bool is_in(const blitzdb_key_range *range, const blitzdb_scan_entry *row) {
    int onward = (range->flags & BLITZDB_KEYS_REVERSE) != 0 ? -1 : 1;
    return (range->prefix == NULL || (row->key_size >= range->prefix_size &&
                                      memcmp(row->key, range->prefix, range->prefix_size) == 0)) &&
           (range->low == NULL || compare_with(row, range->low, range->low_size) >=
                                      ((range->flags & BLITZDB_KEYS_WITHOUT_LOW) != 0)) &&
           (range->high == NULL || -compare_with(row, range->high, range->high_size) >=
                                       ((range->flags & BLITZDB_KEYS_WITHOUT_HIGH) != 0)) &&
           (range->after == NULL || compare_with(row, range->after, range->after_size) == onward);
}

struct expected {
    const blitzdb_key_range *range;
    size_t passed, count;
};

static const blitzdb_scan_entry *next_row(struct expected *expected) {
    const blitzdb_key_range *range = expected->range;
    while (expected->passed < row_count && (range->limit == 0 || expected->count < range->limit)) {
        size_t i = expected->passed++;
        const blitzdb_scan_entry *row =
            &rows[(range->flags & BLITZDB_KEYS_REVERSE) != 0 ? row_count - 1 - i : i];
        if (is_in(range, row))
            return row;
    }
    return NULL;
}

static void expect_row(void *user, const blitzdb_scan_entry *entry) {
    struct expected *expected = user;
    const blitzdb_scan_entry *row = next_row(expected);
    expect(row != NULL && compare_rows(row, entry) == 0, "the next key");
    size_t size = (expected->range->flags & BLITZDB_KEYS_WITH_VALUES) != 0 ? row->value_size : 0;
    expect(entry->value_size == size && memcmp(entry->value, row->value, size) == 0, "its value");
    expect(entry->expire_at_ms == row->expire_at_ms, "its expiry");
    expected->count++;
}

/** Goes on where memory is refused. */
static void compare_range(blitzdb *handle, const blitzdb_key_range *range) {
    struct expected visited = {range, 0, 0}, iterated = visited;
    blitzdb_iterator *iterator = NULL;
    blitzdb_scan_entry entry;
    blitzdb_status status;
    size_t count = 0;
    while ((status = blitzdb_order_scan(handle, range, expect_row, &visited, &count)) == BLITZDB_NO_MEMORY)
        continue;
    expect(status == BLITZDB_OK && next_row(&visited) == NULL && count == visited.count, "all are visited");
    while (blitzdb_order_iterator_create(handle, range, &iterator) == BLITZDB_NO_MEMORY)
        continue;
    while ((status = blitzdb_iterator_next(iterator, &entry)) == BLITZDB_OK || status == BLITZDB_NO_MEMORY)
        if (status == BLITZDB_OK)
            expect_row(&iterated, &entry);
    expect(status == BLITZDB_NOT_FOUND && iterated.count == count, "all are copied");
    blitzdb_iterator_destroy(iterator);
}

static void maybe_bound(struct key *key, const void **data_out, size_t *size_out) {
    *key = random_key();
    *data_out = rng_below(&rng, 3) == 0 ? key->bytes : NULL;
    *size_out = *data_out != NULL ? key->size : 0;
}

/** All keys, and so many random ranges. */
static void compare(blitzdb *handle, unsigned ranges) {
    blitzdb_key_range range = BLITZDB_KEY_RANGE_INIT;
    struct key keys[4];
    uint64_t cursor = row_count = 0;
    do
        OK(blitzdb_scan(handle, &cursor, NULL, 0, 1000, add_row, NULL));
    while (cursor != 0);
    qsort(rows, row_count, sizeof *rows, compare_rows);
    compare_range(handle, &range);
    while (ranges-- > 0) {
        maybe_bound(&keys[0], &range.prefix, &range.prefix_size);
        maybe_bound(&keys[1], &range.low, &range.low_size);
        maybe_bound(&keys[2], &range.high, &range.high_size);
        maybe_bound(&keys[3], &range.after, &range.after_size);
        range.flags = (uint32_t)rng_below(&rng, BLITZDB_KEYS_NO_WAIT);
        range.limit = rng_below(&rng, 4) * rng_below(&rng, 65);
        compare_range(handle, &range);
    }
}

static blitzdb_stats_info stats(void) {
    blitzdb_stats_info info = BLITZDB_STATS_INFO_INIT;
    OK(blitzdb_stats(db, &info));
    return info;
}

static void write_some(blitzdb *handle, bool expire) {
    blitzdb_set_options options = BLITZDB_SET_OPTIONS_INIT;
    blitzdb_batch *batch = NULL;
    uint64_t removals = rng_below(&rng, 9);
    OK(blitzdb_batch_create(handle, &batch));
    for (unsigned i = 0; i < 400; i++) {
        struct key key = random_key();
        options.ttl_ms = expire ? (int64_t)rng_below(&rng, 4) : 0;
        if (rng_below(&rng, 10) < removals)
            OK(blitzdb_batch_del(batch, key.bytes, key.size));
        else if (i % 2 == 0)
            OK(blitzdb_batch_set(batch, key.bytes, key.size, &i, sizeof i, &options));
        else
            OK(blitzdb_set_with(handle, key.bytes, key.size, key.bytes, i % 9, &options));
    }
    OK(blitzdb_batch_commit(batch, 0, NULL));
    blitzdb_batch_destroy(batch);
}

/** A section sees its own changes, and takes them back. */
static void write_optimistically(void) {
    blitzdb_section_options options = {.struct_size = sizeof options, .whole = 1};
    blitzdb_section *section = NULL;
    blitzdb *handle = NULL;
    OK(blitzdb_section_begin_optimistic(db, &options, &section));
    OK(blitzdb_section_handle(section, 0, &handle));
    write_some(handle, false);
    compare(handle, 2);
    OK(blitzdb_section_rollback(section));
}

static void do_something_rare(void) {
    uint64_t kind = rng_below(&rng, 60);
    if (kind < 2)
        OK(kind == 0 ? blitzdb_flush_all(db) : blitzdb_flush_keyspace(db));
    else if (kind < 8)
        OK(blitzdb_swap_keyspaces(db, 0, 1));
    else if (kind < 12)
        OK(blitzdb_order_set(db, BLITZDB_ORDER_OFF));
    else if (kind < 18)
        OK(blitzdb_set_memory_limit(db, kind < 15 ? 400000 : 0, BLITZDB_EVICTION_ALLKEYS_RANDOM));
    else if (kind < 24)
        write_optimistically();
    else if (kind < 45)
        OK(blitzdb_pump(db, &(uint32_t){0}));
}

Test(order, agrees_with_the_tables_whatever_happens) {
    rng.state = rng_seed(NULL);
    printf("seed %llu\n", (unsigned long long)rng.state);
    for (unsigned round = 0; round < 150; round++) {
        refuse_one_of = round % 3 == 0 ? 10 : 0;
        do_something_rare();
        write_some(db, round % 16 == 15);
        OK(blitzdb_order_set(db, BLITZDB_ORDER_BACKGROUND));
        mem_env_advance_ms(disk, 1);
        compare(db, 8);
    }
}

/** Sets or removes `count` keys of a width, `stride` apart. */
static void write_numbered(unsigned count, unsigned stride, int width, bool sets) {
    char key[KEY_MAX];
    for (unsigned i = 0; i < count; i++) {
        snprintf(key, sizeof key, "%0*u", width, i * stride % count);
        OK(sets ? set_text(db, key, "") : del_text(db, key));
        if (i % 9000 == 8999)
            compare(db, 1);
    }
}

Test(order, three_levels_grow_and_go_and_their_memory_is_counted) {
    enum { COUNT = 20000 };
    static const unsigned strides[] = {1, 7919, COUNT - 1, 1};
    for (unsigned i = 0; i < 3; i++) {
        write_numbered(COUNT, strides[i], i == 2 ? 170 : 30, true);
        if (i < 2) {
            cr_assert_gt(stats().entry_bytes, COUNT * (33 + 3));
            cr_assert_lt(stats().entry_bytes, COUNT * (33 + 10));
        }
        write_numbered(COUNT, strides[i + 1], i == 2 ? 170 : 30, false);
        cr_assert_eq(stats().entry_bytes, 0);
    }
}

/* Values are fetched in groups, which end after a number of keys or of their bytes. */
Test(order, values_of_many_keys_of_any_width) {
    static const int widths[] = {4, 31, 33, 160, 161};
    const blitzdb_key_range range = {.struct_size = sizeof range, .flags = BLITZDB_KEYS_WITH_VALUES};
    char key[KEY_MAX];
    for (unsigned i = 0; i < 5 * 300; i++) {
        snprintf(key, sizeof key, "%u%0*u", i / 300, widths[i / 300] - 1, i % 300);
        OK(set_text(db, key, key + i % 4));
    }
    compare(db, 0);

    compare_range(db, &range);
}

static uint32_t count_locked_shards(void) {
    const struct bzd_store *store = &db->core->store;
    uint32_t count = 0;
    for (uint32_t i = 0; i < store->shard_count; i++)
        count += store->shards[i].lock.state != 0;
    return count;
}

static void note_locked_shards(void *most_out, const blitzdb_scan_entry *entry) {
    uint32_t *most = most_out;
    struct bzd_spot spot;
    bzd_store_find_spot(&db->core->store, 0, bzd_slice_of(entry->key, entry->key_size), &spot);
    expect(spot.shard->lock.state != 0, "the shard of an entry is locked while the entry is passed on");
    if (count_locked_shards() > *most)
        *most = count_locked_shards();
}

/** Returns the largest number of shards that are locked while a scan passes on an entry. */
static uint32_t shards_locked_by_scan(size_t limit, uint32_t flags) {
    const blitzdb_key_range range = {.struct_size = sizeof range, .flags = flags, .limit = limit};
    uint32_t most = 0;
    size_t count = 0;
    OK(blitzdb_order_scan(db, &range, note_locked_shards, &most, &count));
    cr_assert(count == limit && count_locked_shards() == 0);
    return most;
}

Test(order, a_short_scan_locks_only_the_first_shard_and_those_of_its_keys) {
    blitzdb_options options = fixture_options();
    const uint32_t all = options.shard_count = 256;
    OK(blitzdb_close(db));
    OK(blitzdb_open(NULL, &options, &db));
    OK(blitzdb_order_set(db, BLITZDB_ORDER_ON));
    write_numbered(300, 1, 3, true);
    cr_assert_leq(shards_locked_by_scan(2, BLITZDB_KEYS_WITH_VALUES), 3);
    cr_assert_eq(shards_locked_by_scan(200, BLITZDB_KEYS_WITH_VALUES), all);

    OK(blitzdb_expire_at(db, "001", 3, mem_env_now_ms(disk) + 1, 0));
    cr_assert_leq(shards_locked_by_scan(2, 0), 3);

    mem_env_advance_ms(disk, 1); /* A later key, in any shard, takes the place of the expired key. */
    cr_assert_eq(shards_locked_by_scan(2, 0), all);
    cr_assert_leq(shards_locked_by_scan(2, BLITZDB_KEYS_WITH_EXPIRED), 3);
}

static void advance_clock(void *, const blitzdb_scan_entry *) {
    mem_env_advance_ms(disk, 1);
}

Test(order, a_long_scan_judges_all_expiry_times_at_one_instant) {
    const blitzdb_key_range range = {.struct_size = sizeof range};
    char key[KEY_MAX];
    size_t count = 0;
    mem_env_set_now_ms(disk, 0);
    write_numbered(300, 1, 3, true);
    for (unsigned i = 0; i < 300; i++)
        OK(blitzdb_expire_at(db, key, (size_t)snprintf(key, sizeof key, "%03u", i), 50, 0));
    OK(blitzdb_order_scan(db, &range, advance_clock, NULL, &count));
    cr_assert_eq(count, 300);
}

Test(order, any_block_may_be_refused) {
    for (unsigned nth = 1; refuse_in == 0; nth++) {
        refuse_in = nth;
        write_numbered(130, 1, 170, true);
        compare(db, 0);
        write_numbered(110, 1, 170, false);
        compare(db, 0);
        OK(blitzdb_flush_all(db));
        cr_assert_eq(stats().entry_bytes, 0);
    }
}

Test(order, an_iterator_goes_on_after_any_refusal_and_large_values) {
    static const char large[1100000];
    const blitzdb_key_range range = {.struct_size = sizeof range, .flags = BLITZDB_KEYS_WITH_VALUES};
    write_numbered(100, 1, 3, true);
    OK(blitzdb_set(db, "090", 3, large, sizeof large));
    OK(blitzdb_set(db, large, sizeof large, "", 0));
    compare(db, 0);
    for (uint64_t nth = 1; nth == 1 || mem_env_faults(disk) > 0; nth++) {
        mem_env_fail(disk, &(struct mem_env_fault){.call = MEM_CALL_ANY_MEMORY, .nth = nth});
        compare_range(db, &range);
    }
    mem_env_disarm(disk);
}

Test(order, a_hash_goes_with_its_last_field) {
    OK(blitzdb_hash_set(db, "h", 1, "f", 1, "v", 1));
    compare(db, 0);
    OK(blitzdb_hash_expire_at(db, "h", 1, 1, &(blitzdb_element){.data = "f", .size = 1},
                              mem_env_now_ms(disk) + 1, 0, &(int32_t){0}, NULL));
    mem_env_advance_ms(disk, 1);

    compare(db, 0);
    cr_assert_eq(row_count, 0);

    const blitzdb_key_range range = {.struct_size = sizeof range, .flags = BLITZDB_KEYS_WITH_EXPIRED};
    OK(blitzdb_order_scan(db, &range, add_row, NULL, NULL));
    cr_assert(row_count == 1 && rows[0].expire_at_ms == -1);
}

Test(order, the_upkeep_sorts_for_who_does_not_wait) {
    const blitzdb_key_range range = {.struct_size = sizeof range, .flags = BLITZDB_KEYS_NO_WAIT};
    write_numbered(500, 1, 3, true);
    OK(blitzdb_order_set(db, BLITZDB_ORDER_OFF));
    cr_assert_eq(stats().entry_bytes, 500 * 6);
    cr_assert_eq(blitzdb_order_scan(db, NULL, add_row, NULL, NULL), BLITZDB_UNSUPPORTED);
    refuse_in = 2;
    cr_assert_eq(blitzdb_order_set(db, BLITZDB_ORDER_ON), BLITZDB_NO_MEMORY);
    cr_assert_eq(blitzdb_order_scan(db, &range, add_row, NULL, NULL), BLITZDB_BUSY);

    OK(blitzdb_pump(db, &(uint32_t){0}));

    OK(blitzdb_order_scan(db, &range, add_row, NULL, NULL));
    cr_assert_eq(row_count, 500);
}

Test(order, wrong_calls_are_refused) {
    const size_t size = sizeof(blitzdb_key_range);
    const blitzdb_key_range wrong[] = {{0},
                                       {size, .flags = 64},
                                       {size, .reserved = 1},
                                       {size, .prefix_size = 1},
                                       {size, .low_size = 1},
                                       {size, .high_size = 1},
                                       {size, .after_size = 1}};
    blitzdb_section_options options = {sizeof options, .keys = &(blitzdb_key){"k", 1, 0}, .key_count = 1};
    blitzdb_iterator *iterator = NULL;
    blitzdb_section *section = NULL;
    blitzdb *handle = NULL;
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        cr_assert_eq(blitzdb_order_scan(db, &wrong[i], add_row, NULL, NULL), BLITZDB_INVALID);
        cr_assert_eq(blitzdb_order_iterator_create(db, &wrong[i], &iterator), BLITZDB_INVALID);
    }
    cr_assert_eq(blitzdb_order_scan(db, NULL, NULL, NULL, NULL), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_order_iterator_create(db, NULL, NULL), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_order_set(db, 3), BLITZDB_INVALID);
    OK(blitzdb_section_begin(db, &options, &section));
    OK(blitzdb_section_handle(section, 0, &handle));
    cr_assert_eq(blitzdb_order_set(handle, BLITZDB_ORDER_OFF), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_order_scan(handle, NULL, add_row, NULL, NULL), BLITZDB_INVALID);
    OK(blitzdb_section_end(section, 0));
}
