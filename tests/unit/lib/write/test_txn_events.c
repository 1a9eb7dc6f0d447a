/* A write that removes expired data before maintenance does counts and reports it exactly once. */
#include "db_fixture.h"

#define T(text) (text), strlen(text)
#define OK(call) cr_assert_eq((call), BLITZDB_OK)

/* One letter for each event: new, expired, evicted, fields expired, emptied. */
static char events[64];

static void note(void *user, unsigned keyspace, const void *key, size_t key_size, unsigned event) {
    (void)user, (void)keyspace, (void)key, (void)key_size;
    events[strlen(events)] = " NXVFE"[event];
}

TestSuite(txn_events, .init = fixture_open, .fini = fixture_close);

static void expect_counts(uint64_t keys, uint64_t fields) {
    blitzdb_stats_info stats = BLITZDB_STATS_INFO_INIT;
    OK(blitzdb_stats(db, &stats));
    cr_assert_eq(stats.expired, keys);
    cr_assert_eq(stats.expired_fields, fields);
}

/** Checks the counts, and that maintenance finds nothing more to count. */
static void expect_final_counts(uint64_t keys, uint64_t fields) {
    expect_counts(keys, fields);
    OK(blitzdb_pump(db, NULL));
    expect_counts(keys, fields);
}

static void make_expired_key(void) {
    OK(blitzdb_set(db, T("key"), T("1")));
    OK(blitzdb_expire(db, T("key"), 100));
    mem_env_advance_ms(disk, 101);
}

/** Makes a hash with the expired fields "a" and "b", and with the field "live" if asked. */
static void make_expired_fields(bool has_live_field) {
    const blitzdb_element fields[] = {
        {T("a"), T("1"), 0, 0}, {T("b"), T("1"), 0, 0}, {T("live"), T("1"), 0, 0}};
    OK(blitzdb_collection_add(db, T("key"), BLITZDB_TYPE_HASH, 2u + has_live_field, fields, 0, NULL));
    OK(blitzdb_hash_expire_at(db, T("key"), 2, fields, 100, BLITZDB_EXPIRE_FROM_NOW, NULL, NULL));
    mem_env_advance_ms(disk, 101);
    OK(blitzdb_watch_keys(db, note, NULL));
}

/* Every kind of write counts the key that it replaces, also when nobody watches keys. */
Test(txn_events, replaced_keys) {
    make_expired_key();
    OK(blitzdb_set(db, T("key"), T("2")));
    expect_final_counts(1, 0);

    make_expired_key();
    OK(blitzdb_increment(db, T("key"), 1, NULL));
    expect_final_counts(2, 0);

    make_expired_key();
    OK(blitzdb_hash_set(db, T("key"), T("field"), T("1")));
    expect_final_counts(3, 0);
}

/* A key whose time has not come is not counted. */
Test(txn_events, replaced_live_key) {
    OK(blitzdb_set(db, T("key"), T("1")));
    OK(blitzdb_expire(db, T("key"), 100));

    OK(blitzdb_set(db, T("key"), T("2")));

    expect_final_counts(0, 0);
}

/* A deletion finds nothing, and leaves the key to maintenance. */
Test(txn_events, deleted_key) {
    make_expired_key();
    OK(blitzdb_watch_keys(db, note, NULL));

    cr_assert_eq(blitzdb_del(db, T("key")), BLITZDB_NOT_FOUND);
    OK(blitzdb_pump(db, NULL));

    expect_final_counts(1, 0);
    cr_assert_str_eq(events, "X");
}

/* An optimistic transaction counts at its commit, because a rollback brings the expired key back. */
Test(txn_events, optimistic_section) {
    const blitzdb_section_options options = BLITZDB_SECTION_OPTIONS_INIT;
    make_expired_key();
    for (unsigned commits = 0; commits < 2; commits++) {
        blitzdb_section *section;
        blitzdb *inside;
        OK(blitzdb_section_begin_optimistic(db, &options, &section));
        OK(blitzdb_section_handle(section, 0, &inside));
        OK(blitzdb_section_add_keys(section, &(blitzdb_key){T("key"), 0}, 1));
        OK(blitzdb_set(inside, T("key"), T("2")));
        OK(commits ? blitzdb_section_end(section, 0) : blitzdb_section_rollback(section));
        expect_counts(commits, 0);
    }
    expect_final_counts(1, 0);
}

/* Both ways to write over an expired field count it. */
Test(txn_events, overwritten_fields) {
    make_expired_fields(true);

    OK(blitzdb_hash_set(db, T("key"), T("a"), T("2")));
    OK(blitzdb_hash_increment(db, T("key"), T("b"), 1, NULL));

    expect_final_counts(0, 2);
    cr_assert_str_eq(events, "FF");
}

/* The expired fields are removed with the last live one. */
Test(txn_events, last_live_field) {
    make_expired_fields(true);

    OK(blitzdb_hash_del(db, T("key"), T("live")));

    expect_final_counts(0, 2);
    cr_assert_str_eq(events, "F");
}

/* A hash whose fields have all expired is removed before the new key is created. */
Test(txn_events, replaced_hash) {
    make_expired_fields(false);

    OK(blitzdb_set(db, T("key"), T("2")));

    expect_final_counts(0, 2);
    cr_assert_str_eq(events, "FEN");
}
