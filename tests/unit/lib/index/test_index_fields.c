/** Declarations, words and codes. */
#include "base/alloc.h"
#include "db_fixture.h"
#include "index/declaration.h"
#include "index/field.h"

TestSuite(declaration, .init = fixture_open, .fini = fixture_close);

/* These are the bytes of version 1 in existing directories. They must never change. */
static const char golden_name[] = "blitzdb.index.cusers";
static const uint8_t golden[] = {1, 2,   1, 2, 1,   '!', 2, 'u',  ':',            /* up to the prefix */
                                 2, 't', 0, 2, 's', 0,   1, 0,    0,   0, 3, ',', /* a word */
                                 2, 'v', 0, 0, 5,   3,   0, 0x80, 12,  0, 0};
static blitzdb_field fields[] = {
    {.name = "t",
     .source = "s",
     .kind = BLITZDB_FIELD_WORD,
     .flags = BLITZDB_FIELD_UNIQUE | BLITZDB_FIELD_IGNORE_CASE,
     .separator = ','},
    {.name = "v", .kind = BLITZDB_FIELD_VECTOR, .format = BLITZDB_METRIC_COSINE, .size = 1536}};
static const blitzdb_bytes prefix = {"u:", 2};
static blitzdb_index users = {sizeof users, "users", BLITZDB_TYPE_HASH, 0, &prefix, 1,
                              fields,       2,       .note = {"!", 1}};

static struct bzd_slice text(const char *bytes) {
    return bzd_slice_of(bytes, strlen(bytes));
}

static blitzdb_status decode(const uint8_t *bytes, size_t size) {
    const struct bzd_record record = {.key = text(golden_name), .value = {bytes, size}};
    struct bzd_declaration *made = NULL;
    blitzdb_status status = bzd_declaration_decode(mem_env_table(disk), &record, &made);
    bzd_free(mem_env_table(disk), made);
    return status;
}

/** A declaration is stored in the released format, and cannot be overwritten as an attachment. */
Test(declaration, is_golden) {
    blitzdb *third;
    void *value;
    size_t size;
    cr_assert_eq(blitzdb_keyspace(db, 2, &third), BLITZDB_OK);

    cr_assert_eq(blitzdb_index_create(third, &users, NULL), BLITZDB_OK);

    cr_assert_eq(blitzdb_attachment_set(db, golden_name, "x", 1), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_attachment_get(db, golden_name, &value, &size), BLITZDB_OK);
    cr_assert(size == sizeof golden && memcmp(value, golden, size) == 0);
    blitzdb_free(db, value);
}

/** Truncated or surplus bytes and other versions are refused, and no flipped bit does harm. */
Test(declaration, refuses_damage) {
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

/** The error says which field is wrong. */
Test(declaration, names_the_field) {
    const blitzdb_field wrong[] = {
        {.kind = BLITZDB_FIELD_WORD, .size = 1},
        {.name = "t", .kind = BLITZDB_FIELD_WORD, .size = 1},
        {.name = "x", .size = 1},
        {.name = "x", .kind = BLITZDB_FIELD_WORD, .size = 1, .flags = 8},
        {.name = "x", .kind = BLITZDB_FIELD_WORD, .size = 2, .offset = UINT32_MAX},
        {.name = "x", .kind = BLITZDB_FIELD_NUMBER, .size = 4},
        {.name = "x", .kind = BLITZDB_FIELD_NUMBER, .format = BLITZDB_NUMBER_SIGNED, .size = 3},
        {.name = "x", .kind = BLITZDB_FIELD_NUMBER, .format = BLITZDB_NUMBER_FLOATING, .size = 2},
        {.name = "x", .kind = BLITZDB_FIELD_POINT, .size = 8},
        {.name = "x", .kind = BLITZDB_FIELD_VECTOR, .format = BLITZDB_METRIC_L2, .size = 6},
        {.name = "x", .kind = BLITZDB_FIELD_TEXT, .size = 8, .flags = BLITZDB_FIELD_UNIQUE}};
    blitzdb_error error;
    users.type = BLITZDB_TYPE_STRING;
    fields[0].size = 8;
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        fields[1] = wrong[i];
        cr_assert_eq(blitzdb_index_create(db, &users, &error), BLITZDB_INVALID);
        cr_assert_not_null(strstr(error.text, i < 2 ? "field 1" : "field 1 'x'"));
    }
}

/** The other members of a declaration are checked too. */
Test(declaration, refuses_nonsense) {
    blitzdb_index wrong[] = {users, users, users, users, users, users, users, users};
    wrong[0].struct_size = 0;
    wrong[1].name = "";
    wrong[2].type = BLITZDB_TYPE_LIST;
    wrong[3].flags = 8;
    wrong[4].flags = BLITZDB_INDEX_BACKGROUND;
    wrong[5].field_count = 0;
    wrong[6].prefixes = NULL;
    wrong[7].note.data = NULL;
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++)
        cr_assert_eq(blitzdb_index_create(db, &wrong[i], NULL), BLITZDB_INVALID);
}

static void expect_words(const blitzdb_field *field, const char *given, const char *expected) {
    char joined[100] = {0}, *end = joined;
    struct bzd_slice word;
    for (size_t at = 0; bzd_words_next(field, text(given), &at, &word); *end++ = '|')
        for (size_t i = 0; i < word.size; i++)
            *end++ = (char)bzd_words_fold(word, i);
    cr_assert_str_eq(joined, expected);
}

/** Words are split and case-folded. Invalid UTF-8 is left unchanged. */
Test(words, are_cut_and_folded) {
    const blitzdb_field prose = {.kind = BLITZDB_FIELD_TEXT};
    expect_words(fields, " New York ,, \t,b", "new york|b|");
    expect_words(&prose, "It's A_1@[Z`{", "it|s|a_1|z|");
    expect_words(&prose, "ÄŸ× ŁÓDŹł ΟΔΌΣς ЁЖЯ €", "äÿ×|łódźł|οδόσσ|ёжя|€|");
    expect_words(&prose, "ȘșȚ ĐƯỜNG ƠẠạỸ ẞ", "șșț|đường|ơạạỹ|ẞ|");
    expect_words(&prose, "\x84X\xC3", "\x84x\xC3|");
}

/** The fast path for parsing a number agrees with the general one. */
Test(field, reads_numbers) {
    const char *texts[] = {"0",
                           "-0",
                           "0.1",
                           "-12.75",
                           "1.",
                           ".5",
                           "+3",
                           "1e3",
                           "999999999999999",
                           "9007199254740993",
                           "0.3000000000001",
                           "",
                           "-",
                           ".",
                           "-.",
                           "1.2.3",
                           "1 ",
                           "nan"};
    const struct bzd_field field = {.is.format = BLITZDB_NUMBER_FLOATING, .source = {"n", 1}};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        double number;
        uint64_t code;
        bool is_number = bzd_parse_double(text(texts[i]), &number);
        cr_assert_eq(bzd_field_number(&field, text(texts[i]), &code), is_number);
        cr_assert(!is_number || bzd_real_of_code(code) == number);
    }
}

/** So does the batch path, with any byte at any position in or before up to nine digits. */
Test(field, reads_digits_at_once) {
    enum { ROOM = 17 };
    const struct bzd_field field = {.is.format = BLITZDB_NUMBER_FLOATING, .source = {"n", 1}};
    for (size_t n = 0; n < (size_t)10 * 10 * 256; n++) {
        uint8_t room[] = "77777777918273640";
        const struct bzd_slice digits = {room + ROOM - n % 10, n % 10};
        uint64_t alone, among;
        room[ROOM - 1 - n / 10 % 10] = (uint8_t)(n / 100);
        const bool is_number = bzd_field_number(&field, digits, &alone);
        if (bzd_field_numbers(&field, &digits, 1, &among) != is_number || (is_number && alone != among))
            cr_assert_fail("case %zu", n);
    }
}
