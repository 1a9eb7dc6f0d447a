/** Operations that make compressed values plain: indexes, copies, deletions and the replay of edits. */
#include "store/compression.h"
#include "write/core.h"

#include "compression_fixture.h"

static unsigned decompressions;

static size_t count_and_decompress(void *dictionary, const void *from, size_t from_size, void *to,
                                   size_t size) {
    decompressions++;
    return codec_named("lz4")->decompress(dictionary, from, from_size, to, size);
}

static blitzdb_options counting_options(void) {
    static blitzdb_codec codec;
    blitzdb_options options = fixture_options();
    codec = *codec_named("lz4");
    codec.decompress = count_and_decompress;
    options.codec = &codec;
    return options;
}

static void set_document(unsigned number, const char *path, const char *text) {
    const char *key = key_of(number);
    cr_assert_eq(blitzdb_json_set(db, key, strlen(key), path, text, strlen(text), NULL), BLITZDB_OK);
}

static void open_with_documents(void) {
    fixture_open();
    const blitzdb_options options = counting_options();
    fixture_reopen(&options);
    for (unsigned i = 0; i < KEYS; i++)
        set_document(i, "$", record_of(i));
    cr_assert_eq(settle().values, KEYS);
    decompressions = 0;
}

TestSuite(compressed_writes, .init = open_with_documents, .fini = fixture_close);

static blitzdb_status create_index(const char *prefix, const char *path) {
    const blitzdb_field field = {.name = "id", .source = path, .kind = BLITZDB_FIELD_NUMBER};
    const blitzdb_bytes prefixes[] = {{prefix, strlen(prefix)}};
    blitzdb_index index = BLITZDB_INDEX_INIT;
    index.name = "ids";
    index.type = BLITZDB_TYPE_JSON;
    index.prefix_count = index.field_count = 1;
    index.prefixes = prefixes;
    index.fields = &field;
    return blitzdb_index_create(db, &index, NULL);
}

static uint64_t data_bytes(void) {
    return stats().entry_bytes + stats().table_bytes;
}

/** Begins an optimistic transaction on one key, and returns its handle. */
static blitzdb *begin_optimistic(const char *name, blitzdb_section **section_out) {
    const blitzdb_section_options options = {
        .struct_size = sizeof options, .keys = &(blitzdb_key){name, strlen(name), 0}, .key_count = 1};
    blitzdb *inside;
    cr_assert_eq(blitzdb_section_begin_optimistic(db, &options, section_out), BLITZDB_OK);
    cr_assert_eq(blitzdb_section_handle(*section_out, 0, &inside), BLITZDB_OK);
    return inside;
}

/*
 * The creation of an index may already have passed the key, so the value must not come back compressed. The
 * key has an expiry in both states, so that its entries have the same size.
 */
Test(compressed_writes, a_transaction_that_resumes_while_an_index_is_created_stores_plain_values) {
    blitzdb_section *section;
    cr_assert_eq(blitzdb_expire_at(db, "key:7", 5, mem_env_now_ms(disk) + 2000, 0), BLITZDB_OK);
    blitzdb *inside = begin_optimistic("key:7", &section);
    cr_assert_eq(blitzdb_expire_at(inside, "key:7", 5, mem_env_now_ms(disk) + 1000, 0), BLITZDB_OK);
    cr_assert_eq(blitzdb_section_pause(section), BLITZDB_OK);
    cr_assert_eq(info().values, KEYS + 1, "the transaction holds a compressed entry of its own");

    db->core->store.dictionaries.holds++; /* This is the state in which the creation releases the locks. */
    cr_assert_eq(blitzdb_section_validate(section), BLITZDB_OK);
    cr_assert_eq(blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT), BLITZDB_OK);
    db->core->store.dictionaries.holds--;

    cr_assert_eq(info().values, KEYS - 1);
}

/* During the pause, compression tries the old value, which has the same size but does not shrink. */
Test(compressed_writes, a_value_that_a_paused_transaction_commits_is_compressed) {
    char noise[TEXT_MAX];
    const size_t size = strlen(record_of(7));
    for (uint32_t i = 0, state = 1; i < size; i++)
        noise[i] = (char)((state = state * 1664525 + 1013904223) >> 24);
    cr_assert_eq(blitzdb_set(db, "key:7", 5, noise, size), BLITZDB_OK);
    blitzdb_section *section;
    cr_assert_eq(set_text(begin_optimistic("key:7", &section), "key:7", record_of(7)), BLITZDB_OK);
    cr_assert_eq(blitzdb_section_pause(section), BLITZDB_OK);
    cr_assert_eq(settle().values, KEYS - 1);

    cr_assert_eq(blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT), BLITZDB_OK);

    cr_assert_eq(settle().values, KEYS);
}

Test(compressed_writes, an_invalid_index_decompresses_and_evicts_nothing) {
    cr_assert_eq(blitzdb_set_memory_limit(db, data_bytes() * 5 / 4, BLITZDB_EVICTION_ALLKEYS_LRU),
                 BLITZDB_OK);

    cr_assert_eq(create_index("key:", "$.[[id"), BLITZDB_INVALID);

    cr_assert_eq(decompressions, 0);
    cr_assert_eq(count_keys(db), KEYS);
}

Test(compressed_writes, deleting_many_keys_decompresses_nothing) {
    const blitzdb_key keys[] = {{"key:1", 5, 0}, {"key:2", 5, 0}, {"absent", 6, 0}, {"key:1", 5, 0}};
    const blitzdb_options options = counting_options();
    uint64_t deleted;

    cr_assert_eq(blitzdb_del_many(db, 4, keys, NULL, &deleted), BLITZDB_OK);

    cr_assert(deleted == 2 && decompressions == 0);
    cr_assert_eq(info().values, KEYS - 2);
    fixture_reopen(&options);
    cr_assert_eq(count_keys(db), KEYS - 2);
}

Test(compressed_writes, asking_for_the_size_of_a_value_decompresses_nothing) {
    size_t size = 0;
    set_records(0, KEYS);
    cr_assert_eq(settle().values, KEYS);
    decompressions = 0;

    cr_assert_eq(blitzdb_get(db, "key:1", 5, NULL, 0, &size), BLITZDB_BUFFER_TOO_SMALL);

    cr_assert(size == strlen(record_of(1)) && decompressions == 0);
}

static void expect_record(void *number, const blitzdb_view_entry *entry) {
    const char *record = record_of((*(unsigned *)number)++);
    cr_assert_eq(entry->value_size, strlen(record));
    cr_assert_arr_eq(entry->value, record, entry->value_size);
}

Test(compressed_writes, a_read_that_renews_the_expiry_leaves_the_value_compressed) {
    const blitzdb_options options = counting_options();
    unsigned shown = 0;
    set_records(0, KEYS);
    cr_assert_eq(settle().values, KEYS);

    for (unsigned i = 0; i < KEYS; i++)
        cr_assert_eq(blitzdb_get_and_expire(db, key_of(i), strlen(key_of(i)), 1000, BLITZDB_EXPIRE_FROM_NOW,
                                            expect_record, &shown),
                     BLITZDB_OK);

    cr_assert(shown == KEYS && info().values == KEYS);
    cr_assert_not(info().is_busy, "no value is examined again");
    fixture_reopen(&options);
    expect_records(KEYS);
    mem_env_advance_ms(disk, 1000);
    cr_assert_eq(exists_text(db, key_of(1)), BLITZDB_NOT_FOUND);
}

/** A comparison makes the value plain, and is never refused. No key has an expiry. */
static void expect_limit_after_turning_off(uint32_t eviction) {
    set_records(0, KEYS);
    (void)settle();
    const uint64_t limit = data_bytes() + 50000;
    cr_assert_eq(blitzdb_set_memory_limit(db, limit, eviction), BLITZDB_OK);
    cr_assert_eq(blitzdb_set_codec(db, NULL), BLITZDB_OK);
    (void)settle();

    for (unsigned i = 0; i < KEYS; i++) {
        cr_assert_eq(blitzdb_del_if(db, key_of(i), strlen(key_of(i)), BLITZDB_IF_EQUAL, "x", 1),
                     BLITZDB_CONDITION_FAILED);
        if (i > KEYS / 2)
            (void)settle();
        cr_assert_lt(data_bytes(), limit + TEXT_MAX, "key %u", i);
    }

    expect_records(KEYS);
}

Test(compressed_writes, the_limit_holds_after_compression_is_turned_off) {
    expect_limit_after_turning_off(BLITZDB_EVICTION_NONE);
}

Test(compressed_writes, the_limit_also_holds_if_no_key_can_be_evicted) {
    expect_limit_after_turning_off(BLITZDB_EVICTION_VOLATILE_LRU);
}

Test(compressed_writes, values_that_stayed_compressed_become_plain_once_there_is_room) {
    cr_assert_eq(blitzdb_set_memory_limit(db, data_bytes() / 2, BLITZDB_EVICTION_NONE), BLITZDB_OK);
    cr_assert_eq(blitzdb_set_codec(db, NULL), BLITZDB_OK);
    cr_assert_eq(settle().values, KEYS);

    cr_assert_eq(blitzdb_set_memory_limit(db, 0, BLITZDB_EVICTION_NONE), BLITZDB_OK);
    mem_env_advance_ms(disk, 60000);

    cr_assert_eq(settle().dictionaries, 0);
}

enum { COPIES = 150 }; /* More writes would renew the dictionary, which examines all values again. */

/** Copies some documents to keyspace 1. */
static void make_copies(void) {
    for (unsigned i = 0; i < COPIES; i++) {
        const char *key = key_of(i);
        cr_assert_eq(
            blitzdb_copy(db, &(blitzdb_key){key, strlen(key), 0}, &(blitzdb_key){key, strlen(key), 1}, 0),
            BLITZDB_OK);
    }
    cr_assert_eq(settle().values, KEYS - COPIES, "a shared value stays plain");
}

Test(compressed_writes, a_write_at_the_limit_gives_up_on_shared_values) {
    make_copies();
    cr_assert_eq(blitzdb_set_memory_limit(db, data_bytes() / 2, BLITZDB_EVICTION_NONE), BLITZDB_OK);

    cr_assert_eq(set_text(db, "more", "data"), BLITZDB_MEMORY_LIMIT);
}

Test(compressed_writes, a_copied_value_is_compressed_again_after_its_copy_has_gone) {
    mem_env_advance_ms(disk, 60000);
    (void)settle();
    make_copies();
    blitzdb *copies;
    cr_assert_eq(blitzdb_keyspace(db, 1, &copies), BLITZDB_OK);
    for (unsigned i = 0; i < COPIES; i++)
        cr_assert_eq(del_text(copies, key_of(i)), BLITZDB_OK);

    mem_env_advance_ms(disk, 60000);

    cr_assert_eq(settle().values, KEYS);
}

Test(compressed_writes, a_replay_keeps_edited_values_plain_until_it_ends) {
    enum { EDITED = 500, ROUNDS = 200 };
    const blitzdb_options options = counting_options();
    cr_assert_eq(blitzdb_snapshot(db, NULL), BLITZDB_OK);
    for (unsigned i = 0; i < EDITED * ROUNDS; i++)
        set_document(i % EDITED, "$.id", i / EDITED % 2 == 0 ? "1" : "2");
    decompressions = 0;

    fixture_reopen(&options);

    cr_assert_leq(decompressions, 2 * EDITED);
    cr_assert_gt(info().values, KEYS - EDITED / 2);
}

enum set_call { PLAIN_SET, SET_WITH_OPTIONS, SET_MANY, SET_CALLS };

static char page[32] = "page:0001";

static blitzdb_status set_by(enum set_call call, const char *value, size_t size, int64_t expire_at_ms) {
    const blitzdb_set_options options = {.struct_size = sizeof options, .expire_at_ms = expire_at_ms};
    if (call == PLAIN_SET)
        return blitzdb_set(db, page, strlen(page), value, size);
    if (call == SET_WITH_OPTIONS)
        return blitzdb_set_with(db, page, strlen(page), value, size, &options);
    return blitzdb_set_many(db, 1, &(blitzdb_key){page, strlen(page), 0},
                            &(blitzdb_element){.data = value, .size = size},
                            expire_at_ms != 0 ? &options : NULL);
}

static void fill_with_noise(char *noise, size_t size) {
    for (size_t i = 0; i < size; i++)
        noise[i] = (char)bzd_store_hash(&db->core->store, 0, bzd_slice_of(&i, sizeof i));
}

static void overwrite_noise(enum set_call call, size_t size, int64_t expire_at_ms) {
    static char noise[8000], zeros[sizeof noise];
    /* Each case has its own key, because a single key would become hot. */
    (void)snprintf(page, sizeof page, "page:%d:%zu:%d", (int)call, size, expire_at_ms != 0);
    fill_with_noise(noise, size);
    cr_assert_eq(set_by(call, noise, size, expire_at_ms), BLITZDB_OK);
    cr_assert_eq(settle().values, KEYS);

    cr_assert_eq(set_by(call, zeros, size, expire_at_ms), BLITZDB_OK);

    cr_expect_eq(settle().values, KEYS + 1, "call %d, %zu bytes, expiry %d", call, size, expire_at_ms != 0);
    cr_assert_eq(blitzdb_del(db, page, strlen(page)), BLITZDB_OK);
}

Test(compressed_writes, a_value_that_overwrites_noise_in_place_is_compressed) {
    static const size_t sizes[] = {100, 1000, 8000};
    for (enum set_call call = 0; call < SET_CALLS; call++)
        for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
            overwrite_noise(call, sizes[i], 0);
            overwrite_noise(call, sizes[i], mem_env_now_ms(disk) + 1000000);
        }
}

Test(compressed_writes, noise_that_is_often_overwritten_is_left_alone) {
    static char noise[8000];
    const uint64_t work_before = db->core->store.dictionaries.work_done;
    fill_with_noise(noise, sizeof noise);

    for (unsigned i = 0; i < 100; i++) {
        cr_assert_eq(set_by(PLAIN_SET, noise, sizeof noise, 0), BLITZDB_OK);
        (void)settle();
    }

    cr_assert_lt(db->core->store.dictionaries.work_done - work_before, 50 * sizeof noise);
    memset(noise, 0, sizeof noise);
    cr_assert_eq(set_by(PLAIN_SET, noise, sizeof noise, 0), BLITZDB_OK);
    cr_assert_eq(settle().values, KEYS);
    cr_assert(bzd_compression_cool(&db->core->store));
    cr_assert_eq(settle().values, KEYS + 1);
}
