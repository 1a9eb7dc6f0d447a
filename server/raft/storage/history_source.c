#include "raft/storage/history_source.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "raft/storage/history_files.h"
#include "raft/storage/raft_log.h"
#include "raft/storage/raft_log_state.h"
#include "raft/storage/raft_snapshot.h"

enum { CHUNK_BYTES = 64 << 10 };

/**
 * A base from which recovery can start, identified by the last entry of its snapshot. A zeroed base is the
 * empty database.
 */
struct base {
    uint64_t index, term;
};

struct history {
    blitzdb_history_source source;
    const blitzdb_env *env;
    struct bzs_file_path dir;
    uint64_t salt;
    /** The current snapshot. It is kept open, because a running member may replace the file. */
    struct bzs_raft_snapshot current;
    struct bzs_fifo bases, positions; /**< The bases, and the database position of each. */
    /** `marks` has only the marks that raise the index. `points` has the time and position of every mark. */
    struct bzs_fifo marks, points;
};

static struct base base_at(const struct history *history, size_t number) {
    return *(const struct base *)bzs_fifo_at(&history->bases, number * sizeof(struct base));
}

/* ---- Reading the records of the segments in order ---- */

struct cursor {
    struct bzs_raft_log *log; /**< Only its read window is used. */
    const struct bzs_history_listing *segments;
    size_t next_segment;
    uint64_t lsn;
};

static int open_cursor(struct cursor *cursor, const struct history *history,
                       const struct bzs_history_listing *segments, size_t first) {
    size_t dir_size = strlen(history->dir.text) + 1;
    *cursor = (struct cursor){history->env->alloc(history->env->user, sizeof *cursor->log + dir_size),
                              segments, first, segments->numbers[first]};
    if (cursor->log == NULL)
        return ENOMEM;
    *cursor->log = (struct bzs_raft_log){
        .env = history->env, .mode = BLITZDB_FILE_READ, .state_file.salt = history->salt};
    memcpy(cursor->log->dir, history->dir.text, dir_size);
    return 0;
}

/** Reads the next record. Returns ENODATA at the end of the log, and where it is damaged or interrupted. */
static int read_record(struct cursor *cursor, struct bzs_record *record_out, const uint8_t **bytes_out) {
    struct bzs_raft_log *log = cursor->log;
    const struct bzs_history_listing *segments = cursor->segments;
    if (cursor->next_segment < segments->count && segments->numbers[cursor->next_segment] == cursor->lsn) {
        uint64_t size = 0;
        int failure = bzs_segment_select(log, cursor->lsn);
        if (failure == 0)
            failure = log->env->file_size(log->env->user, log->window.file, &size);
        if (failure != 0)
            return failure == ENOENT ? ENODATA : failure;
        log->window.limit = cursor->lsn + size;
        cursor->next_segment++;
    }
    int failure = bzs_segment_read(log, cursor->lsn, record_out, bytes_out);
    if (failure == 0)
        cursor->lsn += BZS_RECORD_HEADER_SIZE + record_out->entry.size;
    return failure == EBADMSG ? ENODATA : failure;
}

/* ---- Passing on the committed entries. ECANCELED means that the callback wants no more. ---- */

/** A record that has replaced the entries from its index on. */
struct replacement {
    uint64_t lsn, index;
};

/**
 * The state of a replay, which uses two cursors. `lookahead` reads ahead to the next entry that is known to
 * be committed. `reader` then passes on the entries up to there, and skips those that were replaced.
 */
struct replay {
    const struct history *history;
    blitzdb_changes_fn fn;
    void *user;
    struct cursor lookahead, reader;
    struct bzs_fifo replacements; /**< The replacements between `reader` and `lookahead`. */
    size_t next_base;
    uint64_t passed; /**< The index of the last entry that was passed to the callback. */
};

static int compare_with_mark(const void *key, const void *element) {
    uint64_t index = *(const uint64_t *)key, marked = ((const struct bzs_history_mark *)element)->index;
    return (index > marked) - (index < marked);
}

/**
 * Returns true if a record is known to be committed. A snapshot that the leader has sent discards the log, so
 * the marks after a snapshot prove nothing until this log has been seen to reach that snapshot.
 */
static bool is_proven(struct replay *replay, const struct bzs_record *record) {
    const struct history *history = replay->history;
    if (replay->next_base < history->source.snapshot_count) {
        struct base next = base_at(history, replay->next_base);
        bool is_reached = record->index == next.index && record->entry.term == next.term;
        replay->next_base += is_reached;
        if (record->index >= next.index)
            return is_reached;
    }
    size_t count = history->marks.size / sizeof(struct bzs_history_mark);
    const struct bzs_history_mark *mark =
        count > 0 ? bsearch(&record->index, history->marks.memory, count, sizeof *mark, compare_with_mark)
                  : NULL;
    return mark != NULL && mark->term == record->entry.term;
}

static bool is_replaced(const struct replay *replay, uint64_t index) {
    for (size_t at = 0; at < replay->replacements.size; at += sizeof(struct replacement)) {
        const struct replacement *replacement = bzs_fifo_at(&replay->replacements, at);
        if (replacement->lsn >= replay->reader.lsn && replacement->index <= index)
            return true;
    }
    return false;
}

/**
 * Passes the entries between `reader` and `lookahead` to the callback. A barrier (a new leader's no-op entry)
 * is passed as NULL, which discards a frame of changes that an earlier leader left unfinished.
 */
static int replay_to_lookahead(struct replay *replay) {
    while (replay->reader.lsn < replay->lookahead.lsn) {
        struct bzs_record record;
        const uint8_t *bytes;
        int failure = read_record(&replay->reader, &record, &bytes);
        if (failure != 0)
            return failure;
        if (record.index != replay->passed + 1 || is_replaced(replay, record.index))
            continue;
        replay->passed++;
        bool is_barrier = record.entry.kind == BZS_ENTRY_BARRIER;
        if (record.entry.kind != BZS_ENTRY_CONFIGURATION && (is_barrier || record.entry.size > 0) &&
            replay->fn(replay->user, is_barrier ? NULL : bytes, is_barrier ? 0 : record.entry.size) != 0)
            return ECANCELED;
    }
    replay->replacements.size = 0;
    return 0;
}

static int advance_lookahead(struct replay *replay) {
    for (uint64_t last = 0;;) {
        struct replacement here = {.lsn = replay->lookahead.lsn};
        struct bzs_record record;
        const uint8_t *bytes;
        int failure = read_record(&replay->lookahead, &record, &bytes);
        if (failure != 0)
            return failure;
        if (record.index - 1 > (last > replay->passed ? last : replay->passed))
            return ENODATA;
        here.index = record.index;
        if (record.index <= last)
            failure = bzs_fifo_push(replay->history->env, &replay->replacements, &here, sizeof here);
        last = record.index;
        if (failure == 0 && is_proven(replay, &record))
            failure = replay_to_lookahead(replay);
        if (failure != 0)
            return failure;
    }
}

static int pass_entries(struct replay *replay) {
    const struct history *history = replay->history;
    const blitzdb_env *env = history->env;
    struct bzs_history_listing segments;
    size_t first = 0;
    int failure = bzs_history_list(env, history->dir.text, BZS_HISTORY_SEGMENT, &segments);
    if (failure == 0)
        failure = bzs_history_find_segment(env, history->dir.text, &segments, replay->passed, &first);
    if (failure == 0)
        failure = open_cursor(&replay->lookahead, history, &segments, first);
    if (failure == 0)
        failure = open_cursor(&replay->reader, history, &segments, first);
    if (failure == 0)
        failure = advance_lookahead(replay);
    bzs_raft_log_close(replay->lookahead.log);
    bzs_raft_log_close(replay->reader.log);
    env->free(env->user, replay->replacements.memory);
    env->free(env->user, segments.numbers);
    return failure == ENOENT || failure == ENODATA ? 0 : failure;
}

static int open_kept(const struct history *history, uint64_t index, struct bzs_raft_snapshot *snapshot_out) {
    return bzs_raft_snapshot_open_path(snapshot_out, history->env,
                                       bzs_history_path(history->dir.text, BZS_HISTORY_SNAPSHOT, index).text);
}

static int pass_snapshot(const struct replay *replay, uint64_t index) {
    const struct history *history = replay->history;
    struct bzs_raft_snapshot kept = {0};
    bool is_current = index == history->current.metadata.index;
    const struct bzs_raft_snapshot *snapshot = is_current ? &history->current : &kept;
    int failure = is_current ? 0 : open_kept(history, index, &kept);
    uint8_t chunk[CHUNK_BYTES];
    for (uint64_t offset = 0; failure == 0 && offset < snapshot->size; offset += sizeof chunk) {
        size_t size =
            snapshot->size - offset < sizeof chunk ? (size_t)(snapshot->size - offset) : sizeof chunk;
        failure = bzs_raft_snapshot_read(snapshot, offset, chunk, size);
        if (failure == 0 && replay->fn(replay->user, chunk, size) != 0)
            failure = ECANCELED;
    }
    bzs_raft_snapshot_close(&kept);
    return failure;
}

static blitzdb_status explain(const struct history *history, int failure, const char *damage,
                              blitzdb_error *error) {
    bool is_damage = failure == EBADMSG || failure == ENOENT;
    error->status = is_damage ? BLITZDB_CORRUPT : failure == ENOMEM ? BLITZDB_NO_MEMORY : BLITZDB_IO;
    if (is_damage)
        snprintf(error->text, sizeof error->text, "%.80s is damaged or missing in %.120s", damage,
                 history->dir.text);
    else
        snprintf(error->text, sizeof error->text, "cannot read %.120s: %s", history->dir.text,
                 strerror(failure));
    return error->status;
}

static blitzdb_status read_base(void *user, size_t number, blitzdb_changes_fn fn, void *fn_user,
                                blitzdb_error *error) {
    const struct history *history = user;
    struct replay replay = {.history = history,
                            .fn = fn,
                            .user = fn_user,
                            .next_base = number + 1,
                            .passed = base_at(history, number).index};
    int failure = replay.passed != 0 ? pass_snapshot(&replay, replay.passed) : 0;
    if (failure == 0)
        failure = pass_entries(&replay);
    if (failure == 0 && number + 1 == history->source.snapshot_count && history->marks.size > 0) {
        const struct bzs_history_mark *last =
            bzs_fifo_at(&history->marks, history->marks.size - sizeof *last);
        failure = last->index > replay.passed ? EBADMSG : 0;
    }
    if (failure == 0 || failure == ECANCELED)
        return BLITZDB_OK;
    char damage[80];
    snprintf(damage, sizeof damage, "the history from Raft entry %" PRIu64 " on", replay.passed + 1);
    return explain(history, failure, damage, error);
}

/* ---- Opening ---- */

static int add_base(struct history *history, const struct bzs_raft_snapshot_metadata *metadata) {
    const struct base base = {metadata->index, metadata->term};
    int failure = bzs_fifo_push(history->env, &history->bases, &base, sizeof base);
    return failure != 0
               ? failure
               : bzs_fifo_push(history->env, &history->positions, &metadata->position, sizeof(uint64_t));
}

/** Finds the snapshots, and leaves out those whose headers are damaged. */
static int find_bases(struct history *history, bool has_first_times) {
    const uint64_t current = history->current.metadata.index;
    struct bzs_history_listing kept;
    int failure = bzs_history_list(history->env, history->dir.text, BZS_HISTORY_SNAPSHOT, &kept);
    if (failure == 0 && (current == 0 || has_first_times))
        failure = add_base(history, &(struct bzs_raft_snapshot_metadata){0});
    for (size_t i = 0; failure == 0 && i < kept.count && kept.numbers[i] < current; i++) {
        struct bzs_raft_snapshot snapshot;
        failure = open_kept(history, kept.numbers[i], &snapshot);
        if (failure == 0 && snapshot.metadata.index == kept.numbers[i])
            failure = add_base(history, &snapshot.metadata);
        failure = failure == EBADMSG || failure == ENOENT ? 0 : failure;
        bzs_raft_snapshot_close(&snapshot);
    }
    history->env->free(history->env->user, kept.numbers);
    return failure == 0 && current != 0 ? add_base(history, &history->current.metadata) : failure;
}

/**
 * Keeps only the marks that raise the index, and makes a point for the time of every mark. A later mark can
 * have a lower index, because a restarted member has to learn the commit index again.
 */
static int order_marks(struct history *history) {
    struct bzs_history_mark *marks = (void *)history->marks.memory, highest = {0};
    size_t count = history->marks.size / sizeof *marks, kept = 0;
    int failure = 0;
    for (size_t i = 0; i < count && failure == 0; i++) {
        const int64_t time_ms = marks[i].time_ms;
        if (marks[i].index > highest.index)
            highest = marks[kept++] = marks[i];
        const blitzdb_history_point point = {time_ms, highest.position};
        failure = bzs_fifo_push(history->env, &history->points, &point, sizeof point);
    }
    history->marks.size = kept * sizeof *marks;
    return failure;
}

static int load(struct history *history) {
    const blitzdb_env *env = history->env;
    const char *dir = history->dir.text;
    struct bzs_hard_state_file state_file = {0};
    struct bzs_history_listing times = {0};
    int failure = bzs_hard_state_open(&state_file, env, dir, BLITZDB_FILE_READ);
    bzs_file_close(env, &state_file.file);
    history->salt = state_file.salt;
    if (failure != 0)
        return failure;
    failure =
        bzs_raft_snapshot_open_path(&history->current, env, bzs_file_path(dir, BZS_RAFT_SNAPSHOT_NAME).text);
    if (failure == 0 || failure == ENOENT)
        failure = bzs_history_list(env, dir, BZS_HISTORY_TIMES, &times);
    for (size_t i = 0; failure == 0 && i < times.count; i++) {
        failure = bzs_history_read_marks(env, dir, times.numbers[i], SIZE_MAX, &history->marks);
        failure = failure == ENOENT ? 0 : failure;
    }
    if (failure == 0)
        failure = find_bases(history, times.count > 0 && times.numbers[0] == 0);
    env->free(env->user, times.numbers);
    return failure != 0 ? failure : order_marks(history);
}

blitzdb_history_source *bzs_history_source_open(const blitzdb_env *env, const char *server_dir,
                                                blitzdb_error *error) {
    const struct history blank = {.env = env, .dir = bzs_file_path(server_dir, BZS_GROUP_FOLDER)};
    struct history *history = env->alloc(env->user, sizeof *history);
    if (history == NULL) {
        (void)explain(&blank, ENOMEM, "", error);
        return NULL;
    }
    *history = blank;
    history->source.user = history;
    int failure = load(history);
    if (failure != 0) {
        (void)explain(history, failure, "the file " BZS_HARD_STATE_NAME " or " BZS_RAFT_SNAPSHOT_NAME, error);
        bzs_history_source_close(&history->source);
        return NULL;
    }
    history->source =
        (blitzdb_history_source){.snapshots = (void *)history->positions.memory,
                                 .snapshot_count = history->positions.size / sizeof(uint64_t),
                                 .marks = (void *)history->points.memory,
                                 .mark_count = history->points.size / sizeof(blitzdb_history_point),
                                 .read = read_base,
                                 .user = history};
    return &history->source;
}

void bzs_history_source_close(blitzdb_history_source *source) {
    if (source == NULL)
        return;
    struct history *history = source->user;
    const blitzdb_env *env = history->env;
    bzs_raft_snapshot_close(&history->current);
    env->free(env->user, history->bases.memory);
    env->free(env->user, history->positions.memory);
    env->free(env->user, history->marks.memory);
    env->free(env->user, history->points.memory);
    env->free(env->user, history);
}
