/* Opening and closing: options, flags, and what stands in the way. */
#include <errno.h>

#include "db_fixture.h"
#include "os/lock.h"

TestSuite(db_open, .init = fixture_open, .fini = fixture_close);

/* What was set is there after a reopen. */
Test(db_open, reopen_finds_everything) {
    cr_assert_eq(set_text(db, "key", "value"), BLITZDB_OK);
    blitzdb_options options = fixture_options();

    fixture_reopen(&options);

    cr_assert_str_eq(get_text(db, "key"), "value");
}

/* A database in memory needs no directory and leaves nothing. */
Test(db_open, memory_only) {
    blitzdb_options options = fixture_options();
    blitzdb *memory;
    uint64_t files = mem_env_calls(disk, MEM_CALL_ANY_FILE);

    cr_assert_eq(blitzdb_open(NULL, &options, &memory), BLITZDB_OK);
    cr_assert_eq(set_text(memory, "key", "value"), BLITZDB_OK);
    cr_assert_str_eq(get_text(memory, "key"), "value");
    cr_assert_eq(blitzdb_close(memory), BLITZDB_OK);

    cr_assert_eq(mem_env_calls(disk, MEM_CALL_ANY_FILE), files);
}

/* A second handle on the directory is refused, and the error names it. */
Test(db_open, directory_has_one_owner) {
    blitzdb_error error;
    blitzdb_options options = fixture_options();
    options.error = &error;
    blitzdb *second = NULL;

    cr_assert_eq(blitzdb_open("db", &options, &second), BLITZDB_LOCKED);

    cr_assert_eq(error.status, BLITZDB_LOCKED);
    cr_assert(strstr(error.text, "db") != NULL);
    cr_assert_null(second);
}

/* The flags say whether a database must or must not be there. */
Test(db_open, must_exist_and_must_create) {
    blitzdb_options options = fixture_options();
    blitzdb *other;

    options.flags = BLITZDB_OPEN_MUST_EXIST;
    cr_assert_eq(blitzdb_open("absent", &options, &other), BLITZDB_NOT_FOUND);
    options.flags = BLITZDB_OPEN_MUST_CREATE;
    cr_assert_eq(blitzdb_open("new", &options, &other), BLITZDB_OK);
    cr_assert_eq(blitzdb_close(other), BLITZDB_OK);
    cr_assert_eq(blitzdb_open("new", &options, &other), BLITZDB_CONDITION_FAILED);
}

static int count_name(void *caller, const char *name) {
    (void)name;
    ++*(size_t *)caller;
    return 0;
}

static size_t names_in(const char *dir) {
    const blitzdb_env *env = mem_env_table(disk);
    size_t count = 0;
    cr_assert_eq(env->list_dir(env->user, dir, count_name, &count), 0);
    return count;
}

/* An open that was refused because there is no database leaves the directory as it was. */
Test(db_open, refused_open_leaves_nothing) {
    const blitzdb_env *env = mem_env_table(disk);
    blitzdb_error error;
    blitzdb_options options = fixture_options();
    blitzdb *other;
    options.flags = BLITZDB_OPEN_MUST_EXIST;
    options.error = &error;
    cr_assert_eq(env->make_dir(env->user, "empty"), 0);

    cr_assert_eq(blitzdb_open("empty", &options, &other), BLITZDB_NOT_FOUND);

    cr_assert_eq(names_in("empty"), 0);
    cr_assert_str_eq(error.text, "there is no database in empty");
}

/* Wherever a directory cannot be made because its parent is missing, the answer is the same. */
Test(db_open, missing_parent) {
    blitzdb_error error;
    blitzdb_options options = fixture_options();
    blitzdb_check_options check_options = BLITZDB_CHECK_OPTIONS_INIT;
    blitzdb *other;
    options.error = &error;
    check_options.env = options.env;

    cr_assert_eq(blitzdb_open("absent/db", &options, &other), BLITZDB_NOT_FOUND);
    cr_assert(
        strstr(error.text,
               "creating directory absent/db: its parent directory does not exist; create that first") !=
        NULL);
    cr_assert_eq(blitzdb_snapshot_to(db, "absent/db", NULL), BLITZDB_NOT_FOUND);
    cr_assert_eq(blitzdb_salvage("db", "absent/db", &check_options, NULL), BLITZDB_LOCKED);
    cr_assert_eq(set_text(db, "key", "value"), BLITZDB_OK);
    cr_assert_eq(blitzdb_snapshot_to(db, "copy", NULL), BLITZDB_OK);
    cr_assert_eq(blitzdb_salvage("copy", "absent/db", &check_options, NULL), BLITZDB_NOT_FOUND);
}

/* Each option out of range is refused by name before anything is touched. */
Test(db_open, options_out_of_range) {
    struct {
        const char *name;
        blitzdb_options options;
    } cases[] = {
        {"flags", {.flags = 1u << 30}},
        {"flags", {.flags = BLITZDB_OPEN_MUST_EXIST | BLITZDB_OPEN_MUST_CREATE}},
        {"reserved", {.reserved = 1}},
        {"log_buffer_bytes", {.log_buffer_bytes = UINT64_MAX}},
        {"durability", {.durability = 4}},
        {"durability", {.durability = BLITZDB_DURABILITY_ALWAYS, .flags = BLITZDB_OPEN_NO_LOG}},
        {"eviction", {.eviction = 99}},
        {"background", {.background = 2}},
        {"shard_count", {.shard_count = 3}},
        {"shard_count", {.shard_count = 2048}},
        {"log_segment_bytes", {.log_segment_bytes = 1}},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        blitzdb_error error;
        blitzdb *other;
        cases[i].options.struct_size = sizeof(blitzdb_options);
        cases[i].options.error = &error;
        cr_assert_eq(blitzdb_open("other", &cases[i].options, &other), BLITZDB_INVALID, "%s", cases[i].name);
        cr_assert(strstr(error.text, cases[i].name) != NULL, "%s", error.text);
    }
}

/* A structure of a size this library does not know is refused instead of being half read, and the error says
 * so. */
Test(db_open, unknown_struct_size) {
    blitzdb_error error;
    blitzdb_options options = {.error = &error};
    blitzdb *other;

    cr_assert_eq(blitzdb_open(NULL, &options, &other), BLITZDB_INVALID);
    cr_assert_not_null(strstr(error.text, "begin with BLITZDB_OPTIONS_INIT"), "%s", error.text);
    options.struct_size = sizeof options + 8;
    cr_assert_eq(blitzdb_open(NULL, &options, &other), BLITZDB_INVALID);
    cr_assert_not_null(strstr(error.text, "a newer version of BlitzDB"), "%s", error.text);
    cr_assert_eq(blitzdb_open(NULL, NULL, NULL), BLITZDB_INVALID);
}

/* A size that no header has stands in a structure without values: its pointers are left alone. */
Test(db_open, garbage_as_options) {
    blitzdb_options options;
    blitzdb *other;
    memset(&options, 0xa5, sizeof options);

    cr_assert_eq(blitzdb_open(NULL, &options, &other), BLITZDB_INVALID);
}

static void expect_words(blitzdb_status status, blitzdb_error *error) {
    cr_assert_lt(status, BLITZDB_OK);
    cr_assert_eq(error->status, status);
    cr_assert_neq(error->text[0], '\0');
    memset(error, 0, sizeof *error);
}

/* Whatever call takes an error, and whatever is wrong: there is a text. */
Test(db_open, no_error_without_words) {
    blitzdb_error error = {0};
    blitzdb_options options = fixture_options();
    blitzdb_check_options check = {.error = &error};
    options.error = &error;

    expect_words(blitzdb_open("db", &options, NULL), &error);
    expect_words(blitzdb_snapshot(NULL, &error), &error);
    expect_words(blitzdb_snapshot_to(NULL, "copy", &error), &error);
    expect_words(blitzdb_snapshot_to(db, NULL, &error), &error);
    expect_words(blitzdb_verify("db", &check, NULL), &error);
    expect_words(blitzdb_salvage("db", "copy", &check, NULL), &error);
}

/* An older caller's shorter structure is taken; the fields it does not know have their defaults. */
Test(db_open, shorter_struct_of_an_older_caller) {
    blitzdb_options options = fixture_options();
    blitzdb *other;
    options.struct_size = offsetof(blitzdb_options, memory_limit_bytes);
    options.memory_limit_bytes = 1;

    cr_assert_eq(blitzdb_open(NULL, &options, &other), BLITZDB_OK);

    cr_assert_eq(set_text(other, "key", "value"), BLITZDB_OK,
                 "the limit behind the known fields is not read");
    cr_assert_eq(blitzdb_close(other), BLITZDB_OK);
}

/* A directory that lost its MANIFEST is not taken for an empty one. */
Test(db_open, missing_manifest_is_refused) {
    const blitzdb_env *env = mem_env_table(disk);
    blitzdb_options options = fixture_options();
    cr_assert_eq(set_text(db, "key", "value"), BLITZDB_OK);
    cr_assert_eq(blitzdb_close(db), BLITZDB_OK);
    cr_assert_eq(env->rename(env->user, "db/MANIFEST", "db/elsewhere"), 0);

    cr_assert_eq(blitzdb_open("db", &options, &db), BLITZDB_NOT_A_DATABASE);
    struct mem_env_fault fault = {.call = MEM_CALL_FILE_SIZE, .nth = 1, .error = EIO};
    mem_env_fail(disk, &fault);
    cr_assert_eq(blitzdb_open("db", &options, &db), BLITZDB_IO, "what cannot be read says nothing");
    mem_env_fail(disk, &fault);
    options.flags = BLITZDB_OPEN_DETACHED;
    cr_assert_eq(blitzdb_open("db", &options, &db), BLITZDB_IO, "neither to a reader");
    options.flags = 0;
    mem_env_disarm(disk);

    cr_assert_eq(env->rename(env->user, "db/elsewhere", "db/MANIFEST"), 0);
    db = fixture_open_with(&options);
    cr_assert_str_eq(get_text(db, "key"), "value");
}

/* Whatever memory is refused while a database is opened, the text says more than that it was opened. */
Test(db_open, refused_memory_is_told) {
    cr_assert_eq(set_text(db, "key", "value"), BLITZDB_OK);
    cr_assert_eq(blitzdb_close(db), BLITZDB_OK);
    blitzdb_error error;
    blitzdb_options options = fixture_options();
    options.error = &error;
    blitzdb_status status = BLITZDB_NO_MEMORY;
    for (uint64_t nth = 1; status != BLITZDB_OK; nth++) {
        struct mem_env_fault fault = {.call = MEM_CALL_ANY_MEMORY, .nth = nth};
        mem_env_fail(disk, &fault);

        status = blitzdb_open("db", &options, &db);

        cr_assert(status == BLITZDB_OK || status == BLITZDB_NO_MEMORY);
        cr_assert_str_neq(error.text, "opening db");
        mem_env_disarm(disk);
    }
}

/** A thread that ends in the middle of a transaction inside of a section. */
static void end_in_a_section(void *argument) {
    blitzdb_options options = fixture_options();
    options.flags = BLITZDB_OPEN_WITH_THREAD;
    options.background = *(uint32_t *)argument;
    blitzdb *own = fixture_open_with(&options);
    blitzdb_section_options about = BLITZDB_SECTION_OPTIONS_INIT;
    about.whole = 1;
    const blitzdb_key key = {"staged", 6, 0};
    blitzdb_section *section;
    blitzdb *inside;
    blitzdb_txn *txn;
    cr_assert_eq(set_text(own, "before", "1"), BLITZDB_OK);
    cr_assert_eq(blitzdb_section_begin(own, &about, &section), BLITZDB_OK);
    cr_assert_eq(blitzdb_section_handle(section, 0, &inside), BLITZDB_OK);
    cr_assert_eq(set_text(inside, "done", "2"), BLITZDB_OK);
    cr_assert_eq(blitzdb_txn_begin(inside, &key, 1, &txn), BLITZDB_OK);
    cr_assert_eq(blitzdb_txn_set(txn, 0, "3", 1, 0), BLITZDB_OK);
}

/* The end of a thread closes what it opened for itself, wherever it was; all that was done is there. */
Test(db_open, ends_with_its_thread, .timeout = 60) {
    for (uint32_t background = 0; background < 2; background++) {
        cr_assert_eq(blitzdb_close(db), BLITZDB_OK);
        struct bzd_thread thread;

        cr_assert_eq(bzd_thread_start(&thread, end_in_a_section, &background), BLITZDB_OK);
        bzd_thread_join(&thread);

        blitzdb_options options = fixture_options();
        db = fixture_open_with(&options);
        cr_assert_str_eq(get_text(db, "before"), "1");
        cr_assert_str_eq(get_text(db, "done"), "2");
        cr_assert_str_eq(get_text(db, "staged"), "(none)");
    }
}

/* A database that was closed, or never opened, has no end of a thread to wait for. */
Test(db_open, thread_outlives_its_database) {
    blitzdb_options options = fixture_options();
    options.flags = BLITZDB_OPEN_WITH_THREAD;
    blitzdb *second;
    cr_assert_eq(blitzdb_open("db", &options, &second), BLITZDB_LOCKED);
    fixture_reopen(&options);
    const blitzdb_key key = {"key", 3, 0};
    blitzdb_txn *txn;
    cr_assert_eq(blitzdb_txn_begin(db, &key, 1, &txn), BLITZDB_OK);
    cr_assert_eq(blitzdb_txn_set(txn, 0, "1", 1, 0), BLITZDB_OK);
    cr_assert_eq(blitzdb_txn_commit(txn, 0), BLITZDB_OK);

    fixture_reopen(&options);

    cr_assert_str_eq(get_text(db, "key"), "1");
}

/* Closing nothing is fine, and a failed last sync is reported although the handle is gone. */
Test(db_open, close_reports_the_last_sync) {
    cr_assert_eq(blitzdb_close(NULL), BLITZDB_OK);
    cr_assert_eq(set_text(db, "key", "value"), BLITZDB_OK);
    struct mem_env_fault fault = {.call = MEM_CALL_SYNC, .nth = 1, .error = EIO, .for_good = true};
    mem_env_fail(disk, &fault);

    cr_assert_eq(blitzdb_close(db), BLITZDB_IO);

    mem_env_disarm(disk);
    blitzdb_options options = fixture_options();
    db = fixture_open_with(&options);
}

/* Keyspaces are numbered 0 to 15. */
Test(db_open, keyspace_numbers) {
    blitzdb *keyspace;
    cr_assert_eq(blitzdb_keyspace(db, 15, &keyspace), BLITZDB_OK);
    cr_assert_eq(blitzdb_keyspace(db, 16, &keyspace), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_keyspace(NULL, 0, &keyspace), BLITZDB_INVALID);
}
