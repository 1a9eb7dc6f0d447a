/* A flush detaches the tables of a keyspace at once, and frees them afterwards. */
#include <errno.h>

#include "index/index.h" /* before the fixture, whose `db` its parameters would shadow */

#include "index/view.h"
#include "keyspace_fixture.h"

enum { KEYS = 20000 };

TestSuite(flush, .init = wide_open, .fini = fixture_close);

static uint64_t claimed_bytes(void) {
    return bzd_store_claimed_bytes(&db->core->store);
}

Test(flush, async_removes_the_keys_at_once_and_leaves_their_memory_to_the_pump) {
    fill_keys(in(1), 10, 0);
    const uint64_t before = claimed_bytes();
    fill_keys(db, KEYS, 60000);
    OK(blitzdb_set_range(db, "large", 5, 100000, "x", 1, NULL));
    OK(blitzdb_hash_set(db, "hash", 4, "f", 1, "v", 1));

    OK(blitzdb_flush(db, BLITZDB_FLUSH_ASYNC));

    cr_assert_eq(count_keys(db), 0);
    cr_assert_eq(exists_text(db, "key:1"), BLITZDB_NOT_FOUND);
    cr_assert_eq(count_keys(in(1)), 10);
    cr_assert_eq(read_stats().lazy_free_pending, KEYS + 2);
    pump_all(db);
    cr_assert_eq(read_stats().lazy_free_pending, 0);
    cr_assert_eq(claimed_bytes(), before);
}

Test(flush, without_async_the_memory_is_free_when_it_returns) {
    fill_keys(db, KEYS, 0);
    fill_keys(in(900), KEYS, 60000);

    OK(blitzdb_flush_all(db));

    cr_assert_eq(claimed_bytes(), 0);
    cr_assert_eq(read_stats().table_bytes, 0);
    wide_reopen();
    cr_assert_eq(read_stats().keys, 0);
}

Test(flush, keys_that_are_written_meanwhile_stay) {
    fill_keys(db, KEYS, 1000);
    OK(blitzdb_flush(db, BLITZDB_FLUSH_ASYNC));
    fill_keys(db, 100, 0);

    mem_env_advance_ms(disk, 1000);
    pump_all(db);

    cr_assert_eq(count_keys(db), 100);
    cr_assert_eq(read_stats().expired, 0);
}

/* The fixture fails if closing leaves any memory. */
Test(flush, close_frees_what_is_still_detached) {
    fill_keys(db, KEYS, 60000);
    OK(blitzdb_flush(db, BLITZDB_FLUSH_ASYNC | BLITZDB_FLUSH_ALL));
    cr_assert_eq(read_stats().lazy_free_pending, KEYS);
    cr_assert_eq(blitzdb_flush(db, 2 * BLITZDB_FLUSH_ASYNC), BLITZDB_INVALID);
}

Test(flush, a_write_at_the_limit_frees_flushed_keys_and_evicts_nothing) {
    fill_keys(in(1), 1000, 0);
    fill_keys(db, KEYS, 0);
    OK(blitzdb_set_memory_limit(db, claimed_bytes(), BLITZDB_EVICTION_ALLKEYS_RANDOM));
    OK(blitzdb_flush(db, BLITZDB_FLUSH_ASYNC));

    fill_keys(db, KEYS / 2, 0);

    cr_assert_eq(read_stats().evicted, 0);
}

Test(flush, async_in_a_section_leaves_the_memory_to_the_pump) {
    const blitzdb_section_options options = {sizeof options, .kind = BLITZDB_SECTION_WRITES, .whole = 1};
    blitzdb_section *section;
    blitzdb *inside;
    fill_keys(db, KEYS, 0);
    OK(blitzdb_section_begin(db, &options, &section));
    OK(blitzdb_section_handle(section, 0, &inside));

    OK(blitzdb_flush(inside, BLITZDB_FLUSH_ASYNC));
    OK(blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT));

    cr_assert_eq(read_stats().lazy_free_pending, KEYS);
}

Test(flush, a_section_at_the_limit_can_write_after_its_flush) {
    const blitzdb_section_options options = {sizeof options, .kind = BLITZDB_SECTION_WRITES, .whole = 1};
    blitzdb_section *section;
    blitzdb *inside;
    fill_keys(db, KEYS, 0);
    OK(blitzdb_set_memory_limit(db, claimed_bytes(), BLITZDB_EVICTION_NONE));
    OK(blitzdb_section_begin(db, &options, &section));
    OK(blitzdb_section_handle(section, 0, &inside));

    OK(blitzdb_flush_keyspace(inside));
    fill_keys(inside, 1000, 0);
    OK(blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT));

    cr_assert_eq(count_keys(db), 1000);
    cr_assert_eq(read_stats().lazy_free_pending, 0);
}

Test(flush, succeeds_whichever_table_it_cannot_detach) {
    blitzdb_options options = wide_options();
    OK(blitzdb_close(db));
    OK(blitzdb_open(NULL, &options, &db));
    for (uint64_t nth = 1; nth <= options.shard_count; nth++) {
        fill_keys(db, 1000, 0);
        mem_env_fail(disk, &(struct mem_env_fault){.call = MEM_CALL_ALLOC, .nth = nth, .error = ENOMEM});
        OK(blitzdb_flush_keyspace(db));
        cr_assert_gt(mem_env_faults(disk), 0);
        mem_env_disarm(disk);
        cr_assert_eq(claimed_bytes(), 0);
        cr_assert_eq(keys_in_all_slots(db), 0);
    }
}

Test(flush, entries_that_a_query_may_read_are_freed_after_it) {
    const blitzdb_field field = {.name = "n", .kind = BLITZDB_FIELD_NUMBER};
    const blitzdb_index index = {sizeof index, "i", BLITZDB_TYPE_HASH, .fields = &field, .field_count = 1};
    struct bzd_view older, newer;
    OK(blitzdb_index_create(in(500), &index, NULL));
    for (int key = 0; key < 1000; key++)
        OK(blitzdb_hash_set(in(500), &key, sizeof key, "n", 1, "1", 1));
    wide_reopen();
    OK(bzd_view_open(&older, in(500), "i", NULL));
    OK(bzd_view_open(&newer, in(500), "i", NULL));
    cr_assert_eq(bzd_pairs_count(older.trees[0]), 1000);

    OK(blitzdb_flush_keyspace(in(500)));
    bzd_view_close(&newer);
    pump_all(db);
    cr_assert_eq(read_stats().lazy_free_pending, 1000);

    bzd_view_close(&older);
    cr_assert_eq(read_stats().lazy_free_pending, 0);
    cr_assert_eq(claimed_bytes(), 0);
}

/** Flushes the keyspace, and expects that most of `structure_bytes` are left to the pump, which frees them.
 */
static void expect_freed_later(uint64_t structure_bytes) {
    const uint64_t before = claimed_bytes();
    OK(blitzdb_flush(db, BLITZDB_FLUSH_ASYNC));
    cr_assert_lt(before - claimed_bytes(), structure_bytes / 2);
    pump_all(db);
    cr_assert_eq(claimed_bytes(), 0);
}

Test(flush, leaves_the_tree_of_ordered_keys_to_the_pump) {
    char long_key[3000] = {0};
    fill_keys(db, 5 * KEYS, 0);
    for (; long_key[0] < 100; long_key[0]++)
        OK(blitzdb_set(db, long_key, sizeof long_key, "v", 1));
    const uint64_t unordered_bytes = claimed_bytes();
    OK(blitzdb_order_set(db, BLITZDB_ORDER_ON));

    expect_freed_later(claimed_bytes() - unordered_bytes);
}

Test(flush, leaves_the_trees_of_an_index_to_the_pump) {
    const blitzdb_field field = {.name = "n", .kind = BLITZDB_FIELD_NUMBER};
    const blitzdb_index index = {sizeof index, "i", BLITZDB_TYPE_HASH, .fields = &field, .field_count = 1};
    blitzdb_status status = blitzdb_index_create(db, &index, NULL);
    for (int key = 0; key < KEYS && status == BLITZDB_OK; key++)
        status = blitzdb_hash_set(db, &key, sizeof key, "n", 1, "1", 1);
    OK(status);

    expect_freed_later(db->core->store.observer_bytes);
}

Test(flush, leaves_even_a_few_large_values_to_the_pump) {
    OK(blitzdb_set_range(db, "large", 5, 4 << 20, "x", 1, NULL));

    expect_freed_later(4 << 20);
}
