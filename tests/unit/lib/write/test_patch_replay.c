/* The records of partial writes: their bytes, and their replay over a snapshot that may have seen them. Each
 * scenario runs at every moment of a snapshot, with a log and without; then the database is opened again. */
#include "write/core.h" /* before the fixture, whose `db` its parameters would shadow */

#include <errno.h>

#include "db_fixture.h"
#include "operation.h"

enum { LARGE = 5000 };

static struct model model;
static void (*scenario)(void);
static int countdown; /* the moments until the scenario runs */

static void perform(struct operation operation) {
    blitzdb_status expected = operation_apply(&model, &operation, mem_env_now_ms(disk));
    cr_assert_eq(operation_run(db, &operation), expected);
}

/** Without a log, what is written after the snapshot's end is not kept. */
static void pass_pause(void *user) {
    (void)user;
    if (db->core->logging && countdown-- == 0)
        scenario();
}

/** The first calls are on the log, before any key was collected. */
static void pass_file_call(void *user, enum mem_env_call call, const char *path) {
    (void)call;
    if (strstr(path, "snapshot-") != NULL)
        mem_env_before_change(disk, NULL, NULL);
    pass_pause(user);
}

/** Returns false if the snapshot has no such moment. The seed decides which shards the keys are in. */
static bool run_at(int moment, uint64_t seed, uint32_t flags) {
    disk = mem_env_create(seed);
    blitzdb_options options = fixture_options();
    options.flags = flags;
    db = fixture_open_with(&options);
    perform(operation_sized(operation_single(STEP_SET, 0, "a", "old "), LARGE));
    countdown = moment;
    mem_env_before_change(disk, pass_file_call, NULL);
    const struct bzd_checkpoint_request request = {.pause = pass_pause};
    cr_assert_eq(bzd_checkpoint_run(&db->core->checkpoint, &request, NULL), BLITZDB_OK);

    options.flags = 0;
    fixture_reopen(&options);
    cr_assert(model_matches(&model, db, mem_env_now_ms(disk)), "flags %u, moment %d", flags, moment);
    model_deinit(&model);
    fixture_close();
    return countdown < 0;
}

static void run_everywhere(void (*chosen)(void)) {
    scenario = chosen;
    mem_env_keep_mappings();
    for (uint64_t seed = 1; seed <= 4; seed++) {
        int moment = 0;
        while (run_at(moment, seed, seed % 2 == 0 ? BLITZDB_OPEN_NO_LOG : 0))
            moment++;
        cr_assert_geq(moment, 4);
    }
}

static void append_and_overwrite(void) {
    perform(operation_single(STEP_APPEND, 0, "a", "first"));
    perform(operation_range("a", LARGE + 2, "second"));
    perform(operation_range("a", LARGE + 20, "after a gap"));
}

Test(patch_replay, an_append_is_not_made_twice) {
    run_everywhere(append_and_overwrite);
}

static void expire_and_create(void) {
    struct operation expire = operation_single(STEP_EXPIRE, 0, "a", "");
    expire.steps[0].number = 10;
    perform(expire);
    perform(operation_range("a", 100, "soon gone"));
    mem_env_advance_ms(disk, 20);
    perform(operation_range("a", 200, "new"));
}

/* Expiry has no record, so the patch itself has to say that the old bytes and their deadline are gone. */
Test(patch_replay, a_patch_after_expiry_starts_anew) {
    run_everywhere(expire_and_create);
}

static void rename_and_copy(void) {
    perform(operation_between(STEP_RENAME, "a", "b"));
    perform(operation_between(STEP_COPY, "b", "c"));
    perform(operation_range("b", 100, "only in b"));
}

Test(patch_replay, a_copy_is_of_the_source_as_it_was) {
    run_everywhere(rename_and_copy);
}

static void rename_without_logging(void) {
    const bool is_opening = db->core->checkpoint.window == BZD_WINDOW_OPENING;
    const uint64_t before = blitzdb_log_position(db);
    rename_and_copy();
    perform(operation_between(STEP_RENAME, "b", "a"));
    perform(operation_between(STEP_COPY, "a", "b"));
    cr_assert(is_opening || blitzdb_log_position(db) - before < 200);
}

Test(patch_replay, a_rename_during_a_snapshot_logs_no_value) {
    run_everywhere(rename_without_logging);
}

static void rename_without_room(void) {
    db->core->checkpoint.copy_sources.room_bytes = 1;
    rename_and_copy();
}

/* The first source uses up the room for saved values, so the second is logged in full. */
Test(patch_replay, a_snapshot_freezes_only_so_much) {
    run_everywhere(rename_without_room);
}

static uint64_t refused; /* which allocation of the rename fails */

static void rename_without_memory(void) {
    const struct operation rename = operation_between(STEP_RENAME, "a", "b");
    mem_env_fail(disk, &(struct mem_env_fault){.call = MEM_CALL_ALLOC, .nth = refused, .error = ENOMEM});
    blitzdb_status status = blitzdb_rename(db, "a", 1, "b", 1);
    mem_env_disarm(disk);
    if (status != BLITZDB_NO_MEMORY)
        cr_assert_eq(operation_apply(&model, &rename, mem_env_now_ms(disk)), status);
}

Test(patch_replay, a_source_that_cannot_be_frozen_is_logged) {
    for (refused = 1; refused <= 4; refused++)
        run_everywhere(rename_without_memory);
}

static void copy_and_roll_back(void) {
    const blitzdb_key keys[] = {{"a", 1, 0}, {"b", 1, 0}};
    blitzdb_section *section;
    blitzdb *inside;
    cr_assert_eq(blitzdb_section_begin_optimistic(db, &(blitzdb_section_options)BLITZDB_SECTION_OPTIONS_INIT,
                                                  &section),
                 BLITZDB_OK);
    cr_assert_eq(blitzdb_section_handle(section, 0, &inside), BLITZDB_OK);
    cr_assert_eq(blitzdb_section_add_keys(section, keys, 2), BLITZDB_OK);
    cr_assert_eq(blitzdb_set_range(inside, "a", 1, 100, "never", 5, NULL), BLITZDB_OK);
    cr_assert_eq(blitzdb_copy(inside, &keys[0], &keys[1], 0), BLITZDB_OK);
    cr_assert_eq(blitzdb_section_rollback(section), BLITZDB_OK);
}

Test(patch_replay, a_snapshot_freezes_nothing_that_is_rolled_back) {
    run_everywhere(copy_and_roll_back);
}

static void patch_and_rename_in_transaction(void) {
    const struct operation operations[] = {operation_range("a", 100, "patched"),
                                           operation_between(STEP_RENAME, "a", "b"),
                                           operation_single(STEP_APPEND, 0, "b", "appended")};
    const blitzdb_section_options options = BLITZDB_SECTION_OPTIONS_INIT;
    const bool is_opening = db->core->checkpoint.window == BZD_WINDOW_OPENING;
    const uint64_t before = blitzdb_log_position(db);
    blitzdb_section *section;
    blitzdb *inside;
    cr_assert_eq(blitzdb_section_begin_optimistic(db, &options, &section), BLITZDB_OK);
    cr_assert_eq(blitzdb_section_add_keys(section, NULL, 0), BLITZDB_OK);
    cr_assert_eq(blitzdb_section_handle(section, 0, &inside), BLITZDB_OK);
    for (size_t i = 0; i < sizeof operations / sizeof *operations; i++)
        cr_assert_eq(operation_run(inside, &operations[i]),
                     operation_apply(&model, &operations[i], mem_env_now_ms(disk)));
    cr_assert_eq(blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT), BLITZDB_OK);
    cr_assert(is_opening || blitzdb_log_position(db) - before < 200);
}

Test(patch_replay, a_transaction_that_patches_and_renames_logs_no_value) {
    run_everywhere(patch_and_rename_in_transaction);
}

static void change_type(void) {
    perform(operation_range("a", 100, "string"));
    perform(operation_elements(STEP_ADD, BLITZDB_TYPE_SET, 0, 2));
    perform(operation_between(STEP_RENAME, "s0", "a"));
}

Test(patch_replay, a_later_collection_is_not_patched) {
    run_everywhere(change_type);
}

static bool decodes(const char *bytes, size_t size) {
    struct bzd_cursor cursor = bzd_cursor_over(bzd_slice_of(bytes, size));
    struct bzd_record record;
    uint8_t again[32];
    if (!bzd_record_decode(&cursor, &record))
        return false;
    cr_assert_eq(bzd_record_size(&record), size);
    cr_assert_eq(bzd_record_encode(again, &record), again + size);
    cr_assert_arr_eq(again, bytes, size);
    return true;
}

Test(patch_replay, records_are_checked) {
    static const char two_ranges[] = "\x0f\x00\x01k\x01x\x01\x02yz\xaf\x02";
    cr_assert(decodes(two_ranges, sizeof two_ranges));
    for (size_t size = 0; size < sizeof two_ranges; size++)
        cr_assert_not(decodes(two_ranges, size));
    cr_assert_not(decodes("\x0f\x00\x01k", 5), "no range");
    cr_assert(decodes("\x10\x00\x01k\x01x\xff\xff\xff\xff\x01", 12), "ends at 512 MiB");
    cr_assert_not(decodes("\x10\x00\x01k\x01x\x80\x80\x80\x80\x02", 12), "ends beyond 512 MiB");
    cr_assert_not(decodes("\x11\x00\x01k\x80\x08\x01s", 9), "a source in keyspace 1024");
    cr_assert(decodes("\x09\x00\x01h\x02\x00\x04\x46\x01x\x05", 11), "EXPIRE of a field");
    cr_assert_not(decodes("\x09\x00\x01h\x02\x00\x05\x16\x01x\x01v", 12), "EXPIRE with a value");
    cr_assert_not(decodes("\x09\x00\x01h\x03\x00\x03\x06\x01x", 10), "EXPIRE in a set");
}
