#include "raft/storage/raft_log.h"

#include <assert.h>
#include <errno.h>
#include <string.h>

#include "raft/storage/raft_log_state.h"

enum { PREALLOCATE_BYTES_MAX = 256 << 10 };

struct slot {
    struct bzs_raft_entry entry;
    uint64_t lsn;
};

static const struct slot *slot_of(const struct bzs_raft_log *log, uint64_t index) {
    assert(index >= log->state_file.first && index <= bzs_raft_log_last_index(log));
    return bzs_fifo_at(&log->slots, (index - log->state_file.first) * sizeof(struct slot));
}

static size_t segment_count(const struct bzs_raft_log *log) {
    return log->segments.size / sizeof(uint64_t);
}

/** Returns the LSN at which a segment begins, which is where the previous one ends. */
static uint64_t segment_lsn(const struct bzs_raft_log *log, size_t number) {
    const uint64_t *lsns = bzs_fifo_at(&log->segments, 0);
    return number < segment_count(log) ? lsns[number] : log->flushed;
}

static uint8_t *tail_at(const struct bzs_raft_log *log, uint64_t lsn) {
    assert(log->end - lsn <= log->tail.size);
    return bzs_fifo_at(&log->tail, log->tail.size - (log->end - lsn));
}

struct bzs_hard_state bzs_raft_log_hard_state(const struct bzs_raft_log *log) {
    return log->state_file.hard_state;
}

void bzs_raft_log_set_hard_state(struct bzs_raft_log *log, struct bzs_hard_state hard_state) {
    log->is_state_dirty |= memcmp(&hard_state, &log->state_file.hard_state, sizeof hard_state) != 0;
    log->state_file.hard_state = hard_state;
}

bool bzs_raft_log_is_raised(const struct bzs_raft_log *log) {
    return log->state_file.is_raised;
}

void bzs_raft_log_raise(struct bzs_raft_log *log) {
    log->is_state_dirty |= !log->state_file.is_raised;
    log->state_file.is_raised = true;
}

uint32_t bzs_raft_log_promise_ms(const struct bzs_raft_log *log) {
    return log->state_file.promise_ms;
}

void bzs_raft_log_set_promise_ms(struct bzs_raft_log *log, uint32_t promise_ms) {
    assert(promise_ms > 0);
    log->is_state_dirty |= promise_ms != log->state_file.promise_ms;
    log->state_file.promise_ms = promise_ms;
}

uint64_t bzs_raft_log_first_index(const struct bzs_raft_log *log) {
    return log->state_file.first;
}

uint64_t bzs_raft_log_last_index(const struct bzs_raft_log *log) {
    return log->state_file.first + log->slots.size / sizeof(struct slot) - 1;
}

struct bzs_raft_entry bzs_raft_log_entry(const struct bzs_raft_log *log, uint64_t index) {
    return slot_of(log, index)->entry;
}

static int read_from_file(struct bzs_raft_log *log, const struct slot *slot, const uint8_t **bytes_out) {
    size_t low = 0, high = segment_count(log);
    while (high - low > 1) {
        size_t middle = (low + high) / 2;
        if (segment_lsn(log, middle) <= slot->lsn)
            low = middle;
        else
            high = middle;
    }
    struct bzs_record record;
    log->window.limit = segment_lsn(log, high);
    int failure = bzs_segment_select(log, segment_lsn(log, low));
    if (failure == 0)
        failure = bzs_segment_read(log, slot->lsn, &record, bytes_out);
    return failure == ENODATA || (failure == 0 && record.entry.size != slot->entry.size) ? EBADMSG : failure;
}

int bzs_raft_log_read(struct bzs_raft_log *log, uint64_t index, void *bytes_out) {
    const struct slot *slot = slot_of(log, index);
    const uint8_t *bytes = NULL;
    int failure = 0;
    if (log->end - slot->lsn <= log->tail.size)
        bytes = tail_at(log, slot->lsn) + BZS_RECORD_HEADER_SIZE;
    else
        failure = read_from_file(log, slot, &bytes);
    if (failure == 0 && slot->entry.size > 0)
        memcpy(bytes_out, bytes, slot->entry.size);
    return failure;
}

int bzs_raft_log_index_record(struct bzs_raft_log *log, const struct bzs_record *record) {
    struct slot slot = {record->entry, log->end};
    /*
     * If this truncation drops a slot, the push below cannot fail. So a failed push leaves the slots
     * unchanged.
     */
    log->slots.size = (size_t)(record->index - log->state_file.first) * sizeof slot;
    int failure = bzs_fifo_push(log->env, &log->slots, &slot, sizeof slot);
    if (failure == 0)
        log->end += BZS_RECORD_HEADER_SIZE + record->entry.size;
    return failure;
}

int bzs_raft_log_index_segment(struct bzs_raft_log *log) {
    return bzs_fifo_push(log->env, &log->segments, &log->flushed, sizeof log->flushed);
}

int bzs_raft_log_append(struct bzs_raft_log *log, uint64_t index, struct bzs_raft_entry entry,
                        const void *bytes) {
    uint64_t last = bzs_raft_log_last_index(log), lsn = log->end;
    if (index < log->state_file.first || index > last + 1 || entry.size > BZS_ENTRY_SIZE_MAX)
        return EINVAL;
    struct bzs_record record = {entry, index, log->flushed};
    size_t size = BZS_RECORD_HEADER_SIZE + (size_t)entry.size;
    /* Room for one more segment is reserved here, so that a flush never allocates. */
    if (bzs_fifo_reserve(log->env, &log->segments, sizeof lsn) != 0 ||
        bzs_fifo_reserve(log->env, &log->tail, size) != 0 || bzs_raft_log_index_record(log, &record) != 0)
        return ENOMEM;
    log->tail.size += size;
    bzs_segment_encode(log, lsn, &record, bytes, tail_at(log, lsn));
    log->has_replaced |= index <= last;
    return 0;
}

void bzs_raft_log_reset(struct bzs_raft_log *log, uint64_t index) {
    bzs_file_close(log->env, &log->newest);
    bzs_fifo_drop(log->env, &log->slots, log->slots.size);
    bzs_fifo_drop(log->env, &log->tail, log->tail.size);
    log->segments.size = 0;
    log->state_file.begin = log->state_file.limit = log->flushed = log->end;
    log->state_file.first = index;
    log->is_state_dirty = log->has_orphans = true;
}

static uint64_t lsn_of(const struct bzs_raft_log *log, uint64_t index) {
    return index > bzs_raft_log_last_index(log) ? log->end : slot_of(log, index)->lsn;
}

void bzs_raft_log_compact(struct bzs_raft_log *log, uint64_t index) {
    uint64_t first = log->state_file.first;
    if (segment_count(log) < 2 || index < first || lsn_of(log, index) < segment_lsn(log, 1))
        return;
    uint64_t begin = segment_lsn(log, 1);
    while (lsn_of(log, first) < begin)
        first++;
    /*
     * The hard state is flushed before the entries. Even if a crash comes between the two, the hard state
     * must name the entry with which the remaining segments begin.
     */
    if (log->has_replaced && lsn_of(log, first) >= log->flushed)
        return;
    bzs_fifo_drop(log->env, &log->slots, (size_t)(first - log->state_file.first) * sizeof(struct slot));
    bzs_fifo_drop(log->env, &log->segments, sizeof begin);
    log->state_file.first = first;
    log->state_file.begin = begin;
    log->is_state_dirty = log->has_orphans = true;
}

static int flush_hard_state(struct bzs_raft_log *log) {
    int failure = log->is_state_dirty ? bzs_hard_state_store(&log->state_file, log->env) : 0;
    if (failure != 0)
        return failure;
    log->is_state_dirty = false;
    if (log->has_orphans)
        bzs_segment_remove_orphans(log);
    return 0;
}

static int begin_segment(struct bzs_raft_log *log) {
    const blitzdb_env *env = log->env;
    bzs_file_close(env, &log->newest);
    int failure = bzs_file_create(env, log->dir, bzs_segment_name(log->flushed).text, &log->newest);
    if (failure == 0)
        failure = bzs_file_sync_dir(env, log->dir);
    if (failure == 0)
        failure = bzs_raft_log_index_segment(log);
    if (failure != 0)
        return failure;
    log->preallocated = log->flushed;
    log->state_file.limit = log->flushed + 1;
    log->is_state_dirty = true;
    return flush_hard_state(log);
}

static uint64_t offset_in_newest(const struct bzs_raft_log *log, uint64_t lsn) {
    return lsn - (log->state_file.limit - 1);
}

/**
 * Fills the space after the records with zeros. Syncing a file that has grown costs a second write, for the
 * file system's metadata, so small flushes overwrite zeros instead. For large flushes, writing everything
 * twice would cost more than that.
 */
static int preallocate(struct bzs_raft_log *log) {
    static uint8_t zeros[PREALLOCATE_BYTES_MAX];
    size_t size = log->segment_bytes / 4 < sizeof zeros ? (size_t)log->segment_bytes / 4 : sizeof zeros;
    uint64_t offset = offset_in_newest(log, log->end);
    if (log->end <= log->preallocated || log->end - log->flushed > size / 16 || offset >= log->segment_bytes)
        return 0;
    log->preallocated = log->end + size;
    int failure = bzs_file_write(log->env, log->newest, zeros, size, offset);
    return failure == ENOSPC ? 0 : failure;
}

/**
 * Writes and syncs the unflushed records. The tail only grows until this succeeds, so a retry writes the same
 * bytes over whatever a failure has left.
 */
static int flush_tail(struct bzs_raft_log *log) {
    assert(log->newest != NULL);
    int failure = bzs_file_write(log->env, log->newest, tail_at(log, log->flushed),
                                 (size_t)(log->end - log->flushed), offset_in_newest(log, log->flushed));
    if (failure == 0)
        failure = preallocate(log);
    if (failure == 0)
        failure = bzs_file_sync(log->env, log->newest);
    if (failure != 0)
        return failure;
    log->flushed = log->end;
    log->has_replaced = false;
    size_t recent = (size_t)log->segment_bytes / 16;
    if (log->tail.size > 4 * recent)
        bzs_fifo_drop(log->env, &log->tail, log->tail.size - recent);
    return 0;
}

int bzs_raft_log_flush(struct bzs_raft_log *log) {
    int failure = flush_hard_state(log);
    if (failure != 0 || log->flushed == log->end)
        return failure;
    if (log->newest == NULL || offset_in_newest(log, log->flushed) >= log->segment_bytes)
        failure = begin_segment(log);
    return failure != 0 ? failure : flush_tail(log);
}
