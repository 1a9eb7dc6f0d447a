/* Many keys and values in one piece of memory each. */
#include <blitzdb/packed.h>

#include "db_fixture.h"

TestSuite(db_packed, .init = fixture_open, .fini = fixture_close);

/** Adds plain sets of packed strings to a batch and commits it. */
static blitzdb_status set_packed(size_t count, const char *keys, const uint32_t *key_sizes,
                                 const char *values, const uint32_t *value_sizes) {
    blitzdb_batch *batch;
    cr_assert_eq(blitzdb_batch_create(db, &batch), BLITZDB_OK);
    blitzdb_status status =
        blitzdb_batch_set_packed(batch, count, keys, key_sizes, values, value_sizes, NULL);
    if (status == BLITZDB_OK)
        status = blitzdb_batch_commit(batch, BLITZDB_DURABILITY_DEFAULT, NULL);
    blitzdb_batch_destroy(batch);
    return status;
}

/** Sets "", "b" and "ccc" to "zero", "" and a text with a zero byte. */
static void set_three(void) {
    static const uint32_t key_sizes[] = {0, 1, 3}, value_sizes[] = {4, 0, 3};
    cr_assert_eq(set_packed(3, "bccc", key_sizes, "zerox\0y", value_sizes), BLITZDB_OK);
}

/* Values come in the order of the keys; a missing key differs from an empty value. */
Test(db_packed, mget) {
    static const uint32_t key_sizes[] = {3, 4, 1, 0};
    uint32_t sizes[4];
    char buffer[7];
    size_t size;
    set_three();
    cr_assert_eq(blitzdb_mget_packed(db, 4, "cccnoneb", key_sizes, buffer, sizeof buffer, sizes, &size),
                 BLITZDB_OK);

    cr_assert_eq(size, 7);
    cr_assert_arr_eq(buffer, "x\0yzero", 7);
    static const uint32_t expected[] = {3, BLITZDB_PACKED_ABSENT, 0, 4};
    cr_assert_arr_eq(sizes, expected, sizeof expected);
}

/* Without room the sizes are there, and nothing was written behind the buffer. */
Test(db_packed, mget_too_small) {
    static const uint32_t key_sizes[] = {3, 0};
    uint32_t sizes[2];
    [[gnu::nonstring]] char buffer[8] = "--------";
    size_t size;
    set_three();
    cr_assert_eq(blitzdb_mget_packed(db, 2, "ccc", key_sizes, buffer, 6, sizes, &size),
                 BLITZDB_BUFFER_TOO_SMALL);

    cr_assert_eq(size, 7);
    cr_assert(sizes[0] == 3 && sizes[1] == 4);
    cr_assert_eq(buffer[6], '-');
    cr_assert_eq(blitzdb_mget_packed(db, 2, "ccc", key_sizes, NULL, 0, sizes, &size),
                 BLITZDB_BUFFER_TOO_SMALL);
}

/* More keys than fit the stack. */
Test(db_packed, mget_many) {
    enum { COUNT = 1000 };
    static char keys[COUNT][2], values[COUNT][2];
    static uint32_t two[COUNT], sizes[COUNT];
    size_t size;
    for (unsigned i = 0; i < COUNT; i++) {
        keys[i][0] = (char)(i / 256);
        keys[i][1] = (char)i;
        two[i] = 2;
    }
    cr_assert_eq(set_packed(COUNT, keys[0], two, keys[0], two), BLITZDB_OK);
    cr_assert_eq(blitzdb_mget_packed(db, COUNT, keys, two, values, sizeof values, sizes, &size), BLITZDB_OK);
    cr_assert_arr_eq(values, keys, sizeof keys);
    cr_assert_arr_eq(sizes, two, sizeof two);
}

/* Empty keys need no bytes, no keys need nothing; what is wrong is said. */
Test(db_packed, mget_arguments) {
    static const uint32_t empty[] = {0}, one[] = {1}, large[] = {BLITZDB_SIZE_MAX + 1};
    uint32_t sizes[1];
    char byte;
    size_t size = 7;
    cr_assert_eq(blitzdb_mget_packed(db, 0, NULL, NULL, NULL, 0, NULL, &size), BLITZDB_OK);
    cr_assert_eq(size, 0);
    cr_assert_eq(blitzdb_mget_packed(db, 1, NULL, empty, &byte, 1, sizes, &size), BLITZDB_OK);
    cr_assert_eq(sizes[0], BLITZDB_PACKED_ABSENT);
    cr_assert_eq(blitzdb_mget_packed(db, 1, NULL, one, &byte, 1, sizes, &size), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_mget_packed(db, 1, "x", large, &byte, 1, sizes, &size), BLITZDB_TOO_LARGE);
    cr_assert_eq(blitzdb_mget_packed(db, 1, "x", NULL, &byte, 1, sizes, &size), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_mget_packed(db, 1, "x", one, NULL, 1, sizes, &size), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_mget_packed(db, 1, "x", one, &byte, 1, sizes, NULL), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_mget_packed(NULL, 1, "x", one, &byte, 1, sizes, &size), BLITZDB_INVALID);
}

/* Options hold for each of the sets, and a condition for the whole batch. */
Test(db_packed, batch_options) {
    static const uint32_t sizes[] = {1, 1};
    blitzdb_batch *batch;
    size_t failed = 0;
    int64_t ttl_ms;
    blitzdb_set_options options = BLITZDB_SET_OPTIONS_INIT;
    options.condition = BLITZDB_IF_ABSENT;
    options.ttl_ms = 5000;
    cr_assert_eq(blitzdb_batch_create(db, &batch), BLITZDB_OK);
    cr_assert_eq(blitzdb_batch_set_packed(batch, 2, "pq", sizes, "12", sizes, &options), BLITZDB_OK);
    cr_assert_eq(blitzdb_batch_commit(batch, BLITZDB_DURABILITY_DEFAULT, NULL), BLITZDB_OK);
    cr_assert_eq(blitzdb_ttl(db, "q", 1, &ttl_ms), BLITZDB_OK);
    cr_assert_eq(ttl_ms, 5000);

    blitzdb_batch_clear(batch);
    cr_assert_eq(blitzdb_batch_set_packed(batch, 2, "rq", sizes, "12", sizes, &options), BLITZDB_OK);
    cr_assert_eq(blitzdb_batch_commit(batch, BLITZDB_DURABILITY_DEFAULT, &failed), BLITZDB_CONDITION_FAILED);
    cr_assert_eq(failed, 1);
    cr_assert_eq(exists_text(db, "r"), BLITZDB_NOT_FOUND);
    blitzdb_batch_destroy(batch);
}

/* Deletions; those of absent keys are no error. */
Test(db_packed, batch_del) {
    static const uint32_t sizes[] = {0, 4, 3};
    blitzdb_batch *batch;
    set_three();
    cr_assert_eq(blitzdb_batch_create(db, &batch), BLITZDB_OK);
    cr_assert_eq(blitzdb_batch_del_packed(batch, 3, "noneccc", sizes), BLITZDB_OK);
    cr_assert_eq(blitzdb_batch_commit(batch, BLITZDB_DURABILITY_DEFAULT, NULL), BLITZDB_OK);
    blitzdb_batch_destroy(batch);

    cr_assert_eq(count_keys(db), 1);
    cr_assert_eq(exists_text(db, "b"), BLITZDB_OK);
}

/* One string that is too large, and none is added. */
Test(db_packed, batch_all_or_none) {
    static const uint32_t sizes[] = {1, BLITZDB_SIZE_MAX + 1}, one[] = {1, 1};
    blitzdb_batch *batch;
    cr_assert_eq(blitzdb_batch_create(db, &batch), BLITZDB_OK);
    cr_assert_eq(blitzdb_batch_del(batch, "x", 1), BLITZDB_OK);
    cr_assert_eq(blitzdb_batch_del_packed(batch, 2, "ab", sizes), BLITZDB_TOO_LARGE);
    cr_assert_eq(blitzdb_batch_set_packed(batch, 2, "ab", one, "ab", sizes, NULL), BLITZDB_TOO_LARGE);
    cr_assert_eq(blitzdb_batch_count(batch), 1);

    cr_assert_eq(blitzdb_batch_set_packed(batch, 2, NULL, one, "ab", one, NULL), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_batch_set_packed(batch, 2, "ab", NULL, "ab", one, NULL), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_batch_set_packed(batch, 2, "ab", one, "ab", NULL, NULL), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_batch_del_packed(batch, 2, "ab", NULL), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_batch_set_packed(batch, 0, NULL, NULL, NULL, NULL, NULL), BLITZDB_OK);
    cr_assert_eq(blitzdb_batch_count(batch), 1);
    cr_assert_eq(blitzdb_batch_set_packed(NULL, 0, NULL, NULL, NULL, NULL, NULL), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_batch_del_packed(NULL, 0, NULL, NULL), BLITZDB_INVALID);
    blitzdb_batch_destroy(batch);
}

enum { KEYS = 1000 };

/** Keys "key:0" to "key:999", whose values are their numbers; those that end in 0 expire. */
static void fill(void) {
    blitzdb_set_options options = BLITZDB_SET_OPTIONS_INIT;
    char key[16];
    for (int i = 0; i < KEYS; i++) {
        size_t size = (size_t)snprintf(key, sizeof key, "key:%d", i);
        options.ttl_ms = i % 10 == 0 ? 5000 : 0;
        cr_assert_eq(blitzdb_set_with(db, key, size, &i, sizeof i, &options), BLITZDB_OK);
    }
}

/** What a walk has shown, and how. */
struct walk {
    unsigned times[KEYS];
    size_t count;
    size_t calls;
};

static void note_entries(struct walk *walk, const uint8_t *buffer, size_t size, bool keys_only) {
    for (size_t at = 0; at < size;) {
        blitzdb_packed_entry head;
        char key[16] = {0};
        int number;
        memcpy(&head, buffer + at, sizeof head);
        cr_assert_lt(head.key_size, sizeof key);
        memcpy(key, buffer + at + sizeof head, head.key_size);
        number = atoi(key + 4);
        cr_assert(number >= 0 && number < KEYS);
        cr_assert_eq(head.value_size, keys_only ? 0 : sizeof number);
        if (!keys_only)
            cr_assert_arr_eq(buffer + at + sizeof head + head.key_size, &number, sizeof number);
        cr_assert_eq(head.expire_at_ms != 0, number % 10 == 0);
        walk->times[number]++;
        walk->count++;
        at += (sizeof head + head.key_size + head.value_size + 7) / 8 * 8;
    }
}

/** Walks with a buffer of this size to begin with, which grows to what is asked for. */
static void walk_all(struct walk *walk, const blitzdb_scan_options *options, size_t room) {
    static uint64_t buffer[8192];
    uint64_t cursor = 0;
    size_t size;
    do {
        blitzdb_status status = blitzdb_scan_packed(db, &cursor, options, buffer, room, &size);
        walk->calls++;
        if (status == BLITZDB_BUFFER_TOO_SMALL) {
            cr_assert(size > room && size <= sizeof buffer);
            room = size;
            continue;
        }
        cr_assert_eq(status, BLITZDB_OK);
        cr_assert_leq(size, room);
        note_entries(walk, (const uint8_t *)buffer, size, options != NULL && options->flags != 0);
    } while (cursor != 0 || walk->count == 0);
}

/* Every key once, with a buffer of any size. */
Test(db_packed, scan) {
    static const size_t rooms[] = {0, 1, 200, 1000, 65536};
    fill();
    for (size_t i = 0; i < sizeof rooms / sizeof rooms[0]; i++) {
        struct walk walk = {.count = 0};
        walk_all(&walk, NULL, rooms[i]);
        cr_assert_eq(walk.count, KEYS);
        for (int number = 0; number < KEYS; number++)
            cr_assert_eq(walk.times[number], 1);
    }
}

/* The number of entries to look at bounds a call, a pattern chooses, values can be left out. */
Test(db_packed, scan_options) {
    struct walk few = {.count = 0}, many = {.count = 0}, chosen = {.count = 0};
    blitzdb_scan_options options = BLITZDB_SCAN_OPTIONS_INIT;
    fill();
    options.flags = BLITZDB_SCAN_KEYS_ONLY;
    options.count = 10;
    walk_all(&few, &options, 65536);
    options.count = KEYS;
    walk_all(&many, &options, 65536);
    cr_assert(few.count == KEYS && many.count == KEYS);
    cr_assert(few.calls > 20 && few.calls <= KEYS / 10 && many.calls <= 2);

    options.pattern = "key:99?";
    options.pattern_size = 7;
    walk_all(&chosen, &options, 65536);
    cr_assert_eq(chosen.count, 10);
}

/* An empty keyspace is through at once; what is wrong is said and the cursor stays. */
Test(db_packed, scan_arguments) {
    uint64_t cursor = 0, buffer[8];
    size_t size = 7;
    blitzdb_scan_options options = BLITZDB_SCAN_OPTIONS_INIT;
    cr_assert_eq(blitzdb_scan_packed(db, &cursor, NULL, NULL, 0, &size), BLITZDB_OK);
    cr_assert(cursor == 0 && size == 0);

    cursor = 5;
    cr_assert_eq(blitzdb_scan_packed(NULL, &cursor, NULL, buffer, sizeof buffer, &size), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_scan_packed(db, NULL, NULL, buffer, sizeof buffer, &size), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_scan_packed(db, &cursor, NULL, NULL, 8, &size), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_scan_packed(db, &cursor, NULL, buffer, sizeof buffer, NULL), BLITZDB_INVALID);
    options.flags = 4;
    cr_assert_eq(blitzdb_scan_packed(db, &cursor, &options, buffer, sizeof buffer, &size), BLITZDB_INVALID);
    options.flags = 0;
    options.pattern_size = 1;
    cr_assert_eq(blitzdb_scan_packed(db, &cursor, &options, buffer, sizeof buffer, &size), BLITZDB_INVALID);
    options.pattern_size = 0;
    options.struct_size = 0;
    cr_assert_eq(blitzdb_scan_packed(db, &cursor, &options, buffer, sizeof buffer, &size), BLITZDB_INVALID);
    cr_assert_eq(cursor, 5);
}

/* A member of a search is packed with its position as the value and its distance as the score. */
Test(db_packed, geo_member) {
    const blitzdb_geo_member member = {"Bern", 4, {7.45, 46.95}, 12.5, 99};
    blitzdb_packed_elements packed = {.db = db};

    cr_assert_eq(blitzdb_pack_geo_member(&packed, &member), BLITZDB_OK);

    const blitzdb_packed_element *head = packed.data;
    cr_assert(head->size == 4 && head->value_size == sizeof member.point && head->score == 12.5);
    cr_assert_arr_eq(head + 1, "Bern", 4);
    cr_assert_arr_eq((const char *)(head + 1) + 4, &member.point, sizeof member.point);
    blitzdb_free(db, packed.data);
}

/* A read of several streams is packed like a range of one. */
Test(db_packed, stream_read) {
    const blitzdb_element field = {"f", 1, "v", 1, 0, 0};
    blitzdb_stream_cursor cursor = {"x", 1, .start = BLITZDB_STREAM_START_AFTER};
    blitzdb_packed_elements read = {.db = db}, range = {.db = db};
    cr_assert_eq(blitzdb_stream_add(db, "x", 1, 1, &field, NULL, NULL), BLITZDB_OK);

    cr_assert_eq(blitzdb_stream_read(db, 1, &cursor, NULL, NULL, blitzdb_pack_stream_read, &read),
                 BLITZDB_OK);

    cr_assert_eq(blitzdb_stream_range(db, "x", 1, NULL, blitzdb_pack_stream_entry, &range, NULL), BLITZDB_OK);
    cr_assert(read.size > 0 && read.size == range.size);
    cr_assert_arr_eq(read.data, range.data, range.size);
    blitzdb_free(db, read.data);
    blitzdb_free(db, range.data);
}
