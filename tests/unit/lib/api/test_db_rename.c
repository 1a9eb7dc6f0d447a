/* Renaming a key, and moving it to another keyspace. */
#include "db_fixture.h"

#define OK(call) cr_assert_eq(call, BLITZDB_OK)
#define T(text) text, strlen(text)

TestSuite(rename, .init = fixture_open, .fini = fixture_close);

Test(rename, replaces_the_target_and_keeps_the_expiry) {
    int64_t ttl_ms;
    OK(set_text(db, "a", "one"));
    OK(blitzdb_expire(db, T("a"), 5000));
    OK(blitzdb_hash_set(db, T("b"), T("f"), T("v")));

    OK(blitzdb_rename(db, T("a"), T("b")));
    OK(blitzdb_rename(db, T("b"), T("b")));

    cr_assert_eq(blitzdb_rename(db, T("a"), T("b")), BLITZDB_NOT_FOUND);
    cr_assert_str_eq(get_text(db, "b"), "one");
    OK(blitzdb_ttl(db, T("b"), &ttl_ms));
    cr_assert_eq(ttl_ms, 5000);
}

Test(rename, can_refuse_to_overwrite) {
    OK(set_text(db, "a", "one"));
    OK(set_text(db, "b", "two"));

    cr_assert_eq(blitzdb_rename_if_absent(db, T("a"), T("b")), BLITZDB_CONDITION_FAILED);
    cr_assert_eq(blitzdb_rename_if_absent(db, T("a"), T("a")), BLITZDB_CONDITION_FAILED);
    OK(blitzdb_rename_if_absent(db, T("a"), T("c")));

    cr_assert_str_eq(get_text(db, "b"), "two");
    cr_assert_str_eq(get_text(db, "c"), "one");
}

Test(rename, works_in_the_keyspace_of_the_handle) {
    blitzdb *other;
    OK(blitzdb_keyspace(db, 3, &other));
    OK(set_text(db, "a", "one"));

    OK(blitzdb_move(db, T("a"), 3));
    cr_assert_eq(blitzdb_move(db, T("a"), 3), BLITZDB_NOT_FOUND);
    OK(set_text(db, "a", "two"));
    cr_assert_eq(blitzdb_move(other, T("a"), 0), BLITZDB_CONDITION_FAILED);
    OK(blitzdb_rename(other, T("a"), T("b")));

    cr_assert_str_eq(get_text(db, "a"), "two");
    cr_assert_str_eq(get_text(other, "b"), "one");
}

Test(rename, bad_input_changes_nothing) {
    OK(set_text(db, "a", "one"));

    cr_assert_eq(blitzdb_rename(NULL, T("a"), T("b")), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_rename(db, T("a"), NULL, 1), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_rename(db, T("a"), "b", BLITZDB_SIZE_MAX + 1), BLITZDB_TOO_LARGE);
    cr_assert_eq(blitzdb_move(NULL, T("a"), 1), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_move(db, T("a"), 100000), BLITZDB_INVALID);

    cr_assert_str_eq(get_text(db, "a"), "one");
}
