/** Filters that compare a field with a long list of values. */
#include <blitzdb/json.h>

#include "query_rows.h"

enum { VALUE_COUNT = 1000 };

static blitzdb_filter parts[VALUE_COUNT];
static char words[VALUE_COUNT][16];

TestSuite(value_lists, .init = fixture_open, .fini = fixture_close);

static void declare(uint32_t type) {
    const blitzdb_field fields[] = {
        {"t", BLITZDB_FIELD_WORD, .separator = ',', .flags = BLITZDB_FIELD_IGNORE_CASE},
        {"n", .kind = BLITZDB_FIELD_NUMBER}};
    const blitzdb_index index = {sizeof index, "i", type, .fields = fields, .field_count = LENGTH(fields)};
    OK(blitzdb_index_create(db, &index, NULL));
    for (unsigned i = 0; i < VALUE_COUNT; i++) {
        (void)snprintf(words[i], sizeof words[i], "Group%u", i);
        parts[i] = blitzdb_filter_equal("t", blitzdb_datum_text(words[i]));
    }
}

static void set_field(const char *key, const char *field, const char *value) {
    OK(blitzdb_hash_set(db, key, strlen(key), field, 1, value, strlen(value)));
}

static void set_document(const char *key, const char *json) {
    OK(blitzdb_json_set(db, key, strlen(key), "$", json, strlen(json), NULL));
}

static blitzdb_filter each_part_negated(void) {
    static blitzdb_filter negations[VALUE_COUNT];
    for (unsigned i = 0; i < VALUE_COUNT; i++)
        negations[i] = blitzdb_filter_of(BLITZDB_TEST_NOT, &parts[i], 1);
    return blitzdb_filter_of(BLITZDB_TEST_AND, negations, VALUE_COUNT);
}

/** A negation has no candidates in the index, so each key is tested against the list. */
static void expect_keys_outside(const char *keys) {
    const blitzdb_filter any = blitzdb_filter_of(BLITZDB_TEST_OR, parts, VALUE_COUNT);
    cr_assert_str_eq(keys_where(blitzdb_filter_of(BLITZDB_TEST_NOT, &any, 1)), keys);
    cr_assert_str_eq(keys_where(blitzdb_filter_of(BLITZDB_TEST_NOT, parts, VALUE_COUNT)), keys);
    cr_assert_str_eq(keys_where(each_part_negated()), keys);
}

static void expect_matches(void) {
    expect_keys_outside("c d e");
    parts[1] = parts[7];
    parts[2] = blitzdb_filter_equal("t", blitzdb_datum_text("oth"));
    parts[2].test = BLITZDB_TEST_PREFIX;
    parts[3] = between("n", 5, 5);
    expect_keys_outside("e");
    for (unsigned i = 0; i < VALUE_COUNT; i++)
        parts[i] = between("n", i, i);
    expect_keys_outside("a b c e");
}

/* A list may have short and long words, numbers, duplicates and other tests. */
Test(value_lists, match_hashes) {
    declare(BLITZDB_TYPE_HASH);
    set_field("a", "t", "x,group7");
    set_field("b", "t", "GROUP999,x");
    set_field("c", "t", "other,group1000");
    set_field("d", "n", "5");
    set_field("e", "n", "5.5");

    expect_matches();
}

/* The same holds for the elements of JSON arrays. */
Test(value_lists, match_documents) {
    declare(BLITZDB_TYPE_JSON);
    set_document("a", "{\"t\":[\"x\",\"group7\"]}");
    set_document("b", "{\"t\":[\"GROUP999\",\"x\"]}");
    set_document("c", "{\"t\":\"other,group1000\"}");
    set_document("d", "{\"n\":[-1,5,-2]}");
    set_document("e", "{\"n\":5.5}");

    expect_matches();
}

static int count_call(void *calls) {
    ++*(unsigned *)calls;
    return 0;
}

/* The cancel callback counts the work, because it is called after every few hundred comparisons. */
Test(value_lists, cost_the_sum_of_keys_and_values) {
    declare(BLITZDB_TYPE_HASH);
    for (unsigned i = 0; i < VALUE_COUNT; i++)
        set_field(words[i], "t", i == 0 ? "other" : words[VALUE_COUNT / 2 + i / 2]);
    memcpy(parts, parts + VALUE_COUNT / 2, sizeof parts / 2); /* Each value is listed twice. */
    parts[0] = between("n", 1, 1);
    const blitzdb_filter forms[] = {blitzdb_filter_of(BLITZDB_TEST_NOT, parts, VALUE_COUNT),
                                    each_part_negated()};

    for (size_t i = 0; i < LENGTH(forms); i++) {
        unsigned calls = 0;
        cr_assert_str_eq(
            rows_of(db, (blitzdb_query){.filter = &forms[i], .cancel = count_call, .cancel_user = &calls}),
            "Group0");
        cr_assert_lt(calls, VALUE_COUNT / 10);
    }
}
