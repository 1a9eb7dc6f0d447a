#include "os/directory.h"

#include <errno.h>

#include "base/error.h"
#include "os/path.h"

/** Stops a directory listing at its first name. */
static int stop(void *caller, const char *name) {
    (void)caller;
    (void)name;
    return EEXIST;
}

blitzdb_status bzd_directory_make(const blitzdb_env *env, const char *dir, bool *is_new_out,
                                  blitzdb_error *error) {
    *is_new_out = env->list_dir(env->user, dir, stop, NULL) == ENOENT;
    int failure = env->make_dir(env->user, dir);
    if (failure == 0)
        return BLITZDB_OK;
    return bzd_error_set(error, bzd_status_of_make_dir(failure), failure, "creating directory %s: %s", dir,
                         bzd_text_of_errno(failure));
}

int bzd_directory_sync(const blitzdb_env *env, const char *dir) {
    int failure = env->sync_dir(env->user, dir);
    return failure == EINVAL || failure == ENOSYS ? ENOTSUP : failure;
}

blitzdb_status bzd_directory_keep(const blitzdb_env *env, const char *dir, bool is_new,
                                  blitzdb_error *error) {
    char parent[BZD_PATH_MAX];
    bzd_path_parent(parent, dir);
    int failure = bzd_directory_sync(env, parent);
    if (failure == 0 || !is_new)
        return BLITZDB_OK;
    return bzd_error_set(error, bzd_status_of_errno(failure), failure, "syncing directory %s", parent);
}

int bzd_directory_lock(const blitzdb_env *env, const char *path, blitzdb_file **file_out) {
    int failure = env->lock(env->user, path, file_out);
    if (failure != 0)
        *file_out = NULL;
    return failure == ENOSYS || failure == ENOTSUP ? ENOLCK : failure;
}

int bzd_directory_lock_existing(const blitzdb_env *env, const char *path, blitzdb_file **file_out) {
    *file_out = NULL;
    int failure = env->open(env->user, path, BLITZDB_FILE_READ, file_out);
    if (failure != 0)
        return failure;
    (void)env->close(env->user, *file_out);
    return bzd_directory_lock(env, path, file_out);
}
