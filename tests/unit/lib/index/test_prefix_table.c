/** Among many indexes, a write reaches exactly those that cover its key, and visits few others. */
#include "index/declaration.h" /* before the fixture, whose `db` its parameters would shadow */

#include "query_rows.h"
#include "rng.h"

enum { INDEX_COUNT = 60, KEY_BITS = 6, KEY_COUNT = 1 << KEY_BITS, NAME_SIZE = 16 };

static unsigned comparisons;

bool __real_bzd_declaration_has_key(const struct bzd_declaration *declaration, struct bzd_slice key);
bool __wrap_bzd_declaration_has_key(const struct bzd_declaration *declaration, struct bzd_slice key);
bool __wrap_bzd_declaration_has_key(const struct bzd_declaration *declaration, struct bzd_slice key) {
    comparisons++;
    return __real_bzd_declaration_has_key(declaration, key);
}

TestSuite(prefix_table, .init = fixture_open, .fini = fixture_close);

static const char *spell(uint64_t number, char text_out[NAME_SIZE]) {
    for (unsigned bit = 0; bit < KEY_BITS; bit++)
        text_out[bit] = (number >> bit & 1) != 0 ? '\xff' : 'a';
    text_out[KEY_BITS] = '\0';
    return text_out;
}

static void declare(const char *name, const blitzdb_bytes *prefixes, size_t count) {
    const blitzdb_field field = {"f", .kind = BLITZDB_FIELD_WORD};
    const blitzdb_index index = {sizeof index,         name,
                                 BLITZDB_TYPE_HASH,    BLITZDB_INDEX_REPLACE,
                                 .prefixes = prefixes, .prefix_count = count,
                                 .fields = &field,     .field_count = 1};
    OK(blitzdb_index_create(db, &index, NULL));
}

static void expect_keys(void *has_keys, const blitzdb_index_info *info) {
    uint64_t expected = 0;
    char key[NAME_SIZE];
    for (unsigned i = 0; i < KEY_COUNT && *(bool *)has_keys; i++) {
        bool is_covered = info->index->prefix_count == 0;
        for (size_t k = 0; k < info->index->prefix_count; k++) {
            const blitzdb_bytes prefix = info->index->prefixes[k];
            is_covered |= prefix.size == 0 || memcmp(spell(i, key), prefix.data, prefix.size) == 0;
        }
        expected += is_covered;
    }
    cr_assert_eq(info->keys, expected);
    cr_assert_eq(info->percent, 100);
}

static void reopen(void) {
    blitzdb_options options = fixture_options();
    fixture_reopen(&options);
}

/* The prefixes are nested, equal, empty or missing, and each round replaces one index. */
Test(prefix_table, updates_every_index_that_covers_a_key) {
    struct rng rng = {1};
    char name[NAME_SIZE], texts[2][NAME_SIZE];
    for (unsigned round = 0; round < 3 * INDEX_COUNT; round++) {
        blitzdb_bytes prefixes[2];
        for (unsigned i = 0; i < 2; i++)
            prefixes[i] = (blitzdb_bytes){spell(rng_next(&rng), texts[i]), (round + i) % (KEY_BITS + 1)};
        spell(rng_below(&rng, INDEX_COUNT), name);
        declare(name, prefixes, rng_below(&rng, 3));

        bool has_keys = round % 2 == 0;
        for (unsigned i = 0; i < KEY_COUNT; i++)
            OK(has_keys ? blitzdb_hash_set(db, spell(i, name), KEY_BITS, "f", 1, "v", 1)
                        : blitzdb_del(db, spell(i, name), KEY_BITS));
        if (round % 10 == 0)
            reopen();

        OK(blitzdb_index_describe(db, NULL, expect_keys, &has_keys));
    }
}

/* With one index for each tenant, neither a write nor a restart compares a key with the other indexes. */
Test(prefix_table, skips_the_indexes_of_other_prefixes) {
    char name[NAME_SIZE];
    for (unsigned i = 0; i < INDEX_COUNT; i++)
        declare(spell(i, name),
                (blitzdb_bytes[]){{name, KEY_BITS}, {"other", 5}, {name, KEY_BITS}, {name, KEY_BITS + 1}}, 4);

    for (unsigned i = 0; i < INDEX_COUNT; i++)
        OK(blitzdb_hash_set(db, spell(i, name), KEY_BITS, "f", 1, "v", 1));
    cr_assert_lt(comparisons, 8 * INDEX_COUNT);
    comparisons = 0;
    reopen();
    cr_assert_eq(comparisons, INDEX_COUNT);
}
