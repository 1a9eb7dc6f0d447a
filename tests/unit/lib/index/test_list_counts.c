/** A tag field is sorted by its tree again after its last empty value or list has been removed. */
#include "query_rows.h"

enum { KEYS = 600 };

static void put(unsigned number, const char *tags) {
    char key[16];
    const size_t size = (size_t)snprintf(key, sizeof key, "%03u", number);
    if (tags == NULL)
        tags = key;
    if (blitzdb_hash_set(db, key, size, "tag", 3, tags, strlen(tags)) != BLITZDB_OK)
        cr_assert_fail();
}

static void begin(void) {
    const blitzdb_field field = {"tag", BLITZDB_FIELD_WORD, .separator = ','};
    const blitzdb_index index = {sizeof index, "i", BLITZDB_TYPE_HASH, .fields = &field, .field_count = 1};
    fixture_open();
    OK(blitzdb_index_create(db, &index, NULL));
    for (unsigned i = 0; i < KEYS; i++)
        put(i, NULL);
}

TestSuite(list_counts, .init = begin, .fini = fixture_close);

static const char *last_row(uint32_t effort) {
    const blitzdb_column column = {"tag", BLITZDB_COLUMN_FIELD, -1};
    return rows_of(db, (blitzdb_query){.columns = &column, .column_count = 1, .limit = 1, .effort = effort});
}

/** The query examines few keys once every value is a single tag again. */
Test(list_counts, removed_lists_cost_nothing) {
    put(1, "");
    put(2, "x,y");
    put(1, NULL);
    cr_assert_str_eq(last_row(0), "002:x,y");

    OK(blitzdb_del(db, "002", 3));

    cr_assert_str_eq(last_row(KEYS / 4), "599:599");
}

/** A list is not forgotten when there have been too many to count. */
Test(list_counts, the_count_saturates) {
    for (unsigned i = 0; i <= UINT8_MAX; i++)
        put(i, "0,z");
    cr_assert_str_eq(last_row(0), "599:599");

    for (unsigned i = 0; i < UINT8_MAX; i++)
        put(i, NULL);

    cr_assert_str_eq(last_row(0), "599:599");
}

/** A flush of a few keys removes them one by one after it has emptied the index. */
Test(list_counts, a_flush_leaves_the_count_at_zero) {
    OK(blitzdb_flush_keyspace(db));
    put(1, "a,b");
    OK(blitzdb_flush_keyspace(db));

    put(1, "0,z");
    put(2, NULL);

    cr_assert_str_eq(last_row(0), "002:002");
}

static void put_json(const char *key, const char *path, const char *json) {
    OK(blitzdb_json_set(db, key, strlen(key), path, json, strlen(json), NULL));
}

/** One document stops being a list through an edit, and another is deleted. */
Test(list_counts, removed_json_lists_cost_nothing) {
    const blitzdb_field field = {"tag", BLITZDB_FIELD_WORD, .source = "$.tag", .separator = ','};
    const blitzdb_index index = {
        sizeof index, "i", BLITZDB_TYPE_JSON, BLITZDB_INDEX_REPLACE, .fields = &field, .field_count = 1};
    char key[16], json[32];
    OK(blitzdb_index_create(db, &index, NULL));
    for (unsigned i = 0; i < KEYS; i++) {
        (void)sprintf(key, "j%03u", i);
        (void)sprintf(json, "{\"tag\":\"%03u\"}", i);
        put_json(key, NULL, json);
    }
    const char *const lists[] = {"\"0,z\"", "[\"0\",\"z\"]"};

    for (size_t i = 0; i < LENGTH(lists); i++) {
        put_json("j001", "$.tag", lists[i]);
        put_json("j002", "$.tag", lists[i]);
        put_json("j001", "$.tag", "\"0\"");
        cr_assert_str_eq(last_row(0), "j599:599");
        OK(blitzdb_del(db, "j002", 4));
        cr_assert_str_eq(last_row(KEYS / 4), "j599:599");
        put_json("j002", NULL, "{}");
    }
}
