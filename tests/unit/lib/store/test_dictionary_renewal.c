/** When a new dictionary is adopted, and what that costs a database at its memory limit. */
#include "compression_fixture.h"

enum { MANY = 20000, FAST_PADDING = 40, SIZE = 120 };

/* The codec pads the output of LZ4, so that the test decides how good each dictionary is. */
static struct padded_dictionary {
    void *lz4;
    size_t size;
} dictionaries[32];
static size_t next_size = SIZE, trainings, conversions;
static bool has_outliers; /* A few values become larger than the others. */

static void *train(void *user, const void *samples, const size_t sizes[], size_t count, size_t *memory_out) {
    (void)user;
    cr_assert_lt(trainings, sizeof dictionaries / sizeof *dictionaries);
    dictionaries[trainings] = (struct padded_dictionary){
        codec_named("lz4")->train(NULL, samples, sizes, count < 200 ? count : 200, memory_out), next_size};
    return &dictionaries[trainings++];
}

static size_t recompress(void *handle, const void *value, size_t size, void *to, size_t room) {
    const struct padded_dictionary *dictionary = handle;
    uint8_t *bytes = memset(to, 0, room);
    conversions++;
    bytes[0] =
        (uint8_t)codec_named("lz4")->compress(dictionary->lz4, value, size, bytes + 1, dictionary->size - 1);
    return dictionary->size + (has_outliers && conversions % 50 == 0 ? 16 : 0);
}

static size_t compress(void *handle, const void *value, size_t size, void *to, size_t room) {
    return recompress(handle, value, size, to, room) + FAST_PADDING;
}

static size_t decompress(void *handle, const void *from, size_t from_size, void *to, size_t size) {
    const struct padded_dictionary *dictionary = handle;
    const uint8_t *bytes = from;
    cr_assert_geq(from_size, dictionary->size);
    return codec_named("lz4")->decompress(dictionary->lz4, bytes + 1, bytes[0], to, size);
}

static void destroy(void *handle) {
    codec_named("lz4")->destroy(((struct padded_dictionary *)handle)->lz4);
}

/** Sets a codec that differs from the last one. Its dictionaries recompress each value to `size` bytes. */
static void change_codec(size_t size) {
    const blitzdb_codec codec = {.struct_size = sizeof codec,
                                 .user = &dictionaries[trainings],
                                 .train = train,
                                 .compress = compress,
                                 .decompress = decompress,
                                 .destroy = destroy,
                                 .recompress = recompress};
    next_size = size;
    cr_assert_eq(blitzdb_set_codec(db, &codec), BLITZDB_OK);
}

TestSuite(dictionary_renewal, .init = fixture_open, .fini = fixture_close);

/** Writes a record that is long enough to be recompressed. */
static blitzdb_status set_one(blitzdb *handle, unsigned number) {
    char text[TEXT_MAX];
    snprintf(text, sizeof text, "%-300.300s", record_of(number));
    return set_text(handle, key_of(number), text);
}

static void set_range(unsigned first, unsigned end) {
    for (unsigned i = first; i < end; i++)
        cr_assert_eq(set_one(db, i), BLITZDB_OK, "key %u", i);
}

static uint64_t used_bytes(void) {
    return stats().entry_bytes + stats().table_bytes;
}

/** Compresses ::MANY records, and returns a memory limit that leaves `room` bytes. */
static uint64_t fill(uint64_t room, uint32_t eviction) {
    set_range(0, MANY);
    change_codec(SIZE);
    cr_assert_eq(settle().values, MANY);
    const uint64_t limit = used_bytes() + room;
    cr_assert_eq(blitzdb_set_memory_limit(db, limit, eviction), BLITZDB_OK);
    conversions = 0;
    return limit;
}

/** Returns the compressed size of a value after a pause, in which a training may become due. */
static uint64_t size_after(unsigned pause_s, size_t size) {
    next_size = size;
    mem_env_advance_ms(disk, 1000 * pause_s);
    const blitzdb_compression_info found = settle();
    return found.compressed_bytes / found.values;
}

Test(dictionary_renewal, a_small_gain_is_enough_only_after_growth) {
    change_codec(SIZE);
    set_range(0, KEYS);
    const uint64_t size = size_after(64, SIZE);

    set_range(0, KEYS);
    cr_assert_eq(size_after(64, SIZE - 3), size);
    set_range(KEYS, KEYS + KEYS / 6);
    cr_assert_eq(size_after(64, SIZE - 3), size - 3);
}

Test(dictionary_renewal, a_dictionary_from_just_before_the_end_of_a_load_is_renewed_once) {
    (void)fill(1 << 20, BLITZDB_EVICTION_NONE);
    const uint64_t size = size_after(0, SIZE);

    set_range(MANY, MANY + MANY / 32);
    cr_assert_eq(size_after(1, SIZE - 3), size - 3);
    const size_t trainings_before = trainings;
    cr_assert_eq(size_after(1, SIZE - 6), size - 3);
    cr_assert_eq(trainings, trainings_before);
}

Test(dictionary_renewal, an_idle_database_with_few_compressible_values_stops_training) {
    change_codec(SIZE);
    set_range(0, 400);
    const uint64_t size = size_after(1, SIZE);
    for (unsigned i = 400; i < 800; i++)
        cr_assert_eq(set_text(db, key_of(i), "1"), BLITZDB_OK);
    cr_assert_eq(size_after(1, SIZE), size);

    const size_t trainings_before = trainings;
    for (unsigned i = 0; i < 3; i++)
        cr_assert_eq(size_after(1, SIZE), size);
    cr_assert_eq(trainings, trainings_before);
}

Test(dictionary_renewal, a_refused_write_ends_the_pause_between_trainings) {
    (void)fill(1 << 20, BLITZDB_EVICTION_NONE);
    set_range(0, KEYS);
    const uint64_t size = size_after(64, SIZE);
    set_range(0, KEYS);
    cr_assert_eq(size_after(1, SIZE - 32), size);

    for (unsigned i = MANY; set_one(db, i) == BLITZDB_OK;)
        i++;

    cr_assert_eq(size_after(0, SIZE - 32), size - 32);
}

Test(dictionary_renewal, a_write_at_the_limit_converts_only_as_many_values_as_it_needs) {
    (void)fill(0, BLITZDB_EVICTION_NONE);
    change_codec(SIZE - 16);
    for (unsigned i = MANY; i < MANY + 100; i++) {
        conversions = 0;
        cr_assert_eq(set_one(db, i), BLITZDB_OK);
        cr_assert_lt(conversions, i == MANY ? MANY / 10 : 150, "write %u",
                     i - MANY); /* The first one trains. */
    }
    cr_assert_eq(settle().dictionaries, 1);
}

Test(dictionary_renewal, writes_leave_conversions_that_save_nothing_to_maintenance) {
    (void)fill(0, BLITZDB_EVICTION_NONE);
    change_codec(SIZE);
    for (unsigned i = MANY; i < MANY + 100; i++)
        cr_assert_eq(set_one(db, i), BLITZDB_MEMORY_LIMIT);
    cr_assert_lt(conversions, MANY / 5);
    cr_assert_eq(settle().dictionaries, 1);
}

Test(dictionary_renewal, a_few_values_that_grow_do_not_keep_the_old_dictionary_alive) {
    (void)fill(0, BLITZDB_EVICTION_NONE);
    has_outliers = true;
    change_codec(SIZE - 8);
    cr_assert_eq(settle().dictionaries, 1);
}

Test(dictionary_renewal, a_renewed_dictionary_replaces_the_old_one_above_the_limit) {
    const uint64_t limit = fill(1 << 30, BLITZDB_EVICTION_NONE);
    set_range(MANY, MANY + MANY / 3);
    (void)settle();
    cr_assert_eq(blitzdb_set_memory_limit(db, limit - (1 << 30), BLITZDB_EVICTION_NONE), BLITZDB_OK);
    has_outliers = true;
    conversions = 0;
    (void)size_after(64, SIZE - 2);
    cr_assert_gt(conversions, MANY);
    cr_assert_eq(info().dictionaries, 1);
}

Test(dictionary_renewal, a_worse_codec_converts_values_only_up_to_the_limit) {
    const uint64_t limit = fill(500000, BLITZDB_EVICTION_NONE);
    change_codec(SIZE + 64);
    cr_assert_eq(settle().dictionaries, 2);
    cr_assert_lt(used_bytes(), limit + limit / 100);

    cr_assert_eq(blitzdb_set_memory_limit(db, 0, BLITZDB_EVICTION_NONE), BLITZDB_OK);
    mem_env_advance_ms(disk, 10000);
    cr_assert_eq(settle().dictionaries, 1);
}

Test(dictionary_renewal, a_cache_that_is_being_written_moves_without_a_pause_or_an_eviction) {
    uint32_t next_ms = 0;
    (void)fill(600000, BLITZDB_EVICTION_ALLKEYS_LRU);
    change_codec(SIZE - 8);
    for (unsigned i = 0; next_ms == 0; i++) {
        cr_assert_lt(i, MANY / 4, "maintenance never rests");
        set_range(i, i + 1);
        cr_assert_eq(blitzdb_pump(db, &next_ms), BLITZDB_OK);
    }
    cr_assert_geq(conversions, MANY);
    cr_assert_eq(settle().values, MANY);
}

Test(dictionary_renewal, a_cache_that_already_evicts_leaves_training_to_maintenance) {
    cr_assert_eq(blitzdb_set_memory_limit(db, 3 << 20, BLITZDB_EVICTION_ALLKEYS_LRU), BLITZDB_OK);
    set_range(0, MANY);
    change_codec(SIZE);
    set_range(0, KEYS);
    cr_assert_eq(trainings, 0);
    cr_assert_gt(settle().values, KEYS);
}

Test(dictionary_renewal, sections_fill_the_memory_as_far_as_single_writes_do) {
    const uint64_t limit = fill(500000, BLITZDB_EVICTION_NONE);
    blitzdb_status status = BLITZDB_OK;
    unsigned end = MANY;
    blitzdb_section_options options = BLITZDB_SECTION_OPTIONS_INIT;
    options.whole = 1;
    blitzdb_section *section;
    while (status == BLITZDB_OK && blitzdb_section_begin(db, &options, &section) == BLITZDB_OK) {
        blitzdb *handle;
        cr_assert_eq(blitzdb_section_handle(section, 0, &handle), BLITZDB_OK);
        status = set_one(handle, end++);
        cr_assert_eq(blitzdb_section_end(section, 0), BLITZDB_OK);
        cr_assert_lt(used_bytes(), limit + limit / 50);
    }
    cr_assert_eq(set_one(db, end), BLITZDB_MEMORY_LIMIT);
}
