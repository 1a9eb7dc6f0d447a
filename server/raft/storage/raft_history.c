#include "raft/storage/raft_history.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "raft/storage/raft_snapshot.h"

enum { RETRY_MS = 10000 };

void bzs_raft_history_init(struct bzs_raft_history *history) {
    pthread_mutex_init(&history->mutex, NULL);
}

void bzs_raft_history_deinit(struct bzs_raft_history *history) {
    pthread_mutex_destroy(&history->mutex);
}

bool bzs_raft_history_is_kept(const struct bzs_raft_history *history) {
    return history != NULL && (*history->seconds != 0 || *history->bytes != 0);
}

/*
 * This calls link() directly, because ::blitzdb_env has no hard links. That is safe because only a real
 * server keeps history, and the simulation does not.
 */
void bzs_raft_history_keep_snapshot(const struct bzs_raft_history *history, uint64_t index) {
    if (!bzs_raft_history_is_kept(history) || index == 0)
        return;
    int result = link(bzs_file_path(history->dir, BZS_RAFT_SNAPSHOT_NAME).text,
                      bzs_history_path(history->dir, BZS_HISTORY_SNAPSHOT, index).text);
    (void)result;
}

/* ---- Pruning. The caller holds the mutex. ---- */

/** A base, and the disk space that is needed to keep the history from this base on. */
struct base {
    uint64_t index, snapshot_bytes, segment_bytes;
    size_t first_segment;
    int64_t since_ms;    /**< The earliest time that can be restored from this base, or 0 if unknown. */
    int64_t replaced_ms; /**< The time from which the next base can be restored, or 0 if unknown. */
};

struct inventory {
    struct bzs_history_listing files[BZS_HISTORY_TIMES + 1];
    size_t old_segments; /**< The number of segments that are no longer part of the Raft log. */
};

static uint64_t size_of(const struct bzs_raft_history *history, enum bzs_history_file kind, uint64_t number) {
    struct stat status;
    return stat(bzs_history_path(history->dir, kind, number).text, &status) == 0 ? (uint64_t)status.st_size
                                                                                 : 0;
}

static int64_t first_mark_ms(const struct bzs_raft_history *history, uint64_t index, int64_t otherwise) {
    struct bzs_fifo marks = {0};
    int64_t time_ms = otherwise;
    if (bzs_history_read_marks(history->env, history->dir, index, 1, &marks) == 0 && marks.size > 0)
        time_ms = ((const struct bzs_history_mark *)bzs_fifo_at(&marks, 0))->time_ms;
    history->env->free(history->env->user, marks.memory);
    return time_ms;
}

/** Extends a base by the old segments that it needs. */
static int add_segments(const struct bzs_raft_history *history, const struct inventory *inventory,
                        struct base *base) {
    struct bzs_history_listing segments = inventory->files[BZS_HISTORY_SEGMENT];
    size_t first = base->first_segment;
    if (segments.count > first)
        segments.count = first + 1;
    int failure = bzs_history_find_segment(history->env, history->dir, &segments, base->index, &first);
    while (base->first_segment > first)
        base->segment_bytes += size_of(history, BZS_HISTORY_SEGMENT, segments.numbers[--base->first_segment]);
    return failure == ENOENT ? 0 : failure;
}

/** Changes `base` to the base before it. Returns ENOENT if there is none. */
static int previous_base(const struct bzs_raft_history *history, const struct inventory *inventory,
                         struct base *base) {
    const struct bzs_history_listing *snapshots = &inventory->files[BZS_HISTORY_SNAPSHOT];
    const struct bzs_history_listing *times = &inventory->files[BZS_HISTORY_TIMES];
    uint64_t index = 0;
    for (size_t i = 0; i < snapshots->count && snapshots->numbers[i] < base->index; i++)
        index = snapshots->numbers[i];
    if (base->index == 0 || (index == 0 && (times->count == 0 || times->numbers[0] != 0)))
        return ENOENT;
    base->index = index;
    base->snapshot_bytes += size_of(history, BZS_HISTORY_SNAPSHOT, index);
    const int64_t since_ms = first_mark_ms(history, index, base->since_ms);
    /* If this is false, the clock was set back, and `replaced_ms` keeps the newer base's value. */
    if (since_ms <= base->since_ms)
        base->replaced_ms = base->since_ms;
    base->since_ms = since_ms;
    return add_segments(history, inventory, base);
}

/** Returns the time from which `history-seconds` no longer requires a base to be kept. */
static int64_t expiry_ms(const struct bzs_raft_history *history, const struct base *base) {
    const int64_t seconds = history->pruned.seconds;
    if (seconds == 0 || base->replaced_ms == 0 || seconds > (INT64_MAX - base->replaced_ms) / 1000)
        return INT64_MAX;
    return base->replaced_ms + seconds * 1000;
}

/** Finds the oldest base within the limits and `bytes_max`. */
static int find_oldest(const struct bzs_raft_history *history, const struct inventory *inventory,
                       uint64_t bytes_max, struct base *oldest_out) {
    const struct bzs_history_state *state = &history->pruned;
    *oldest_out = (struct base){.index = state->snapshot_index,
                                .first_segment = inventory->old_segments,
                                .since_ms = first_mark_ms(history, state->snapshot_index, 0)};
    if (state->seconds == 0 && state->bytes == 0)
        return 0;
    if (state->bytes != 0 && (uint64_t)state->bytes < bytes_max)
        bytes_max = (uint64_t)state->bytes;
    for (struct base base = *oldest_out;; *oldest_out = base) {
        int failure = previous_base(history, inventory, &base);
        if (failure != 0 || base.snapshot_bytes + base.segment_bytes > bytes_max ||
            expiry_ms(history, &base) <= history->env->now_ms(history->env->user))
            return failure == ENOENT ? 0 : failure;
    }
}

static void remove_before(const struct bzs_raft_history *history, const struct inventory *inventory,
                          const struct base *oldest) {
    const blitzdb_env *env = history->env;
    for (int kind = BZS_HISTORY_TIMES; kind >= BZS_HISTORY_SEGMENT; kind--) {
        const struct bzs_history_listing *files = &inventory->files[kind];
        for (size_t i = 0; i < files->count; i++)
            if (kind == BZS_HISTORY_SEGMENT ? i < oldest->first_segment : files->numbers[i] < oldest->index)
                (void)env->remove(
                    env->user,
                    bzs_history_path(history->dir, (enum bzs_history_file)kind, files->numbers[i]).text);
    }
}

/** Removes the files that `history->pruned` and `bytes_max` do not keep. After a failure it removes nothing.
 */
static bool prune(struct bzs_raft_history *history, uint64_t bytes_max) {
    const blitzdb_env *env = history->env;
    struct inventory inventory = {0};
    struct base oldest;
    int failure = 0;
    for (int kind = BZS_HISTORY_SEGMENT; kind <= BZS_HISTORY_TIMES && failure == 0; kind++)
        failure = bzs_history_list(env, history->dir, (enum bzs_history_file)kind, &inventory.files[kind]);
    const struct bzs_history_listing *segments = &inventory.files[BZS_HISTORY_SEGMENT];
    while (inventory.old_segments < segments->count &&
           segments->numbers[inventory.old_segments] < history->pruned.log_begin)
        inventory.old_segments++;
    if (failure == 0)
        failure = find_oldest(history, &inventory, bytes_max, &oldest);
    history->prune_at_ms = failure == 0 ? expiry_ms(history, &oldest) : env->now_ms(env->user) + RETRY_MS;
    if (failure == 0) {
        remove_before(history, &inventory, &oldest);
        history->since_ms = oldest.since_ms;
        history->kept_bytes = oldest.snapshot_bytes + oldest.segment_bytes;
    }
    for (int kind = BZS_HISTORY_SEGMENT; kind <= BZS_HISTORY_TIMES; kind++)
        env->free(env->user, inventory.files[kind].numbers);
    return failure == 0;
}

bool bzs_raft_history_make_room(struct bzs_raft_history *history) {
    if (history == NULL)
        return false;
    pthread_mutex_lock(&history->mutex);
    const uint64_t kept_bytes = history->kept_bytes;
    bool has_room = kept_bytes > 0 && prune(history, kept_bytes - 1);
    history->has_made_room |= has_room;
    pthread_mutex_unlock(&history->mutex);
    return has_room;
}

/** Writes a mark if one is due. After a failure, the next call tries again. */
static void mark(struct bzs_raft_history *history, uint64_t snapshot_index,
                 struct bzs_history_mark committed) {
    if (committed.term == 0 ||
        (committed.index == history->marked_index && snapshot_index == history->marked_snapshot_index))
        return;
    committed.time_ms = history->env->now_ms(history->env->user);
    if (bzs_history_append_mark(history->env, history->dir, snapshot_index, committed) != 0)
        return;
    if (history->since_ms == 0 || snapshot_index != history->marked_snapshot_index)
        history->prune_at_ms = 0;
    history->marked_index = committed.index;
    history->marked_snapshot_index = snapshot_index;
}

bool bzs_raft_history_maintain(struct bzs_raft_history *history, uint64_t snapshot_index,
                               struct bzs_history_mark committed) {
    pthread_mutex_lock(&history->mutex);
    const struct bzs_history_state state = {*history->seconds, *history->bytes, snapshot_index,
                                            history->log_begin};
    mark(history, snapshot_index, committed);
    if (memcmp(&state, &history->pruned, sizeof state) != 0 ||
        history->env->now_ms(history->env->user) >= history->prune_at_ms) {
        history->pruned = state;
        (void)prune(history, UINT64_MAX);
    }
    bool has_made_room = history->has_made_room;
    history->has_made_room = false;
    pthread_mutex_unlock(&history->mutex);
    return has_made_room;
}
