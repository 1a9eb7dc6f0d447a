#include "raft/storage/history_files.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <blitzdb/checksum.h>

#include "base/byte_order.h"
#include "raft/storage/raft_log_state.h"
#include "raft/storage/raft_snapshot.h"

enum { MARK_SIZE = 36, MARK_CHECKED_SIZE = 32, MARKS_AT_ONCE = 256, RECORD_INDEX_OFFSET = 16 };

static const char *const prefixes[] = {"", BZS_RAFT_SNAPSHOT_NAME "-", "times-"};

static struct bzs_segment_name name_of(enum bzs_history_file kind, uint64_t number) {
    struct bzs_segment_name name = bzs_segment_name(number);
    if (kind != BZS_HISTORY_SEGMENT)
        snprintf(name.text, sizeof name.text, "%s%016" PRIx64, prefixes[kind], number);
    return name;
}

struct bzs_file_path bzs_history_path(const char *dir, enum bzs_history_file kind, uint64_t number) {
    return bzs_file_path(dir, name_of(kind, number).text);
}

struct search {
    const blitzdb_env *env;
    enum bzs_history_file kind;
    struct bzs_fifo numbers;
};

static int add_if_matching(void *caller, const char *name) {
    struct search *search = caller;
    size_t prefix_size = strlen(prefixes[search->kind]);
    uint64_t number = strlen(name) > prefix_size ? strtoull(name + prefix_size, NULL, 16) : 0;
    bool matches = strcmp(name, name_of(search->kind, number).text) == 0;
    return matches ? bzs_fifo_push(search->env, &search->numbers, &number, sizeof number) : 0;
}

static int compare_numbers(const void *left, const void *right) {
    uint64_t a = *(const uint64_t *)left, b = *(const uint64_t *)right;
    return (a > b) - (a < b);
}

int bzs_history_list(const blitzdb_env *env, const char *dir, enum bzs_history_file kind,
                     struct bzs_history_listing *listing_out) {
    struct search search = {.env = env, .kind = kind};
    int failure = env->list_dir(env->user, dir, add_if_matching, &search);
    *listing_out =
        (struct bzs_history_listing){(void *)search.numbers.memory, search.numbers.size / sizeof(uint64_t)};
    if (listing_out->count > 1)
        qsort(listing_out->numbers, listing_out->count, sizeof(uint64_t), compare_numbers);
    return failure;
}

/*
 * A record replaces all entries from its index on. So no earlier segment matters if a segment begins with an
 * index of at most `index + 1`.
 */
int bzs_history_find_segment(const blitzdb_env *env, const char *dir,
                             const struct bzs_history_listing *segments, uint64_t index, size_t *place_out) {
    for (size_t i = segments->count; i-- > 0;) {
        blitzdb_file *file = NULL;
        uint8_t header[BZS_RECORD_HEADER_SIZE];
        int failure =
            env->open(env->user, bzs_history_path(dir, BZS_HISTORY_SEGMENT, segments->numbers[i]).text,
                      BLITZDB_FILE_READ, &file);
        if (failure == 0)
            failure = bzs_file_read(env, file, header, sizeof header, 0);
        bzs_file_close(env, &file);
        if (failure != 0 && failure != EBADMSG && failure != ENOENT)
            return failure;
        uint64_t first = failure == 0 ? bzs_load_u64(header + RECORD_INDEX_OFFSET) : 0;
        if (first != 0 && first - 1 <= index) {
            *place_out = i;
            return 0;
        }
    }
    return ENOENT;
}

int bzs_history_append_mark(const blitzdb_env *env, const char *dir, uint64_t snapshot_index,
                            struct bzs_history_mark mark) {
    uint8_t bytes[MARK_SIZE];
    uint8_t *at = bzs_put_u64(bytes, (uint64_t)mark.time_ms);
    at = bzs_put_u64(at, mark.position);
    at = bzs_put_u64(at, mark.index);
    at = bzs_put_u64(at, mark.term);
    bzs_put_u32(at, blitzdb_crc32c(0, bytes, MARK_CHECKED_SIZE));
    struct bzs_file_path path = bzs_history_path(dir, BZS_HISTORY_TIMES, snapshot_index);
    blitzdb_file *file = NULL;
    uint64_t size = 0;
    int failure = env->open(env->user, path.text, BLITZDB_FILE_WRITE, &file);
    if (failure == ENOENT)
        failure = env->open(env->user, path.text, BLITZDB_FILE_CREATE, &file);
    if (failure == 0)
        failure = env->file_size(env->user, file, &size);
    if (failure == 0)
        failure = bzs_file_write(env, file, bytes, sizeof bytes, size - size % MARK_SIZE);
    bzs_file_close(env, &file);
    return failure;
}

int bzs_history_read_marks(const blitzdb_env *env, const char *dir, uint64_t snapshot_index, size_t count_max,
                           struct bzs_fifo *marks) {
    blitzdb_file *file = NULL;
    uint8_t chunk[MARKS_AT_ONCE * MARK_SIZE];
    size_t size = sizeof chunk;
    int failure = env->open(env->user, bzs_history_path(dir, BZS_HISTORY_TIMES, snapshot_index).text,
                            BLITZDB_FILE_READ, &file);
    for (uint64_t offset = 0; failure == 0 && size == sizeof chunk && count_max > 0; offset += size) {
        failure = env->read_at(env->user, file, chunk, sizeof chunk, offset, &size);
        for (size_t at = 0; failure == 0 && at + MARK_SIZE <= size && count_max > 0; at += MARK_SIZE) {
            const uint8_t *bytes = chunk + at;
            struct bzs_history_mark mark = {(int64_t)bzs_load_u64(bytes), bzs_load_u64(bytes + 8),
                                            bzs_load_u64(bytes + 16), bzs_load_u64(bytes + 24)};
            if (mark.time_ms <= 0 ||
                bzs_load_u32(bytes + MARK_CHECKED_SIZE) != blitzdb_crc32c(0, bytes, MARK_CHECKED_SIZE))
                continue;
            failure = bzs_fifo_push(env, marks, &mark, sizeof mark);
            count_max--;
        }
    }
    bzs_file_close(env, &file);
    return failure;
}
