/**
 * @file
 * @brief Decides when old snapshots and WAL segments are removed, and records time marks.
 *
 * History is kept by not removing files, so they keep their names and nothing is copied. A *base* is a
 * snapshot, or the empty database before the first one. The oldest base is removed first, and a base is
 * removed before its WAL segments. After a crash at any step, each remaining base therefore still has all of
 * the log that follows it.
 *
 *     base      0 (empty)        snapshot 1         snapshot 2 (current)
 *     log       |------|------|--+---|------|------|-+----|---
 *
 * Any thread may call these functions.
 */
#ifndef BZD_RETENTION_H
#define BZD_RETENTION_H

#include "log/log.h"
#include "snapshot/history_files.h"
#include "snapshot/manifest.h"

struct bzd_retention {
    /* These fields are constant after init. */
    struct bzd_log *log;
    const char *dir;
    /** Guards `limits` and the removal of files. It is taken before `mark_mutex`. */
    struct bzd_mutex prune_mutex;
    struct bzd_history_limits limits;
    /** The manifest names the current base snapshot. Changing it requires both mutexes. */
    struct bzd_manifest manifest;
    struct bzd_mutex mark_mutex;
    uint64_t marked;    /**< the position of the last mark; guarded by `mark_mutex` */
    uint64_t marked_ns; /**< the monotonic time of the last mark; guarded by `mark_mutex` */
    /* These fields are atomic. */
    _Atomic bool records_times;
    /** History was removed because the disk was full, and no message has reported that yet. */
    _Atomic bool has_made_room;
    _Atomic int64_t prune_at_ms; /**< the Unix time at which the oldest base is no longer needed */
    _Atomic int64_t since_ms;
    _Atomic uint64_t kept_bytes;
};

/**
 * Initializes a zeroed structure, and registers the callback with which the log frees space on a full disk.
 */
blitzdb_status bzd_retention_init(struct bzd_retention *retention, struct bzd_log *log, const char *dir,
                                  const struct bzd_manifest *manifest);
void bzd_retention_deinit(struct bzd_retention *retention);

/** Applies the limits that recovery has found in the directory. */
void bzd_retention_resume(struct bzd_retention *retention, struct bzd_history_limits limits);
/** Stores and applies new limits, and starts to record time marks. */
blitzdb_status bzd_retention_set(struct bzd_retention *retention, struct bzd_history_limits limits);
/**
 * Records that the MANIFEST names a new snapshot, and removes what is no longer needed. `segment_limit` is
 * passed to bzd_wal_remove_before().
 */
void bzd_retention_advance(struct bzd_retention *retention, const struct bzd_manifest *manifest,
                           uint64_t segment_limit);
/** Writes a time mark and removes files that have exceeded the age limit, if either is due. */
void bzd_retention_maintain(struct bzd_retention *retention);
/** Writes a last time mark before the database is closed. */
void bzd_retention_finish(struct bzd_retention *retention);
/** Removes the oldest base because the disk is full. Returns false if there is no old history to remove. */
bool bzd_retention_make_room(void *retention);

#endif
