/** Verify and salvage: options, the lock of the directory, and what is done with the records. */
#include <errno.h>
#include <string.h>

#include "base/alloc.h"
#include "base/error.h"
#include "base/struct_size.h"
#include "check/check.h"
#include "check/salvage.h"
#include "os/directory.h"
#include "os/env_table.h"
#include "os/lock.h"
#include "os/path.h"

/** A check and what it holds for its time. */
struct inspection {
    struct bzd_check check;
    blitzdb_env env;
    blitzdb_file *lock; /**< NULL: not taken */
    size_t result_size; /**< of the caller's structure, 0: none wanted */
};

/** Returns the caller's error structure or NULL, even if the options will be refused. */
static blitzdb_error *error_of(const blitzdb_check_options *options) {
    const size_t end = offsetof(blitzdb_check_options, error) + sizeof options->error;
    return options != NULL && bzd_struct_has(options->struct_size, end) ? options->error : NULL;
}

static blitzdb_status invalid(const struct inspection *inspection, const char *what) {
    return bzd_error_set(inspection->check.options.error, BLITZDB_INVALID, 0, "%s", what);
}

static bool path_fits(const char *path) {
    return path != NULL && path[0] != '\0' && strlen(path) <= BZD_PATH_MAX - BZD_NAME_MAX;
}

/** Copies the options and checks the arguments. */
static blitzdb_status begin(struct inspection *inspection, const char *path,
                            const blitzdb_check_options *options, const blitzdb_check_result *result) {
    memset(inspection, 0, sizeof *inspection);
    struct bzd_check *check = &inspection->check;
    if (!bzd_struct_copy(&check->options, options, sizeof *options))
        return bzd_error_struct_size(error_of(options), "options", options->struct_size, sizeof *options);
    if (result != NULL && !bzd_struct_size_is_known(result->struct_size, sizeof *result))
        return invalid(inspection, "the result has a struct_size this library does not know");
    if (!path_fits(path))
        return invalid(inspection, "the path is empty or too long");
    if (bzd_env_complete(check->options.env, &inspection->env) != BLITZDB_OK)
        return invalid(inspection, "env has a struct_size this library does not know");
    inspection->result_size = result != NULL ? result->struct_size : 0;
    check->env = &inspection->env;
    check->dir = path;
    return BLITZDB_OK;
}

/** Returns true for an error that means a read-only directory or a file system without locks, which is not
 * damage. */
static bool is_harmless(int failure) {
    return failure == EACCES || failure == EPERM || failure == EROFS || failure == ENOLCK;
}

/**
 * Takes the lock if there is a file to lock: who opens the database makes one, so without it nobody has the
 * database open, and nothing may be made here.
 */
static blitzdb_status lock_dir(struct inspection *inspection) {
    struct bzd_check *check = &inspection->check;
    char path[BZD_PATH_MAX];
    char number[BZD_REASON_MAX];
    bzd_path_join(path, check->dir, BZD_LOCK_NAME);
    int failure = bzd_directory_lock_existing(check->env, path, &inspection->lock);
    if (failure == 0 || failure == ENOENT || failure == ENOTDIR)
        return BLITZDB_OK;
    if (failure == EWOULDBLOCK)
        return bzd_error_set(check->options.error, BLITZDB_LOCKED, 0,
                             "%s is open in another handle or process", check->dir);
    if (failure == ENOMEM)
        return bzd_error_set(check->options.error, BLITZDB_NO_MEMORY, 0, "locking %s", path);
    if (is_harmless(failure))
        bzd_check_note(check, BZD_LOCK_NAME, 0, 0,
                       "cannot be locked: %s; if the database is in use, findings may be wrong",
                       bzd_text_of_errno(failure));
    else
        bzd_check_damage(check, BLITZDB_IO, BZD_LOCK_NAME, 0, 0, "cannot be locked: %s",
                         bzd_reason_of_errno(failure, number));
    return BLITZDB_OK;
}

/** Gives back the lock and fills the result. */
static void end(struct inspection *inspection, blitzdb_check_result *result) {
    if (inspection->lock != NULL)
        inspection->env.unlock(inspection->env.user, inspection->lock);
    inspection->check.result.struct_size = inspection->result_size;
    if (result != NULL)
        memcpy(result, &inspection->check.result, inspection->result_size);
}

static blitzdb_status verify(const char *path, const blitzdb_check_options *options,
                             blitzdb_check_result *result) {
    struct inspection inspection;
    blitzdb_status status = begin(&inspection, path, options, result);
    if (status != BLITZDB_OK)
        return status;
    int cancel = bzd_cancel_disable();
    status = lock_dir(&inspection);
    if (status == BLITZDB_OK)
        status = bzd_check_directory(&inspection.check);
    end(&inspection, result);
    bzd_cancel_restore(cancel);
    return status != BLITZDB_OK ? status : inspection.check.status;
}

blitzdb_status blitzdb_verify(const char *path, const blitzdb_check_options *options,
                              blitzdb_check_result *result) {
    blitzdb_error *error = error_of(options);
    bzd_error_clear(error);
    return bzd_error_complete(error, verify(path, options, result));
}

/**
 * Reads the directory again, this time without applying patches to the strings of the snapshot. The snapshot
 * may hold a string as it was after a gap in the log. Replaying only the patches before the gap would then
 * mix old and new bytes.
 */
static blitzdb_status collect_again(const struct bzd_check *first, struct bzd_salvage *salvage) {
    struct bzd_check again = {.env = first->env,
                              .dir = first->dir,
                              .options.error = first->options.error,
                              .take = first->take,
                              .user = salvage,
                              .begins_with_gap = true};
    bzd_salvage_restart(salvage, &again);
    return bzd_check_directory(&again);
}

/** Reads what is sound into a store. */
static blitzdb_status collect(struct inspection *inspection, struct bzd_salvage *salvage) {
    struct bzd_check *check = &inspection->check;
    check->take = bzd_salvage_take;
    check->user = salvage;
    blitzdb_status status = bzd_check_directory(check);
    if (status == BLITZDB_OK && check->has_window_gap && salvage->patches_taken > 0)
        status = collect_again(check, salvage);
    if (status == BLITZDB_NO_MEMORY)
        return bzd_error_set(check->options.error, status, 0, "no memory for the entries");
    if (status == BLITZDB_OK && salvage->patches_skipped > 0)
        bzd_check_note(check, ".", 0, 0,
                       "%llu partial writes were left out because earlier writes may be lost; their "
                       "strings or attachments, such as a server's functions, have an older value",
                       (unsigned long long)salvage->patches_skipped);
    if (status == BLITZDB_OK && salvage->copies_lost > 0)
        bzd_check_note(check, ".", 0, 0,
                       "%llu renamed or copied keys or moved list elements may be missing, because their "
                       "source is lost",
                       (unsigned long long)salvage->copies_lost);
    check->result.keys += bzd_store_count_all(&salvage->store, NULL);
    return status;
}

/** Reads the one directory and writes the other. */
static blitzdb_status copy(struct inspection *inspection, const char *out_path) {
    blitzdb_error *error = inspection->check.options.error;
    struct bzd_salvage *salvage = bzd_alloc_zeroed(&inspection->env, sizeof *salvage);
    if (salvage == NULL)
        return bzd_error_set(error, BLITZDB_NO_MEMORY, 0, "allocating a store");
    blitzdb_status status = bzd_salvage_init(salvage, &inspection->check);
    if (status != BLITZDB_OK) {
        bzd_free(&inspection->env, salvage);
        return bzd_error_set(error, status, 0, "making tables");
    }
    status = collect(inspection, salvage);
    if (status == BLITZDB_OK) {
        bzd_error_clear(error); /* that was about reading; from here on it is about writing */
        status = bzd_salvage_write(&salvage->store, out_path, NULL, NULL, error);
    }
    bzd_salvage_deinit(salvage);
    bzd_free(&inspection->env, salvage);
    return status;
}

static blitzdb_status salvage(const char *path, const char *out_path, const blitzdb_check_options *options,
                              blitzdb_check_result *result) {
    struct inspection inspection;
    blitzdb_status status = begin(&inspection, path, options, result);
    if (status != BLITZDB_OK)
        return status;
    if (!path_fits(out_path))
        return invalid(&inspection, "the path of the new database is empty or too long");
    int cancel = bzd_cancel_disable();
    status = bzd_salvage_check_empty(&inspection.env, out_path, inspection.check.options.error);
    if (status == BLITZDB_OK)
        status = lock_dir(&inspection);
    if (status == BLITZDB_OK)
        status = copy(&inspection, out_path);
    end(&inspection, result);
    bzd_cancel_restore(cancel);
    return status;
}

blitzdb_status blitzdb_salvage(const char *path, const char *out_path, const blitzdb_check_options *options,
                               blitzdb_check_result *result) {
    blitzdb_error *error = error_of(options);
    bzd_error_clear(error);
    return bzd_error_complete(error, salvage(path, out_path, options, result));
}
