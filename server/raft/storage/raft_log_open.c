/**
 * @file
 * @brief Opens and recovers the Raft log. It reads the whole log, and changes nothing if the log is damaged.
 */
#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "raft/storage/raft_log.h"
#include "raft/storage/raft_log_state.h"

enum { REWRITE_BYTES = 1 << 20 };

struct opening {
    struct bzs_raft_log *log;
    uint64_t durable_lsn; /**< The stream is known to be durable up to this LSN. */
    char damage[160];     /**< Names what is damaged, in case the result is EBADMSG. */
};

/** Syncs the parent directory, so that the log's own directory is durable. */
static int sync_parent(const struct bzs_raft_log *log) {
    struct bzs_file_path path = bzs_file_path(log->dir, "");
    size_t size = strlen(path.text);
    while (size > 0 && path.text[size - 1] == '/')
        size--;
    while (size > 0 && path.text[size - 1] != '/')
        size--;
    path.text[size > 1 ? size - 1 : size] = '\0';
    return bzs_file_sync_dir(log->env, size > 0 ? path.text : ".");
}

static int create_hard_state(struct bzs_raft_log *log) {
    uint64_t lsn;
    int failure = bzs_segment_find_orphan(log, &log->state_file, &lsn);
    if (failure == EEXIST)
        return EBADMSG;
    if (failure == 0)
        failure = sync_parent(log);
    return failure != 0 ? failure : bzs_hard_state_create(&log->state_file, log->env, log->dir);
}

static int index_records(struct opening *opening) {
    struct bzs_raft_log *log = opening->log;
    for (;;) {
        struct bzs_record record;
        const uint8_t *bytes;
        int failure = bzs_segment_read(log, log->end, &record, &bytes);
        if (failure != 0)
            return failure == ENODATA ? 0 : failure;
        /*
         * The log begins at the first record's index, unless a later record replaces entries from a lower
         * index.
         */
        if (log->slots.size == 0 || record.index < log->state_file.first)
            log->state_file.first = record.index;
        if (record.index > bzs_raft_log_last_index(log) + 1)
            return EBADMSG;
        if (bzs_raft_log_index_record(log, &record, bytes) != 0)
            return ENOMEM;
        opening->durable_lsn = record.flushed;
    }
}

/** Reads the segment that begins where the previous one ended. */
static int load_segment(struct opening *opening) {
    struct bzs_raft_log *log = opening->log;
    uint64_t segment = log->end, size = 0;
    int failure = bzs_segment_select(log, segment);
    if (failure == 0)
        failure = log->env->file_size(log->env->user, log->window.file, &size);
    if (failure == 0)
        failure = bzs_raft_log_index_segment(log);
    if (failure != 0)
        return failure == ENOENT ? EBADMSG : failure;
    log->window.limit = segment + size;
    opening->durable_lsn = segment;
    failure = index_records(opening);
    log->flushed = log->sealed = log->end;
    snprintf(opening->damage, sizeof opening->damage, "what follows offset %" PRIu64 " of %s",
             log->end - segment, bzs_segment_name(segment).text);
    return failure;
}

static int load_segments(struct opening *opening) {
    struct bzs_raft_log *log = opening->log;
    uint64_t first = log->state_file.first, newest = log->state_file.limit - 1;
    snprintf(opening->damage, sizeof opening->damage, "%s", bzs_segment_name(log->end).text);
    for (;;) {
        uint64_t segment = log->end;
        int failure = load_segment(opening);
        if (failure != 0)
            return failure;
        if (segment == newest)
            return log->state_file.first == first ? bzs_segment_check_torn(log, log->end) : EBADMSG;
        if (log->end == segment || log->end > newest)
            return EBADMSG;
    }
}

/**
 * Rewrites the records from `lsn` on. After a failed sync, the page cache may show bytes that the kernel will
 * never write to disk unless they are written again.
 */
static int rewrite(struct bzs_raft_log *log, uint64_t lsn) {
    const struct bzs_raft_log_window *window = &log->window;
    int failure = 0;
    for (; failure == 0 && lsn < log->end; lsn += REWRITE_BYTES) {
        size_t size = log->end - lsn < REWRITE_BYTES ? (size_t)(log->end - lsn) : REWRITE_BYTES;
        const uint8_t *bytes = NULL;
        failure = bzs_segment_peek(log, lsn, size, &bytes);
        if (failure == 0)
            failure = bzs_file_write(log->env, window->file, bytes, size, lsn - window->segment);
    }
    return failure;
}

/**
 * Prepares the newest segment for appending. A torn tail may contain intact records, which could later be
 * mistaken for the successors of new records. So the tail is durably truncated before anything is appended.
 */
static int resume_newest(struct bzs_raft_log *log, uint64_t durable_lsn) {
    const blitzdb_env *env = log->env;
    int failure = rewrite(log, durable_lsn);
    log->flush.newest = log->window.file;
    log->window.file = NULL;
    if (failure == 0)
        failure = env->truncate(env->user, log->flush.newest, log->end - log->window.segment);
    return failure != 0 ? failure : bzs_file_sync(env, log->flush.newest);
}

static int resume(struct bzs_raft_log *log, uint64_t durable_lsn) {
    int failure = bzs_file_sync(log->env, log->state_file.file);
    if (failure == 0 && log->segments.size > 0)
        failure = resume_newest(log, durable_lsn);
    if (failure == 0)
        failure = bzs_file_sync_dir(log->env, log->dir);
    log->is_state_dirty = log->has_orphans = true;
    return failure != 0 ? failure : bzs_raft_log_flush(log);
}

static int open_directory(struct opening *opening) {
    struct bzs_raft_log *log = opening->log;
    const blitzdb_env *env = log->env;
    bool writes = log->mode == BLITZDB_FILE_WRITE;
    int failure = writes ? env->make_dir(env->user, log->dir) : 0;
    if (failure == 0)
        failure = env->lock(env->user, bzs_file_path(log->dir, "LOCK").text, &log->lock);
    if (failure != 0)
        return failure;
    failure = bzs_hard_state_open(&log->state_file, env, log->dir, log->mode);
    if (failure == ENOENT)
        return writes ? create_hard_state(log) : EBADMSG;
    log->flushed = log->sealed = log->end = log->state_file.begin;
    if (failure == 0 && log->state_file.begin < log->state_file.limit)
        failure = load_segments(opening);
    return failure == 0 && writes ? resume(log, opening->durable_lsn) : failure;
}

static struct bzs_raft_log *open_as(const struct bzs_raft_log *blank, const char *dir, blitzdb_error *error) {
    struct bzs_raft_log *log = blank->env->alloc(blank->env->user, sizeof *log + strlen(dir) + 1);
    struct opening opening = {.log = log, .damage = "the file " BZS_HARD_STATE_NAME};
    int failure = ENOMEM;
    if (log != NULL) {
        *log = *blank;
        memcpy(log->dir, dir, strlen(dir) + 1);
        failure = open_directory(&opening);
    }
    if (failure == 0)
        return log;
    if (error != NULL)
        bzs_file_explain(failure, dir, opening.damage, error);
    bzs_raft_log_close(log);
    return NULL;
}

struct bzs_raft_log *bzs_raft_log_open(const blitzdb_env *env, const char *dir, uint64_t segment_bytes,
                                       blitzdb_error *error) {
    return bzs_raft_log_open_with_history(env, dir, segment_bytes, NULL, error);
}

struct bzs_raft_log *bzs_raft_log_open_with_history(const blitzdb_env *env, const char *dir,
                                                    uint64_t segment_bytes, struct bzs_raft_history *history,
                                                    blitzdb_error *error) {
    assert(segment_bytes >= BZS_RECORD_HEADER_SIZE);
    struct bzs_raft_log blank = {
        .env = env, .segment_bytes = segment_bytes, .history = history, .mode = BLITZDB_FILE_WRITE};
    return open_as(&blank, dir, error);
}

struct bzs_raft_log *bzs_raft_log_inspect(const blitzdb_env *env, const char *dir, blitzdb_error *error) {
    struct bzs_raft_log blank = {.env = env, .mode = BLITZDB_FILE_READ};
    return open_as(&blank, dir, error);
}

void bzs_raft_log_close(struct bzs_raft_log *log) {
    if (log == NULL)
        return;
    const blitzdb_env *env = log->env;
    bzs_file_close(env, &log->window.file);
    bzs_file_close(env, &log->flush.newest);
    bzs_file_close(env, &log->state_file.file);
    if (log->lock != NULL)
        env->unlock(env->user, log->lock);
    env->free(env->user, log->window.bytes.memory);
    env->free(env->user, log->tail.memory);
    env->free(env->user, log->old_tail);
    env->free(env->user, log->configurations.memory);
    env->free(env->user, log->segments.memory);
    env->free(env->user, log->slots.memory);
    env->free(env->user, log);
}
