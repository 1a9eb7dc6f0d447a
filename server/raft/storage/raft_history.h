/**
 * @file
 * @brief Keeps a member's old Raft snapshots and log segments for point-in-time recovery, and records when
 * entries were committed.
 *
 * It follows the rules of blitzdb_set_history(). A *base* is a Raft snapshot, or the empty database before
 * the first entry. The oldest base is removed first, and a base is removed before the segments that follow
 * it. Any thread may call these functions. The functions that the Raft log and the snapshot code call accept
 * a NULL history, and then keep nothing.
 */
#ifndef BLITZDB_SERVER_RAFT_HISTORY_H
#define BLITZDB_SERVER_RAFT_HISTORY_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>

#include "raft/storage/history_files.h"

/** The settings and positions that determine which files must be kept. */
struct bzs_history_state {
    int64_t seconds, bytes;
    uint64_t snapshot_index, log_begin;
};

/** A member's history. */
struct bzs_raft_history {
    /* These fields are constant and borrowed. The limits are settings, which may change at any time. */
    const blitzdb_env *env;
    const char *dir;
    const _Atomic int64_t *seconds, *bytes;
    /* `mutex` guards these fields and the removal of files. */
    pthread_mutex_t mutex;
    struct bzs_history_state pruned; /**< The state at the last pruning. */
    uint64_t marked_index, marked_snapshot_index;
    int64_t prune_at_ms;
    bool has_made_room;
    /* These fields are atomic. */
    /** The LSN at which the Raft log begins, as last synced. Earlier segments are kept only as history. */
    _Atomic uint64_t log_begin;
    _Atomic int64_t since_ms; /**< The earliest time that can be restored, or 0. */
    _Atomic uint64_t kept_bytes;
};

/** Initializes a history whose constant fields are filled in, and whose other fields are zero. */
void bzs_raft_history_init(struct bzs_raft_history *history);
/** Releases a history. */
void bzs_raft_history_deinit(struct bzs_raft_history *history);

/** Returns true if the settings ask for old files to be kept. */
bool bzs_raft_history_is_kept(const struct bzs_raft_history *history);
/**
 * Keeps the current Raft snapshot under a second name (a hard link), before a new snapshot replaces it. If
 * that fails, recovery cannot start from this snapshot.
 */
void bzs_raft_history_keep_snapshot(const struct bzs_raft_history *history, uint64_t index);
/** Removes the oldest base because the disk is full. Returns false if there was nothing to remove. */
bool bzs_raft_history_make_room(struct bzs_raft_history *history);

/**
 * Writes a time mark (history_files.h) if `committed` or the snapshot is new, and removes the files beyond
 * the limits. The time of `committed` is ignored. Returns true if history was removed for a full disk since
 * the last call.
 */
bool bzs_raft_history_maintain(struct bzs_raft_history *history, uint64_t snapshot_index,
                               struct bzs_history_mark committed);

#endif
