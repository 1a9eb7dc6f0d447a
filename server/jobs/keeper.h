/**
 * @file
 * @brief The keeper is the server's maintenance job. It writes background snapshots, for BGSAVE and for the
 * `save` points, and calls the server's periodic work every second.
 */
#ifndef BLITZDB_SERVER_KEEPER_H
#define BLITZDB_SERVER_KEEPER_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include <blitzdb/blitzdb.h>

#include "jobs/job_pool.h"
#include "settings/config.h"
#include "telemetry/messages.h"

struct bzs_telemetry;

/** What the keeper needs; all of it is borrowed. */
struct bzs_keeper_context {
    struct bzs_job_pool *jobs;
    struct bzs_config *config;
    const struct bzs_messages *messages;
    struct bzs_telemetry *telemetry; /**< records how long each snapshot took */
    _Atomic(blitzdb *) *db;          /**< the server's database, which is replaced when loading ends */
    void (*tick)(void *user, const blitzdb_stats_info *stats); /**< called every second */
    void *user;
};

/**
 * The purpose of a snapshot, as flags. Redis reports saves and AOF rewrites separately in INFO, and a client
 * polls the kind that it asked for.
 */
enum bzs_save_kind {
    BZS_SAVE_SNAPSHOT = 1, /**< SAVE, BGSAVE, a save point, FLUSHALL or SHUTDOWN */
    BZS_SAVE_REWRITE = 2,  /**< BGREWRITEAOF */
};

/** The result of a request for a background snapshot. */
enum bzs_save_verdict {
    BZS_SAVE_STARTED,
    BZS_SAVE_SCHEDULED,    /**< the save starts after the snapshot that is in progress */
    BZS_SAVE_SAME_IS_BUSY, /**< refused, because a snapshot of the same kind is in progress */
    /** refused, because a snapshot of the other kind is in progress and scheduling was not allowed */
    BZS_SAVE_OTHER_IS_BUSY,
};

/** What clients are told about persistence. */
struct bzs_save_status {
    blitzdb_stats_info stats; /**< `snapshot_running` is 1 from the request until the file is complete */
    bool rewrite_in_progress, rewrite_scheduled;
    uint64_t rewrites;             /**< completed rewrites; any snapshot can serve as one */
    uint64_t consecutive_failures; /**< failed rewrites in a row */
};

/** The keeper. */
struct bzs_keeper {
    struct bzs_keeper_context context; /**< constant after initialization */
    struct bzs_job job;
    struct bzs_job save_job; /**< writes the snapshots, so that the periodic work continues meanwhile */

    pthread_mutex_t force_mutex; /**< serializes bzs_keeper_snapshot_next(); taken before `mutex` */
    pthread_mutex_t mutex;
    pthread_cond_t saved; /**< signaled when a snapshot has ended */

    /* Guarded by mutex. The first three are sets of ::bzs_save_kind. */
    unsigned requested; /**< the kinds that wait for the keeper's job */
    unsigned running;   /**< the kinds that a thread of the server is writing */
    unsigned forced;    /**< the kinds that bzs_keeper_snapshot_next() is writing, or is about to */
    uint64_t rewrites, rewrite_failures;
    bool stopping;
    /* These three hold the library's statistics from before the running snapshot. */
    uint64_t snapshots_before, saved_writes_before;
    int64_t last_snapshot_before_ms;

    /* Only the periodic job uses these fields. */
    uint64_t snapshots_seen;
    int64_t saved_ms; /**< on the monotonic clock */

    /** When the last background snapshot failed, on the monotonic clock. */
    _Atomic int64_t failed_ms;
    _Atomic bool has_failed; /**< The last snapshot has failed, not counting snapshots that were canceled. */
};

/** Initializes the keeper without starting its job. */
void bzs_keeper_init(struct bzs_keeper *keeper, const struct bzs_keeper_context *context);

/** Reserves the thread of ::BZS_JOB_MAINTENANCE. Returns false if it could not be created. */
bool bzs_keeper_start(struct bzs_keeper *keeper);

/** Stops the job, and cancels the snapshot that it is writing. */
void bzs_keeper_stop(struct bzs_keeper *keeper);

/** Releases a keeper that has been stopped. */
void bzs_keeper_deinit(struct bzs_keeper *keeper);

/** Requests a background snapshot. It contains every write that was made before the call. */
enum bzs_save_verdict bzs_keeper_request_snapshot(struct bzs_keeper *keeper, enum bzs_save_kind kind,
                                                  bool may_schedule);

/**
 * Reads the statistics of `db` together with the state of the keeper. The result is consistent: the snapshot
 * count and the time of the last snapshot do not change until the snapshot is no longer reported as in
 * progress.
 */
blitzdb_status bzs_keeper_status(struct bzs_keeper *keeper, blitzdb *db, struct bzs_save_status *status_out);

/** Writes a snapshot on the caller's thread. Returns ::BLITZDB_BUSY if one is in progress. */
blitzdb_status bzs_keeper_snapshot(struct bzs_keeper *keeper);

/** Cancels the snapshot that is requested or running. Returns false if there is none. */
bool bzs_keeper_cancel_snapshot(struct bzs_keeper *keeper);

/**
 * Cancels any snapshot in progress and writes a new one, which contains every write made before the call. If
 * the new snapshot is canceled, it starts again.
 */
blitzdb_status bzs_keeper_snapshot_next(struct bzs_keeper *keeper);

/** Returns the time of the last snapshot. Before the first one it returns the start time, as Redis does. */
static inline int64_t bzs_last_save_ms(const blitzdb_stats_info *stats, int64_t started_ms) {
    return stats->last_snapshot_ms > 0 ? stats->last_snapshot_ms : started_ms;
}

/** Returns true if the last snapshot failed. A canceled snapshot has not failed. */
static inline bool bzs_last_save_failed(const blitzdb_stats_info *stats) {
    return stats->last_snapshot_status != BLITZDB_OK && stats->last_snapshot_status != BLITZDB_CANCELED;
}

#endif
