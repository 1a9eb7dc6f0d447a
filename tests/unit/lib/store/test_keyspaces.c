/* Any number of keyspaces from 1 to 1,024, each with tables of its own. */
#include <errno.h>

#include "keyspace_fixture.h"

TestSuite(keyspaces, .init = wide_open, .fini = fixture_close);

/*
 * These numbers cover the first table, the other keyspaces with a fast path, and each way to store the
 * number.
 */
static const unsigned numbers[] = {0, 1, 14, 15, 16, 127, 128, 1023};
enum { NUMBERS = sizeof numbers / sizeof *numbers, LARGE = 5000 };

static const char *text_of(unsigned number) {
    static char text[16];
    snprintf(text, sizeof text, "%u", number);
    return text;
}

/** Stores one value of each layout under the same keys in every keyspace. */
static void store_values(unsigned number) {
    const char *text = text_of(number);
    OK(set_text(in(number), "a string", text));
    OK(set_text(in(number), "a string", text));
    OK(set_text(in(number), "expiring", text));
    OK(blitzdb_expire(in(number), "expiring", 8, 60000));
    OK(blitzdb_hash_set(in(number), "hash", 4, "f", 1, text, strlen(text)));
    OK(blitzdb_set_range(in(number), "large", 5, LARGE, "----", 4, NULL));
    OK(blitzdb_set_range(in(number), "large", 5, LARGE, text, strlen(text), NULL));
}

static void expect_values(blitzdb *handle, unsigned number) {
    char found[8];
    size_t size = 0;
    const size_t length = strlen(text_of(number));
    cr_assert_eq(count_keys(handle), 4);
    cr_assert_str_eq(get_text(handle, "a string"), text_of(number));
    cr_assert_str_eq(get_text(handle, "expiring"), text_of(number));
    OK(blitzdb_hash_get(handle, "hash", 4, "f", 1, found, sizeof found, &size));
    cr_assert(size == length && memcmp(found, text_of(number), size) == 0);
    OK(blitzdb_get_range(handle, "large", 5, LARGE, found, length, &size));
    cr_assert(size == length && memcmp(found, text_of(number), size) == 0);
}

static void store_everywhere(void) {
    for (size_t i = 0; i < NUMBERS; i++)
        store_values(numbers[i]);
}

static void expect_everywhere(void) {
    for (size_t i = 0; i < NUMBERS; i++)
        expect_values(in(numbers[i]), numbers[i]);
    cr_assert_eq(read_stats().keys, 4 * (uint64_t)NUMBERS);
}

Test(keyspaces, keep_their_values_apart_in_memory_in_the_log_and_in_a_snapshot) {
    store_everywhere();
    expect_everywhere();
    wide_reopen();
    expect_everywhere();
    OK(blitzdb_snapshot(db, NULL));
    wide_reopen();
    expect_everywhere();
}

Test(keyspaces, a_number_out_of_range_is_refused_by_every_call) {
    blitzdb_options options = fixture_options();
    options.keyspaces = 1;
    fixture_reopen(&options);
    const blitzdb_key inside = {"k", 1, 0}, outside = {"k", 1, 1};
    const blitzdb_section_options section_options = {sizeof section_options, .keys = &outside,
                                                     .key_count = 1};
    blitzdb *handle;
    blitzdb_txn *txn;
    blitzdb_batch *batch;
    blitzdb_section *section;

    cr_assert_eq(blitzdb_keyspace_count(db), 1);
    cr_assert_eq(blitzdb_keyspace(db, 1, &handle), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_swap_keyspaces(db, 0, 1), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_txn_begin(db, &outside, 1, &txn), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_section_begin(db, &section_options, &section), BLITZDB_INVALID);
    OK(blitzdb_txn_begin(db, &inside, 1, &txn));
    cr_assert_eq(blitzdb_txn_handle(txn, 1, &handle), BLITZDB_INVALID);
    blitzdb_txn_abort(txn);
    OK(blitzdb_batch_create(db, &batch));
    cr_assert_eq(blitzdb_batch_select(batch, 1), BLITZDB_INVALID);
    blitzdb_batch_destroy(batch);
    options.keyspaces = BLITZDB_KEYSPACES_MAX + 1;
    cr_assert_eq(blitzdb_open(NULL, &options, &handle), BLITZDB_INVALID);
}

Test(keyspaces, open_refuses_a_number_that_would_hide_keys_and_names_the_right_one) {
    blitzdb_error error = {0};
    blitzdb_options options = fixture_options();
    options.error = &error;
    store_values(20);
    OK(blitzdb_close(db));

    cr_assert_eq(blitzdb_open("db", &options, &db), BLITZDB_INVALID);
    cr_assert_not_null(strstr(error.text, "at least 21"), "%s", error.text);

    options.keyspaces = 21;
    db = fixture_open_with(&options);
    expect_values(in(20), 20);
}

Test(keyspaces, keys_that_were_swapped_down_open_with_few_keyspaces) {
    blitzdb_options options = fixture_options();
    options.keyspaces = 2;
    store_values(1023);
    OK(blitzdb_swap_keyspaces(db, 1, 1023));

    fixture_reopen(&options);
    expect_values(in(1), 1023);
    OK(blitzdb_snapshot(db, NULL));
    fixture_reopen(&options);
    expect_values(in(1), 1023);
    OK(blitzdb_flush_keyspace(in(1)));
    fixture_reopen(&options);
    cr_assert_eq(read_stats().keys, 0);
}

Test(keyspaces, swaps_between_wide_and_narrow_maps_survive_snapshots) {
    store_everywhere();
    OK(blitzdb_swap_keyspaces(db, 0, 1));
    OK(blitzdb_swap_keyspaces(db, 1, 128));
    OK(blitzdb_snapshot(db, NULL));
    wide_reopen();
    expect_values(in(0), 1);
    expect_values(in(1), 128);
    expect_values(in(128), 0);

    OK(blitzdb_swap_keyspaces(db, 1, 128));
    OK(blitzdb_swap_keyspaces(db, 0, 1));
    wide_reopen();
    expect_everywhere();
}

static int deliver(void *replica, const void *bytes, size_t size) {
    return blitzdb_changes_apply(replica, bytes, size);
}

Test(keyspaces, a_replica_follows_wide_keys_swaps_and_flushes) {
    blitzdb_options options = wide_options();
    blitzdb *replica;
    uint64_t position;
    options.flags |= BLITZDB_OPEN_REPLICA;
    OK(blitzdb_open(NULL, &options, &replica));
    store_everywhere();
    OK(blitzdb_swap_keyspaces(db, 0, 1023));

    OK(blitzdb_changes_snapshot(db, deliver, replica, &position));
    expect_values(replica, 1023);

    OK(blitzdb_swap_keyspaces(db, 16, 127));
    OK(blitzdb_flush_keyspace(in(128)));
    OK(blitzdb_sync(db));
    OK(blitzdb_changes_read(db, &position, 0, deliver, replica));
    expect_values(keyspace_of(replica, 16), 127);
    cr_assert_eq(count_keys(keyspace_of(replica, 128)), 0);
    cr_assert_eq(keys_in_all_slots(keyspace_of(replica, 16)), 4);
    OK(blitzdb_close(replica));
}

/* Older releases must refuse the files only once they hold something that those cannot read. */
Test(keyspaces, only_a_write_beyond_the_first_sixteen_needs_format_7) {
    OK(set_text(in(15), "k", "v"));
    OK(blitzdb_swap_keyspaces(db, 0, 15));
    cr_assert_eq(blitzdb_format_used(db), 1);

    OK(blitzdb_format_limit(db, BLITZDB_FORMAT_WHOLE_VALUES));
    cr_assert_eq(set_text(in(16), "k", "v"), BLITZDB_FORMAT_LIMIT);
    cr_assert_eq(blitzdb_hash_set(in(16), "k", 1, "f", 1, "v", 1), BLITZDB_FORMAT_LIMIT);
    cr_assert_eq(blitzdb_swap_keyspaces(db, 0, 16), BLITZDB_FORMAT_LIMIT);
    cr_assert_eq(count_keys(in(16)), 0);

    OK(blitzdb_format_limit(db, BLITZDB_FORMAT_PARTIAL_WRITES));
    OK(blitzdb_hash_set(in(16), "k", 1, "f", 1, "v", 1));
    cr_assert_eq(blitzdb_format_used(db), BLITZDB_FORMAT_PARTIAL_WRITES);
}

/* These writes are made in place, and cannot be undone, so they must be refused before the commit. */
Test(keyspaces, a_write_that_the_format_limit_refuses_changes_nothing) {
    const blitzdb_element members[] = {
        {.data = "x", .size = 1}, {.data = "y", .size = 1}, {.data = "z", .size = 1}};
    const blitzdb_key source = {"from", 4, 16}, target = {"to", 2, 16};
    const blitzdb_combine_options store = {sizeof store, .target = &target};
    uint64_t length;
    OK(blitzdb_collection_add(in(16), "from", 4, BLITZDB_TYPE_SET, 3, members, 0, NULL));
    OK(blitzdb_set_add(in(16), "to", 2, "a", 1));
    OK(blitzdb_format_limit(db, BLITZDB_FORMAT_WHOLE_VALUES));

    const blitzdb_status statuses[] = {
        blitzdb_set_add(in(16), "to", 2, "b", 1),
        blitzdb_collection_add(in(16), "to", 2, BLITZDB_TYPE_SET, 3, members, 0, NULL),
        blitzdb_combine(db, 1, &source, &store, NULL, NULL, NULL),
        blitzdb_set_move(in(16), "from", 4, "to", 2, "x", 1, NULL),
        blitzdb_set_remove(in(16), "from", 4, "y", 1)};

    for (size_t i = 0; i < sizeof statuses / sizeof *statuses; i++)
        cr_assert_eq(statuses[i], BLITZDB_FORMAT_LIMIT);
    OK(blitzdb_collection_length(in(16), "from", 4, BLITZDB_TYPE_SET, &length));
    cr_assert_eq(length, 3);
    OK(blitzdb_collection_length(in(16), "to", 2, BLITZDB_TYPE_SET, &length));
    cr_assert_eq(length, 1);
}

/* A record that names keyspace 16 as its source would need format 7, so the log gets the elements. */
Test(keyspaces, a_copy_under_the_format_limit_does_not_name_a_wide_keyspace) {
    enum { ELEMENTS = 100, ELEMENT_SIZE = 1000 };
    static const char element[ELEMENT_SIZE];
    const blitzdb_key source = {"list", 4, 16}, target = {"list", 4, 0};
    uint64_t length;
    for (int i = 0; i < ELEMENTS; i++)
        OK(blitzdb_list_push(in(16), "list", 4, BLITZDB_LIST_TAIL, element, sizeof element));
    OK(blitzdb_format_limit(db, BLITZDB_FORMAT_WHOLE_VALUES));
    const uint64_t before = read_stats().log_position;

    OK(blitzdb_copy(db, &source, &target, 0));

    cr_assert_geq(read_stats().log_position - before, ELEMENTS * ELEMENT_SIZE);
    wide_reopen();
    OK(blitzdb_collection_length(db, "list", 4, BLITZDB_TYPE_LIST, &length));
    cr_assert_eq(length, ELEMENTS);
}

static void reopen_as_leader(void) {
    blitzdb_options options = wide_options();
    options.flags |= BLITZDB_OPEN_CONSENSUS;
    OK(blitzdb_close(db));
    OK(blitzdb_open(NULL, &options, &db));
    OK(blitzdb_format_limit(db, BLITZDB_FORMAT_PARTIAL_WRITES));
    OK(blitzdb_consensus_lead(db));
}

/* A leader logs the removal of an expired field, and that record names the field's keyspace. */
Test(keyspaces, a_leader_under_the_format_limit_postpones_the_removal_of_expired_fields) {
    const blitzdb_element field = {.data = "f", .size = 1};
    reopen_as_leader();
    OK(blitzdb_hash_set(in(16), "h", 1, "f", 1, "v", 1));
    OK(blitzdb_hash_expire_at(in(16), "h", 1, 1, &field, MEM_ENV_START_MS + 100, 0, NULL, NULL));
    OK(blitzdb_format_limit(db, BLITZDB_FORMAT_WHOLE_VALUES));
    const uint64_t before = blitzdb_log_position(db);

    mem_env_advance_ms(disk, 1000);
    pump_all(db);
    cr_assert_eq(blitzdb_log_position(db), before);

    OK(blitzdb_format_limit(db, BLITZDB_FORMAT_PARTIAL_WRITES));
    mem_env_advance_ms(disk, 1000);
    pump_all(db);
    cr_assert_gt(blitzdb_log_position(db), before);
    cr_assert_eq(count_keys(in(16)), 0);
}

Test(keyspaces, postponed_removals_do_not_hold_up_the_expiry_of_other_keyspaces) {
    reopen_as_leader();
    fill_keys(in(16), 1000, 100);
    fill_keys(in(15), 1000, 200);
    fill_keys(db, 20000, 300);
    OK(blitzdb_format_limit(db, BLITZDB_FORMAT_WHOLE_VALUES));

    mem_env_advance_ms(disk, 1000);
    pump_all(db);
    cr_assert_eq(read_stats().keys, 1000);
    cr_assert_eq(count_keys(in(16)), 1000);

    OK(blitzdb_format_limit(db, BLITZDB_FORMAT_PARTIAL_WRITES));
    pump_all(db);
    cr_assert_eq(read_stats().keys, 0);
}

static void count_seen(void *seen, const blitzdb_scan_entry *entry) {
    (void)entry;
    ++*(int *)seen;
}

Test(keyspaces, a_small_one_is_scanned_in_one_call_beside_a_large_one) {
    uint64_t cursor = 0;
    int seen = 0;
    fill_keys(db, 20000, 0);
    fill_keys(in(1), 5, 0);

    OK(blitzdb_scan(in(1), &cursor, NULL, 0, 10, count_seen, &seen));

    cr_assert_eq(cursor, 0);
    cr_assert_eq(seen, 5);
}

Test(keyspaces, keys_expire_in_the_order_of_their_deadlines_across_keyspaces) {
    for (size_t i = 0; i < NUMBERS; i++)
        fill_keys(in(numbers[i]), 200, 1000 * (int64_t)(NUMBERS - i));
    for (size_t i = NUMBERS; i-- > 0;) {
        mem_env_advance_ms(disk, 1000);
        pump_all(db);
        cr_assert_eq(count_keys(in(numbers[i])), 0);
        cr_assert_eq(read_stats().keys, 200 * i);
    }
}

static void limit_to_present_memory(uint32_t eviction) {
    const blitzdb_stats_info stats = read_stats();
    OK(blitzdb_set_memory_limit(db, stats.entry_bytes + stats.table_bytes, eviction));
}

Test(keyspaces, eviction_spares_a_small_one_whose_keys_are_in_use) {
    fill_keys(db, 10000, 0);
    fill_keys(in(700), 40, 0);
    limit_to_present_memory(BLITZDB_EVICTION_ALLKEYS_LRU);
    for (int i = 0; i < 20000; i++) {
        char key[16];
        snprintf(key, sizeof key, "key:%d", i % 40);
        cr_assert_str_eq(get_text(in(700), key), "value");
        OK(blitzdb_set(db, &i, sizeof i, "a new value", 11));
    }
    cr_assert_gt(read_stats().evicted, 10000);
}

Test(keyspaces, volatile_ttl_evicts_the_earliest_deadlines_of_any_keyspace) {
    fill_keys(db, 10000, 900000);
    fill_keys(in(700), 10000, 60000);
    limit_to_present_memory(BLITZDB_EVICTION_VOLATILE_TTL);

    fill_keys(in(1), 2000, 0);

    cr_assert_gt(10000 - count_keys(in(700)), 4 * (10000 - count_keys(db)));
}

Test(keyspaces, slots_are_those_of_redis_cluster) {
    cr_assert_eq(blitzdb_slot_of("123456789", 9), 0x31C3);
    cr_assert_eq(blitzdb_slot_of("a{123456789}b{c}", 16), 0x31C3);
    cr_assert_neq(blitzdb_slot_of("{}123456789", 11), 0x31C3);
    cr_assert_eq(blitzdb_slot_of(NULL, 0), 0);
}

Test(keyspaces, slot_counts_follow_writes_expiry_flushes_and_recovery) {
    const unsigned slot = blitzdb_slot_of("t", 1);
    uint64_t keys;
    OK(set_text(in(3), "{t}a", "1"));
    OK(set_text(in(3), "{t}a", "a longer value"));
    OK(set_text(in(3), "{t}b", "1"));
    OK(set_text(in(3), "{t}c", "1"));
    OK(del_text(in(3), "{t}c"));
    fill_keys(in(3), 1000, 500);
    fill_keys(db, 1000, 0);
    OK(blitzdb_flush_keyspace(db));
    cr_assert_eq(keys_in_all_slots(db), 0);
    wide_reopen();
    cr_assert_eq(keys_in_all_slots(in(3)), 1002);

    mem_env_advance_ms(disk, 500);
    pump_all(db);

    OK(blitzdb_count_slot(in(3), slot, &keys));
    cr_assert_eq(keys, 2);
    cr_assert_eq(keys_in_all_slots(in(3)), 2);
    cr_assert_eq(blitzdb_count_slot(db, BLITZDB_SLOTS, &keys), BLITZDB_INVALID);
    const blitzdb_options options = fixture_options();
    fixture_reopen(&options);
    cr_assert_eq(blitzdb_count_slot(db, slot, &keys), BLITZDB_UNSUPPORTED);
}

Test(keyspaces, a_refused_allocation_for_the_first_key_changes_nothing) {
    blitzdb_status status = BLITZDB_NO_MEMORY;
    for (uint64_t nth = 1; status == BLITZDB_NO_MEMORY; nth++) {
        blitzdb *handle = in(100 + (unsigned)nth);
        mem_env_fail(disk, &(struct mem_env_fault){.call = MEM_CALL_ALLOC, .nth = nth, .error = ENOMEM});
        status = set_text(handle, "k", "v");
        mem_env_disarm(disk);
        cr_assert_eq(count_keys(handle), status == BLITZDB_OK);
        cr_assert(status == BLITZDB_NO_MEMORY || nth > 2);
    }
    OK(status);
}

Test(keyspaces, a_table_goes_with_its_last_key) {
    OK(set_text(in(5), "k", "v"));
    cr_assert_lt(read_stats().table_bytes, 200);

    OK(del_text(in(5), "k"));

    cr_assert_eq(read_stats().table_bytes, 0);
}

Test(keyspaces, a_cache_that_moves_through_all_of_them_stays_full) {
    OK(blitzdb_set_memory_limit(db, 256 << 10, BLITZDB_EVICTION_ALLKEYS_LRU));

    for (unsigned number = 0; number < BLITZDB_KEYSPACES_MAX; number++)
        fill_keys(in(number), 40, 0);

    cr_assert_gt(read_stats().keys, 1500);
}
