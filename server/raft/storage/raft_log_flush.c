/**
 * @file
 * @brief Makes the changes of the Raft log durable.
 *
 * A flush works on a copy of the hard state and on a range of the tail that does not move, so the log can be
 * changed while another thread writes the flush.
 */
#include <assert.h>
#include <errno.h>
#include <string.h>

#include "raft/storage/raft_history.h"
#include "raft/storage/raft_log.h"
#include "raft/storage/raft_log_state.h"

enum { PREALLOCATE_BYTES_MAX = 256 << 10 };

/* ---- On the thread that writes the flush, which changes only `log->flush` ---- */

/**
 * Removes the segment files that are outside the range in the durable hard state. If history is kept for
 * point-in-time recovery, the segments before that range stay.
 */
static void remove_orphans(const struct bzs_raft_log *log) {
    struct bzs_hard_state_file needed = log->flush.state_file;
    if (bzs_raft_history_is_kept(log->history))
        needed.begin = 0;
    bzs_segment_remove_orphans(log, &needed);
    if (log->history != NULL)
        log->history->log_begin = log->flush.state_file.begin;
}

static int write_hard_state(struct bzs_raft_log *log) {
    struct bzs_raft_log_flush *flush = &log->flush;
    int failure = flush->is_state_dirty ? bzs_hard_state_store(&flush->state_file, log->env) : 0;
    if (failure != 0)
        return failure;
    flush->is_state_dirty = false;
    if (flush->has_orphans)
        remove_orphans(log);
    flush->has_orphans = false;
    return 0;
}

static int begin_segment(struct bzs_raft_log *log) {
    const blitzdb_env *env = log->env;
    struct bzs_raft_log_flush *flush = &log->flush;
    bzs_file_close(env, &flush->newest);
    int failure = bzs_file_create(env, log->dir, bzs_segment_name(flush->begin).text, &flush->newest);
    if (failure == 0)
        failure = bzs_file_sync_dir(env, log->dir);
    if (failure != 0)
        return failure;
    flush->preallocated = flush->begin;
    flush->state_file.limit = flush->begin + 1;
    flush->is_state_dirty = true;
    return write_hard_state(log);
}

static uint64_t offset_in_newest(const struct bzs_raft_log_flush *flush, uint64_t lsn) {
    return lsn - (flush->state_file.limit - 1);
}

/**
 * Fills the space after the records with zeros. Syncing a file that has grown costs a second write, for the
 * file system's metadata, so small flushes overwrite zeros instead. For large flushes, writing everything
 * twice would cost more than that.
 */
static int preallocate(struct bzs_raft_log *log) {
    static uint8_t zeros[PREALLOCATE_BYTES_MAX];
    struct bzs_raft_log_flush *flush = &log->flush;
    size_t size = log->segment_bytes / 4 < sizeof zeros ? (size_t)log->segment_bytes / 4 : sizeof zeros;
    uint64_t offset = offset_in_newest(flush, flush->end);
    if (flush->end <= flush->preallocated || flush->end - flush->begin > size / 16 ||
        offset >= log->segment_bytes)
        return 0;
    flush->preallocated = flush->end + size;
    int failure = bzs_file_write(log->env, flush->newest, zeros, size, offset);
    return failure == ENOSPC ? 0 : failure;
}

/** Writes and syncs the records. A retry writes the same bytes over whatever a failure has left. */
static int write_records(struct bzs_raft_log *log) {
    struct bzs_raft_log_flush *flush = &log->flush;
    assert(flush->newest != NULL);
    int failure = bzs_file_write(log->env, flush->newest, flush->bytes, (size_t)(flush->end - flush->begin),
                                 offset_in_newest(flush, flush->begin));
    if (failure == 0)
        failure = preallocate(log);
    return failure != 0 ? failure : bzs_file_sync(log->env, flush->newest);
}

static void write_flush(struct bzs_raft_log *log) {
    struct bzs_raft_log_flush *flush = &log->flush;
    if (flush->state_file.begin == flush->state_file.limit) /* The log was reset. */
        bzs_file_close(log->env, &flush->newest);
    flush->failure = write_hard_state(log);
    if (flush->failure != 0 || flush->begin == flush->end)
        return;
    if (flush->newest == NULL || offset_in_newest(flush, flush->begin) >= log->segment_bytes)
        flush->failure = begin_segment(log);
    if (flush->failure == 0)
        flush->failure = write_records(log);
}

void bzs_raft_log_write_flush(struct bzs_raft_log *log) {
    do
        write_flush(log);
    while (log->flush.failure == ENOSPC && bzs_raft_history_make_room(log->history));
}

/* ---- On the thread that owns the log ---- */

bool bzs_raft_log_is_dirty(const struct bzs_raft_log *log) {
    return log->is_state_dirty || log->flushed < log->end;
}

uint64_t bzs_raft_log_unsynced_bytes(const struct bzs_raft_log *log) {
    return log->end - log->flushed;
}

bool bzs_raft_log_is_hard_state_synced(const struct bzs_raft_log *log) {
    return memcmp(&log->synced_state, &log->state_file.hard_state, sizeof log->synced_state) == 0;
}

void bzs_raft_log_begin_flush(struct bzs_raft_log *log) {
    assert(!log->is_flushing);
    struct bzs_raft_log_flush *flush = &log->flush;
    if (log->sealed == log->flushed) /* Otherwise this flush retries one that has failed. */
        log->sealed = log->end;
    flush->state_file = log->state_file;
    flush->is_state_dirty = log->is_state_dirty;
    flush->has_orphans = log->has_orphans;
    flush->begin = log->flushed;
    flush->end = log->sealed;
    flush->bytes = flush->begin < flush->end ? bzs_raft_log_tail_at(log, flush->begin) : NULL;
    log->is_state_dirty = log->has_orphans = false;
    log->is_flushing = true;
}

/** Drops the synced records from the tail, except for the most recent ones. */
static void trim_tail(struct bzs_raft_log *log) {
    size_t recent = (size_t)log->segment_bytes / 16;
    size_t synced = log->tail.size - (size_t)(log->end - log->flushed);
    if (synced > 4 * recent)
        bzs_fifo_drop(log->env, &log->tail, synced - recent);
}

int bzs_raft_log_end_flush(struct bzs_raft_log *log) {
    assert(log->is_flushing);
    const struct bzs_raft_log_flush *flush = &log->flush;
    log->is_flushing = false;
    if (log->old_tail != NULL)
        log->env->free(log->env->user, log->old_tail);
    log->old_tail = NULL;
    if (flush->state_file.limit != log->state_file.limit)
        /* This cannot fail, because bzs_raft_log_append() has reserved the memory. */
        (void)bzs_raft_log_index_segment(log);
    log->state_file.limit = flush->state_file.limit;
    log->state_file.older_copy = flush->state_file.older_copy;
    log->is_state_dirty |= flush->is_state_dirty;
    log->has_orphans |= flush->has_orphans;
    if (flush->failure != 0)
        return flush->failure;
    log->synced_state = flush->state_file.hard_state;
    log->flushed = flush->end;
    trim_tail(log);
    return 0;
}

int bzs_raft_log_flush(struct bzs_raft_log *log) {
    int failure = 0;
    while (failure == 0 && bzs_raft_log_is_dirty(log)) {
        bzs_raft_log_begin_flush(log);
        bzs_raft_log_write_flush(log);
        failure = bzs_raft_log_end_flush(log);
    }
    return failure;
}
