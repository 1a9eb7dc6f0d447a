/* When a database keeps freed pages for reuse, and when it gives them back. */
#include "keyspace_fixture.h"

enum { MIB = 1024 * 1024, COUNT = 6000, LITTLE = 8 * MIB, MUCH = 16 * MIB };

TestSuite(kept_pages, .init = wide_open, .fini = fixture_close);

static uint64_t held_bytes(void) {
    return read_stats().arena_bytes;
}

/** Sets and deletes 24 MB three times, and returns the bytes that the arenas hold afterwards. */
static uint64_t churn(size_t value_size) {
    static const char value[8000];
    const int count = (int)(COUNT * (size_t)4000 / value_size);
    for (int round = 0; round < 3; round++) {
        for (int i = 0; i < count; i++)
            OK(blitzdb_set(db, &i, sizeof i, value, value_size));
        for (int i = 0; i < count; i++)
            OK(blitzdb_del(db, &i, sizeof i));
    }
    return held_bytes();
}

static void keep_pages(size_t value_size) {
    pump_all(db);
    cr_assert_gt(churn(value_size), MUCH);
}

Test(kept_pages, maintenance_returns_them_after_a_second) {
    keep_pages(4000);
    mem_env_advance_ms(disk, 1000);
    pump_all(db);
    cr_assert_lt(held_bytes(), MIB);
}

Test(kept_pages, a_flush_of_few_keys_returns_them) {
    keep_pages(4000);
    OK(blitzdb_flush_all(db));
    cr_assert_lt(held_bytes(), LITTLE);
}

Test(kept_pages, a_flush_returns_those_of_large_values) {
    keep_pages(8000);
    fill_keys(db, 1000, 0);
    OK(blitzdb_flush_all(db));
    cr_assert_lt(held_bytes(), LITTLE);
}

Test(kept_pages, a_new_memory_limit_returns_them) {
    keep_pages(4000);
    OK(blitzdb_set_memory_limit(db, MUCH, BLITZDB_EVICTION_NONE));
    cr_assert_lt(held_bytes(), LITTLE);
}

Test(kept_pages, there_are_none_under_a_memory_limit) {
    OK(blitzdb_set_memory_limit(db, 100 * (uint64_t)MIB, BLITZDB_EVICTION_NONE));
    pump_all(db);
    cr_assert_lt(churn(4000), LITTLE);
}

Test(kept_pages, there_are_none_without_maintenance_even_after_a_flush) {
    fill_keys(db, 1000, 0);
    OK(blitzdb_flush_all(db));
    cr_assert_lt(churn(4000), LITTLE);
}
