/* Calls that do in one step what would otherwise need a transaction or a loop. */
#include "collection_fixture.h"

TestSuite(compound, .init = fixture_open, .fini = fixture_close);

static const blitzdb_key keys[] = {{"a", 1, 0}, {"b", 1, 0}, {"a", 1, 0}, {"c", 1, 0}};

Test(compound, del_many_reports_each_key) {
    uint8_t deleted[4];
    uint64_t count;
    OK(set_text(db, "a", "1"));
    OK(add(db, "c", SET, "m", 0));

    cr_assert_eq(blitzdb_del_many(db, 2, (blitzdb_key[]){keys[0], {NULL, 1, 0}}, NULL, NULL),
                 BLITZDB_INVALID);
    OK(blitzdb_del_many(db, 4, keys, deleted, &count));
    reopen();

    cr_assert_arr_eq(deleted, "\1\0\0\1", 4);
    cr_assert(count == 2 && count_keys(db) == 0);
}

Test(compound, set_many_has_one_condition_and_one_expiry) {
    blitzdb_set_options options = {sizeof options, BLITZDB_IF_ABSENT, .ttl_ms = 5000};
    int64_t ttl_ms;
    (void)parse("1 2 3 4");

    OK(blitzdb_set_many(db, 3, keys, parsed, &options));
    cr_assert_eq(blitzdb_set_many(db, 2, keys + 2, parsed, &options), BLITZDB_CONDITION_FAILED);
    options.condition = BLITZDB_IF_PRESENT;
    cr_assert_eq(blitzdb_set_many(db, 4, keys, parsed, &options), BLITZDB_CONDITION_FAILED);
    options.condition = BLITZDB_IF_EQUAL;
    cr_assert_eq(blitzdb_set_many(db, 1, keys, parsed, &options), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_set_many(db, 0, keys, parsed, NULL), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_set_many(db, 2, (blitzdb_key[]){keys[3], {"d", 1, 16}}, parsed, NULL),
                 BLITZDB_INVALID);
    reopen();

    OK(blitzdb_ttl(db, T("b"), &ttl_ms));
    cr_assert(ttl_ms == 5000 && count_keys(db) == 2);
    cr_assert_str_eq(get_text(db, "a"), "3");
}

Test(compound, set_many_in_a_batch_keeps_its_keys_and_values) {
    blitzdb_batch *batch;
    blitzdb *later;
    char value[] = "2";
    OK(blitzdb_batch_create(db, &batch));
    OK(blitzdb_batch_handle(batch, &later));

    OK(blitzdb_set_many(later, 2, keys, (blitzdb_element[]){{0}, {.data = value, .size = 1}}, NULL));
    value[0] = '?';
    OK(blitzdb_batch_commit(batch, 0, NULL));
    blitzdb_batch_destroy(batch);

    cr_assert_str_eq(get_text(db, "a"), "");
    cr_assert_str_eq(get_text(db, "b"), "2");
}

static int has_size(void *size, const blitzdb_view_entry *entry) {
    return entry->value_size == *(size_t *)size;
}

Test(compound, a_predicate_decides_on_a_set_and_a_deletion) {
    size_t none = 0, three = 3;
    const blitzdb_set_options if_absent = {sizeof if_absent, .condition = BLITZDB_IF_ABSENT};
    OK(add(db, "c", SET, "m", 0));

    cr_assert_eq(blitzdb_del_when(db, T("a"), has_size, &none), BLITZDB_NOT_FOUND);
    OK(blitzdb_set_when(db, T("a"), T("one"), NULL, has_size, &none));
    cr_assert_eq(blitzdb_set_when(db, T("a"), T("two"), NULL, has_size, &none), BLITZDB_CONDITION_FAILED);
    cr_assert_eq(blitzdb_set_when(db, T("a"), T("two"), &if_absent, has_size, &three), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_set_when(db, T("c"), T("two"), NULL, has_size, NULL), BLITZDB_WRONG_TYPE);
    cr_assert_eq(blitzdb_del_when(db, T("c"), has_size, NULL), BLITZDB_WRONG_TYPE);
    cr_assert_eq(blitzdb_del_when(db, T("a"), NULL, NULL), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_del_when(db, T("a"), has_size, &none), BLITZDB_CONDITION_FAILED);
    cr_assert_str_eq(get_text(db, "a"), "one");
    OK(blitzdb_del_when(db, T("a"), has_size, &three));
    cr_assert_eq(count_keys(db), 1);
}

static int note_index(void *stops, uint64_t index) {
    sprintf(seen + strlen(seen), "%u ", (unsigned)index);
    return stops != NULL;
}

static const char *positions(int64_t rank, uint64_t scan_max, void *stops) {
    seen[0] = '\0';
    OK(blitzdb_list_find(db, T("a"), T("x"), rank, scan_max, note_index, stops));
    return seen;
}

Test(compound, list_find_counts_from_either_end) {
    cr_assert_str_eq(positions(1, 0, NULL), "");
    OK(add(db, "a", LIST, "x y x xx x", 0));

    cr_assert_str_eq(positions(1, 0, NULL), "0 2 4 ");
    cr_assert_str_eq(positions(-2, 0, NULL), "2 0 ");
    cr_assert_str_eq(positions(2, 4, NULL), "2 ");
    cr_assert_str_eq(positions(-1, 0, seen), "4 ");
    cr_assert_str_eq(positions(INT64_MIN, 0, NULL), "");
    cr_assert_eq(blitzdb_list_find(db, T("a"), T("x"), 0, 0, note_index, NULL), BLITZDB_INVALID);
}

Test(compound, store_range_replaces_the_target) {
    const blitzdb_range best = {sizeof best, .flags = BLITZDB_RANGE_REVERSE, .limit = 2};
    OK(add(db, "a", SORTED, "x:1 y:2 z:3", 0));
    OK(set_text(db, "b", "old"));

    OK(blitzdb_sorted_set_store_range(db, &keys[0], &keys[1], &best, &outcome));

    cr_assert(outcome.length == 2 && outcome.removed == 1);
    cr_assert_str_eq(all(db, "b"), "y:2 z:3");
}

static blitzdb_status set_fields(blitzdb *handle, const char *text, unsigned flags, int64_t ttl_ms) {
    return blitzdb_hash_set_and_expire(handle, T("a"), parse(text), parsed, flags, ttl_ms,
                                       ttl_ms != 0 ? BLITZDB_EXPIRE_FROM_NOW : 0, &outcome);
}

static int note_expiry(void *expire_at_ms, const blitzdb_element *field) {
    *(int64_t *)expire_at_ms = field->expire_at_ms;
    return 0;
}

static int64_t expiry_of(const char *field) {
    int64_t expire_at_ms = -1;
    OK(blitzdb_collection_find(db, T("a"), HASH, parse(field), parsed, note_expiry, &expire_at_ms));
    return expire_at_ms;
}

Test(compound, hash_set_and_expire_sets_all_fields_or_none) {
    OK(set_fields(db, "f=1 g=2", BLITZDB_ONLY_NEW, 5000));

    cr_assert_eq(set_fields(db, "h=3 f=3", BLITZDB_ONLY_NEW, 0), BLITZDB_CONDITION_FAILED);
    cr_assert_eq(set_fields(db, "f=3 h=3", BLITZDB_ONLY_EXISTING, 0), BLITZDB_CONDITION_FAILED);
    cr_assert_eq(set_fields(db, "f=3", 0, INT64_MAX), BLITZDB_OUT_OF_RANGE);
    cr_assert_eq(set_fields(db, "f=3", BLITZDB_KEEP_EXPIRY, 1), BLITZDB_INVALID);
    cr_assert_str_eq(all(db, "a"), "f=1 g=2");
    OK(set_fields(db, "f=4", BLITZDB_KEEP_EXPIRY, 0));
    OK(set_fields(db, "g=5", 0, 0));
    reopen();
    cr_assert(expiry_of("f") == MEM_ENV_START_MS + 5000 && expiry_of("g") == 0);
    OK(set_fields(db, "f=6 h=6", 0, -1));
    cr_assert_str_eq(all(db, "a"), "g=5");
}

Test(compound, hash_gets_change_what_they_return) {
    OK(add(db, "a", HASH, "f=1 g=2", 0));

    OK(blitzdb_hash_get_and_expire(db, T("a"), parse("f h"), parsed, 5000, BLITZDB_EXPIRE_FROM_NOW, note,
                                   NULL, NULL));
    OK(blitzdb_hash_get_and_del(db, T("a"), parse("g g"), parsed, note, NULL, &outcome));

    cr_assert_str_eq(seen, "f=1 - g=2 -");
    cr_assert(outcome.removed == 1 && outcome.length == 1);
    cr_assert_eq(expiry_of("f"), MEM_ENV_START_MS + 5000);
}

Test(compound, stream_set_ids_keeps_counters) {
    blitzdb_stream_info info = {.added = 7, .last_id = {9, 0}, .max_removed_id = {5, 0}};
    OK(blitzdb_stream_set_ids(db, T("a"), &info, 0));

    info = (blitzdb_stream_info){.added = UINT64_MAX, .last_id = {4, 0}};
    cr_assert_eq(blitzdb_stream_set_ids(db, T("a"), &info, BLITZDB_STREAM_KEEP_COUNTERS),
                 BLITZDB_CONDITION_FAILED);
    info.last_id.ms = 6;
    OK(blitzdb_stream_set_ids(db, T("a"), &info, BLITZDB_STREAM_KEEP_COUNTERS));

    OK(blitzdb_stream_describe(db, T("a"), &info));
    cr_assert(info.added == 7 && info.last_id.ms == 6 && info.max_removed_id.ms == 5);
}

/** Makes each write through a handle. The bytes of the range are overwritten afterwards. */
static void write_through(blitzdb *handle) {
    char min[] = "y";
    const blitzdb_range range = {sizeof range, BLITZDB_RANGE_BYTES, .min = min, .min_size = 1};
    OK(add(handle, "b", SORTED, "x y z", 0));
    OK(blitzdb_sorted_set_store_range(handle, &keys[1], &keys[3], &range, NULL));
    OK(blitzdb_del_many(handle, 2, keys, NULL, NULL));
    OK(set_fields(handle, "f=1 g=2", BLITZDB_ONLY_NEW, 5000));
    OK(blitzdb_hash_get_and_del(handle, T("a"), parse("f"), parsed, note, NULL, NULL));
    min[0] = 'a';
}

static void expect_writes(void) {
    cr_assert_str_eq(all(db, "a"), "g=2");
    cr_assert_str_eq(all(db, "c"), "y z");
    cr_assert_eq(count_keys(db), 2);
}

Test(compound, work_in_a_transaction) {
    blitzdb_txn *txn;
    blitzdb *inside;
    OK(blitzdb_txn_begin(db, keys, 4, &txn));
    OK(blitzdb_txn_handle(txn, 0, &inside));

    write_through(inside);
    OK(blitzdb_txn_commit(txn, 0));

    expect_writes();
}

Test(compound, work_in_a_batch) {
    blitzdb_batch *batch;
    blitzdb *inside;
    OK(blitzdb_batch_create(db, &batch));
    OK(blitzdb_batch_handle(batch, &inside));

    write_through(inside);
    OK(blitzdb_batch_commit(batch, 0, NULL));
    blitzdb_batch_destroy(batch);

    expect_writes();
}
