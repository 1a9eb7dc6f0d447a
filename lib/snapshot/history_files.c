#include "snapshot/history_files.h"

#include <errno.h>

#include "base/codec.h"
#include "base/crc32c.h"
#include "os/directory.h"
#include "os/file_reader.h"
#include "os/path.h"
#include "snapshot/snapshot_format.h"

enum { PAIR_SIZE = 20, PAIR_CHECKED_SIZE = 16 };

static bool is_intact(const uint8_t *pair) {
    return bzd_load_u32(pair + PAIR_CHECKED_SIZE) == bzd_crc32c(0, pair, PAIR_CHECKED_SIZE);
}

/**
 * If `appends` is true, writes a pair after the last complete pair of the file. Otherwise it overwrites the
 * first pair and syncs the file. Returns 0 or an errno.
 */
static int write_pair(const blitzdb_env *env, const char *path, const uint64_t numbers[2], bool appends) {
    uint8_t pair[PAIR_SIZE];
    bzd_put_u64(pair, numbers[0]);
    bzd_put_u64(pair + 8, numbers[1]);
    bzd_put_u32(pair + PAIR_CHECKED_SIZE, bzd_crc32c(0, pair, PAIR_CHECKED_SIZE));
    blitzdb_file *file;
    uint64_t size = 0;
    int failure = env->open(env->user, path, BLITZDB_FILE_WRITE, &file);
    if (failure == ENOENT)
        failure = env->open(env->user, path, BLITZDB_FILE_CREATE, &file);
    if (failure != 0)
        return failure;
    if (appends)
        failure = env->file_size(env->user, file, &size);
    if (failure == 0)
        failure = env->write_at(env->user, file, pair, sizeof pair, size - size % PAIR_SIZE);
    if (failure == 0 && !appends)
        failure = env->sync(env->user, file);
    (void)env->close(env->user, file);
    return failure;
}

blitzdb_status bzd_history_limits_read(const blitzdb_env *env, const char *dir,
                                       struct bzd_history_limits *limits_out, blitzdb_error *error) {
    struct bzd_file_reader file;
    uint8_t pair[PAIR_SIZE];
    *limits_out = (struct bzd_history_limits){0};
    blitzdb_status status = bzd_file_reader_open(&file, env, dir, BZD_HISTORY_NAME, error);
    if (status != BLITZDB_OK)
        return status == BLITZDB_NOT_FOUND ? BLITZDB_OK : status;
    limits_out->bytes = UINT64_MAX;
    if (file.size >= PAIR_SIZE) {
        status = bzd_file_reader_read(&file, 0, pair, sizeof pair, error);
        if (status == BLITZDB_OK && is_intact(pair))
            *limits_out = (struct bzd_history_limits){bzd_load_u64(pair), bzd_load_u64(pair + 8)};
    }
    bzd_file_reader_close(&file);
    return status;
}

int bzd_history_limits_write(const blitzdb_env *env, const char *dir, struct bzd_history_limits limits) {
    char path[BZD_PATH_MAX];
    bzd_path_join(path, dir, BZD_HISTORY_NAME);
    int failure = bzd_history_is_kept(limits)
                      ? write_pair(env, path, (uint64_t[]){limits.seconds, limits.bytes}, false)
                      : env->remove(env->user, path);
    if (failure == ENOENT && !bzd_history_is_kept(limits))
        return 0;
    return failure != 0 ? failure : bzd_directory_sync(env, dir);
}

int bzd_times_append(const blitzdb_env *env, const char *dir, uint64_t serial, blitzdb_history_point mark) {
    char path[BZD_PATH_MAX];
    bzd_path_numbered(path, dir, BZD_TIMES_NAME_PREFIX, serial, "");
    return write_pair(env, path, (uint64_t[]){(uint64_t)mark.time_ms, mark.position}, true);
}

blitzdb_status bzd_times_read(const char *dir, uint64_t serial, uint64_t count_max, struct bzd_buffer *marks,
                              blitzdb_error *error) {
    struct bzd_file_reader file;
    char name[BZD_NAME_MAX];
    bzd_name_numbered(name, BZD_TIMES_NAME_PREFIX, serial, "");
    blitzdb_status status = bzd_file_reader_open(&file, marks->env, dir, name, error);
    if (status != BLITZDB_OK)
        return status == BLITZDB_NOT_FOUND ? BLITZDB_OK : status;
    for (uint64_t at = 0; at + PAIR_SIZE <= file.size && count_max > 0 && status == BLITZDB_OK;
         at += PAIR_SIZE) {
        const uint8_t *pair;
        status = bzd_file_reader_view(&file, at, PAIR_SIZE, &pair, error);
        if (status != BLITZDB_OK || !is_intact(pair) || (int64_t)bzd_load_u64(pair) <= 0)
            continue;
        const blitzdb_history_point mark = {(int64_t)bzd_load_u64(pair), bzd_load_u64(pair + 8)};
        status = bzd_buffer_append(marks, &mark, sizeof mark);
        count_max--;
    }
    bzd_file_reader_close(&file);
    return status;
}

/** Selects the files to remove: those whose name is `prefix` followed by a number below `end`. */
struct removal {
    const blitzdb_env *env;
    const char *dir, *prefix;
    uint64_t end;
};

static int remove_if_old(void *caller, const char *name) {
    const struct removal *removal = caller;
    char path[BZD_PATH_MAX];
    uint64_t serial;
    if (bzd_name_number(name, removal->prefix, "", &serial) && serial < removal->end) {
        bzd_path_join(path, removal->dir, name);
        (void)removal->env->remove(removal->env->user, path);
    }
    return 0;
}

static void remove_old(struct removal removal) {
    (void)removal.env->list_dir(removal.env->user, removal.dir, remove_if_old, &removal);
}

void bzd_history_remove_before(const blitzdb_env *env, const char *dir, uint64_t serial) {
    if (serial == 0)
        return;
    remove_old((struct removal){env, dir, BZD_TIMES_NAME_PREFIX, serial});
    remove_old((struct removal){env, dir, BZD_SNAPSHOT_NAME_PREFIX, serial});
}

void bzd_times_remove_all(const blitzdb_env *env, const char *dir) {
    remove_old((struct removal){env, dir, BZD_TIMES_NAME_PREFIX, UINT64_MAX});
}
