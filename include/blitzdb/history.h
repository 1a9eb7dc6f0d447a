/**
 * @file
 * @brief Point-in-time recovery: keep old snapshots and WAL segments, list what happened, and restore a new
 * database as of a time or a log position.
 *
 * The *history* of a directory is its snapshots and the WAL after the oldest of them. *Time marks* in a side
 * file record which log position had been reached at which time. See docs/backup.md.
 *
 * Unless a function says otherwise, any thread may call it.
 */
#ifndef BLITZDB_HISTORY_H
#define BLITZDB_HISTORY_H

#include <stddef.h>
#include <stdint.h>

#include <blitzdb/changes.h>
#include <blitzdb/options.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * @brief Sets how much history the database keeps, and begins to record time marks.
 *
 * If both limits are 0, only the current snapshot and the WAL after it are kept. Otherwise older files are
 * kept until a limit is exceeded or the disk is full. They are then removed, beginning with the oldest
 * snapshot. The limits are stored in the directory and apply to every later open, except that
 * ::BLITZDB_OPEN_NO_LOG discards the history. Maintenance (blitzdb_pump() or the background thread) writes a
 * mark every 100 ms in which the log has grown, and removes files as they age.
 *
 * @param[in] db the database handle.
 * @param[in] seconds how far back recovery must reach. 0 means that only `bytes` limits the history.
 * @param[in] bytes the maximum total size of the older files. 0 means that only `seconds` limits the history.
 * @retval BLITZDB_OK the limits are in force, and the files beyond them are removed.
 * @retval BLITZDB_UNSUPPORTED the database has no WAL files, or is a replica.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_NO_MEMORY the limits could not be stored; the earlier ones
 * stay in force.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Durability
 * the limits are on disk when the call returns. Time marks are not synced, so recovery to a time shortly
 * before a power failure can be less precise.
 * @par Complexity
 * linear in the number of files in the directory.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_set_history(blitzdb *db, uint64_t seconds,
                                                                 uint64_t bytes);

/**
 * @brief Reports how far back recovery reaches, and the disk space that this takes.
 *
 * @param[in] db the database handle.
 * @param[out] since_ms_out receives the earliest Unix time that can be restored, or 0 if no times are
 * recorded.
 * @param[out] bytes_out receives the size of the snapshots and WAL segments that only the history needs.
 * @retval BLITZDB_OK both numbers were written.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * constant. It takes no lock.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_history_stats(blitzdb *db, int64_t *since_ms_out,
                                                                   uint64_t *bytes_out);

/** A point in the history. */
typedef struct blitzdb_history_point {
    int64_t time_ms;   /**< a Unix time by which the log had reached the position, or 0 if it is unknown */
    uint64_t position; /**< a log position, as blitzdb_log_position() returns it */
} blitzdb_history_point;

/** The kinds of event that blitzdb_history_list() reports. */
enum blitzdb_history_kind {
    BLITZDB_HISTORY_FLUSH_ALL = 1, /**< Every keyspace was emptied. */
    BLITZDB_HISTORY_FLUSH = 2,     /**< `keyspace` was emptied. */
    BLITZDB_HISTORY_SWAP = 3,      /**< `keyspace` was swapped with `other_keyspace`. */
    BLITZDB_HISTORY_KEYS = 4,      /**< `count` keys were deleted in a burst, beginning with `key`. */
    BLITZDB_HISTORY_ELEMENTS = 5,  /**< One change removed `count` elements from the collection `key`. */
    /** The log is damaged or missing from the position on. `count` is the next position that can be restored,
     * or 0 if there is none. */
    BLITZDB_HISTORY_GAP = 6,
};

/** An event that destroyed data, or a gap in the history. */
typedef struct blitzdb_history_event {
    uint32_t kind;           /**< ::blitzdb_history_kind */
    uint32_t keyspace;       /**< the number that the keyspace had at the time of the event */
    uint32_t other_keyspace; /**< only for a swap */
    uint32_t key_size;       /**< the bytes in `key` */
    uint64_t count;          /**< see ::blitzdb_history_kind */
    uint64_t position;       /**< the position just before the event, and before its transaction */
    int64_t time_ms;         /**< the time of the first mark after the event, or 0 if it is unknown */
    char key[64];            /**< the first bytes of the key, without a terminating zero */
} blitzdb_history_event;

/** Receives an event, which is valid during the call only. Events arrive in the order of the log. */
typedef void (*blitzdb_history_event_fn)(void *user, const blitzdb_history_event *event);

/** The history of a consensus database (consensus.h), whose log and snapshots your program stores itself. */
typedef struct blitzdb_history_source {
    /**
     * For each snapshot, oldest first, the log position at which it becomes consistent. Position 0 means the
     * empty database.
     */
    const uint64_t *snapshots;
    size_t snapshot_count;              /**< the length of `snapshots` */
    const blitzdb_history_point *marks; /**< the time marks, in the order of their positions */
    size_t mark_count;                  /**< the length of `marks` */
    /**
     * This callback must pass `fn` the bytes of a snapshot and then all committed frames after it, in the
     * form that blitzdb_changes_apply() takes. It must stop when `fn` returns a value other than 0. If the
     * callback fails, it fills `error`.
     */
    blitzdb_status (*read)(void *user, size_t snapshot, blitzdb_changes_fn fn, void *fn_user,
                           blitzdb_error *error);
    void *user; /**< the first argument of `read` */
} blitzdb_history_source;

/** The phase of ::blitzdb_progress in which blitzdb_history_restore() writes the new database. */
#define BLITZDB_PHASE_WRITE 3

/** How to read a history. Zero means the default in every field. */
typedef struct blitzdb_history_options {
    size_t struct_size;             /**< sizeof(blitzdb_history_options) as the caller compiled it */
    const blitzdb_env *env;         /**< default blitzdb_env_default() */
    blitzdb_error *error;           /**< filled when the call fails; default none */
    blitzdb_progress_fn progress;   /**< receives the progress, and can cancel the call; default none */
    blitzdb_history_event_fn event; /**< receives the events of a listing; default none */
    void *user;                     /**< the first argument of `progress` and `event` */
    /**
     * A listing reports an event if at least this many keys are deleted in one second, or if one change
     * removes at least this many elements. The default is 1000.
     */
    uint64_t deletions_min;
    const blitzdb_history_source *source; /**< if set, it is read instead of the directory; default none */
    /** the names of attachments that a restore leaves out, followed by NULL; default none */
    const char *const *omitted_attachments;
} blitzdb_history_options;

/** Initializer for blitzdb_history_options. */
#define BLITZDB_HISTORY_OPTIONS_INIT BLITZDB_INIT(blitzdb_history_options)

/**
 * @brief Reads the whole log of a history, and reports its flushes, swaps, large deletions and gaps.
 *
 * The directory is neither locked nor changed, so the database may be open. The log does not say how large a
 * deleted key was, so deleting a whole collection counts as one key.
 *
 * @param[in] path the directory of the database. With `options->source` it only appears in messages.
 * @param[in] options NULL means all defaults.
 * @param[out] first_out,last_out receive the earliest and the latest point that can be restored.
 * @retval BLITZDB_OK the history was read, although it may have gaps.
 * @retval BLITZDB_NOT_FOUND there is no database at this path.
 * @retval BLITZDB_CORRUPT, BLITZDB_VERSION, BLITZDB_IO no part of the history can be read.
 * @retval BLITZDB_CANCELED the progress callback asked to stop.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_INVALID an argument is invalid.
 * @par Complexity
 * linear in the bytes of the log. It needs memory for the time marks and the largest WAL group.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_history_list(const char *path,
                                                                  const blitzdb_history_options *options,
                                                                  blitzdb_history_point *first_out,
                                                                  blitzdb_history_point *last_out);

/**
 * @brief Writes a new database with the data as of a time or a log position.
 *
 * The source is neither locked nor changed, so its database may be open. A change or transaction is included
 * if it ends at or before the position. A time is converted to the position of the last time mark at or
 * before it, so the new database contains no write made after that time. A time that is ambiguous because the
 * clock was set back is refused with ::BLITZDB_NOT_FOUND. Keys keep their deadlines, and those that have
 * passed expire when the new database is opened.
 *
 * @param[in] path the directory of the database. With `options->source` it only appears in messages.
 * @param[in] out_path the new directory, which is absent or empty. Its parent must exist.
 * @param[in] options NULL means all defaults.
 * @param[in,out] point the time, or the position if the time is 0. It receives the point that was restored.
 * @retval BLITZDB_OK the new database is complete.
 * @retval BLITZDB_NOT_FOUND there is no database at `path`, `out_path` has no parent, or the point is outside
 * the history; blitzdb_history_list() reports its range.
 * @retval BLITZDB_CONDITION_FAILED, BLITZDB_LOCKED `out_path` is not empty, or is in use.
 * @retval BLITZDB_CORRUPT, BLITZDB_VERSION a file that the point needs is damaged, missing or too new.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_NO_MEMORY reading, writing or an allocation failed.
 * @retval BLITZDB_CANCELED the progress callback asked to stop.
 * @retval BLITZDB_INVALID an argument is invalid.
 * @par Durability
 * the new database is on disk when the call succeeds. After a failure `out_path` holds no database. After a
 * crash during the call, delete `out_path`.
 * @par Complexity
 * linear in one snapshot and the log after it. It needs as much memory as the open database.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_history_restore(const char *path, const char *out_path,
                                                                     const blitzdb_history_options *options,
                                                                     blitzdb_history_point *point);

#ifdef __cplusplus
}
#endif

#endif
