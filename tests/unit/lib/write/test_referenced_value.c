/* Tests that the WAL writes a large string from the database's memory, and keeps it unchanged until then. */
#include <errno.h>

#include "log/log_append.h"
#include "write/spot.h"

#include "db_fixture.h"

#define OK(call) cr_assert_eq((call), BLITZDB_OK)

enum { SIZE = 200000, TTL_MS = 1000000 };

static blitzdb_options options;

static void open_database(void) {
    disk = mem_env_create(1);
    options = fixture_options();
    db = fixture_open_with(&options);
}

TestSuite(referenced_value, .init = open_database, .fini = fixture_close);

/** Returns the bytes of the value with this number. They are valid until the next call. */
static const char *value_of(unsigned number) {
    static char value[SIZE];
    for (size_t i = 0; i < SIZE; i++)
        value[i] = (char)(number + i % 251);
    return value;
}

static blitzdb_status set(const char *key, unsigned number, int64_t ttl_ms) {
    const blitzdb_set_options with_ttl = {.struct_size = sizeof with_ttl, .ttl_ms = ttl_ms};
    return ttl_ms != 0 ? blitzdb_set_with(db, key, strlen(key), value_of(number), SIZE, &with_ttl)
                       : blitzdb_set(db, key, strlen(key), value_of(number), SIZE);
}

static bool has_value(blitzdb *handle, const char *key, unsigned number) {
    static char found[SIZE];
    size_t size = 0;
    return blitzdb_get(handle, key, strlen(key), found, SIZE, &size) == BLITZDB_OK && size == SIZE &&
           memcmp(found, value_of(number), SIZE) == 0;
}

/** Returns the number of references to the string of a key. */
static unsigned owners_of(const char *key) {
    const struct bzd_slice name = {key, strlen(key)};
    struct bzd_spot spot;
    const uint8_t *block;
    bzd_spot_lock_outside(db, name, bzd_rwlock_write_acquire, bzd_rwlock_write_release, &spot);
    cr_assert_neq(bzd_table_find_entry(bzd_spot_table(&spot), spot.hash, name, &block), 0);
    bzd_rwlock_write_release(&spot.shard->lock);
    return bzd_entry_blob(block)->head.owners;
}

/** While another thread seems to be writing the WAL, all records stay in the group that is being collected.
 */
static void delay_writes(bool delays) {
    db->core->log.writing = delays;
}

Test(referenced_value, is_not_copied_and_survives_a_restart) {
    int64_t ttl_ms;
    OK(set("plain", 1, 0));
    OK(set("expiring", 2, TTL_MS));
    cr_assert_lt(bzd_log_buffer_bytes(&db->core->log), SIZE);
    cr_assert_eq(owners_of("plain") + owners_of("expiring"), 2);

    fixture_reopen(&options);

    cr_assert(has_value(db, "plain", 1) && has_value(db, "expiring", 2));
    OK(blitzdb_ttl(db, "expiring", 8, &ttl_ms));
    cr_assert_eq(ttl_ms, TTL_MS);
}

Test(referenced_value, keeps_its_place_among_other_records) {
    const uint64_t start = bzd_log_position(&db->core->log);
    delay_writes(true);
    OK(set_text(db, "first", "replaced"));
    OK(set("first", 1, TTL_MS));
    OK(set("second", 2, 0));
    OK(set_text(db, "last", "small"));
    cr_assert_eq(owners_of("first"), 2);
    cr_assert_eq(owners_of("second"), 1, "the second value of a WAL group is copied");
    cr_assert_eq(bzd_log_group_start(&db->core->log), start);
    delay_writes(false);

    fixture_reopen(&options);

    cr_assert(has_value(db, "first", 1) && has_value(db, "second", 2));
    cr_assert_str_eq(get_text(db, "last"), "small");
}

Test(referenced_value, is_not_changed_by_later_writes) {
    for (int change = 0; change < 3; change++) {
        OK(blitzdb_sync(db));
        delay_writes(true);
        OK(set("key", 1, TTL_MS));
        OK(blitzdb_persist(db, "key", 3));
        const struct bzd_string_blob *blob = db->core->log.collecting_reference.blob;
        OK(change == 0   ? blitzdb_set_range(db, "key", 3, 100, "patch", 5, NULL)
           : change == 1 ? set("key", 2, 0)
                         : del_text(db, "key"));
        OK(set("other", 3, TTL_MS)); /* This would reuse the memory of a freed value. */
        cr_assert_arr_eq(blob->bytes, value_of(1), SIZE, "change %d", change);
        delay_writes(false);
    }
}

Test(referenced_value, an_overwrite_in_place_is_logged_as_a_copy) {
    OK(set("key", 1, 0));
    delay_writes(true);
    OK(set("key", 2, 0));
    cr_assert_eq(owners_of("key"), 1);
    delay_writes(false);
    fixture_reopen(&options);
    cr_assert(has_value(db, "key", 2));
}

Test(referenced_value, a_memory_limit_keeps_the_string_changeable_in_place) {
    OK(blitzdb_set_memory_limit(db, 64 << 20, BLITZDB_EVICTION_NONE));
    delay_writes(true);
    OK(set("key", 1, 0));
    cr_assert_eq(owners_of("key"), 1);
    delay_writes(false);
}

Test(referenced_value, a_section_logs_nothing_before_its_end) {
    const uint64_t start = bzd_log_position(&db->core->log);
    blitzdb *const whole = db;
    blitzdb_section_options all_keys = BLITZDB_SECTION_OPTIONS_INIT;
    blitzdb_section *section;
    all_keys.whole = true;
    all_keys.kind = BLITZDB_SECTION_GROWS;
    OK(blitzdb_section_begin(whole, &all_keys, &section));
    OK(blitzdb_section_handle(section, 0, &db));
    OK(set("key", 1, TTL_MS));
    cr_assert_eq(bzd_log_position(&db->core->log), start);
    OK(blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT));
    db = whole;
    fixture_reopen(&options);
    cr_assert(has_value(db, "key", 1));
}

/* No other thread may sync while a segment is being created. */
static void expect_rotation(void *, enum mem_env_call call, const char *) {
    cr_assert(call != MEM_CALL_CREATE || db->core->log.rotating);
}

Test(referenced_value, counts_toward_the_size_of_a_segment) {
    options.log_segment_bytes = SIZE + SIZE / 2;
    fixture_reopen(&options);
    OK(set("first", 1, 0));
    const uint64_t end = bzd_log_position(&db->core->log);
    mem_env_before_change(disk, expect_rotation, NULL);
    OK(set("second", 2, 0));
    mem_env_before_change(disk, NULL, NULL);
    cr_assert_eq(db->core->log.writer.segment_start, end);
}

/* A record with an expiry takes three writes, and each of them may fail. */
Test(referenced_value, is_written_again_when_the_disk_has_room) {
    for (unsigned nth = 1; nth <= 3; nth++) {
        mem_env_fail(disk, &(struct mem_env_fault){MEM_CALL_WRITE, nth, ENOSPC, true, MEM_PART_HALF});
        OK(set("key", nth, TTL_MS));
        cr_assert_eq(blitzdb_sync(db), BLITZDB_NO_SPACE);
        cr_assert_eq(owners_of("key"), 2);
        mem_env_disarm(disk);
        OK(blitzdb_sync(db));
        cr_assert_eq(owners_of("key"), 1);
        fixture_reopen(&options);
        cr_assert(has_value(db, "key", nth));
    }
}

static void expect_release_by_snapshot(unsigned number) {
    cr_assert_eq(blitzdb_sync(db), BLITZDB_LOG_FAILED);
    cr_assert_eq(owners_of("key"), 2);
    OK(blitzdb_snapshot(db, NULL));
    cr_assert_eq(owners_of("key"), 1);
    OK(set("later", number, TTL_MS));
    fixture_reopen(&options);
    cr_assert(has_value(db, "key", number) && has_value(db, "later", number));
}

Test(referenced_value, is_released_when_a_snapshot_replaces_a_failed_log) {
    for (unsigned nth = 1; nth <= 3; nth++) {
        mem_env_fail(disk, &(struct mem_env_fault){MEM_CALL_WRITE, nth, EIO, false, MEM_PART_HALF});
        OK(set("key", nth, TTL_MS));
        expect_release_by_snapshot(nth);
    }
}

Test(referenced_value, is_released_if_the_log_fails_before_its_turn) {
    delay_writes(true);
    OK(set("key", 1, 0));
    db->core->log.status = BLITZDB_LOG_FAILED; /* The other thread's write has failed. */
    delay_writes(false);
    expect_release_by_snapshot(1);
}

Test(referenced_value, is_whole_or_absent_after_a_power_failure) {
    unsigned old_count = 0, new_count = 0;
    OK(set("key", 1, TTL_MS));
    OK(blitzdb_sync(db));
    OK(set("key", 2, TTL_MS));
    for (enum mem_env_damage damage = 0; damage < MEM_DAMAGE_KINDS; damage++)
        for (uint64_t i = 0; i < mem_env_crash_count(disk, damage); i += 1 + i / 8) {
            struct mem_env *image = mem_env_crash(disk, damage, i);
            blitzdb_options on_image = options;
            on_image.env = mem_env_table(image);
            blitzdb *recovered = fixture_open_with(&on_image);
            const bool is_new = has_value(recovered, "key", 2);
            cr_assert(is_new || has_value(recovered, "key", 1), "%s", mem_env_damage_name(damage));
            *(is_new ? &new_count : &old_count) += 1;
            OK(blitzdb_close(recovered));
            mem_env_destroy(image);
        }
    cr_assert(old_count > 0 && new_count > 0);
}

Test(referenced_value, a_refused_allocation_changes_nothing) {
    blitzdb_status status = BLITZDB_NO_MEMORY;
    for (uint64_t nth = 1; status != BLITZDB_OK; nth++) {
        mem_env_fail(disk,
                     &(struct mem_env_fault){.call = MEM_CALL_ANY_MEMORY, .nth = nth, .for_good = true});
        status = set("key", 1, TTL_MS);
        mem_env_disarm(disk);
        cr_assert(status == BLITZDB_OK || status == BLITZDB_NO_MEMORY);
        fixture_reopen(&options);
        cr_assert_eq(has_value(db, "key", 1), status == BLITZDB_OK);
    }
}
