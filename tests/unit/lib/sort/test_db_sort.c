/* Tests of blitzdb_sort(). */
#include "../collections/collection_fixture.h"

static const blitzdb_key keys[] = {
    {"ids", 3, 0}, {"sorted", 6, 0}, {"w:2", 3, 0}, {"w:10", 4, 0}, {"w:1", 3, 0}};

static void open_with_ids(void) {
    fixture_open();
    OK(add(db, "ids", LIST, "2 10 1", 0));
    OK(set_text(db, "w:2", "-inf"));
    OK(set_text(db, "w:1", "1e1"));
    OK(add(db, "user:10", HASH, "name=Ada", 0));
    OK(add(db, "user:2", HASH, "name=Bo", 0));
}

TestSuite(sort, .init = open_with_ids, .fini = fixture_close);

static blitzdb_status sort(blitzdb *handle, const char *key, blitzdb_sort_options options) {
    options.struct_size = sizeof options;
    options.by_size = options.by != NULL ? strlen(options.by) : 0;
    seen[0] = '\0';
    return blitzdb_sort(handle, T(key), &options, note, NULL, &outcome);
}

static const char *sorted(const char *key, blitzdb_sort_options options) {
    OK(sort(db, key, options));
    return seen;
}

#define WITH(...) ((blitzdb_sort_options){__VA_ARGS__})

Test(sort, orders_numbers_and_bytes) {
    cr_assert_str_eq(sorted("ids", WITH(0)), "1 2 10");
    cr_assert_str_eq(sorted("ids", WITH(.flags = BLITZDB_SORT_ALPHA | BLITZDB_SORT_DESCENDING)), "2 10 1");
    cr_assert_str_eq(sorted("ids", WITH(.offset = 1, .limit = 1)), "2");
    cr_assert_str_eq(sorted("ids", WITH(.offset = UINT64_MAX)), "");
    cr_assert_str_eq(sorted("absent", WITH(0)), "");
    OK(blitzdb_sort(db, T("ids"), NULL, NULL, NULL, &outcome));
    cr_assert_eq(outcome.length, 3);
}

Test(sort, a_limit_selects_the_same_elements_as_a_full_sort) {
    enum { COUNT = 211 };
    char text[32];
    for (int i = 0; i < COUNT; i++) {
        snprintf(text, sizeof text, "%d", i * 89 % COUNT / 2);
        OK(add(db, "pairs", LIST, text, 0));
    }
    for (unsigned first = 0; first + 3 <= COUNT; first++) {
        snprintf(text, sizeof text, "%u %u %u", first / 2, (first + 1) / 2, (first + 2) / 2);
        cr_assert_str_eq(sorted("pairs", WITH(.offset = first, .limit = 3)), text);
    }
}

Test(sort, follows_patterns) {
    cr_assert_str_eq(sorted("ids", WITH(.by = "w:*")), "2 10 1");
    cr_assert_str_eq(sorted("ids", WITH(.by = "user:*->name", .flags = BLITZDB_SORT_ALPHA)), "1 10 2");
    cr_assert_str_eq(sorted("ids", WITH(.get = parsed, .get_count = (parse("# user"), 2))), "1 - 2 - 10 -");
    const blitzdb_element name = {.data = "user:*->name", .size = 12};
    cr_assert_str_eq(sorted("ids", WITH(.get = &name, .get_count = 1)), "- Bo Ada");
}

Test(sort, keeps_the_order_of_the_collection) {
    OK(add(db, "set", SET, "2 10 1", 0));

    cr_assert_str_eq(sorted("ids", WITH(.by = "nosort", .flags = BLITZDB_SORT_DESCENDING, .limit = 2)),
                     "1 10");
    cr_assert_str_eq(sorted("set", WITH(.flags = BLITZDB_SORT_NOSORT)), "2 10 1");
    cr_assert_str_eq(sorted("set", WITH(.flags = BLITZDB_SORT_NOSORT, .offset = 1, .limit = 1)), "10");
    cr_assert_str_eq(
        sorted("set", WITH(.flags = BLITZDB_SORT_NOSORT, .intset_length_max = 3, .offset = 1, .limit = 1)),
        "2");
    cr_assert_str_eq(sorted("set", WITH(.flags = BLITZDB_SORT_NOSORT, .intset_length_max = 3)), "1 2 10");
    cr_assert_str_eq(sorted("set", WITH(.flags = BLITZDB_SORT_NOSORT | BLITZDB_SORT_REPEATABLE)), "1 10 2");
}

static void note_key(void *reads, const void *key, size_t key_size, int exists) {
    sprintf((char *)reads + strlen(reads), "%.*s=%d ", (int)key_size, (const char *)key, exists);
}

Test(sort, reports_the_keys_that_it_reads) {
    const blitzdb_sort_options options = {sizeof options, .by = "w:*->f", .by_size = 6, .key_read = note_key};
    char reads[64] = "";

    OK(blitzdb_sort(db, T("ids"), &options, NULL, reads, NULL));

    cr_assert_str_eq(reads, "w:2=1 w:10=0 w:1=1 ");
}

Test(sort, changes_nothing_if_it_fails) {
    static const char *const bad_weights[] = {"x", "nan", "1e999", "1 "};
    OK(set_text(db, "sorted", "old"));

    for (size_t i = 0; i < 4; i++) {
        OK(set_text(db, "w:10", bad_weights[i]));
        cr_assert_eq(sort(db, "ids", WITH(.by = "w:*", .target = &keys[1])), BLITZDB_NOT_A_NUMBER);
    }
    cr_assert_eq(sort(db, "user:2", WITH(.target = &keys[1])), BLITZDB_WRONG_TYPE);
    cr_assert_eq(sort(db, "w:2", WITH(0)), BLITZDB_WRONG_TYPE);
    cr_assert_eq(sort(db, "ids", WITH(.get_count = 1)), BLITZDB_INVALID);
    cr_assert_eq(sort(db, "ids", WITH(.flags = 16)), BLITZDB_INVALID);
    cr_assert_str_eq(get_text(db, "sorted"), "old");
}

Test(sort, stores_a_large_result) {
    fill("many", SET, 0, 5000, 0);

    OK(sort(db, "many", WITH(.by = "w:*", .flags = BLITZDB_SORT_DESCENDING, .target = &keys[1])));
    reopen();

    cr_assert(outcome.length == 5000 && length(db, "sorted") == 5000);
    cr_assert_str_eq(part(db, "sorted", (blitzdb_range){.limit = 2}), "00004999 00004998");
}

/* A pattern can read the keys that the transaction has named, and sees what was staged. */
Test(sort, works_in_a_transaction) {
    blitzdb_txn *txn;
    blitzdb *inside;
    OK(blitzdb_txn_begin(db, keys, 5, &txn));
    OK(blitzdb_txn_handle(txn, 0, &inside));
    OK(blitzdb_txn_set(txn, 3, T("11"), 0));

    cr_assert_eq(sort(inside, "ids", WITH(.by = "other:*")), BLITZDB_INVALID);
    cr_assert_not_null(blitzdb_handle_error(inside));
    OK(sort(inside, "ids", WITH(.by = "w:*", .target = &keys[1])));
    OK(blitzdb_txn_commit(txn, 0));

    cr_assert_str_eq(all(db, "sorted"), "2 1 10");
}

Test(sort, works_in_a_batch) {
    blitzdb_batch *batch;
    blitzdb *inside, *other;
    OK(blitzdb_keyspace(db, 1, &other));
    OK(blitzdb_batch_create(db, &batch));
    OK(blitzdb_batch_handle(batch, &inside));

    cr_assert_eq(sort(inside, "ids", WITH(.by = "w:*", .target = &keys[1])), BLITZDB_INVALID);
    cr_assert_not_null(strstr(blitzdb_handle_error(inside), "pattern"));
    OK(add(inside, "ids", LIST, "3", 0));
    OK(sort(inside, "ids", WITH(.target = &(blitzdb_key){"sorted", 6, 1})));
    OK(blitzdb_batch_commit(batch, 0, NULL));
    blitzdb_batch_destroy(batch);

    cr_assert_str_eq(all(other, "sorted"), "1 2 3 10");
}
