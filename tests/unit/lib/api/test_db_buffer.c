/* A write stores a buffer without copying it, and the memory of a buffer comes back on every path. */
#include "write/core.h"

#include "db_fixture.h"

enum { SIZE = 600 * 1024, SIZE_MIN = 64 * 1024, LIMIT = 16 << 20 };

static blitzdb_buffer *buffer;
static void *data;

TestSuite(db_buffer, .init = fixture_open, .fini = fixture_close);

static void create_filled(size_t size, char byte) {
    cr_assert_eq(blitzdb_buffer_create(db, size, &buffer, &data), BLITZDB_OK);
    memset(data, byte, size);
}

static void note_value(void *entry_out, const blitzdb_view_entry *entry) {
    *(blitzdb_view_entry *)entry_out = *entry;
}

/** Checks the value of a key, and returns its address. No other thread could move it. */
static const void *expect_value(const char *key, size_t size, char byte) {
    blitzdb_view_entry entry = {0};
    cr_assert_eq(blitzdb_view(db, 1, (const void *[]){key}, (size_t[]){strlen(key)}, note_value, &entry),
                 BLITZDB_OK);
    cr_assert_eq(entry.value_size, size);
    const char *bytes = entry.value;
    cr_assert(bytes[0] == byte && memcmp(bytes, bytes + 1, size - 1) == 0);
    return bytes;
}

static blitzdb_stats_info stats_now(void) {
    blitzdb_stats_info stats = BLITZDB_STATS_INFO_INIT;
    cr_assert_eq(blitzdb_stats(db, &stats), BLITZDB_OK);
    return stats;
}

static void expect_empty_heap(void) {
    struct bzd_heap *heap = &db->core->store.heap;
    bzd_heap_free_spares(heap, false);
    cr_assert(heap->buffers == NULL && heap->buffer_bytes == 0 && heap->spare_bytes == 0);
    for (unsigned i = 0; i < BZD_HEAP_ARENAS; i++)
        cr_assert_eq(heap->arenas[i].used_bytes, 0);
}

/* The second round replaces a value of the same size, which could also be overwritten in place. */
Test(db_buffer, is_stored_without_a_copy) {
    const blitzdb_set_options expiring = {.struct_size = sizeof expiring, .ttl_ms = 100000};
    for (char round = 0; round < 3; round++) {
        create_filled(SIZE, round);
        cr_assert_eq(round < 2 ? blitzdb_set(db, "k", 1, data, SIZE)
                               : blitzdb_set_with(db, "k", 1, data, SIZE, &expiring),
                     BLITZDB_OK);
        blitzdb_buffer_destroy(buffer);
        cr_assert_eq(expect_value("k", SIZE, round), data);
    }
    blitzdb_options options = fixture_options();
    fixture_reopen(&options);
    expect_value("k", SIZE, 2);
}

/* A part of the buffer is copied, and so is a buffer that has been stored before. */
Test(db_buffer, other_writes_copy) {
    create_filled(SIZE, 'a');

    cr_assert_eq(blitzdb_set(db, "part", 4, data, SIZE - 1), BLITZDB_OK);
    cr_assert_eq(blitzdb_set(db, "first", 5, data, SIZE), BLITZDB_OK);
    cr_assert_eq(blitzdb_set(db, "second", 6, data, SIZE), BLITZDB_OK);
    blitzdb_buffer_destroy(buffer);

    cr_assert_neq(expect_value("part", SIZE - 1, 'a'), data);
    cr_assert_eq(expect_value("first", SIZE, 'a'), data);
    cr_assert_neq(expect_value("second", SIZE, 'a'), data);
}

/* The bytes stay readable and unchanged until the buffer is destroyed, whatever happens to the key. */
Test(db_buffer, outlives_its_key) {
    create_filled(SIZE, 'a');
    cr_assert_eq(blitzdb_set(db, "k", 1, data, SIZE), BLITZDB_OK);

    cr_assert_eq(blitzdb_set_range(db, "k", 1, 0, "b", 1, NULL), BLITZDB_OK);
    cr_assert_eq(blitzdb_flush_all(db), BLITZDB_OK);

    cr_assert_eq(*(const char *)data, 'a');
    blitzdb_buffer_destroy(buffer);
    expect_empty_heap();
}

/* A buffer is freed if no write has stored it, and also if its write was rolled back. */
Test(db_buffer, is_freed_if_not_stored) {
    const blitzdb_set_options if_present = {.struct_size = sizeof if_present,
                                            .condition = BLITZDB_IF_PRESENT};
    create_filled(SIZE, 'a');
    cr_assert_eq(blitzdb_set_with(db, "k", 1, data, SIZE, &if_present), BLITZDB_CONDITION_FAILED);
    blitzdb_buffer_destroy(buffer);
    expect_empty_heap();

    blitzdb_txn *txn;
    create_filled(SIZE, 'a');
    cr_assert_eq(blitzdb_txn_begin(db, &(blitzdb_key){.data = "k", .size = 1}, 1, &txn), BLITZDB_OK);
    cr_assert_eq(blitzdb_txn_set(txn, 0, data, SIZE, 0), BLITZDB_OK);
    blitzdb_txn_abort(txn);
    blitzdb_buffer_destroy(buffer);
    expect_empty_heap();
}

/* Buffers get a small share of the memory limit, and count as data only once they are stored. */
Test(db_buffer, under_a_memory_limit) {
    enum { SHARE = LIMIT / 128 };
    blitzdb_buffer *other;
    void *other_data;
    cr_assert_eq(blitzdb_set_memory_limit(db, LIMIT, BLITZDB_EVICTION_NONE), BLITZDB_OK);
    const uint64_t claimed = bzd_store_claimed_bytes(&db->core->store);

    cr_assert_eq(blitzdb_buffer_create(db, SHARE, &other, &other_data), BLITZDB_MEMORY_LIMIT);
    create_filled(SHARE * 3 / 4, 'a');
    cr_assert_eq(blitzdb_buffer_create(db, SIZE_MIN, &other, &other_data), BLITZDB_MEMORY_LIMIT);
    cr_assert_eq(bzd_store_claimed_bytes(&db->core->store), claimed);
    cr_assert_eq(stats_now().entry_bytes, 0);

    cr_assert_eq(blitzdb_set(db, "k", 1, data, SHARE * 3 / 4), BLITZDB_OK);
    cr_assert_geq(bzd_store_claimed_bytes(&db->core->store), claimed + SHARE * 3 / 4);
    cr_assert_eq(blitzdb_buffer_create(db, SIZE_MIN, &other, &other_data), BLITZDB_OK);
    blitzdb_buffer_destroy(other);
    blitzdb_buffer_destroy(buffer);
}

Test(db_buffer, bad_arguments) {
    cr_assert_eq(blitzdb_buffer_create(NULL, SIZE, &buffer, &data), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_buffer_create(db, SIZE, NULL, &data), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_buffer_create(db, SIZE, &buffer, NULL), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_buffer_create(db, SIZE_MIN - 1, &buffer, &data), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_buffer_create(db, SIZE_MAX, &buffer, &data), BLITZDB_MEMORY_LIMIT);
    blitzdb_buffer_destroy(NULL);
    expect_empty_heap();
}
