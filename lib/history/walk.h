/**
 * @file
 * @brief Walks through a history from one of its bases: first the snapshot, then each change in the log.
 *
 * A *base* is a snapshot, or the empty database at position 0. A snapshot is fuzzy, because writes continue
 * while it is taken. It therefore gives an exact state only once the log has been replayed up to the
 * snapshot's end position. The records come from the files of a directory (walk_directory.h) or from the
 * frames of a consensus database (walk_frames.h). A walk is not thread-safe.
 */
#ifndef BZD_WALK_H
#define BZD_WALK_H

#include "history/timeline.h"
#include "log/wal_segment.h"
#include "recovery/progress.h"
#include "snapshot/manifest.h"
#include "store/store.h"

struct bzd_walk;

/**
 * Is called for each record of the log before the record is applied. `position` is the start of the change or
 * transaction that contains the record.
 */
typedef void (*bzd_walk_visit_fn)(struct bzd_walk *walk, const struct bzd_record *record, uint64_t position);

/** The state of a walk. The structure is too large for the stack. */
struct bzd_walk {
    const char *dir;
    /* The caller sets these fields before a run. */
    uint64_t target; /**< No change that ends after this position is applied. */
    /** If this is set, no keys are loaded into the store, but only the keyspace map. */
    bzd_walk_visit_fn visit;
    void *user;
    /* These fields are the state of a run. */
    bool has_store, has_loaded, has_reached_target;
    uint64_t log_start; /**< the position at which the log of the base begins */
    uint64_t position;  /**< the end of the last WAL group that was read */
    uint64_t records;
    /* These fields describe the history. */
    const uint64_t *base_ends; /**< for each base, oldest first, the log position at which it becomes exact */
    size_t base_count;
    struct bzd_timeline timeline;
    struct bzd_manifest manifest;           /**< only for a directory */
    struct bzd_buffer marks, ends, serials; /**< storage for the arrays, when a directory is read */
    /** Reads a base and the log after it, until the log ends or `has_reached_target` is set. */
    blitzdb_status (*read)(struct bzd_walk *walk, size_t base);
    /* The large fields come last, which keeps the offsets of the others short. */
    blitzdb_env env;
    blitzdb_history_options options;
    struct bzd_progress progress;
    struct bzd_store store; /**< valid if `has_store` */
    blitzdb_error error;
};

/**
 * Empties the store, and reads the given base and the log after it. The reason for a failure is in `error`.
 */
blitzdb_status bzd_walk_run(struct bzd_walk *walk, size_t base);
/** Frees what the walk holds. */
void bzd_walk_deinit(struct bzd_walk *walk);

/** Returns true if a status means that a part of the history is unusable, while others may be intact. */
static inline bool bzd_walk_is_damage(blitzdb_status status) {
    return status == BLITZDB_CORRUPT || status == BLITZDB_IO || status == BLITZDB_VERSION;
}

/* The directory reader and the frame reader call the following functions, in this order. */

/** Applies a record of the snapshot. It is a ::bzd_snapshot_record_fn. */
blitzdb_status bzd_walk_take_record(void *walk, const struct bzd_record *record);
/** Records that the snapshot has been loaded, and that the replay of the log starts at `position`. */
blitzdb_status bzd_walk_begin_log(struct bzd_walk *walk, uint64_t position);
/** Applies the WAL group at `walk->position`. The caller has validated its records. */
blitzdb_status bzd_walk_take_group(struct bzd_walk *walk, const struct bzd_wal_group *group);

#endif
