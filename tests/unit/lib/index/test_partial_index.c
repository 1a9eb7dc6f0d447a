/** Indexes that leave out some of the keys that they cover, and the indexing of empty tags. */
#include "query_rows.h"

TestSuite(partial, .init = fixture_open, .fini = fixture_close);

static blitzdb_field fields[] = {
    {.name = "n", .kind = BLITZDB_FIELD_NUMBER},
    {.name = "t", .kind = BLITZDB_FIELD_WORD, .separator = ',', .source = "tag"}};
static blitzdb_index declared = {sizeof declared, "i", BLITZDB_TYPE_HASH, .fields = fields, .field_count = 2};

static void put(const char *key, const char *field, const char *value) {
    OK(blitzdb_hash_set(db, key, strlen(key), field, strlen(field), value, strlen(value)));
}

static void reopen(void) {
    const blitzdb_options options = fixture_options();
    fixture_reopen(&options);
}

/** An existing key enters the index with all of its fields when any field changes. */
Test(partial, skips_existing_keys_until_they_change) {
    put("a", "n", "1");
    put("b", "n", "1");
    put("c", "n", "1");
    declared.flags = BLITZDB_INDEX_SKIP_EXISTING;
    OK(blitzdb_index_create(db, &declared, NULL));
    cr_assert_str_eq(all_keys(db), "");

    put("a", "other", "x");
    put("d", "n", "1");
    OK(del_text(db, "c"));
    OK(blitzdb_expire(db, "b", 1, 1000000));

    cr_assert_str_eq(keys_where(between("n", 1, 1)), "a d");
    cr_assert_str_eq(all_keys(db), "a d");
    reopen();
    cr_assert_str_eq(all_keys(db), "a b d");
}

static int deliver(void *replica, const void *bytes, size_t size) {
    return blitzdb_changes_apply(replica, bytes, size) != BLITZDB_OK;
}

static blitzdb *open_replica(uint64_t *position_out) {
    blitzdb_options options = fixture_options();
    blitzdb *replica;
    options.flags |= BLITZDB_OPEN_REPLICA;
    OK(blitzdb_open(NULL, &options, &replica));
    OK(blitzdb_changes_snapshot(db, deliver, replica, position_out));
    return replica;
}

/** A replica that sees the creation skips the same keys. One that starts from a snapshot misses no key. */
Test(partial, a_replica_skips_the_same_keys) {
    uint64_t position;
    put("a", "n", "1");
    blitzdb *early = open_replica(&position);
    declared.flags = BLITZDB_INDEX_SKIP_EXISTING;
    OK(blitzdb_index_create(db, &declared, NULL));
    put("b", "n", "1");

    OK(blitzdb_sync(db));
    OK(blitzdb_changes_read(db, &position, 0, deliver, early));
    blitzdb *late = open_replica(&position);

    cr_assert_str_eq(all_keys(early), "b");
    cr_assert_str_eq(all_keys(late), "a b");
    OK(blitzdb_close(early));
    OK(blitzdb_close(late));
}

/** With INDEX_EMPTY, every empty or blank part of a list is the empty tag. */
Test(partial, finds_empty_tags) {
    const char *lists[] = {"", " ", "x,", ",x", "x, ,y", " x , y "};
    for (size_t i = 0; i < LENGTH(lists); i++)
        put((const char[]){(char)('a' + i), 0}, "tag", lists[i]);
    put("z", "n", "1");
    OK(blitzdb_index_create(db, &declared, NULL));
    cr_assert_str_eq(keys_with("t", ""), "");
    cr_assert_str_eq(tags_of("t"), ":x :y");

    declared.flags = BLITZDB_INDEX_REPLACE;
    for (uint32_t unsorted = 0; unsorted <= BLITZDB_FIELD_UNSORTED; unsorted += BLITZDB_FIELD_UNSORTED) {
        fields[1].flags = BLITZDB_FIELD_INDEX_EMPTY | unsorted;
        OK(blitzdb_index_create(db, &declared, NULL));
        cr_assert_str_eq(keys_with("t", ""), "a b c d e");
        cr_assert_str_eq(keys_with("t", "y"), "e f");
        cr_assert_str_eq(tags_of("t"), ": :x :y");
    }
}
