/* Tests of blitzdb_dump() and blitzdb_restore(). */
#include "../collections/collection_fixture.h"
#include "../collections/counted_searches.h"

static void *payload;
static size_t size;

static void free_and_close(void) {
    blitzdb_free(db, payload);
    fixture_close();
}

TestSuite(dump, .init = fixture_open, .fini = free_and_close);

static void dump(blitzdb *handle, const char *key) {
    blitzdb_free(db, payload);
    OK(blitzdb_dump(handle, T(key), NULL, &payload, &size, NULL));
}

static blitzdb_status restore(blitzdb *handle, const char *key, uint32_t replace, int64_t expire_at_ms) {
    const blitzdb_restore_options options = {sizeof options, replace, .expire_at_ms = expire_at_ms};
    return blitzdb_restore(handle, T(key), payload, size, &options, &outcome);
}

Test(dump, restores_every_type) {
    static const char *const texts[] = {
        [HASH] = "a=1 b=two", [SET] = "a 7", [SORTED] = "a:-inf b:1.5", [LIST] = "a a 7"};
    for (uint32_t type = HASH; type <= LIST; type++) {
        OK(add(db, blitzdb_type_name(type), type, texts[type], 0));
        dump(db, blitzdb_type_name(type));
        OK(restore(db, "copy", 1, 0));
        cr_assert_eq(outcome.added, 1);
        cr_assert_str_eq(all(db, "copy"), texts[type]);
    }
    OK(blitzdb_stream_add(db, T("stream"), parse("a=1"), parsed, NULL, NULL));
    dump(db, "stream");
    OK(restore(db, "stream copy", 0, 0));
    OK(set_text(db, "string", "text"));
    dump(db, "string");
    OK(restore(db, "copy", 1, 0));
    reopen();

    cr_assert_eq(length(db, "stream copy"), 1);
    cr_assert_str_eq(get_text(db, "copy"), "text");
    cr_assert_eq(blitzdb_dump(db, T("absent"), NULL, &payload, &size, NULL), BLITZDB_NOT_FOUND);
}

enum { PENDING_COUNT = 1500 };

static blitzdb_stream_pending pending_at(unsigned index) {
    return (blitzdb_stream_pending){{1 + index / 2, index % 2}, &"abc"[index % 3], 1, 7 + index, index % 5};
}

static int count_expected(void *user, const blitzdb_stream_pending *got) {
    unsigned *count = user;
    const blitzdb_stream_pending wanted = pending_at(*count);
    *count += got->id.ms == wanted.id.ms && got->id.sequence == wanted.id.sequence &&
              memcmp(got->consumer, wanted.consumer, 1) == 0 && got->delivered_ms == wanted.delivered_ms &&
              got->deliveries == wanted.deliveries;
    return 0;
}

/* Neither the dump nor the restore searches a tree for each pending entry. */
Test(dump, copies_pending_entries_in_bulk) {
    static const char groups[] = "gh";
    for (const char *group = groups; *group != 0; group++) {
        OK(blitzdb_stream_create_group(db, T("s"), &(blitzdb_stream_group){.name = group, .name_size = 1},
                                       0));
        for (unsigned i = 0; i < 3; i++)
            OK(blitzdb_stream_create_consumer(db, T("s"), group, 1,
                                              &(blitzdb_stream_consumer){.name = &"cab"[i], .name_size = 1}));
        for (unsigned i = 0; i < PENDING_COUNT; i++) {
            const blitzdb_stream_pending pending = pending_at(i);
            OK(blitzdb_stream_set_pending(db, T("s"), group, 1, &pending));
        }
    }
    searches = 0;

    dump(db, "s");
    OK(restore(db, "copy", 0, 0));

    cr_assert_lt(searches, PENDING_COUNT / 3);
    for (const char *group = groups; *group != 0; group++) {
        unsigned count = 0;
        OK(blitzdb_stream_list_pending(db, T("copy"), &(blitzdb_stream_reader){group, 1, NULL, 0}, NULL,
                                       count_expected, &count, NULL));
        cr_assert_eq(count, PENDING_COUNT);
    }
}

Test(dump, passes_the_expiry_separately) {
    const blitzdb_restore_options options = {sizeof options, .ttl_ms = 5000};
    int64_t expire_at_ms;
    OK(add(db, "list", LIST, "a", 0));
    dump(db, "list");

    OK(blitzdb_restore(db, T("copy"), payload, size, &options, NULL));
    blitzdb_free(db, payload);
    OK(blitzdb_dump(db, T("copy"), NULL, &payload, &size, &expire_at_ms));

    cr_assert_eq(expire_at_ms, MEM_ENV_START_MS + 5000);
    cr_assert_eq(restore(db, "copy", 0, 1), BLITZDB_CONDITION_FAILED);
    OK(restore(db, "copy", 1, 1));
    cr_assert(outcome.added == 0 && outcome.removed == 1 && count_keys(db) == 1);
}

Test(dump, changes_nothing_if_it_fails) {
    const blitzdb_dump_options too_old = {sizeof too_old, .stream_version = 8};
    OK(set_text(db, "key", "old"));
    OK(blitzdb_rdb_encode(mem_env_table(disk), SET, parse("a a"), parsed, 0, &payload, &size));

    cr_assert_eq(restore(db, "key", 1, 0), BLITZDB_DAMAGED_PAYLOAD);
    OK(add(db, "set", SET, "a b", 0));
    dump(db, "set");
    cr_assert_eq(restore(db, "key", 0, 0), BLITZDB_CONDITION_FAILED);
    cr_assert_eq(restore(db, "key", 1, INT64_MAX), BLITZDB_OUT_OF_RANGE);
    while (size-- > 0)
        cr_assert_eq(restore(db, "key", 1, 0), BLITZDB_DAMAGED_PAYLOAD);
    cr_assert_eq(blitzdb_dump(db, T("key"), &too_old, &payload, &size, NULL), BLITZDB_INVALID);
    cr_assert_str_eq(get_text(db, "key"), "old");
}

Test(dump, works_in_a_transaction) {
    static const blitzdb_key keys[] = {{"a", 1, 0}, {"b", 1, 0}, {"c", 1, 0}, {"d", 1, 0}};
    blitzdb_txn *txn;
    blitzdb *inside;
    OK(blitzdb_txn_begin(db, keys, 4, &txn));
    OK(blitzdb_txn_handle(txn, 0, &inside));
    OK(add(inside, "a", LIST, "1 2", 0));
    OK(blitzdb_txn_set(txn, 2, T("text"), 0));

    dump(inside, "a");
    OK(restore(inside, "b", 0, 0));
    OK(restore(inside, "a", 1, 1));
    dump(inside, "c");
    OK(restore(inside, "d", 0, 0));
    cr_assert_eq(restore(inside, "unnamed", 0, 0), BLITZDB_INVALID);
    OK(blitzdb_txn_commit(txn, 0));

    cr_assert_str_eq(all(db, "b"), "1 2");
    cr_assert_str_eq(get_text(db, "d"), "text");
    cr_assert_eq(count_keys(db), 3);
}

Test(dump, works_in_a_batch) {
    blitzdb_batch *batch;
    blitzdb *inside;
    OK(add(db, "a", LIST, "1 2", 0));
    dump(db, "a");
    OK(blitzdb_batch_create(db, &batch));
    OK(blitzdb_batch_handle(batch, &inside));

    OK(restore(inside, "b", 0, 0));
    memset(payload, 0, size);
    OK(add(inside, "b", LIST, "3", 0));
    OK(blitzdb_batch_commit(batch, 0, NULL));
    blitzdb_batch_destroy(batch);

    cr_assert_str_eq(all(db, "b"), "1 2 3");
}

Test(dump, works_on_a_value) {
    blitzdb_rdb_value serialized;
    blitzdb_value *value;
    OK(add(db, "a", HASH, "f=v", 0));
    dump(db, "a");
    OK(blitzdb_rdb_verify(payload, size, &serialized));

    OK(blitzdb_rdb_load(db, &serialized, &value));
    dump(blitzdb_value_handle(value), "");
    cr_assert_eq(restore(blitzdb_value_handle(value), "", 1, 0), BLITZDB_INVALID);
    blitzdb_value_destroy(value);
    OK(restore(db, "b", 0, 0));

    cr_assert_str_eq(all(db, "b"), "f=v");
}

Test(dump, keeps_integers_of_every_width) {
    static const char text[] = "127 128 -128 -129 32768 -32769 2147483647 2147483648 -2147483649 "
                               "-9223372036854775808 007 \x80 \xC1";
    OK(add(db, "list", LIST, text, 0));
    dump(db, "list");
    OK(restore(db, "copy", 0, 0));
    cr_assert_str_eq(all(db, "copy"), text);
}

enum { MANY = 3000, HUGE_AT = 2000 };

/** Returns elements with different names and several MiB in all. One of them is larger than 1 MiB. */
static blitzdb_element *many_elements(void) {
    static uint32_t names[MANY + (1 << 19)];
    static blitzdb_element elements[MANY];
    for (uint32_t i = 0; i < MANY; i++) {
        names[i] = i;
        elements[i] = (blitzdb_element){.data = &names[i], .size = i == HUGE_AT ? 1 << 21 : 1000};
    }
    return elements;
}

Test(dump, keeps_the_order_of_a_large_list) {
    void *original;
    size_t original_size;
    OK(blitzdb_collection_add(db, T("list"), LIST, MANY, many_elements(), 0, NULL));
    OK(blitzdb_dump(db, T("list"), NULL, &original, &original_size, NULL));

    OK(blitzdb_restore(db, T("copy"), original, original_size, NULL, NULL));

    dump(db, "copy");
    cr_assert(size == original_size && memcmp(payload, original, size) == 0);
    blitzdb_free(db, original);
}

Test(dump, refuses_a_repeated_element_at_any_distance) {
    static const size_t repeated_at[] = {1, HUGE_AT - 1, MANY - 1};
    for (size_t i = 0; i < sizeof repeated_at / sizeof *repeated_at; i++) {
        blitzdb_element *elements = many_elements();
        elements[repeated_at[i]] = elements[0];
        blitzdb_free(db, payload);
        OK(blitzdb_rdb_encode(mem_env_table(disk), SET, MANY, elements, 0, &payload, &size));
        cr_assert_eq(restore(db, "set", 0, 0), BLITZDB_DAMAGED_PAYLOAD);
    }
    cr_assert_eq(count_keys(db), 0);
}

/* A stored hash has a loop of its own, so its payload is compared with that of the same elements. */
Test(dump, encodes_fields_of_every_size) {
    static const size_t sizes[] = {0, 1, 63, 64, 126, 127, 128, 300, 20000};
    static char bytes[20000];
    memset(bytes, '7', sizeof bytes);
    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++)
        for (size_t j = 0; j < sizeof sizes / sizeof *sizes; j++) {
            const blitzdb_element field = {
                .data = bytes, .size = sizes[i], .value = bytes, .value_size = sizes[j]};
            void *expected;
            size_t expected_size;
            OK(blitzdb_rdb_encode(mem_env_table(disk), HASH, 1, &field, 0, &expected, &expected_size));
            OK(blitzdb_collection_add(db, T("hash"), HASH, 1, &field, 0, NULL));

            dump(db, "hash");

            cr_assert(size == expected_size && memcmp(payload, expected, size) == 0);
            blitzdb_free(db, expected);
            OK(blitzdb_del(db, T("hash")));
        }
}

Test(dump, keeps_all_fields_of_a_large_hash_but_those_that_have_expired) {
    fill("hash", HASH, 0, MANY, 0);
    dump(db, "hash");
    OK(restore(db, "copy", 0, 0));
    cr_assert_eq(length(db, "copy"), MANY);

    fill("hash", HASH, 0, 10, MEM_ENV_START_MS + 1000);
    mem_env_advance_ms(disk, 2000);
    dump(db, "hash");
    OK(restore(db, "copy", 1, 0));
    cr_assert_eq(length(db, "copy"), MANY - 10);
}
