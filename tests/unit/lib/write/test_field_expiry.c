/* A new expiry for a large field of a hash neither copies nor logs its value. */
#include "write/core.h" /* before the fixture, whose `db` its parameters would shadow */

#include <stdio.h>

#include "db_fixture.h"

#define OK(call) cr_assert_eq(call, BLITZDB_OK)
#define T(text) text, strlen(text)

enum { LARGE = 600 * 1024 };

TestSuite(field_expiry, .init = fixture_open, .fini = fixture_close);

static uint64_t data_bytes(void) {
    return bzd_store_data_bytes(&db->core->store);
}

/** Returns the bytes that were logged since the last call, including the header of their WAL group. */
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

/*
 * A call on several fields edits a copy-on-write copy, as do calls in transactions, in batches and on indexed
 * hashes.
 */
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

/*
 * Nine of ten hashes are deleted, so that compaction moves the values of the others together with their
 * expiries.
 */
Test(field_expiry, survives_compaction) {
    enum { HASHES = 20000 };
    static char value[1000];
    char key[8];
    blitzdb_stats_info stats = BLITZDB_STATS_INFO_INIT;
    blitzdb_options options = fixture_options();
    OK(blitzdb_close(db));
    OK(blitzdb_open(NULL, &options, &db));
    for (int i = 0; i < HASHES; i++) {
        (void)snprintf(key, sizeof key, "%d", i);
        OK(blitzdb_hash_set(db, T(key), T("f"), memcpy(value, key, sizeof key), sizeof value));
        expire_field(key, MEM_ENV_START_MS + 1000000 + i);
    }
    OK(blitzdb_stats(db, &stats));
    const uint64_t before = stats.arena_bytes;
    for (int i = 0; i < HASHES; i++)
        if (i % 10 != 0)
            OK(blitzdb_del(db, key, (size_t)snprintf(key, sizeof key, "%d", i)));

    for (uint32_t next_ms = 0; next_ms == 0;)
        OK(blitzdb_pump(db, &next_ms));

    OK(blitzdb_stats(db, &stats));
    cr_assert_lt(stats.arena_bytes, before / 2);
    for (int i = 0; i < HASHES; i += 10) {
        (void)snprintf(key, sizeof key, "%d", i);
        const blitzdb_element field = field_of(key);
        cr_assert_str_eq(field.value, key);
        cr_assert(field.value_size == sizeof value && field.expire_at_ms == MEM_ENV_START_MS + 1000000 + i);
    }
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
