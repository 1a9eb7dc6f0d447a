/*
 * Tests with file systems that lack a feature, and with directories that another user has made. The database
 * checks what it needs, and its error says what is wrong.
 */
#include <errno.h>

#include "db_fixture.h"

static blitzdb_error error;

static void make_disk(void) {
    disk = mem_env_create(1);
    memset(&error, 0, sizeof error);
}

static void destroy_disk(void) {
    mem_env_destroy(disk);
}

TestSuite(directory, .init = make_disk, .fini = destroy_disk);

/** Makes every later call of this kind return `answer`. */
static void refuse(enum mem_env_call call, int answer) {
    mem_env_fail(disk, &(struct mem_env_fault){.call = call, .nth = 1, .error = answer, .for_good = true});
}

static blitzdb_status try_to_open(void) {
    blitzdb_options options = fixture_options();
    options.error = &error;
    blitzdb_status status = blitzdb_open("db", &options, &db);
    if (status == BLITZDB_OK)
        cr_assert_eq(blitzdb_close(db), BLITZDB_OK);
    return status;
}

/* The message is the same however a system reports that it has no locks, or cannot sync a directory. */
Test(directory, says_what_the_file_system_lacks) {
    static const struct {
        enum mem_env_call call;
        int answer;
        const char *text;
    } cases[] = {
        {MEM_CALL_LOCK, ENOLCK, "locking db/LOCK: the file system has no locks"},
        {MEM_CALL_LOCK, ENOSYS, "locking db/LOCK: the file system has no locks"},
        {MEM_CALL_LOCK, ENOTSUP, "locking db/LOCK: the file system has no locks"},
        {MEM_CALL_SYNC_DIR, EINVAL,
         "syncing directory .: the file system cannot do that; put the database on"},
        {MEM_CALL_SYNC_DIR, ENOTSUP,
         "syncing directory .: the file system cannot do that; put the database on"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        destroy_disk();
        make_disk();
        refuse(cases[i].call, cases[i].answer);
        cr_assert_eq(try_to_open(), BLITZDB_IO);
        cr_assert_eq(strncmp(error.text, cases[i].text, strlen(cases[i].text)), 0, "%s", error.text);
    }
}

/*
 * A parent may be impossible to sync, because it is another user's or is read-only. That matters only if the
 * directory is new.
 */
Test(directory, of_somebody_else) {
    const blitzdb_env *env = mem_env_table(disk);
    const struct mem_env_fault of_parent = {.call = MEM_CALL_SYNC_DIR, .nth = 1, .error = EACCES};
    mem_env_fail(disk, &of_parent);
    cr_assert_eq(try_to_open(), BLITZDB_IO);
    cr_assert(strstr(error.text, "syncing directory .: this user has no permission") != NULL, "%s",
              error.text);

    cr_assert_eq(env->make_dir(env->user, "db"), 0);
    mem_env_fail(disk, &of_parent);
    cr_assert_eq(try_to_open(), BLITZDB_OK, "%s", error.text);
    cr_assert_eq(mem_env_faults(disk), 1);

    cr_assert_eq(env->make_dir(env->user, "copy"), 0);
    blitzdb_options options = fixture_options();
    db = fixture_open_with(&options);
    mem_env_fail(disk, &(struct mem_env_fault){.call = MEM_CALL_SYNC_DIR, .nth = 3, .error = EINVAL});
    cr_assert_eq(blitzdb_snapshot_to(db, "copy", &error), BLITZDB_OK, "%s", error.text);
    cr_assert_eq(mem_env_faults(disk), 1);
    cr_assert_eq(blitzdb_close(db), BLITZDB_OK);
}

/* A volume without locks is not reported as damage to its database. */
Test(directory, without_locks_is_no_damage) {
    cr_assert_eq(try_to_open(), BLITZDB_OK);
    blitzdb_check_options options = BLITZDB_CHECK_OPTIONS_INIT;
    blitzdb_check_result result = BLITZDB_CHECK_RESULT_INIT;
    options.env = mem_env_table(disk);
    refuse(MEM_CALL_LOCK, ENOSYS);
    cr_assert_eq(blitzdb_verify("db", &options, &result), BLITZDB_OK);
}
