/** Version 2 of the stored declaration, and the options that need it. */
#include <math.h>

#include <blitzdb/format.h>

#include "base/alloc.h"
#include "db_fixture.h"
#include "index/declaration.h"

TestSuite(extended, .init = fixture_open, .fini = fixture_close);

static const char stored_name[] = "blitzdb.index.adocs";
/* These are the bytes of version 2. They must never change. */
static const uint8_t golden[] = {2, 7, 0,   1,   0, 4, '$', '.', 't', 0, 0, 3, 0, 0, 0, 24, 0, /* a text */
                                 4, 3, 'e', 'n', 0, 2, '1', 0,   8,   0, 0, 0, 0, 0, 0, 4,  64};
static blitzdb_field field = {.name = "$.t", .kind = BLITZDB_FIELD_TEXT};
static blitzdb_index docs = {sizeof docs, "docs", BLITZDB_TYPE_HASH, .fields = &field, .field_count = 1};
static const double one = 1, heavy = 2.5;

static blitzdb_status stem_english(void *user, const char *language, const char *word, size_t size,
                                   char *stem_out, size_t *stem_size) {
    (void)user;
    *stem_size = size < *stem_size ? size : *stem_size;
    memcpy(stem_out, word, *stem_size);
    return strcmp(language, "en") == 0 ? BLITZDB_OK : BLITZDB_UNSUPPORTED;
}

static void reopen_with(blitzdb_stem_fn stem) {
    blitzdb_options options = fixture_options();
    options.stem = stem;
    fixture_reopen(&options);
}

static void use_every_option(void) {
    field.flags = BLITZDB_FIELD_NO_STEM | BLITZDB_FIELD_INDEX_EMPTY;
    docs.type = BLITZDB_TYPE_JSON;
    docs.flags = BLITZDB_INDEX_SKIP_EXISTING;
    docs.weights = &heavy;
    docs.language = "en";
    docs.filter = "1";
}

static void expect_every_option(void *user, const blitzdb_index_info *info) {
    (void)user;
    cr_assert_eq(info->index->type, BLITZDB_TYPE_JSON);
    cr_assert_eq(info->index->flags, 0);
    cr_assert_eq(info->index->fields->flags, field.flags);
    cr_assert_eq(bzd_bits_of_double(info->index->weights[0]), bzd_bits_of_double(heavy));
    cr_assert_str_eq(info->index->language, "en");
    cr_assert_str_eq(info->index->filter, "1");
}

/** Every option is stored, and the index opens again even without a stemmer. */
Test(extended, is_golden) {
    void *value;
    size_t size;
    reopen_with(stem_english);
    use_every_option();

    cr_assert_eq(blitzdb_index_create(db, &docs, NULL), BLITZDB_OK);
    reopen_with(NULL);

    cr_assert_eq(blitzdb_index_describe(db, "docs", expect_every_option, NULL), BLITZDB_OK);
    cr_assert_eq(blitzdb_attachment_get(db, stored_name, &value, &size), BLITZDB_OK);
    cr_assert(size == sizeof golden && memcmp(value, golden, size) == 0);
    blitzdb_free(db, value);
}

static blitzdb_status decode(const uint8_t *bytes, size_t size) {
    const struct bzd_record record = {.key = {stored_name, sizeof stored_name - 1}, .value = {bytes, size}};
    struct bzd_declaration *made = NULL;
    blitzdb_status status = bzd_declaration_decode(mem_env_table(disk), &record, &made);
    bzd_free(mem_env_table(disk), made);
    return status;
}

/** Truncated or surplus bytes and other versions are refused, and no flipped bit does harm. */
Test(extended, refuses_damage) {
    uint8_t bytes[sizeof golden + 1] = {0};
    memcpy(bytes, golden, sizeof golden);
    for (size_t size = 0; size <= sizeof bytes; size++)
        cr_assert_eq(decode(bytes, size), size == sizeof golden ? BLITZDB_OK : BLITZDB_INVALID);
    for (unsigned bit = 0; bit < 8 * sizeof golden; bit++) {
        memcpy(bytes, golden, sizeof golden);
        bytes[bit / 8] ^= (uint8_t)(1 << bit % 8);
        cr_assert(decode(bytes, sizeof golden) == BLITZDB_INVALID || bit >= 8);
    }
}

/** Each new option needs format 7. Weights of 1 are not new. */
Test(extended, needs_format_7) {
    const blitzdb_field unstemmed = {.name = "t", .kind = BLITZDB_FIELD_TEXT, .flags = BLITZDB_FIELD_NO_STEM};
    blitzdb_index each[] = {docs, docs, docs, docs, docs, docs};
    blitzdb_error error;
    each[0].type = BLITZDB_TYPE_JSON;
    each[1].flags = BLITZDB_INDEX_SKIP_EXISTING;
    each[2].weights = &heavy;
    each[3].language = "en";
    each[4].filter = "1";
    each[5].fields = &unstemmed;
    docs.weights = &one;
    reopen_with(stem_english);
    cr_assert_eq(blitzdb_format_limit(db, BLITZDB_FORMAT_WHOLE_VALUES), BLITZDB_OK);

    for (size_t i = 0; i < sizeof each / sizeof *each; i++) {
        cr_assert_eq(blitzdb_index_create(db, &each[i], &error), BLITZDB_FORMAT_LIMIT);
        cr_assert_not_null(strstr(error.text, "0.1.2"));
    }
    cr_assert_eq(blitzdb_index_create(db, &docs, NULL), BLITZDB_OK);
}

/** A language needs a stemmer that knows it. */
Test(extended, refuses_an_unknown_language) {
    blitzdb_error error;
    docs.language = "klingon";
    cr_assert_eq(blitzdb_index_create(db, &docs, &error), BLITZDB_UNSUPPORTED);
    cr_assert_not_null(strstr(error.text, "needs a stemmer"));
    reopen_with(stem_english);
    cr_assert_eq(blitzdb_index_create(db, &docs, &error), BLITZDB_UNSUPPORTED);
    cr_assert_not_null(strstr(error.text, "does not know the language 'klingon'"));
}

/** Flags must suit the kind of their field, and weights must be in range. */
Test(extended, refuses_nonsense) {
    const blitzdb_field wrong[] = {
        {"x", BLITZDB_FIELD_NUMBER, .flags = BLITZDB_FIELD_INDEX_EMPTY},
        {"x", BLITZDB_FIELD_TEXT, .flags = BLITZDB_FIELD_APPROXIMATE},
        {"x", BLITZDB_FIELD_VECTOR, BLITZDB_METRIC_L2, .size = 12, .flags = BLITZDB_FIELD_FLOAT64},
        {"x", BLITZDB_FIELD_VECTOR, BLITZDB_METRIC_L2, .size = 8,
         .flags = BLITZDB_FIELD_FLOAT16 | BLITZDB_FIELD_BFLOAT16}};
    const double weights[] = {-1, (double)NAN, (double)INFINITY};
    for (size_t i = 0; i < sizeof weights / sizeof *weights; i++) {
        docs.weights = &weights[i];
        cr_assert_eq(blitzdb_index_create(db, &docs, NULL), BLITZDB_INVALID);
    }
    docs.weights = NULL;
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        field = wrong[i];
        cr_assert_eq(blitzdb_index_create(db, &docs, NULL), BLITZDB_INVALID);
    }
}
