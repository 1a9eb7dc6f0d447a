/* A new expiry for a large field of a hash neither copies nor logs its value. */
#include "collections/scope.h" /* before the fixture, whose `db` its parameters would shadow */
#include "pages/tree.h"

#include "db_fixture.h"

#define OK(call) cr_assert_eq(call, BLITZDB_OK)
#define T(text) text, strlen(text)

enum { LARGE = 600 * 1024 };

TestSuite(field_expiry, .init = fixture_open, .fini = fixture_close);

static uint64_t data_bytes(void) {
    return bzd_store_data_bytes(&db->core->store);
}

/** Returns the bytes that were logged since the last call, with the header of their group. */
static uint64_t newly_logged(void) {
    static uint64_t before;
    OK(blitzdb_sync(db));
    uint64_t bytes = blitzdb_log_position(db) - before;
    before += bytes;
    return bytes;
}

static void reopen(void) {
    blitzdb_options options = fixture_options();
    fixture_reopen(&options);
}

static blitzdb_status copy_key(blitzdb *handle, const char *from, const char *to, unsigned flags) {
    return blitzdb_copy(handle, &(blitzdb_key){T(from), 0}, &(blitzdb_key){T(to), 0}, flags);
}

static int keep_element(void *kept, const blitzdb_element *element) {
    *(blitzdb_element *)kept = *element;
    return 0;
}

static blitzdb_element field_of(const char *key) {
    blitzdb_element field;
    OK(blitzdb_collection_find(db, T(key), BLITZDB_TYPE_HASH, 1, &(blitzdb_element){.data = "f", .size = 1},
                               keep_element, &field));
    return field;
}

static void expire_field(const char *key, int64_t at_ms) {
    OK(blitzdb_hash_expire_at(db, T(key), 1, &(blitzdb_element){.data = "f", .size = 1}, at_ms, 0, NULL,
                              NULL));
}

Test(field_expiry, leaves_a_large_value_alone) {
    static const char value[LARGE];
    OK(blitzdb_hash_set(db, T("h"), T("f"), value, sizeof value));
    const void *address = field_of("h").value;
    (void)newly_logged();

    expire_field("h", MEM_ENV_START_MS + 5000);
    cr_assert_eq(field_of("h").value, address);
    OK(copy_key(db, "h", "c", 0));
    expire_field("c", 0);

    cr_assert_eq(field_of("c").value, address);
    cr_assert_leq(newly_logged(), 100);
    cr_assert_eq(blitzdb_format_used(db), BLITZDB_FORMAT_PARTIAL_WRITES);
    reopen();
    mem_env_advance_ms(disk, 5000);
    cr_assert_eq(exists_text(db, "h"), BLITZDB_NOT_FOUND);
    cr_assert_eq(field_of("c").value_size, LARGE);
}

static uint64_t expiring_hashes(void) {
    uint64_t ttl_ms, hashes;
    OK(blitzdb_expiry_stats(db, &ttl_ms, &hashes));
    return hashes;
}

/* A call on several fields edits a frozen view, as those of transactions, batches and indexed hashes do. */
Test(field_expiry, expiry_of_several_fields_copies_none) {
    static const char value[LARGE] = "start of the value";
    const blitzdb_element fields[] = {{.data = "f", .size = 1}, {.data = "g", .size = 1}};
    OK(blitzdb_hash_set(db, T("h"), T("f"), value, sizeof value));
    OK(blitzdb_hash_set(db, T("h"), T("g"), value, sizeof value));
    const void *address = field_of("h").value;

    for (int64_t at_ms = MEM_ENV_START_MS + 1; at_ms < MEM_ENV_START_MS + 4; at_ms++) {
        OK(blitzdb_hash_expire_at(db, T("h"), 2, fields, at_ms, 0, NULL, NULL));
        cr_assert_eq(field_of("h").expire_at_ms, at_ms);
    }
    cr_assert_eq(expiring_hashes(), 1);
    OK(blitzdb_hash_expire_at(db, T("h"), 2, fields, 0, 0, NULL, NULL));

    cr_assert_eq(field_of("h").value, address);
    cr_assert_eq(expiring_hashes(), 0);
    OK(blitzdb_del(db, T("h")));
    cr_assert_eq(data_bytes(), 0);
}

/* A compact hash that outgrows its form copies its fields, also those whose expiry is kept apart. */
Test(field_expiry, a_field_with_a_changed_expiry_survives_a_conversion) {
    static const char value[2000] = "start of the value";
    OK(blitzdb_set_compact_limit(db, BLITZDB_TYPE_HASH, 2, sizeof value));
    OK(blitzdb_hash_set(db, T("h"), T("f"), value, sizeof value));
    OK(copy_key(db, "h", "c", 0));
    expire_field("h", MEM_ENV_START_MS + 5000);

    for (char name = 'g'; name < 'k'; name++) {
        OK(copy_key(db, "h", "shares the page", BLITZDB_COPY_REPLACE));
        OK(blitzdb_hash_set(db, T("h"), &name, 1, T("v")));
    }

    cr_assert_arr_eq(field_of("h").value, value, sizeof value);
    cr_assert_eq(field_of("h").expire_at_ms, MEM_ENV_START_MS + 5000);
    cr_assert_eq(field_of("c").expire_at_ms, 0);
}

/* Compaction gives a value that is no longer shared its expiry back, so that it can move the value. */
Test(field_expiry, compaction_removes_the_alias) {
    static const char value[2000];
    struct bzd_draft draft = {.key = {"h", 1}};
    struct bzd_txn txn;
    struct bzd_value hash;
    OK(blitzdb_hash_set(db, T("h"), T("f"), value, sizeof value));
    const uint64_t before = data_bytes();
    OK(copy_key(db, "h", "c", 0));
    expire_field("h", MEM_ENV_START_MS + 5000);
    OK(blitzdb_del(db, T("c")));
    cr_assert_gt(data_bytes(), before);

    OK(bzd_txn_begin(&txn, db, &draft, 1, 0));
    bzd_draft_value(&draft, &hash);
    (void)bzd_tree_tidy(hash.trees, &(uint64_t){0});
    bzd_txn_abort(&txn);

    cr_assert_eq(data_bytes(), before);
    cr_assert_eq(field_of("h").expire_at_ms, MEM_ENV_START_MS + 5000);
}

Test(field_expiry, a_format_limit_logs_the_value) {
    static const char value[5000];
    OK(blitzdb_format_limit(db, BLITZDB_FORMAT_WHOLE_VALUES));
    OK(blitzdb_hash_set(db, T("h"), T("f"), value, sizeof value));

    expire_field("h", MEM_ENV_START_MS + 5000);

    cr_assert_eq(blitzdb_format_used(db), 2);
    reopen();
    cr_assert_eq(field_of("h").expire_at_ms, MEM_ENV_START_MS + 5000);
}
