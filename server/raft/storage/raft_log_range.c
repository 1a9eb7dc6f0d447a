#include "raft/storage/raft_log_range.h"

#include <assert.h>
#include <errno.h>
#include <string.h>

#include "raft/storage/raft_log_state.h"

/** Returns the number of the segment that holds an LSN. */
static size_t find_segment(const struct bzs_raft_log *log, uint64_t lsn) {
    size_t low = 0, high = bzs_raft_log_segment_count(log);
    while (high - low > 1) {
        size_t middle = (low + high) / 2;
        if (bzs_raft_log_segment_lsn(log, middle) <= lsn)
            low = middle;
        else
            high = middle;
    }
    return low;
}

int bzs_raft_log_range_select(struct bzs_raft_log_range *range, const struct bzs_raft_log *log,
                              uint64_t first, uint64_t last, size_t size_max) {
    assert(first <= last);
    uint64_t lsn = bzs_raft_log_slot(log, first)->lsn, end = lsn, limit = log->end, index = first;
    *range = (struct bzs_raft_log_range){.first = first, .records = range->records, .lsn = lsn};
    range->is_in_file = log->end - lsn > log->tail.size;
    if (range->is_in_file) {
        size_t number = find_segment(log, lsn);
        range->segment = bzs_raft_log_segment_lsn(log, number);
        limit = bzs_raft_log_segment_lsn(log, number + 1);
    }
    for (; index <= last && end < limit; index++) {
        const struct bzs_raft_log_slot *slot = bzs_raft_log_slot(log, index);
        uint64_t next = end + BZS_RECORD_HEADER_SIZE + slot->entry.size;
        if (slot->lsn != end || (index > first && next - lsn > size_max))
            break;
        end = next;
    }
    range->records.size = 0;
    if (bzs_fifo_reserve(log->env, &range->records, (size_t)(end - lsn)) != 0)
        return ENOMEM;
    range->count = index - first;
    range->records.size = (size_t)(end - lsn);
    if (!range->is_in_file)
        memcpy(range->records.memory, bzs_raft_log_tail_at(log, lsn), range->records.size);
    return 0;
}

int bzs_raft_log_range_load(struct bzs_raft_log_range *range, const struct bzs_raft_log *log) {
    const blitzdb_env *env = log->env;
    blitzdb_file *file = NULL;
    if (!range->is_in_file)
        return 0;
    struct bzs_file_path path = bzs_file_path(log->dir, bzs_segment_name(range->segment).text);
    int failure = env->open(env->user, path.text, BLITZDB_FILE_READ, &file);
    if (failure != 0)
        return failure;
    failure =
        bzs_file_read(env, file, range->records.memory, range->records.size, range->lsn - range->segment);
    bzs_file_close(env, &file);
    if (failure != 0)
        return failure;
    return bzs_segment_are_intact(log, range->lsn, range->records.memory, range->records.size) ? 0 : EBADMSG;
}

const void *bzs_raft_log_range_next(const struct bzs_raft_log_range *range, size_t *offset,
                                    struct bzs_raft_entry *entry_out) {
    assert(*offset < range->records.size);
    const uint8_t *header = range->records.memory + *offset;
    *entry_out = bzs_segment_decode_entry(header);
    *offset += BZS_RECORD_HEADER_SIZE + entry_out->size;
    return header + BZS_RECORD_HEADER_SIZE;
}

void bzs_raft_log_range_deinit(struct bzs_raft_log_range *range, const blitzdb_env *env) {
    env->free(env->user, range->records.memory);
    *range = (struct bzs_raft_log_range){0};
}

int bzs_raft_log_read(const struct bzs_raft_log *log, uint64_t index, void *bytes_out) {
    struct bzs_raft_log_range range = {0};
    int failure = bzs_raft_log_range_select(&range, log, index, index, 0);
    if (failure == 0)
        failure = bzs_raft_log_range_load(&range, log);
    if (failure == 0 && range.records.size > BZS_RECORD_HEADER_SIZE)
        memcpy(bytes_out, range.records.memory + BZS_RECORD_HEADER_SIZE,
               range.records.size - BZS_RECORD_HEADER_SIZE);
    bzs_raft_log_range_deinit(&range, log->env);
    return failure;
}
