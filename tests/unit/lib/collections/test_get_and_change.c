/* HGETDEL and HGETEX change a large hash in place, and still show each of their fields exactly once. */
#include "tree_fixture.h"

enum { LENGTH = 3000, HOUR_MS = 3600 * 1000 };

static bzd_ref root;

static void open_with_hash(void) {
    fixture_open();
    fill("k", HASH, 0, LENGTH, 0);
    OK(add(db, "k", HASH, "a=1 b=2 c=3", 0));
    root = value_of("k").trees->root;
}

TestSuite(get_and_change, .init = open_with_hash, .fini = fixture_close, .timeout = 300);

/** Works like note(), and adds a star to a field that has an expiry. */
static int note_expiry(void *user, const blitzdb_element *field) {
    (void)note(user, field);
    if (field != NULL && field->expire_at_ms != 0)
        (void)sprintf(seen + strlen(seen), "*");
    return 0;
}

static const char *get_and_expire(const char *fields, int64_t at_ms, unsigned flags) {
    seen[0] = '\0';
    OK(blitzdb_hash_get_and_expire(db, T("k"), parse(fields), parsed, at_ms, flags, note_expiry, NULL,
                                   &outcome));
    return seen;
}

static const char *get_and_del(const char *fields) {
    seen[0] = '\0';
    OK(blitzdb_hash_get_and_del(db, T("k"), parse(fields), parsed, note_expiry, NULL, &outcome));
    return seen;
}

static const char *get(const char *fields) {
    seen[0] = '\0';
    OK(blitzdb_collection_find(db, T("k"), HASH, parse(fields), parsed, note_expiry, NULL));
    return seen;
}

/** Copy-on-write would give the hash a new root. */
static bool is_in_place(void) {
    return value_of("k").trees->root == root;
}

Test(get_and_change, removes_in_place_and_shows_a_repeated_field_as_absent) {
    cr_assert_str_eq(get_and_del("b x a b"), "b=2 - a=1 -");

    cr_assert(is_in_place() && outcome.removed == 2);
    reopen();
    cr_assert_str_eq(get("a b c"), "- - c=3");
}

Test(get_and_change, shows_all_fields_if_none_exists) {
    cr_assert_str_eq(get_and_del("x y z"), "- - -");
}

Test(get_and_change, shows_each_removed_field_once_if_the_pages_are_shared) {
    const struct bzd_value copy = value_of("k");
    bzd_value_retain(&copy);

    cr_assert_str_eq(get_and_del("a b"), "a=1 b=2");

    cr_assert_eq(bzd_value_count(&copy), LENGTH + 3);
    bzd_value_release(&copy);
}

Test(get_and_change, sets_expiries_in_place) {
    cr_assert_str_eq(get_and_expire("a x b a", HOUR_MS, BLITZDB_EXPIRE_FROM_NOW), "a=1 - b=2 a=1*");

    cr_assert(is_in_place());
    reopen();
    cr_assert_str_eq(get("a b c"), "a=1* b=2* c=3");
}

/* A time in the past ends the attempt in place at the first field that exists. */
Test(get_and_change, shows_no_field_twice_after_a_failed_attempt) {
    cr_assert_str_eq(get_and_expire("x a b a", 1, 0), "- a=1 b=2 -");

    cr_assert_str_eq(get("a b c"), "- - c=3");
}

Test(get_and_change, shows_a_repeated_field_without_the_expiry_that_was_removed) {
    (void)get_and_expire("a b", HOUR_MS, BLITZDB_EXPIRE_FROM_NOW);

    cr_assert_str_eq(get_and_expire("a a b", 0, 0), "a=1* a=1 b=2*");

    cr_assert_str_eq(get("a b"), "a=1 b=2");
}

/* With one of these sizes, the expiry moves the field into a blob, and that edit is postponed. */
Test(get_and_change, shows_a_repeated_field_with_its_new_expiry_at_any_size) {
    static const char value[BZD_BLOB_MARK];
    for (size_t size = 230; size < sizeof value; size++) {
        OK(blitzdb_hash_set(db, T("k"), T("x"), value, size));

        cr_assert_str_eq(get_and_expire("x x", HOUR_MS, BLITZDB_EXPIRE_FROM_NOW), "x= x=*", "size %zu", size);
    }
}
