#include "raft/storage/single_files.h"

#include <errno.h>
#include <fnmatch.h>

#include "base/import_marks.h"
#include "raft/storage/files.h"

#define HEX4 "[0-9a-f][0-9a-f][0-9a-f][0-9a-f]"
#define NUMBER HEX4 HEX4 HEX4 HEX4

int bzs_single_files_find(const blitzdb_env *env, const char *dir, const char *name, bool *exists_out) {
    blitzdb_file *file = NULL;
    int failure = env->open(env->user, bzs_file_path(dir, name).text, BLITZDB_FILE_READ, &file);
    *exists_out = failure == 0;
    if (failure == 0)
        bzs_file_close(env, &file);
    return failure == ENOENT ? 0 : failure;
}

int bzs_single_files_lock(const blitzdb_env *env, const char *dir, blitzdb_file **lock_out) {
    return env->lock(env->user, bzs_file_path(dir, "LOCK").text, lock_out);
}

int bzs_single_files_retire(const blitzdb_env *env, const char *dir) {
    return bzs_file_rename(env, dir, "MANIFEST", BZS_RETIRED_MANIFEST_NAME);
}

struct removal {
    const blitzdb_env *env;
    const char *dir, *pattern;
    unsigned count;
};

static int remove_if_matching(void *caller, const char *name) {
    struct removal *removal = caller;
    if (fnmatch(removal->pattern, name, 0) != 0)
        return 0;
    removal->count++;
    int failure = removal->env->remove(removal->env->user, bzs_file_path(removal->dir, name).text);
    return failure == ENOENT ? 0 : failure;
}

/** Durably removes the matching files. A listing may skip names while files are removed, so it is repeated.
 */
static int remove_matching(const blitzdb_env *env, const char *dir, const char *pattern) {
    for (;;) {
        struct removal removal = {env, dir, pattern, 0};
        int failure = env->list_dir(env->user, dir, remove_if_matching, &removal);
        if (failure == 0 && removal.count > 0)
            failure = bzs_file_sync_dir(env, dir);
        if (failure != 0 || removal.count == 0)
            return failure;
    }
}

/*
 * The order of removal matters to version 0.1.1, which does not know the renamed MANIFEST. If it found only a
 * temporary file or an empty first segment, it would assume that the creation of a database had been
 * interrupted, and would start with an empty one.
 */
int bzs_single_files_remove(const blitzdb_env *env, const char *dir) {
    static const char *const patterns[] = {
        "MANIFEST.tmp",  "log-" NUMBER ".tmp", "snapshot-" NUMBER ".tmp", "spare-" NUMBER,          "HISTORY",
        "times-" NUMBER, "log-" NUMBER,        "snapshot-" NUMBER,        BZS_RETIRED_MANIFEST_NAME};
    int failure = remove_matching(env, dir, BZS_IMPORT_PARTIAL_FILE);
    for (size_t i = 0; i < sizeof(patterns) / sizeof(patterns[0]) && failure == 0; i++)
        failure = remove_matching(env, dir, patterns[i]);
    return failure;
}
