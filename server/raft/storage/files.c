#include "raft/storage/files.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include <blitzdb/checksum.h>

#include "base/byte_order.h"

enum { MAGIC_SIZE = 8 };

static int write_error(int failure) {
    return failure == EDQUOT ? ENOSPC : failure;
}

/**
 * Reports ENOSPC from a sync as EIO, because a failed sync must not be retried. The unsynced data may be
 * lost, and a second sync would still succeed.
 */
static int sync_error(int failure) {
    return failure == ENOSPC ? EIO : failure;
}

struct bzs_file_path bzs_file_path(const char *dir, const char *name) {
    struct bzs_file_path path;
    if ((size_t)snprintf(path.text, sizeof path.text, "%s/%s", dir, name) >= sizeof path.text)
        path.text[0] = '\0';
    return path;
}

int bzs_file_create(const blitzdb_env *env, const char *dir, const char *name, blitzdb_file **file_out) {
    struct bzs_file_path path = bzs_file_path(dir, name);
    int failure = env->open(env->user, path.text, BLITZDB_FILE_CREATE, file_out);
    if (failure != EEXIST)
        return write_error(failure);
    failure = env->remove(env->user, path.text);
    return write_error(failure != 0 ? failure
                                    : env->open(env->user, path.text, BLITZDB_FILE_CREATE, file_out));
}

void bzs_file_close(const blitzdb_env *env, blitzdb_file **file) {
    if (*file != NULL)
        (void)env->close(env->user, *file);
    *file = NULL;
}

int bzs_file_read(const blitzdb_env *env, blitzdb_file *file, void *bytes_out, size_t size, uint64_t offset) {
    size_t got = 0;
    int failure = size > 0 ? env->read_at(env->user, file, bytes_out, size, offset, &got) : 0;
    return failure == 0 && got < size ? EBADMSG : failure;
}

int bzs_file_write(const blitzdb_env *env, blitzdb_file *file, const void *bytes, size_t size,
                   uint64_t offset) {
    return size > 0 ? write_error(env->write_at(env->user, file, bytes, size, offset)) : 0;
}

int bzs_file_sync(const blitzdb_env *env, blitzdb_file *file) {
    return sync_error(env->sync(env->user, file));
}

int bzs_file_sync_dir(const blitzdb_env *env, const char *dir) {
    return sync_error(env->sync_dir(env->user, dir));
}

int bzs_file_rename(const blitzdb_env *env, const char *dir, const char *from, const char *to) {
    int failure = env->rename(env->user, bzs_file_path(dir, from).text, bzs_file_path(dir, to).text);
    return failure != 0 ? write_error(failure) : bzs_file_sync_dir(env, dir);
}

static uint32_t checksum_of(const uint8_t *header, size_t size) {
    return blitzdb_crc32c(0, header + BZS_PREAMBLE_SIZE, size - BZS_PREAMBLE_SIZE);
}

void bzs_file_put_preamble(uint8_t *header, size_t size, const char *magic, uint32_t format) {
    memcpy(header, magic, MAGIC_SIZE);
    bzs_put_u32(bzs_put_u32(header + MAGIC_SIZE, format), checksum_of(header, size));
}

uint32_t bzs_file_format(const uint8_t *header) {
    return bzs_load_u32(header + MAGIC_SIZE);
}

int bzs_file_check_preamble(const uint8_t *header, size_t size, const char *magic, uint32_t newest) {
    uint32_t format = bzs_file_format(header);
    /* Valid format versions have an odd number of bits set, so one flipped bit shows as damage. */
    if (memcmp(header, magic, MAGIC_SIZE) != 0 || __builtin_parity(format) == 0)
        return EBADMSG;
    if (format > newest)
        return EPROTONOSUPPORT;
    return bzs_load_u32(header + MAGIC_SIZE + 4) == checksum_of(header, size) ? 0 : EBADMSG;
}

void bzs_file_explain(int failure, const char *dir, const char *damage, blitzdb_error *error) {
    *error = (blitzdb_error){.status = BLITZDB_IO, .system_errno = failure};
    if (failure == EBADMSG) {
        error->status = BLITZDB_CORRUPT;
        snprintf(
            error->text, sizeof error->text,
            "%.200s: %s is damaged or missing. If the rest of the group works, remove this directory and "
            "restart; the member then copies the data from the leader",
            dir, damage);
    } else if (failure == EPROTONOSUPPORT) {
        error->status = BLITZDB_VERSION;
        snprintf(error->text, sizeof error->text, "%.400s was written by a newer BlitzDB; use that version",
                 dir);
    } else if (failure == EWOULDBLOCK) {
        error->status = BLITZDB_LOCKED;
        snprintf(error->text, sizeof error->text, "%.400s is in use by another process", dir);
    } else {
        if (failure == ENOMEM || failure == ENOSPC)
            error->status = failure == ENOMEM ? BLITZDB_NO_MEMORY : BLITZDB_NO_SPACE;
        snprintf(error->text, sizeof error->text, "cannot open the files in %.400s: %s", dir,
                 strerror(failure));
    }
}
