/* Tests of blitzdb_rdb_write(). */
#include "../collections/collection_fixture.h"

enum { LARGE = 20000, NEVER = -1 };

/** Collects the output, and fails at the call whose number is `failing_call`. */
static struct {
    char bytes[1 << 18];
    size_t size;
    int calls, failing_call;
} received;

static blitzdb_rdb_outcome written;
static const char large_text[LARGE];

TestSuite(rdb_write, .init = fixture_open, .fini = fixture_close);

static int receive(void *user, const void *data, size_t size) {
    (void)user;
    cr_assert(received.failing_call == NEVER || received.calls <= received.failing_call);
    cr_assert_leq(size, sizeof received.bytes - received.size);
    memcpy(received.bytes + received.size, data, size);
    received.size += size;
    return received.calls++ == received.failing_call;
}

static blitzdb_status write_key(blitzdb_rdb_key key, uint32_t version, int failing_call) {
    received.size = 0;
    received.calls = 0;
    received.failing_call = failing_call;
    key.key = "k";
    key.key_size = 1;
    return blitzdb_rdb_write(&key, version, receive, NULL, &written);
}

/** Creates a collection that needs many buffers, and has one element that is larger than a buffer. */
static blitzdb_value *create_large(uint32_t type) {
    blitzdb_value *value;
    OK(blitzdb_value_create(db, &value));
    for (int i = 0; i < 1000; i++) {
        char name[32];
        blitzdb_element element = {name, (size_t)snprintf(name, sizeof name, "element number %d", i), "v",
                                   .value_size = 1};
        if (i == 500)
            element = (blitzdb_element){large_text, LARGE, large_text, .value_size = LARGE};
        if (type == BLITZDB_TYPE_STREAM)
            OK(blitzdb_stream_add(blitzdb_value_handle(value), NULL, 0, 1, &element, NULL, NULL));
        else
            OK(blitzdb_collection_add(blitzdb_value_handle(value), NULL, 0, type, 1, &element, 0, NULL));
    }
    return value;
}

static blitzdb_rdb_key key_of(uint32_t type, blitzdb_value *value) {
    return (blitzdb_rdb_key){.type = type, .collection = blitzdb_value_handle(value)};
}

Test(rdb_write, puts_the_expiry_before_the_key) {
    static const char wanted[] = "\xfc\2\1\0\0\0\0\0\0\0\1k\2ab";
    const blitzdb_element text = {.data = "ab", .size = 2};

    OK(write_key(
        (blitzdb_rdb_key){.expire_at_ms = 258, .type = BLITZDB_TYPE_STRING, .count = 1, .elements = &text},
        BLITZDB_RDB_REDIS_8_8, NEVER));

    cr_assert_eq(received.size, sizeof wanted - 1);
    cr_assert_arr_eq(received.bytes, wanted, received.size);
    cr_assert(written.version == BLITZDB_RDB_REDIS_5 && written.losses == 0);
}

/* The pieces add up to the value of DUMP, and nothing follows a piece that was refused. */
Test(rdb_write, writes_in_pieces_and_stops_at_any) {
    for (uint32_t type = HASH; type <= BLITZDB_TYPE_STREAM; type++) {
        blitzdb_value *value = create_large(type);
        void *payload;
        size_t size;
        OK(blitzdb_dump(blitzdb_value_handle(value), NULL, 0, NULL, &payload, &size, NULL));

        OK(write_key(key_of(type, value), BLITZDB_RDB_REDIS_8_8, NEVER));

        const int calls = received.calls;
        cr_assert_gt(calls, 5);
        cr_assert_eq(received.size - 2, size - BLITZDB_RDB_FOOTER_SIZE);
        cr_assert_arr_eq(received.bytes + 3, (char *)payload + 1, received.size - 3);
        for (int call = 0; call < calls; call++)
            cr_assert_eq(write_key(key_of(type, value), BLITZDB_RDB_REDIS_8_8, call), BLITZDB_CANCELED);
        blitzdb_free(db, payload);
        blitzdb_value_destroy(value);
    }
}

Test(rdb_write, refuses_bad_arguments_without_output) {
    blitzdb_value *empty, *list = create_large(LIST);
    OK(blitzdb_value_create(db, &empty));
    blitzdb_rdb_key expiring = key_of(SET, empty);
    expiring.expire_at_ms = 5;

    cr_assert_eq(write_key(expiring, BLITZDB_RDB_REDIS_5, NEVER), BLITZDB_NOT_FOUND);
    cr_assert_eq(received.calls, 0);
    cr_assert_eq(write_key(key_of(LIST, list), 15, NEVER), BLITZDB_INVALID);
    cr_assert_eq(write_key(key_of(BLITZDB_TYPE_STRING, list), 9, NEVER), BLITZDB_INVALID);
    cr_assert_eq(write_key(key_of(SET, list), 9, NEVER), BLITZDB_WRONG_TYPE);
    cr_assert_eq(write_key(key_of(BLITZDB_TYPE_STREAM, list), 9, NEVER), BLITZDB_WRONG_TYPE);
    cr_assert_eq(write_key((blitzdb_rdb_key){.type = LIST, .collection = db}, 9, NEVER), BLITZDB_INVALID);
    cr_assert_eq(write_key((blitzdb_rdb_key){.type = BLITZDB_TYPE_STREAM}, 9, NEVER), BLITZDB_INVALID);
    blitzdb_value_destroy(list);
    blitzdb_value_destroy(empty);
}

/* Only a node of a stream that outgrows the buffer needs memory. */
Test(rdb_write, survives_each_failed_allocation) {
    blitzdb_value *stream = create_large(BLITZDB_TYPE_STREAM);
    uint64_t nth = 0;
    blitzdb_status status;
    do {
        mem_env_fail(disk, &(struct mem_env_fault){MEM_CALL_ANY_MEMORY, .nth = ++nth, .for_good = true});
        status = write_key(key_of(BLITZDB_TYPE_STREAM, stream), BLITZDB_RDB_REDIS_8_8, NEVER);
        mem_env_disarm(disk);
    } while (status == BLITZDB_NO_MEMORY);

    OK(status);
    cr_assert_gt(nth, 2);
    blitzdb_value_destroy(stream);
}
