#include "journal/image.h"

#include <errno.h>
#include <stdbool.h>
#include <string.h>

#include <blitzdb/checksum.h>

#include "base/byte_order.h"
#include "journal/files.h"

enum { MEMBERS_OFFSET = 64, HEADER_SIZE = 4096, SYNC_EVERY_BYTES = 4 << 20 };
_Static_assert(MEMBERS_OFFSET + BZS_MEMBERS_SIZE_MAX <= HEADER_SIZE, "the members fit the header");

enum { FORMAT = 1 };

static const char MAGIC[] = "BLITZIMG", NAME[] = "image", DRAFT_NAME[] = "image.draft";

static int decode_header(struct bzs_image *image, const uint8_t *header) {
    struct bzs_image_label *label = &image->label;
    label->index = bzs_load_u64(header + 16);
    label->term = bzs_load_u64(header + 24);
    label->position = bzs_load_u64(header + 32);
    label->members_index = bzs_load_u64(header + 40);
    image->size = bzs_load_u64(header + 48);
    image->checksum = bzs_load_u32(header + 56);
    label->members_size = bzs_load_u32(header + 60);
    memcpy(label->members, header + MEMBERS_OFFSET, sizeof label->members);
    return label->members_size <= sizeof label->members ? 0 : EBADMSG;
}

static int read_header(struct bzs_image *image) {
    const blitzdb_env *env = image->env;
    uint8_t header[HEADER_SIZE];
    uint64_t file_size = 0;
    int failure = bzs_file_read(env, image->file, header, sizeof header, 0);
    if (failure == 0)
        failure = bzs_file_check_stamp(header, sizeof header, MAGIC, FORMAT);
    if (failure == 0)
        failure = decode_header(image, header);
    if (failure == 0)
        failure = env->file_size(env->user, image->file, &file_size);
    return failure == 0 && file_size - HEADER_SIZE != image->size ? EBADMSG : failure;
}

static int check_body(const struct bzs_image *image) {
    uint8_t piece[32 << 10];
    uint32_t checksum = 0;
    for (uint64_t offset = 0; offset < image->size; offset += sizeof piece) {
        size_t size = image->size - offset < sizeof piece ? (size_t)(image->size - offset) : sizeof piece;
        int failure = bzs_image_read(image, offset, piece, size);
        if (failure != 0)
            return failure;
        checksum = blitzdb_crc32c(checksum, piece, size);
    }
    return checksum == image->checksum ? 0 : EBADMSG;
}

static int sync_name(const struct bzs_image *image) {
    return bzs_file_sync_names(image->env, image->dir);
}

static int open_and(int (*finish)(const struct bzs_image *), struct bzs_image *image, const blitzdb_env *env,
                    const char *dir) {
    *image = (struct bzs_image){.env = env, .dir = dir};
    int failure = env->open(env->user, bzs_file_path(dir, NAME).text, BLITZDB_FILE_READ, &image->file);
    bool is_absent = failure == ENOENT;
    if (failure == 0)
        failure = read_header(image);
    if (failure == 0)
        failure = finish(image);
    if (failure != 0)
        bzs_image_close(image);
    return is_absent ? 0 : failure;
}

int bzs_image_open(struct bzs_image *image, const blitzdb_env *env, const char *dir) {
    bzs_image_discard(&(struct bzs_image){.env = env, .dir = dir});
    return open_and(sync_name, image, env, dir);
}

int bzs_image_inspect(struct bzs_image *image, const blitzdb_env *env, const char *dir) {
    return open_and(check_body, image, env, dir);
}

void bzs_image_close(struct bzs_image *image) {
    bzs_file_close(image->env, &image->file);
    *image = (struct bzs_image){0};
}

int bzs_image_read(const struct bzs_image *image, uint64_t offset, void *bytes_out, size_t size) {
    if (offset > image->size || size > image->size - offset)
        return EINVAL;
    return bzs_file_read(image->env, image->file, bytes_out, size, HEADER_SIZE + offset);
}

int bzs_image_begin(struct bzs_image *draft, const blitzdb_env *env, const char *dir) {
    *draft = (struct bzs_image){.env = env, .dir = dir};
    int failure = bzs_file_create(env, dir, DRAFT_NAME, &draft->file);
    if (failure != 0)
        bzs_image_close(draft);
    return failure;
}

int bzs_image_append(struct bzs_image *draft, const void *bytes, size_t size) {
    int failure = bzs_file_write(draft->env, draft->file, bytes, size, HEADER_SIZE + draft->size);
    if (failure != 0)
        return failure;
    bool is_sync_due = draft->size % SYNC_EVERY_BYTES + size >= SYNC_EVERY_BYTES;
    draft->size += size;
    draft->checksum = blitzdb_crc32c(draft->checksum, bytes, size);
    return is_sync_due ? bzs_file_sync(draft->env, draft->file) : 0;
}

int bzs_image_seal(struct bzs_image *draft) {
    const struct bzs_image_label *label = &draft->label;
    if (label->members_size > sizeof label->members)
        return EINVAL;
    uint8_t header[HEADER_SIZE] = {0};
    uint8_t *at = bzs_put_u64(header + BZS_STAMP_SIZE, label->index);
    at = bzs_put_u64(at, label->term);
    at = bzs_put_u64(at, label->position);
    at = bzs_put_u64(at, label->members_index);
    at = bzs_put_u64(at, draft->size);
    at = bzs_put_u32(at, draft->checksum);
    at = bzs_put_u32(at, label->members_size);
    memcpy(at, label->members, label->members_size);
    bzs_file_stamp(header, sizeof header, MAGIC, FORMAT);
    int failure = bzs_file_write(draft->env, draft->file, header, sizeof header, 0);
    return failure != 0 ? failure : bzs_file_sync(draft->env, draft->file);
}

int bzs_image_publish(struct bzs_image *draft) {
    return bzs_file_rename(draft->env, draft->dir, DRAFT_NAME, NAME);
}

void bzs_image_discard(struct bzs_image *draft) {
    if (draft->env != NULL)
        (void)draft->env->remove(draft->env->user, bzs_file_path(draft->dir, DRAFT_NAME).text);
}
