#include "raft/storage/raft_snapshot.h"

#include <errno.h>
#include <stdbool.h>
#include <string.h>

#include <blitzdb/checksum.h>

#include "base/byte_order.h"
#include "raft/storage/files.h"

enum { CONFIGURATION_OFFSET = 64, HEADER_SIZE = 4096, SYNC_EVERY_BYTES = 4 << 20 };
_Static_assert(CONFIGURATION_OFFSET + BZS_CONFIGURATION_SIZE_MAX <= HEADER_SIZE,
               "the members fit the header");

enum { FORMAT = 1 };

static const char MAGIC[] = "BLITZIMG", NAME[] = BZS_RAFT_SNAPSHOT_NAME, TEMPORARY_NAME[] = "image.draft",
                  STAGED_NAME[] = "image.staged";

static int decode_header(struct bzs_raft_snapshot *snapshot, const uint8_t *header) {
    struct bzs_raft_snapshot_metadata *metadata = &snapshot->metadata;
    metadata->index = bzs_load_u64(header + 16);
    metadata->term = bzs_load_u64(header + 24);
    metadata->position = bzs_load_u64(header + 32);
    metadata->configuration_index = bzs_load_u64(header + 40);
    snapshot->size = bzs_load_u64(header + 48);
    snapshot->checksum = bzs_load_u32(header + 56);
    metadata->configuration_size = bzs_load_u32(header + 60);
    memcpy(metadata->members, header + CONFIGURATION_OFFSET, sizeof metadata->members);
    return metadata->configuration_size <= sizeof metadata->members ? 0 : EBADMSG;
}

static int read_header(struct bzs_raft_snapshot *snapshot) {
    const blitzdb_env *env = snapshot->env;
    uint8_t header[HEADER_SIZE];
    uint64_t file_size = 0;
    int failure = bzs_file_read(env, snapshot->file, header, sizeof header, 0);
    if (failure == 0)
        failure = bzs_file_check_preamble(header, sizeof header, MAGIC, FORMAT);
    if (failure == 0)
        failure = decode_header(snapshot, header);
    if (failure == 0)
        failure = env->file_size(env->user, snapshot->file, &file_size);
    return failure == 0 && file_size - HEADER_SIZE != snapshot->size ? EBADMSG : failure;
}

static int check_body(const struct bzs_raft_snapshot *snapshot) {
    uint8_t chunk[32 << 10];
    uint32_t checksum = 0;
    for (uint64_t offset = 0; offset < snapshot->size; offset += sizeof chunk) {
        size_t size =
            snapshot->size - offset < sizeof chunk ? (size_t)(snapshot->size - offset) : sizeof chunk;
        int failure = bzs_raft_snapshot_read(snapshot, offset, chunk, size);
        if (failure != 0)
            return failure;
        checksum = blitzdb_crc32c(checksum, chunk, size);
    }
    return checksum == snapshot->checksum ? 0 : EBADMSG;
}

static int sync_directory(const struct bzs_raft_snapshot *snapshot) {
    return bzs_file_sync_dir(snapshot->env, snapshot->dir);
}

int bzs_raft_snapshot_open_path(struct bzs_raft_snapshot *snapshot, const blitzdb_env *env,
                                const char *path) {
    *snapshot = (struct bzs_raft_snapshot){.env = env};
    int failure = env->open(env->user, path, BLITZDB_FILE_READ, &snapshot->file);
    if (failure == 0)
        failure = read_header(snapshot);
    if (failure != 0)
        bzs_raft_snapshot_close(snapshot);
    return failure;
}

static int open_with(int (*finish)(const struct bzs_raft_snapshot *), struct bzs_raft_snapshot *snapshot,
                     const blitzdb_env *env, const char *dir, const char *name) {
    int failure = bzs_raft_snapshot_open_path(snapshot, env, bzs_file_path(dir, name).text);
    bool is_absent = failure == ENOENT;
    snapshot->dir = dir;
    if (failure == 0)
        failure = finish(snapshot);
    if (failure != 0)
        bzs_raft_snapshot_close(snapshot);
    return is_absent ? 0 : failure;
}

int bzs_raft_snapshot_open(struct bzs_raft_snapshot *snapshot, const blitzdb_env *env, const char *dir) {
    bzs_raft_snapshot_discard(&(struct bzs_raft_snapshot){.env = env, .dir = dir});
    return open_with(sync_directory, snapshot, env, dir, NAME);
}

int bzs_raft_snapshot_inspect(struct bzs_raft_snapshot *snapshot, const blitzdb_env *env, const char *dir) {
    return open_with(check_body, snapshot, env, dir, NAME);
}

int bzs_raft_snapshot_inspect_converted(struct bzs_raft_snapshot *snapshot, const blitzdb_env *env,
                                        const char *dir) {
    int failure = bzs_raft_snapshot_inspect(snapshot, env, dir);
    return failure != 0 || snapshot->file != NULL ? failure
                                                  : open_with(check_body, snapshot, env, dir, STAGED_NAME);
}

void bzs_raft_snapshot_close(struct bzs_raft_snapshot *snapshot) {
    bzs_file_close(snapshot->env, &snapshot->file);
    *snapshot = (struct bzs_raft_snapshot){0};
}

int bzs_raft_snapshot_read(const struct bzs_raft_snapshot *snapshot, uint64_t offset, void *bytes_out,
                           size_t size) {
    if (offset > snapshot->size || size > snapshot->size - offset)
        return EINVAL;
    return bzs_file_read(snapshot->env, snapshot->file, bytes_out, size, HEADER_SIZE + offset);
}

int bzs_raft_snapshot_begin(struct bzs_raft_snapshot *pending, const blitzdb_env *env, const char *dir) {
    *pending = (struct bzs_raft_snapshot){.env = env, .dir = dir};
    int failure = bzs_file_create(env, dir, TEMPORARY_NAME, &pending->file);
    if (failure != 0)
        bzs_raft_snapshot_close(pending);
    return failure;
}

int bzs_raft_snapshot_append(struct bzs_raft_snapshot *pending, const void *bytes, size_t size) {
    int failure = bzs_file_write(pending->env, pending->file, bytes, size, HEADER_SIZE + pending->size);
    if (failure != 0)
        return failure;
    bool is_sync_due = pending->size % SYNC_EVERY_BYTES + size >= SYNC_EVERY_BYTES;
    pending->size += size;
    pending->checksum = blitzdb_crc32c(pending->checksum, bytes, size);
    return is_sync_due ? bzs_file_sync(pending->env, pending->file) : 0;
}

int bzs_raft_snapshot_seal(struct bzs_raft_snapshot *pending) {
    const struct bzs_raft_snapshot_metadata *metadata = &pending->metadata;
    if (metadata->configuration_size > sizeof metadata->members)
        return EINVAL;
    uint8_t header[HEADER_SIZE] = {0};
    uint8_t *at = bzs_put_u64(header + BZS_PREAMBLE_SIZE, metadata->index);
    at = bzs_put_u64(at, metadata->term);
    at = bzs_put_u64(at, metadata->position);
    at = bzs_put_u64(at, metadata->configuration_index);
    at = bzs_put_u64(at, pending->size);
    at = bzs_put_u32(at, pending->checksum);
    at = bzs_put_u32(at, metadata->configuration_size);
    memcpy(at, metadata->members, metadata->configuration_size);
    bzs_file_put_preamble(header, sizeof header, MAGIC, FORMAT);
    int failure = bzs_file_write(pending->env, pending->file, header, sizeof header, 0);
    return failure != 0 ? failure : bzs_file_sync(pending->env, pending->file);
}

int bzs_raft_snapshot_publish(struct bzs_raft_snapshot *pending) {
    return bzs_file_rename(pending->env, pending->dir, TEMPORARY_NAME, NAME);
}

void bzs_raft_snapshot_discard(struct bzs_raft_snapshot *pending) {
    if (pending->env != NULL)
        (void)pending->env->remove(pending->env->user, bzs_file_path(pending->dir, TEMPORARY_NAME).text);
}

int bzs_raft_snapshot_stage(struct bzs_raft_snapshot *pending) {
    return bzs_file_rename(pending->env, pending->dir, TEMPORARY_NAME, STAGED_NAME);
}

int bzs_raft_snapshot_publish_staged(const blitzdb_env *env, const char *dir) {
    int failure = bzs_file_rename(env, dir, STAGED_NAME, NAME);
    if (failure != ENOENT)
        return failure;
    blitzdb_file *published = NULL;
    failure = env->open(env->user, bzs_file_path(dir, NAME).text, BLITZDB_FILE_READ, &published);
    bzs_file_close(env, &published);
    return failure != 0 ? failure : bzs_file_sync_dir(env, dir);
}

void bzs_raft_snapshot_discard_staged(const blitzdb_env *env, const char *dir) {
    (void)env->remove(env->user, bzs_file_path(dir, STAGED_NAME).text);
}
