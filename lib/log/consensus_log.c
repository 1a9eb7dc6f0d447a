#include "log/consensus_log.h"

/** The metadata of a finished WAL group, which is stored in the space reserved for the group's header. */
struct label {
    uint64_t position;
    uint32_t record_count;
    uint32_t previous_link;
};

void bzd_consensus_log_lead(struct bzd_log *log) {
    bzd_key_positions_reset(log->key_positions);
    bzd_consensus_log_move(log, bzd_log_position(log));
    bzd_log_clear(log);
}

void bzd_consensus_log_step_down(struct bzd_log *log) {
    bzd_log_lock(log);
    log->status = BLITZDB_LOG_FAILED;
    log->written = INT64_MAX;
    log->position = (log->position + BZD_LOG_POSITION_MAX + 1) & INT64_MAX;
    bzd_buffer_deinit(&log->collecting);
    bzd_buffer_deinit(&log->group);
    log->collecting_records = 0;
    log->is_fresh = true;
    log->format = 1;
    bzd_log_signal(log);
    bzd_log_unlock(log);
}

void bzd_consensus_log_move(struct bzd_log *log, uint64_t position) {
    bzd_log_lock(log);
    bzd_mutex_acquire(&log->commit_mutex);
    log->taken = position;
    atomic_store_explicit(&log->position, (log->position & ~BZD_LOG_POSITION_MAX) | position,
                          memory_order_release);
    atomic_store_explicit(&log->durable, position, memory_order_release);
    bzd_mutex_release(&log->commit_mutex);
    bzd_log_unlock(log);
}

static void exchange(struct bzd_buffer *one, struct bzd_buffer *other) {
    const struct bzd_buffer kept = *one;
    *one = *other;
    *other = kept;
}

/**
 * Ends the WAL group that is being collected, by swapping its buffer with the empty buffer `into`. That
 * buffer is first enlarged to cover the space that writers have reserved. The caller holds the log's mutex.
 */
static blitzdb_status cut(struct bzd_log *log, struct bzd_buffer *into) {
    if (log->collecting.size == 0)
        return BLITZDB_OK;
    if (into->size > 0)
        return BLITZDB_BUSY;
    if (log->promised > 0 &&
        bzd_buffer_reserve(into, BZD_WAL_GROUP_HEADER_SIZE + log->promised) != BLITZDB_OK)
        return BLITZDB_NO_MEMORY;
    const struct label label = {bzd_log_position(log) - log->collecting.size, log->collecting_records,
                                log->is_fresh ? BZD_LINK_FRESH : 0};
    memcpy(log->collecting.data, &label, sizeof label);
    exchange(&log->collecting, into);
    log->collecting_records = 0;
    log->is_fresh = false;
    return BLITZDB_OK;
}

blitzdb_status bzd_consensus_log_refresh(struct bzd_log *log) {
    bzd_log_lock(log);
    blitzdb_status status = cut(log, &log->group);
    log->is_fresh |= status == BLITZDB_OK;
    bzd_log_unlock(log);
    return status;
}

static void make_header(const struct bzd_log *log, struct bzd_proposal *proposal) {
    const struct bzd_buffer *group = &proposal->wal_group;
    struct label label;
    memcpy(&label, group->data, sizeof label);
    const struct bzd_frame frame = {.kind = BZD_FRAME_WAL_GROUP,
                                    .format = atomic_load(&log->format),
                                    .previous_link = label.previous_link,
                                    .database_id = log->writer.database_id,
                                    .group = {label.position, 0, label.record_count,
                                              bzd_slice_of(group->data + BZD_WAL_GROUP_HEADER_SIZE,
                                                           group->size - BZD_WAL_GROUP_HEADER_SIZE)}};
    bzd_frame_encode_header(proposal->header, &frame);
    proposal->given = 0;
}

/** Acquires the log's mutex. Returns false instead of waiting for the append of a large record. */
static bool acquire_briefly(struct bzd_log *log) {
    while (!bzd_spin_mutex_try_acquire(&log->mutex)) {
        if (log->large_record_at == log->position)
            return false;
        bzd_thread_yield();
    }
    return true;
}

static void clear_frame_buffer(struct bzd_log *log, struct bzd_buffer *buffer, size_t keep) {
    const size_t keep_max = log->frame_keep_max;
    bzd_buffer_clear(buffer, keep < keep_max ? keep : keep_max);
    atomic_store_explicit(&log->frame_kept_bytes, buffer->capacity, memory_order_relaxed);
}

void bzd_frame_buffer_clear(struct bzd_log *log, struct bzd_buffer *buffer) {
    enum { LARGE_BYTES = 1 << 20, USUAL_CAPACITY = 2 * LARGE_BYTES };
    log->large_frames = (uint16_t)(log->large_frames << 1 | (buffer->size > LARGE_BYTES));
    bool has_several = (log->large_frames & (log->large_frames - 1)) != 0;
    clear_frame_buffer(log, buffer, has_several ? SIZE_MAX : USUAL_CAPACITY);
}

void bzd_frame_buffer_trim(struct bzd_log *log, struct bzd_buffer *buffer, size_t keep) {
    log->large_frames = 0;
    clear_frame_buffer(log, buffer, keep);
}

/** Releases the mutex of a log that has nothing to propose, and then frees the log's large buffers. */
static void trim_and_unlock(struct bzd_log *log, struct bzd_proposal *proposal) {
    struct bzd_buffer unused = {.env = log->env};
    if (log->promised == 0 && log->collecting.capacity > BZD_LOG_KEPT_BYTES)
        exchange(&log->collecting, &unused);
    bzd_log_unlock(log);
    bzd_buffer_deinit(&unused);
    bzd_frame_buffer_trim(log, &proposal->wal_group, BZD_LOG_KEPT_BYTES);
}

blitzdb_status bzd_consensus_log_take(struct bzd_log *log, struct bzd_proposal *proposal) {
    blitzdb_status status = BLITZDB_OK;
    if (!acquire_briefly(log))
        return BLITZDB_OK;
    if (log->group.size > 0) {
        exchange(&log->group, &proposal->wal_group);
        bzd_buffer_deinit(&log->group); /* Only the next snapshot needs this buffer again. */
    } else if (log->collecting.size > 0) {
        status = cut(log, &proposal->wal_group);
    } else {
        trim_and_unlock(log, proposal);
        return BLITZDB_OK;
    }
    bzd_mutex_acquire(&log->commit_mutex);
    if (proposal->wal_group.size > 0)
        log->taken = proposal->end = bzd_log_position(log) - log->collecting.size;
    bzd_mutex_release(&log->commit_mutex);
    bzd_log_unlock(log);
    if (proposal->wal_group.size > 0)
        make_header(log, proposal);
    return status;
}

size_t bzd_consensus_log_read(struct bzd_log *log, struct bzd_proposal *proposal, uint8_t *to, size_t size) {
    /* The number of bytes by which a frame is longer than its WAL group. */
    enum { LONGER = BZD_FRAME_HEADER_SIZE - BZD_WAL_GROUP_HEADER_SIZE };
    size_t done = 0;
    while (done < size && proposal->wal_group.size > 0) {
        size_t at = proposal->given, end = proposal->wal_group.size + LONGER;
        bool is_header = at < BZD_FRAME_HEADER_SIZE;
        size_t left = (is_header ? BZD_FRAME_HEADER_SIZE : end) - at;
        size_t count = left < size - done ? left : size - done;
        memcpy(to + done, is_header ? proposal->header + at : proposal->wal_group.data + (at - LONGER),
               count);
        done += count;
        proposal->given += count;
        if (proposal->given == end)
            bzd_frame_buffer_clear(log, &proposal->wal_group);
    }
    return done;
}

blitzdb_status bzd_consensus_log_commit(struct bzd_log *log, uint64_t position) {
    bzd_mutex_acquire(&log->commit_mutex);
    bool is_taken = position <= log->taken, advances = is_taken && position > log->durable;
    if (advances)
        log->durable = position;
    bzd_mutex_release(&log->commit_mutex);
    /* A waiter increments `commit_waiters` before it reads `durable`, so it either sees the new value or is
     * signaled. */
    if (advances && log->commit_waiters > 0) {
        bzd_log_lock(log);
        bzd_log_signal(log);
        bzd_log_unlock(log);
    }
    return is_taken ? BLITZDB_OK : BLITZDB_INVALID;
}

blitzdb_status bzd_consensus_log_await(struct bzd_log *log, uint64_t position) {
    bool is_committed = false;
    int cancel = bzd_cancel_disable();
    log->commit_waiters++;
    bzd_log_lock(log);
    while ((log->position ^ position) <= BZD_LOG_POSITION_MAX) {
        is_committed = log->durable >= (position & BZD_LOG_POSITION_MAX);
        if (is_committed || log->status != BLITZDB_OK)
            break;
        bzd_log_wait(log, 0);
    }
    bzd_log_unlock(log);
    log->commit_waiters--;
    bzd_cancel_restore(cancel);
    return is_committed ? BLITZDB_OK : BLITZDB_LOG_FAILED;
}
