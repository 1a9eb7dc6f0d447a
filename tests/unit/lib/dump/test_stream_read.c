/* Tests of how the entries and the pending entries of a stream are restored. */
#include "../collections/collection_fixture.h"

struct bzd_request;

static void *payload;
static size_t size;
static unsigned requests;

blitzdb_status real_submit(const struct bzd_request *request, blitzdb *handle, const void *key,
                           size_t key_size) __asm__("__real_bzd_request_submit");
blitzdb_status counted_submit(const struct bzd_request *request, blitzdb *handle, const void *key,
                              size_t key_size) __asm__("__wrap_bzd_request_submit");

blitzdb_status counted_submit(const struct bzd_request *request, blitzdb *handle, const void *key,
                              size_t key_size) {
    requests++;
    return real_submit(request, handle, key, key_size);
}

static void free_and_close(void) {
    blitzdb_free(db, payload);
    fixture_close();
}

TestSuite(stream_read, .init = fixture_open, .fini = free_and_close);

/** Adds an entry with two fields. The first field has the given sizes, and the value of the second is `ms`.
 */
static void add_entry(unsigned ms, size_t name_size, size_t value_size) {
    static char zeros[2 << 20];
    char digits[16];
    const blitzdb_element fields[] = {{zeros, name_size, zeros, value_size, 0, 0},
                                      {T("-7"), digits, (size_t)sprintf(digits, "%u", ms), 0, 0}};
    const blitzdb_stream_options options = {
        .struct_size = sizeof options, .flags = BLITZDB_STREAM_GIVEN_ID, .id = {ms, 0}};
    OK(blitzdb_stream_add(db, T("s"), 2, fields, &options, NULL));
}

/** Adds a group with the consumer "c". Every third pending entry has no consumer. */
static void add_group(const char *name, unsigned pending_count) {
    OK(blitzdb_stream_create_group(db, T("s"),
                                   &(blitzdb_stream_group){.name = name, .name_size = strlen(name)}, 0));
    OK(blitzdb_stream_create_consumer(db, T("s"), T(name),
                                      &(blitzdb_stream_consumer){.name = "c", .name_size = 1}));
    for (unsigned i = 1; i <= pending_count; i++) {
        const blitzdb_stream_pending pending = {{i, 0}, i % 3 != 0 ? "c" : NULL, i % 3 != 0, 7, 1};
        OK(blitzdb_stream_set_pending(db, T("s"), T(name), &pending));
    }
}

static blitzdb_status restore(void) {
    return blitzdb_restore(db, T("copy"), payload, size, NULL, NULL);
}

static void expect_equal_copy(void) {
    void *copy;
    size_t copy_size;
    OK(blitzdb_dump(db, T("copy"), NULL, &copy, &copy_size, NULL));
    cr_assert(copy_size == size && memcmp(copy, payload, size) == 0);
    blitzdb_free(db, copy);
}

/* The stream has more field lists than it can share, a list that is too long, and an entry that is too large
 * to be buffered. */
Test(stream_read, adds_entries_in_bulk) {
    enum { COUNT = 1000 };
    for (unsigned i = 1; i <= COUNT; i++)
        add_entry(i, i == 1 ? 3000 : i % 3 == 0 ? i % 40 : 1, i == COUNT / 2 ? 2 << 20 : i % 300);
    OK(blitzdb_dump(db, T("s"), NULL, &payload, &size, NULL));
    requests = 0;

    OK(restore());

    cr_assert_lt(requests, COUNT / 10);
    expect_equal_copy();
}

/* Each allocation fails in turn. */
Test(stream_read, survives_lack_of_memory) {
    blitzdb_status status = BLITZDB_NO_MEMORY;
    for (unsigned i = 1; i <= 20; i++)
        add_entry(i, i % 5 * 700, i * 100);
    add_group("g", 600);
    add_group("a", 5);
    OK(blitzdb_dump(db, T("s"), NULL, &payload, &size, NULL));

    for (unsigned nth = 1; status == BLITZDB_NO_MEMORY; nth++) {
        cr_assert_eq(exists_text(db, "copy"), BLITZDB_NOT_FOUND);
        mem_env_fail(disk, &(struct mem_env_fault){.call = MEM_CALL_ANY_MEMORY, .nth = nth});
        status = restore();
        mem_env_disarm(disk);
    }

    OK(status);
    expect_equal_copy();
}

/* The id of the second entry is changed, so that it repeats another id or comes after the third. */
Test(stream_read, refuses_ids_that_do_not_ascend) {
    enum { STEP = 40 };
    for (unsigned i = 0; i < 4; i++)
        add_entry(1 + i * STEP, 1, 1);
    OK(blitzdb_dump(db, T("s"), NULL, &payload, &size, NULL));
    blitzdb_rdb_value value;
    OK(blitzdb_rdb_verify(payload, size, &value));
    uint8_t *offset_ms = memchr(payload, STEP, size);

    for (*offset_ms = 0; *offset_ms < 3 * STEP; *offset_ms += STEP / 2) {
        blitzdb_value *stream = NULL;
        const bool ascends = *offset_ms > 0 && *offset_ms < 2 * STEP;
        cr_assert_eq(blitzdb_rdb_load(db, &value, &stream), ascends ? BLITZDB_OK : BLITZDB_CORRUPT);
        blitzdb_value_destroy(stream);
    }
}

static int expect_next_id(void *last_ms, const blitzdb_stream_pending *pending) {
    *(uint64_t *)last_ms += 1;
    cr_assert_eq(pending->id.ms, *(uint64_t *)last_ms);
    return 0;
}

/* In an older version, the ids without a consumer precede the consumer's own ids, so they do not ascend. */
Test(stream_read, sorts_the_ids_of_a_consumer) {
    enum { COUNT = 1001 };
    const blitzdb_dump_options options = {sizeof options, .stream_version = BLITZDB_RDB_REDIS_7_2};
    uint64_t last_ms = 0;
    add_group("g", COUNT);
    OK(blitzdb_dump(db, T("s"), &options, &payload, &size, NULL));

    OK(restore());

    OK(blitzdb_stream_list_pending(db, T("copy"), &(blitzdb_stream_reader){T("g"), T("c")}, NULL,
                                   expect_next_id, &last_ms, NULL));
    cr_assert_eq(last_ms, COUNT);
}

/* The second id becomes equal to the first, in the group's list and then also in the consumer's list. */
Test(stream_read, refuses_a_repeated_pending_id) {
    static const uint8_t second_id[16] = {[7] = 2};
    blitzdb_rdb_value value;
    blitzdb_value *stream = NULL;
    add_group("g", 2);
    OK(blitzdb_dump(db, T("s"), NULL, &payload, &size, NULL));
    OK(blitzdb_rdb_verify(payload, size, &value));

    for (unsigned i = 0; i < 2; i++) {
        uint8_t *id = memmem(payload, size, second_id, sizeof second_id);
        cr_assert_not_null(id);
        id[7] = 1;
        cr_assert_eq(blitzdb_rdb_load(db, &value, &stream), BLITZDB_CORRUPT);
    }
}
