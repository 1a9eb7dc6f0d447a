#include "raft/storage/raft_log.h"

#include <assert.h>
#include <errno.h>
#include <string.h>

#include "raft/storage/raft_log_state.h"

struct bzs_hard_state bzs_raft_log_hard_state(const struct bzs_raft_log *log) {
    return log->state_file.hard_state;
}

void bzs_raft_log_set_hard_state(struct bzs_raft_log *log, struct bzs_hard_state hard_state) {
    log->is_state_dirty |= memcmp(&hard_state, &log->state_file.hard_state, sizeof hard_state) != 0;
    log->state_file.hard_state = hard_state;
}

bool bzs_raft_log_is_format_upgraded(const struct bzs_raft_log *log) {
    return log->state_file.is_format_upgraded;
}

void bzs_raft_log_upgrade_format(struct bzs_raft_log *log) {
    log->is_state_dirty |= !log->state_file.is_format_upgraded;
    log->state_file.is_format_upgraded = true;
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
    return log->state_file.first + log->slots.size / sizeof(struct bzs_raft_log_slot) - 1;
}

struct bzs_raft_entry bzs_raft_log_entry(const struct bzs_raft_log *log, uint64_t index) {
    return bzs_raft_log_slot(log, index)->entry;
}

uint64_t bzs_raft_log_distance(const struct bzs_raft_log *log, uint64_t first, uint64_t end) {
    return bzs_raft_log_slot(log, end)->lsn - bzs_raft_log_slot(log, first)->lsn;
}

uint64_t bzs_raft_log_synced_index(const struct bzs_raft_log *log) {
    uint64_t low = log->state_file.first - 1, high = bzs_raft_log_last_index(log);
    if (log->flushed == log->end)
        return high;
    while (low < high) {
        uint64_t middle = high - (high - low) / 2;
        if (bzs_raft_log_slot(log, middle)->lsn < log->flushed)
            low = middle;
        else
            high = middle - 1;
    }
    return low;
}

/**
 * Returns a copy of the slot at an offset in `configurations`. It is copied because slots and payloads
 * alternate there, so a slot may be unaligned.
 */
static struct bzs_raft_log_slot configuration_at(const struct bzs_raft_log *log, size_t offset) {
    struct bzs_raft_log_slot slot;
    memcpy(&slot, bzs_fifo_at(&log->configurations, offset), sizeof slot);
    return slot;
}

/** Returns the offset of the first configuration whose record is at or after an LSN. */
static size_t find_configuration(const struct bzs_raft_log *log, uint64_t lsn) {
    size_t offset = 0;
    while (offset < log->configurations.size && configuration_at(log, offset).lsn < lsn)
        offset += sizeof(struct bzs_raft_log_slot) + configuration_at(log, offset).entry.size;
    return offset;
}

const void *bzs_raft_log_peek(const struct bzs_raft_log *log, uint64_t index) {
    const struct bzs_raft_log_slot *slot = bzs_raft_log_slot(log, index);
    if (log->end - slot->lsn <= log->tail.size)
        return bzs_raft_log_tail_at(log, slot->lsn) + BZS_RECORD_HEADER_SIZE;
    if (slot->entry.kind == BZS_ENTRY_CONFIGURATION)
        return bzs_fifo_at(&log->configurations, find_configuration(log, slot->lsn) + sizeof *slot);
    return NULL;
}

int bzs_raft_log_index_record(struct bzs_raft_log *log, const struct bzs_record *record, const void *bytes) {
    struct bzs_raft_log_slot slot = {record->entry, log->end};
    bool is_configuration = slot.entry.kind == BZS_ENTRY_CONFIGURATION;
    if (bzs_fifo_reserve(log->env, &log->slots, sizeof slot) != 0 ||
        (is_configuration &&
         bzs_fifo_reserve(log->env, &log->configurations, sizeof slot + slot.entry.size) != 0))
        return ENOMEM;
    log->slots.size = (size_t)(record->index - log->state_file.first) * sizeof slot;
    (void)bzs_fifo_push(log->env, &log->slots, &slot, sizeof slot);
    if (is_configuration)
        (void)bzs_fifo_push(log->env, &log->configurations, &slot, sizeof slot);
    if (is_configuration && slot.entry.size > 0)
        (void)bzs_fifo_push(log->env, &log->configurations, bytes, slot.entry.size);
    log->end += BZS_RECORD_HEADER_SIZE + slot.entry.size;
    return 0;
}

int bzs_raft_log_index_segment(struct bzs_raft_log *log) {
    return bzs_fifo_push(log->env, &log->segments, &log->flushed, sizeof log->flushed);
}

/**
 * Makes room in the tail. If a flush is writing from the tail's memory, that memory is kept and the tail
 * moves to a new block.
 */
static int reserve_tail(struct bzs_raft_log *log, size_t size) {
    struct bzs_fifo *tail = &log->tail, larger = {0};
    if (!log->is_flushing || log->old_tail != NULL || tail->size == 0 ||
        tail->skipped + tail->size + size <= tail->capacity)
        return bzs_fifo_reserve(log->env, tail, size);
    if (bzs_fifo_reserve(log->env, &larger, tail->size + size) != 0)
        return ENOMEM;
    (void)bzs_fifo_push(log->env, &larger, bzs_fifo_at(tail, 0), tail->size);
    log->old_tail = tail->memory;
    *tail = larger;
    return 0;
}

int bzs_raft_log_append(struct bzs_raft_log *log, uint64_t index, struct bzs_raft_entry entry,
                        const void *bytes) {
    uint64_t last = bzs_raft_log_last_index(log), lsn = log->end;
    if (index < log->state_file.first || index > last + 1 || entry.size > BZS_ENTRY_SIZE_MAX)
        return EINVAL;
    /* The record is written only after everything before `sealed` is durable. */
    struct bzs_record record = {entry, index, log->sealed};
    size_t size = BZS_RECORD_HEADER_SIZE + (size_t)entry.size;
    /*
     * Reserve room for two more segments here, because the running flush and the next one may each begin a
     * segment, and a flush must not allocate.
     */
    if (bzs_fifo_reserve(log->env, &log->segments, 2 * sizeof lsn) != 0 || reserve_tail(log, size) != 0 ||
        bzs_raft_log_index_record(log, &record, bytes) != 0)
        return ENOMEM;
    log->tail.size += size;
    bzs_segment_encode(log, lsn, &record, bytes, bzs_raft_log_tail_at(log, lsn));
    if (index <= last)
        log->replaced = log->end;
    return 0;
}

void bzs_raft_log_reset(struct bzs_raft_log *log, uint64_t index) {
    assert(!log->is_flushing);
    bzs_fifo_drop(log->env, &log->slots, log->slots.size);
    bzs_fifo_drop(log->env, &log->tail, log->tail.size);
    log->segments.size = log->configurations.size = 0;
    log->state_file.begin = log->state_file.limit = log->flushed = log->sealed = log->end;
    log->state_file.first = index;
    log->is_state_dirty = log->has_orphans = true;
}

static uint64_t lsn_of(const struct bzs_raft_log *log, uint64_t index) {
    return index > bzs_raft_log_last_index(log) ? log->end : bzs_raft_log_slot(log, index)->lsn;
}

void bzs_raft_log_compact(struct bzs_raft_log *log, uint64_t index) {
    uint64_t first = log->state_file.first;
    if (bzs_raft_log_segment_count(log) < 2 || index < first ||
        lsn_of(log, index) < bzs_raft_log_segment_lsn(log, 1))
        return;
    uint64_t begin = bzs_raft_log_segment_lsn(log, 1);
    while (lsn_of(log, first) < begin)
        first++;
    /*
     * Compaction waits if the new first entry is not synced and an unsynced record has replaced entries. A
     * flush writes the hard state before the entries, so after a crash between the two, the hard state would
     * name a first index with which the remaining segments do not begin.
     */
    if (log->replaced > log->flushed && lsn_of(log, first) >= log->flushed)
        return;
    bzs_fifo_drop(log->env, &log->slots,
                  (size_t)(first - log->state_file.first) * sizeof(struct bzs_raft_log_slot));
    bzs_fifo_drop(log->env, &log->segments, sizeof begin);
    bzs_fifo_drop(log->env, &log->configurations, find_configuration(log, begin));
    log->state_file.first = first;
    log->state_file.begin = begin;
    log->is_state_dirty = log->has_orphans = true;
}
