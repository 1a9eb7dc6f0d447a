/**
 * @file
 * @brief The segment files of the Raft log: their names, and the encoding of their records.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <blitzdb/checksum.h>

#include "base/byte_order.h"
#include "raft/storage/raft_log_state.h"

enum { READ_AHEAD_BYTES = 64 << 10, FLUSHED_OFFSET = 40 };

struct bzs_segment_name bzs_segment_name(uint64_t lsn) {
    struct bzs_segment_name name;
    snprintf(name.text, sizeof name.text, "%016" PRIx64 ".journal", lsn);
    return name;
}

struct search {
    const struct bzs_hard_state_file *state_file;
    uint64_t lsn;
};

static int stop_at_orphan(void *caller, const char *name) {
    struct search *search = caller;
    search->lsn = strtoull(name, NULL, 16);
    bool is_outside = search->lsn < search->state_file->begin || search->lsn >= search->state_file->limit;
    return is_outside && strcmp(name, bzs_segment_name(search->lsn).text) == 0 ? EEXIST : 0;
}

int bzs_segment_find_orphan(const struct bzs_raft_log *log, const struct bzs_hard_state_file *state_file,
                            uint64_t *lsn_out) {
    struct search search = {.state_file = state_file};
    int result = log->env->list_dir(log->env->user, log->dir, stop_at_orphan, &search);
    *lsn_out = search.lsn;
    return result;
}

void bzs_segment_remove_orphans(const struct bzs_raft_log *log,
                                const struct bzs_hard_state_file *state_file) {
    const blitzdb_env *env = log->env;
    uint64_t lsn;
    while (bzs_segment_find_orphan(log, state_file, &lsn) == EEXIST)
        if (env->remove(env->user, bzs_file_path(log->dir, bzs_segment_name(lsn).text).text) != 0)
            break;
}

int bzs_segment_select(struct bzs_raft_log *log, uint64_t segment) {
    const blitzdb_env *env = log->env;
    struct bzs_raft_log_window *window = &log->window;
    if (window->file != NULL && window->segment == segment)
        return 0;
    bzs_file_close(env, &window->file);
    window->segment = segment;
    window->bytes.size = 0;
    struct bzs_file_path path = bzs_file_path(log->dir, bzs_segment_name(segment).text);
    return env->open(env->user, path.text, log->mode, &window->file);
}

static int fill_window(struct bzs_raft_log *log, uint64_t lsn, size_t size) {
    struct bzs_raft_log_window *window = &log->window;
    size += READ_AHEAD_BYTES;
    if (size > window->limit - lsn)
        size = (size_t)(window->limit - lsn);
    window->lsn = lsn;
    window->bytes.size = 0;
    int failure = bzs_fifo_reserve(log->env, &window->bytes, size);
    if (failure == 0)
        failure = bzs_file_read(log->env, window->file, window->bytes.memory, size, lsn - window->segment);
    if (failure == 0)
        window->bytes.size = size;
    return failure;
}

int bzs_segment_peek(struct bzs_raft_log *log, uint64_t lsn, size_t size, const uint8_t **bytes_out) {
    const struct bzs_raft_log_window *window = &log->window;
    if (lsn > window->limit || size > window->limit - lsn)
        return ENODATA;
    bool is_inside = lsn >= window->lsn && lsn + size <= window->lsn + window->bytes.size;
    int failure = is_inside ? 0 : fill_window(log, lsn, size);
    if (failure == 0)
        *bytes_out = window->bytes.memory + (lsn - window->lsn);
    return failure;
}

static uint32_t checksum_of(const struct bzs_raft_log *log, uint64_t lsn, const uint8_t *header) {
    uint8_t seed[8];
    bzs_put_u64(seed, log->state_file.salt + lsn);
    return blitzdb_crc32c(blitzdb_crc32c(0, seed, sizeof seed), header + 4, BZS_RECORD_HEADER_SIZE - 4);
}

void bzs_segment_encode(const struct bzs_raft_log *log, uint64_t lsn, const struct bzs_record *record,
                        const void *bytes, uint8_t *to) {
    const struct bzs_raft_entry *entry = &record->entry;
    if (entry->size > 0)
        memcpy(to + BZS_RECORD_HEADER_SIZE, bytes, entry->size);
    uint8_t *at = bzs_put_u32(to + 4, blitzdb_crc32c(0, to + BZS_RECORD_HEADER_SIZE, entry->size));
    at = bzs_put_u32(at, entry->size);
    at = bzs_put_u32(at, entry->kind);
    at = bzs_put_u64(at, record->index);
    at = bzs_put_u64(at, entry->term);
    at = bzs_put_u64(at, entry->position);
    bzs_put_u64(at, record->flushed);
    bzs_put_u32(to, checksum_of(log, lsn, to));
}

struct bzs_raft_entry bzs_segment_decode_entry(const uint8_t *header) {
    return (struct bzs_raft_entry){.size = bzs_load_u32(header + 8),
                                   .kind = bzs_load_u32(header + 12),
                                   .term = bzs_load_u64(header + 24),
                                   .position = bzs_load_u64(header + 32)};
}

bool bzs_segment_are_intact(const struct bzs_raft_log *log, uint64_t lsn, const uint8_t *bytes, size_t size) {
    for (size_t at = 0; at < size;) {
        const uint8_t *header = bytes + at;
        if (size - at < BZS_RECORD_HEADER_SIZE || bzs_load_u32(header) != checksum_of(log, lsn + at, header))
            return false;
        uint32_t payload_size = bzs_segment_decode_entry(header).size;
        at += BZS_RECORD_HEADER_SIZE;
        if (payload_size > size - at ||
            blitzdb_crc32c(0, bytes + at, payload_size) != bzs_load_u32(header + 4))
            return false;
        at += payload_size;
    }
    return true;
}

static bool decode(const struct bzs_raft_log *log, uint64_t lsn, const uint8_t *header,
                   struct bzs_record *record) {
    record->entry = bzs_segment_decode_entry(header);
    record->index = bzs_load_u64(header + 16);
    record->flushed = bzs_load_u64(header + FLUSHED_OFFSET);
    return record->index > 0 && record->entry.size <= BZS_ENTRY_SIZE_MAX &&
           record->flushed >= log->window.segment && record->flushed <= lsn &&
           bzs_load_u32(header) == checksum_of(log, lsn, header);
}

int bzs_segment_read(struct bzs_raft_log *log, uint64_t lsn, struct bzs_record *record_out,
                     const uint8_t **bytes_out) {
    const uint8_t *header = NULL;
    int failure = bzs_segment_peek(log, lsn, BZS_RECORD_HEADER_SIZE, &header);
    if (failure != 0)
        return failure;
    if (!decode(log, lsn, header, record_out))
        return ENODATA;
    uint32_t checksum = bzs_load_u32(header + 4), size = record_out->entry.size;
    failure = bzs_segment_peek(log, lsn + BZS_RECORD_HEADER_SIZE, size, bytes_out);
    return failure == 0 && blitzdb_crc32c(0, *bytes_out, size) != checksum ? ENODATA : failure;
}

int bzs_segment_check_torn(struct bzs_raft_log *log, uint64_t lsn) {
    for (uint64_t at = lsn + BZS_RECORD_HEADER_SIZE;; at++) {
        const uint8_t *header = NULL;
        struct bzs_record record;
        int failure = bzs_segment_peek(log, at, BZS_RECORD_HEADER_SIZE, &header);
        if (failure != 0)
            return failure == ENODATA ? 0 : failure;
        if (bzs_load_u64(header + FLUSHED_OFFSET) > lsn && decode(log, at, header, &record))
            return EBADMSG;
    }
}
