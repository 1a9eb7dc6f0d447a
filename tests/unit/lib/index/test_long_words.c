/** Two words that have the same code are told apart, however they came into the index. */
#include <blitzdb/filters.h>

#include "index/index.h"

#include "db_fixture.h"

enum { WORD_SIZE = 12, TRIED = 300000 };

static char twins[2][WORD_SIZE + 1];
static uint32_t type;

/** The secret of the hash stays the same when the database is opened again. */
static int draw_the_same(void *user, void *bytes, size_t size) {
    (void)user;
    for (size_t i = 0; i < size; i++)
        ((uint8_t *)bytes)[i] = (uint8_t)(i * 37 + 1);
    return 0;
}

static void reopen(void) {
    blitzdb_env env = *mem_env_table(disk);
    blitzdb_options options = fixture_options();
    env.random = draw_the_same;
    options.env = &env;
    fixture_reopen(&options);
}

static uint64_t code_of(const char *word) {
    return bzd_code_of_word(&(struct bzd_field){.heap = &db->core->store.heap},
                            bzd_slice_of(word, WORD_SIZE));
}

static char *spell(uint32_t number, char *word_out) {
    (void)snprintf(word_out, WORD_SIZE + 1, "word%08x", number);
    return word_out;
}

static void find_twins(void) {
    static uint32_t numbers[TRIED];
    fixture_open();
    reopen();
    for (uint32_t number = 1;; number++) {
        const uint64_t code = code_of(spell(number, twins[0]));
        if (code == code_of(spell(numbers[code / 2 % TRIED], twins[1])))
            return;
        numbers[code / 2 % TRIED] = number;
    }
}

static void declare(uint32_t separator) {
    const blitzdb_field field = {"word", BLITZDB_FIELD_WORD,
                                 .size = type == BLITZDB_TYPE_HASH ? 0 : WORD_SIZE, .separator = separator};
    const blitzdb_index index = {sizeof index, "index", type, .fields = &field, .field_count = 1};
    cr_assert_eq(blitzdb_index_create(db, &index, NULL), BLITZDB_OK);
}

static void put(const char *key, const char *word) {
    cr_assert_eq(type == BLITZDB_TYPE_HASH
                     ? blitzdb_hash_set(db, key, strlen(key), "word", 4, word, strlen(word))
                     : set_text(db, key, word),
                 BLITZDB_OK);
}

static uint64_t total_of(blitzdb_query query) {
    uint64_t total;
    query.struct_size = sizeof query;
    query.index = "index";
    query.total_out = &total;
    cr_assert_eq(blitzdb_query_execute(db, &query, NULL, NULL), BLITZDB_OK);
    return total;
}

static uint64_t count(const char *word, uint32_t effort) {
    const blitzdb_filter filter = blitzdb_filter_equal("word", blitzdb_datum_text(word));
    return total_of((blitzdb_query){.filter = &filter, .effort = effort});
}

static void expect(uint64_t first, uint64_t second, uint64_t groups) {
    const blitzdb_column column = {"word", BLITZDB_COLUMN_GROUP, 0};
    cr_assert_eq(code_of(twins[0]), code_of(twins[1]));
    cr_expect_eq(count(twins[0], 0), first);
    cr_expect_eq(count(twins[1], 0), second);
    cr_expect_eq(total_of((blitzdb_query){.columns = &column, .column_count = 1}), groups);
}

static void replace_by_twin(uint32_t chosen) {
    type = chosen;
    declare(0);
    put("a", twins[0]);
    put("b", twins[0]);
    put("c", twins[0]);
    expect(3, 0, 1);
    cr_expect_eq(count(twins[0], 1), 3, "while the code is not mixed, no key is looked at");
    put("b", twins[1]);
    expect(2, 1, 2);
    reopen();
    expect(2, 1, 2);
}

TestSuite(long_words, .init = find_twins, .fini = fixture_close);

/* The new struct takes the address of the old one. */
Test(long_words, in_structs) {
    replace_by_twin(BLITZDB_TYPE_STRING);
}

/* The same holds for a hash field. */
Test(long_words, in_hashes) {
    replace_by_twin(BLITZDB_TYPE_HASH);
}

/* The index is built from existing keys. */
Test(long_words, before_the_index) {
    type = BLITZDB_TYPE_STRING;
    put("a", twins[0]);
    put("b", twins[1]);
    declare(0);

    expect(1, 1, 2);
}

/* A long list of words is searched by code, but the word decides. */
Test(long_words, in_a_long_filter) {
    blitzdb_filter parts[20] = {{0}};
    const blitzdb_filter none = blitzdb_filter_of(BLITZDB_TEST_NOT, parts, 20);
    type = BLITZDB_TYPE_HASH;
    declare(0);
    put("a", twins[0]);
    put("b", twins[1]);
    for (size_t i = 0; i < none.part_count; i++)
        parts[i] = blitzdb_filter_equal("word", blitzdb_datum_text(twins[0]));

    cr_expect_eq(total_of((blitzdb_query){.filter = &none}), 1);
    parts[5].value = blitzdb_datum_text(twins[1]);
    cr_expect_eq(total_of((blitzdb_query){.filter = &none}), 0);
}

/* A key with both words has one pair for them. */
Test(long_words, in_one_list) {
    char both[2 * sizeof *twins];
    (void)snprintf(both, sizeof both, "%s,%s", twins[0], twins[1]);
    type = BLITZDB_TYPE_HASH;
    declare(',');
    put("a", twins[1]);
    put("b", both);
    put("c", twins[1]);
    expect(1, 3, 2);

    put("b", twins[0]);
    expect(1, 2, 2);
}
