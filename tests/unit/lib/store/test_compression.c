/** Compression with the ready-made codecs: what it saves, and when a value stays plain. */
#include "write/core.h" /* Its parameters would shadow the `db` of db_fixture.h. */

#include <stdlib.h>

#include "compression_fixture.h"
#include "rng.h"

static void open_with_lz4(void) {
    fixture_open();
    cr_assert_eq(blitzdb_set_codec(db, codec_named("lz4")), BLITZDB_OK);
}

TestSuite(compression, .init = open_with_lz4, .fini = fixture_close);

static uint64_t memory_of(const char *key) {
    blitzdb_key_info found = BLITZDB_KEY_INFO_INIT;
    cr_assert_eq(blitzdb_inspect(db, key, strlen(key), &found), BLITZDB_OK);
    return found.memory_bytes;
}

static bool is_compressed(unsigned number) {
    return memory_of(key_of(number)) < strlen(record_of(number)) / 2;
}

Test(compression, each_codec_shrinks_small_values_and_none_restores_them) {
    set_records(0, KEYS);
    const uint64_t plain_bytes = stats().entry_bytes;
    for (const char *const *name = (const char *const[]){"lz4", "zstd", NULL}; *name != NULL; name++) {
        cr_assert_eq(blitzdb_set_codec(db, codec_named(*name)), BLITZDB_OK);
        const blitzdb_compression_info found = settle();
        cr_assert_eq(found.values, KEYS, "%s", *name);
        cr_assert_eq(found.dictionaries, 1, "the dictionary of the other codec is freed");
        cr_assert_lt(found.compressed_bytes, found.plain_bytes / 3);
        cr_assert_lt(stats().entry_bytes, plain_bytes / 3);
        expect_records(KEYS);
    }
    cr_assert_eq(blitzdb_set_codec(db, NULL), BLITZDB_OK);
    cr_assert_eq(settle().dictionaries, 0);
    cr_assert_eq(stats().entry_bytes, plain_bytes);
    cr_assert_eq(stats().writes, KEYS, "a conversion is not a write");
    expect_records(KEYS);
}

/* Small values lose their headers, and large ones keep them. */
Test(compression, zstd_restores_values_of_all_sizes_and_keeps_to_its_room) {
    static char text[64 * 1024 + 1024], packed[sizeof text], read[sizeof text];
    const blitzdb_codec *codec = codec_named("zstd");
    size_t sizes[50], memory_bytes = 0;
    for (unsigned i = 0, at = 0; at < 64 * 1024; i++) {
        sizes[i % 50] = 300;
        at += (unsigned)snprintf(text + at, sizeof text - at, "%s", record_of(i));
    }
    void *dictionary = codec->train(codec->user, text, sizes, 50, &memory_bytes);
    cr_assert_not_null(dictionary);
    for (const size_t *size = (const size_t[]){64, 255, 256, 1025, 4096, 4097, 64 * 1024, 0}; *size != 0;
         size++) {
        for (int thorough = 0; thorough < 2; thorough++) {
            const size_t packed_size =
                (thorough ? codec->recompress : codec->compress)(dictionary, text, *size, packed, *size);
            cr_assert(packed_size > 0 && packed_size < *size / 2, "%zu", *size);
            cr_assert_eq(memcmp(packed, "\x28\xB5\x2F\xFD", 4) == 0, *size > 4096);
            cr_assert_eq(codec->decompress(dictionary, packed, packed_size, read, *size), *size);
            cr_assert_arr_eq(read, text, *size);
            cr_assert_eq(codec->decompress(dictionary, packed, 2, read, *size), 0);
            cr_assert_eq(codec->compress(dictionary, text, *size, packed, 2), 0);
        }
    }
    codec->destroy(dictionary);
}

Test(compression, only_values_from_64_bytes_to_64_kib_are_compressed) {
    static char value[64 * 1024 + 1], read[sizeof value];
    const size_t sizes[] = {63, 64, 4096, 4097, 64 * 1024, sizeof value};
    memset(value, 'x', sizeof value);
    for (unsigned i = 0; i < 6; i++)
        cr_assert_eq(blitzdb_set(db, key_of(i), 5, value, sizes[i]), BLITZDB_OK);
    cr_assert_eq(settle().plain_bytes, 64 + 4096 + 4097 + 64 * 1024);
    for (unsigned i = 0; i < 6; i++) {
        size_t size;
        cr_assert_eq(blitzdb_get(db, key_of(i), 5, read, sizeof read, &size), BLITZDB_OK);
        cr_assert(size == sizes[i] && memcmp(read, value, size) == 0);
    }
}

Test(compression, random_data_gets_no_dictionary_until_the_data_changes) {
    struct rng rng = {1};
    for (unsigned i = 0; i < KEYS; i++) {
        uint64_t noise[32];
        for (unsigned k = 0; k < 32; k++)
            noise[k] = rng_next(&rng);
        cr_assert_eq(blitzdb_set(db, key_of(i), strlen(key_of(i)), noise, sizeof noise), BLITZDB_OK);
    }
    cr_assert_eq(settle().dictionaries, 0);
    set_records(0, KEYS);
    mem_env_advance_ms(disk, 64000);
    cr_assert_eq(settle().values, KEYS);
}

Test(compression, the_dictionary_is_renewed_when_the_data_changes) {
    char text[TEXT_MAX];
    set_records(0, KEYS);
    cr_assert_eq(settle().values, KEYS);
    for (unsigned i = 0; i < KEYS; i++) {
        const char *record = record_of(i);
        const size_t size = strlen(record);
        for (size_t k = 0; k < size; k++)
            text[k] = record[size - 1 - k];
        cr_assert_eq(blitzdb_set(db, key_of(i), strlen(key_of(i)), text, size), BLITZDB_OK);
    }
    cr_assert_eq(settle().values, 0, "the old dictionary does not help");
    mem_env_advance_ms(disk, 64000);
    cr_assert_eq(settle().values, KEYS);
    cr_assert_eq(info().dictionaries, 1);
}

Test(compression, uniform_reads_make_almost_no_value_plain) {
    enum { MANY = 20000, READS = 40 * MANY };
    struct rng rng = {1};
    set_records(0, MANY);
    cr_assert_eq(settle().values, MANY);
    for (unsigned i = 0; i < READS; i++)
        (void)get_text(db, key_of((unsigned)(rng_next(&rng) % MANY)));
    cr_assert_gt(settle().values, MANY - MANY / 100);
}

Test(compression, a_single_write_is_found_in_a_large_table) {
    enum { MANY = 20000 };
    set_records(0, MANY);
    (void)settle();
    for (unsigned i = 0; i < 200; i++) {
        set_records(i, i + 1);
        cr_assert_eq(info().values, MANY - 1);
        cr_assert_eq(settle().values, MANY, "key %u", i);
    }
}

Test(compression, a_value_is_plain_while_it_is_used_often) {
    set_records(0, KEYS);
    (void)settle();
    for (unsigned i = 0; i < 8; i++) {
        (void)get_text(db, key_of(1));
        (void)settle();
    }
    cr_assert_eq(info().values, KEYS - 1);
    cr_assert_not(is_compressed(1));
    mem_env_advance_ms(disk, 60000);
    cr_assert_eq(settle().values, KEYS);
    for (unsigned round = 0; round < 20; round++)
        expect_records(KEYS);
    cr_assert_gt(settle().values, KEYS * 9 / 10, "reading every key does not undo the saving");
}

Test(compression, a_document_is_read_changed_and_compressed_again) {
    char text[TEXT_MAX];
    size_t size;
    for (unsigned i = 0; i < KEYS; i++) /* It grows in place from a size that is not compressed. */
        cr_assert_eq(blitzdb_json_set(db, key_of(i), strlen(key_of(i)), "$", "{}", 2, NULL), BLITZDB_OK);
    cr_assert_eq(blitzdb_json_set(db, "first", 5, "$", record_of(0), strlen(record_of(0)), NULL), BLITZDB_OK);
    (void)settle();
    for (unsigned i = 0; i < KEYS; i++)
        cr_assert_eq(blitzdb_json_set(db, key_of(i), strlen(key_of(i)), "$.a", record_of(i),
                                      strlen(record_of(i)), NULL),
                     BLITZDB_OK);
    cr_assert_eq(settle().values, KEYS + 1);
    cr_assert_eq(blitzdb_json_set(db, "key:7", 5, "$.b", "1", 1, NULL), BLITZDB_OK);
    cr_assert_eq(info().values, KEYS);
    cr_assert_eq(settle().values, KEYS + 1);
    cr_assert_eq(blitzdb_json_get(db, "key:7", 5, "$.a", text, sizeof text, &size), BLITZDB_OK);
    cr_assert_str_eq(text, record_of(7));
}

Test(compression, data_that_fits_only_compressed_is_neither_evicted_nor_refused_and_loads_again) {
    enum { MANY = 20000, LIMIT = 3 << 20 };
    for (unsigned eviction = BLITZDB_EVICTION_NONE; eviction <= BLITZDB_EVICTION_ALLKEYS_LRU; eviction++) {
        blitzdb_options options = fixture_options();
        options.codec = codec_named("lz4");
        options.memory_limit_bytes = LIMIT;
        options.eviction = eviction;
        cr_assert_eq(blitzdb_flush_all(db), BLITZDB_OK);
        fixture_reopen(&options);
        set_records(0, MANY / 2);
        cr_assert_eq(blitzdb_snapshot(db, NULL), BLITZDB_OK);
        set_records(MANY / 2, MANY);
        cr_assert_gt(MANY * strlen(record_of(1)), LIMIT);
        fixture_reopen(&options);
        cr_assert_gt(info().values, MANY * 9 / 10);
        cr_assert_lt(stats().entry_bytes + stats().table_bytes, LIMIT);
        expect_records(MANY);
    }
    cr_assert_eq(blitzdb_set_codec(db, NULL), BLITZDB_OK);
    cr_assert_gt(settle().values, 0, "decompression stops at the limit");
    cr_assert_leq(stats().entry_bytes + stats().table_bytes, LIMIT);
    cr_assert_eq(blitzdb_set_memory_limit(db, 0, BLITZDB_EVICTION_NONE), BLITZDB_OK);
    mem_env_advance_ms(disk, 10000);
    cr_assert_eq(settle().values, 0);
}

static int deliver(void *replica, const void *bytes, size_t size) {
    return blitzdb_changes_apply(replica, bytes, size);
}

Test(compression, a_replica_compresses_at_its_limit_without_maintenance) {
    enum { MANY = 30000, LIMIT = 4 << 20 };
    blitzdb_options options = fixture_options();
    blitzdb_stats_info found = BLITZDB_STATS_INFO_INIT;
    blitzdb *replica;
    uint64_t position = 0;
    options.flags |= BLITZDB_OPEN_REPLICA;
    options.codec = codec_named("lz4");
    options.memory_limit_bytes = LIMIT;
    cr_assert_eq(blitzdb_open(NULL, &options, &replica), BLITZDB_OK);
    set_records(0, 1);
    cr_assert_eq(blitzdb_changes_snapshot(db, deliver, replica, &position), BLITZDB_OK);
    for (unsigned i = 0; i < MANY; i += 100) {
        set_records(i, i + 100);
        cr_assert_eq(blitzdb_sync(db), BLITZDB_OK);
        cr_assert_eq(blitzdb_changes_read(db, &position, 0, deliver, replica), BLITZDB_OK);
    }
    cr_assert_eq(blitzdb_stats(replica, &found), BLITZDB_OK);
    cr_assert_eq(found.keys, MANY);
    cr_assert_lt(found.entry_bytes + found.table_bytes, LIMIT + LIMIT / 32);
    cr_assert_eq(blitzdb_close(replica), BLITZDB_OK);
}

Test(compression, an_index_makes_the_values_under_it_plain) {
    const blitzdb_field field = {
        .name = "first", .kind = BLITZDB_FIELD_NUMBER, .format = BLITZDB_NUMBER_UNSIGNED, .size = 1};
    blitzdb_index index = BLITZDB_INDEX_INIT;
    index.name = "ones";
    index.type = BLITZDB_TYPE_STRING;
    index.prefix_count = index.field_count = 1;
    index.prefixes = &(blitzdb_bytes){"key:10", 6};
    index.fields = &field;
    set_records(0, KEYS);
    (void)settle();
    cr_assert_eq(blitzdb_index_create(db, &index, NULL), BLITZDB_OK);
    cr_assert_eq(settle().values, KEYS - 111);
    blitzdb_options options = fixture_options();
    options.codec = codec_named("lz4");
    fixture_reopen(&options);
    cr_assert(!is_compressed(10) && !is_compressed(1099));
    cr_assert_eq(settle().values, KEYS - 111);
    cr_assert_eq(blitzdb_index_drop(db, "ones"), BLITZDB_OK);
    mem_env_advance_ms(disk, 10000);
    cr_assert_eq(settle().values, KEYS);
}

static void expect_record(void *count, const blitzdb_scan_entry *entry) {
    const char *record = record_of((unsigned)strtoul((const char *)entry->value + 6, NULL, 10));
    cr_assert(entry->value_size == strlen(record) && memcmp(entry->value, record, entry->value_size) == 0);
    ++*(size_t *)count;
}

Test(compression, an_ordered_scan_shows_plain_values) {
    const blitzdb_key_range range = {
        .struct_size = sizeof range, .limit = KEYS, .flags = BLITZDB_KEYS_WITH_VALUES};
    size_t count = 0;
    set_records(0, KEYS);
    cr_assert_eq(blitzdb_order_set(db, BLITZDB_ORDER_ON), BLITZDB_OK);
    cr_assert_eq(settle().values, KEYS);
    cr_assert_eq(blitzdb_order_scan(db, &range, expect_record, &count, NULL), BLITZDB_OK);
    cr_assert_eq(count, KEYS);
}

static void count_entry(void *count, const blitzdb_scan_entry *) {
    ++*(size_t *)count;
}

Test(compression, an_ordered_scan_that_cannot_decompress_a_value_stops_and_unlocks_all_shards) {
    static const char large[60000];
    set_records(0, KEYS);
    for (const char *key = "!#$"; *key != '\0'; key++)
        cr_assert_eq(blitzdb_set(db, key, 1, large, *key == '#' ? sizeof large : 1), BLITZDB_OK);
    cr_assert_eq(blitzdb_order_set(db, BLITZDB_ORDER_ON), BLITZDB_OK);
    cr_assert_eq(settle().values, KEYS + 1);
    for (const size_t *limit = (const size_t[]){3, KEYS, 0}; *limit != 0; limit++) {
        const blitzdb_key_range range = {
            .struct_size = sizeof range, .limit = *limit, .flags = BLITZDB_KEYS_WITH_VALUES};
        size_t count = 0;
        mem_env_fail(disk, &(struct mem_env_fault){.call = MEM_CALL_ANY_MEMORY, .nth = 1});
        cr_assert_eq(blitzdb_order_scan(db, &range, count_entry, &count, NULL), BLITZDB_NO_MEMORY);
        mem_env_disarm(disk);
        cr_assert_eq(count, 1);
        for (uint32_t i = 0; i < db->core->store.shard_count; i++)
            cr_assert_eq(db->core->store.shards[i].lock.state, 0, "shard %u", i);
    }
}

enum { PHRASES = 1500, TEXTS = 12000 };

/** Returns a text of 10 to 49 phrases. There are too many phrases for the fast mode of LZ4 to find them all.
 */
static const char *long_text_of(unsigned number) {
    static char text[TEXT_MAX];
    struct rng rng = {number};
    for (size_t i = 0; i < 10 + number % 40; i++)
        snprintf(text + 16 * i, 17, "%016llx",
                 (unsigned long long)rng_next(&(struct rng){rng_below(&rng, PHRASES)}));
    return text;
}

static void set_long_texts(void) {
    for (unsigned i = 0; i < TEXTS; i++)
        cr_assert_eq(set_text(db, key_of(i), long_text_of(i)), BLITZDB_OK, "key %u", i);
}

static void expect_long_texts(void) {
    char text[TEXT_MAX];
    size_t size;
    for (unsigned i = 0; i < TEXTS; i++) {
        cr_assert_eq(blitzdb_get(db, key_of(i), strlen(key_of(i)), text, sizeof text, &size), BLITZDB_OK);
        cr_assert(size == strlen(long_text_of(i)) && memcmp(text, long_text_of(i), size) == 0);
    }
}

Test(compression, maintenance_recompresses_values_and_gives_the_memory_back) {
    blitzdb_codec quick = *codec_named("lz4");
    quick.recompress = NULL;
    cr_assert_eq(blitzdb_set_codec(db, &quick), BLITZDB_OK);
    set_long_texts();
    const uint64_t quick_bytes = settle().compressed_bytes;

    cr_assert_eq(blitzdb_set_codec(db, codec_named("lz4")), BLITZDB_OK);
    cr_assert_lt(settle().compressed_bytes, quick_bytes * 4 / 5);
    set_long_texts();
    cr_assert_lt(settle().compressed_bytes, quick_bytes * 4 / 5, "a written value is recompressed again");
    for (uint32_t next_ms = 0; next_ms == 0;)
        cr_assert_eq(blitzdb_pump(db, &next_ms), BLITZDB_OK);
    cr_assert_lt(stats().arena_bytes, quick_bytes);
    expect_long_texts();
}

/** Reopens the database with little more memory than its compressed data takes, and checks that it fits. */
static void reopen_with_tight_limit(void) {
    blitzdb_options options = fixture_options();
    (void)settle();
    options.codec = codec_named("lz4");
    options.memory_limit_bytes = (stats().entry_bytes + stats().table_bytes) * 9 / 8;
    fixture_reopen(&options);
    cr_assert_lt(stats().entry_bytes + stats().table_bytes, options.memory_limit_bytes);
}

Test(compression, data_that_fits_only_recompressed_is_accepted_and_loads_again) {
    set_long_texts();
    reopen_with_tight_limit();
    set_long_texts();
    expect_long_texts();
}

Test(compression, a_cache_that_fitted_evicts_nothing_after_a_restart) {
    enum { MANY = 25000 };
    blitzdb_options options = fixture_options();
    for (unsigned i = 0; i < MANY; i++)
        cr_assert_eq(set_text(db, key_of(i), long_text_of(i)), BLITZDB_OK);
    (void)settle();
    for (uint32_t next_ms = 0; next_ms == 0;)
        cr_assert_eq(blitzdb_pump(db, &next_ms), BLITZDB_OK);
    options.codec = codec_named("lz4");
    options.memory_limit_bytes = stats().memory_bytes * 17 / 16;
    options.eviction = BLITZDB_EVICTION_ALLKEYS_LRU;

    fixture_reopen(&options);

    cr_assert_lt(stats().memory_bytes, options.memory_limit_bytes * 21 / 20);
    for (unsigned i = 0; i < 50; i++) {
        cr_assert_eq(blitzdb_pump(db, NULL), BLITZDB_OK);
        cr_assert_eq(set_text(db, key_of(MANY + i), "new"), BLITZDB_OK);
    }
    cr_assert_eq(count_keys(db), MANY + 50);
}

Test(compression, a_flushed_cache_compresses_before_it_evicts_again) {
    enum { MANY = 10000 };
    cr_assert_eq(blitzdb_set_codec(db, NULL), BLITZDB_OK);
    cr_assert_eq(blitzdb_set_memory_limit(db, 2 << 20, BLITZDB_EVICTION_ALLKEYS_LRU), BLITZDB_OK);
    set_records(0, MANY);
    cr_assert_lt(count_keys(db), MANY);
    cr_assert_eq(blitzdb_set_codec(db, codec_named("lz4")), BLITZDB_OK);

    cr_assert_eq(blitzdb_flush_all(db), BLITZDB_OK);
    set_records(0, MANY);

    cr_assert_eq(count_keys(db), MANY);
}

/* The load compresses the indexed values too, and the index then needs their memory back. */
Test(compression, data_with_an_index_loads_again_within_its_limit) {
    const blitzdb_field field = {
        .name = "first", .kind = BLITZDB_FIELD_NUMBER, .format = BLITZDB_NUMBER_UNSIGNED, .size = 1};
    blitzdb_index index = BLITZDB_INDEX_INIT;
    index.name = "tens";
    index.type = BLITZDB_TYPE_STRING;
    index.prefix_count = index.field_count = 1;
    index.prefixes = &(blitzdb_bytes){"key:10", 6};
    index.fields = &field;
    cr_assert_eq(blitzdb_index_create(db, &index, NULL), BLITZDB_OK);
    set_long_texts();

    reopen_with_tight_limit();

    expect_long_texts();
}

Test(compression, data_whose_shape_has_changed_loads_again) {
    enum { EARLY_KEYS = 80000, LATE_KEYS = 30000 };
    set_records(0, EARLY_KEYS);
    for (unsigned i = EARLY_KEYS; i < EARLY_KEYS + LATE_KEYS; i++)
        cr_assert_eq(set_text(db, key_of(i), long_text_of(i % 10)), BLITZDB_OK, "key %u", i);

    reopen_with_tight_limit();

    cr_assert_eq(info().values, EARLY_KEYS + LATE_KEYS);
}

static bool codec_fails;

static size_t compress_or_fail(void *dictionary, const void *value, size_t size, void *to, size_t room) {
    return codec_fails ? 0 : codec_named("lz4")->compress(dictionary, value, size, to, room);
}

static size_t decompress_or_fail(void *dictionary, const void *from, size_t from_size, void *to,
                                 size_t size) {
    return codec_fails ? 0 : codec_named("lz4")->decompress(dictionary, from, from_size, to, size);
}

static void count_key(void *count, const blitzdb_scan_entry *entry) {
    *(size_t *)count += entry->value_size == 0;
}

Test(compression, a_failing_codec_leaves_every_value_as_it_was) {
    blitzdb_codec codec = *codec_named("lz4");
    char text[TEXT_MAX];
    size_t size, count = 0;
    uint64_t cursor = 0;
    codec.compress = compress_or_fail;
    codec.decompress = decompress_or_fail;
    cr_assert_eq(blitzdb_set_codec(db, &codec), BLITZDB_OK);
    set_records(0, KEYS);
    (void)settle();
    codec_fails = true;
    set_records(KEYS, KEYS + 10);
    cr_assert_eq(settle().values, KEYS);
    cr_assert_eq(blitzdb_get(db, "key:1", 5, text, sizeof text, &size), BLITZDB_NO_MEMORY);
    cr_assert_eq(blitzdb_append(db, "key:1", 5, "x", 1, NULL), BLITZDB_NO_MEMORY);
    cr_assert_eq(blitzdb_snapshot(db, NULL), BLITZDB_NO_MEMORY);
    cr_assert_eq(blitzdb_scan(db, &cursor, NULL, 0, 100, count_key, &count), BLITZDB_NO_MEMORY);
    cr_assert_eq(blitzdb_scan_keys(db, &cursor, NULL, 0, 2 * KEYS, count_key, &count), BLITZDB_OK);
    cr_assert_eq(count, KEYS + 10);
    cr_assert_eq(blitzdb_set_codec(db, NULL), BLITZDB_OK);
    cr_assert_eq(settle().values, KEYS);
    codec_fails = false;
    expect_records(KEYS + 10);
}

Test(compression, a_wrong_codec_is_refused) {
    blitzdb_codec incomplete = *codec_named("zstd");
    blitzdb_options options = BLITZDB_OPTIONS_INIT;
    blitzdb_error error;
    blitzdb *other;
    incomplete.destroy = NULL;
    options.codec = &incomplete;
    cr_assert_eq(blitzdb_set_codec(db, &incomplete), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_open(NULL, &options, &other), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_codec_find("gzip", &options.codec, &error), BLITZDB_INVALID);
    cr_assert_str_eq(error.text, "there is no codec 'gzip'; use no, lz4 or zstd");
    cr_assert_null(codec_named("no"));
}
