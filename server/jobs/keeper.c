#include "jobs/keeper.h"

#include <sched.h>

#include "base/timed_wait.h"
#include "telemetry/telemetry.h"

/* After a failed snapshot the save points wait this long, so that a full disk is not retried constantly. */
enum { RETRY_MS = 5000, TICK_MS = 1000 };
/* The library does not report the end of its automatic snapshots, so the keeper polls this often. */
enum { BUSY_MS = 100 };

/**
 * Returns the monotonic time. With the wall clock, no save point would be due for a while after the clock was
 * set back.
 */
static int64_t now_ms(void) {
    return bzs_clock_ms(CLOCK_MONOTONIC);
}

/** Makes the job run after `delay_ms` at the latest. */
static void schedule(struct bzs_keeper *keeper, int64_t delay_ms) {
    (void)bzs_job_pool_schedule(keeper->context.jobs, BZS_JOB_MAINTENANCE, &keeper->job, delay_ms);
}

/*
 * The share of a busy processor that a snapshot gets, in percent. A snapshot that a client waits for gets the
 * whole processor, and 0 selects the library's default.
 */
enum { WHOLE_SHARE = 100, DEFAULT_SHARE = 0 };

/** Sets the snapshot's processor share, unless the database belongs to a host program. */
static blitzdb_status set_share(const struct bzs_keeper *keeper, unsigned percent) {
    bool is_embedded = keeper->context.config->host_db != NULL;
    return is_embedded ? BLITZDB_OK : blitzdb_set_snapshot_share(*keeper->context.db, percent);
}

/** Writes a snapshot. The server must not be writing another one. */
static blitzdb_status write_snapshot(struct bzs_keeper *keeper, unsigned share_percent) {
    blitzdb *db = *keeper->context.db;
    blitzdb_status set = set_share(keeper, share_percent);
    if (set != BLITZDB_OK)
        return set;
    int64_t begin_ns = bzs_clock_ns(CLOCK_MONOTONIC);
    blitzdb_status status = blitzdb_snapshot(db, NULL); /* The library logs the result. */
    bzs_telemetry_note_event(keeper->context.telemetry, BZS_LATENCY_SNAPSHOT,
                             bzs_clock_ns(CLOCK_MONOTONIC) - begin_ns);
    if (status != BLITZDB_BUSY && status != BLITZDB_CANCELED)
        atomic_store(&keeper->has_failed, status != BLITZDB_OK);
    /* This makes the library's automatic snapshots yield to other work again. */
    set = set_share(keeper, DEFAULT_SHARE);
    return status == BLITZDB_OK ? set : status;
}

/** Marks a snapshot as running. The mutex is held. */
static void begin_saving(struct bzs_keeper *keeper, unsigned kinds) {
    blitzdb_stats_info stats = BLITZDB_STATS_INFO_INIT;
    keeper->running = kinds;
    if (blitzdb_stats(*keeper->context.db, &stats) != BLITZDB_OK)
        return;
    keeper->snapshots_before = stats.snapshots;
    keeper->last_snapshot_before_ms = stats.last_snapshot_ms;
    keeper->saved_writes_before = stats.writes - stats.changes_since_snapshot;
}

/**
 * Writes a snapshot while no other snapshot is running. The caller holds the mutex, which is released during
 * the writing.
 */
static blitzdb_status save(struct bzs_keeper *keeper, unsigned kinds, unsigned share_percent) {
    begin_saving(keeper, kinds);
    pthread_mutex_unlock(&keeper->mutex);
    blitzdb_status status = write_snapshot(keeper, share_percent);
    pthread_mutex_lock(&keeper->mutex);
    bool is_rewrite = (kinds & BZS_SAVE_REWRITE) != 0;
    if (status == BLITZDB_OK) {
        keeper->rewrites += is_rewrite;
        keeper->rewrite_failures = 0;
    } else if (status != BLITZDB_BUSY && status != BLITZDB_CANCELED) {
        keeper->rewrite_failures += is_rewrite;
    }
    keeper->running = 0;
    pthread_cond_broadcast(&keeper->saved);
    if (keeper->requested != 0)
        schedule(keeper, 0);
    return status;
}

static unsigned kinds_in_progress(const struct bzs_keeper *keeper) {
    return keeper->requested | keeper->running | keeper->forced;
}

blitzdb_status bzs_keeper_snapshot(struct bzs_keeper *keeper) {
    pthread_mutex_lock(&keeper->mutex);
    blitzdb_status status =
        kinds_in_progress(keeper) != 0 ? BLITZDB_BUSY : save(keeper, BZS_SAVE_SNAPSHOT, WHOLE_SHARE);
    pthread_mutex_unlock(&keeper->mutex);
    return status;
}

/** Cancels the snapshot that is being written. This has no effect on one that has not begun. */
static void cancel_running(struct bzs_keeper *keeper) {
    blitzdb_status status = blitzdb_snapshot_cancel(*keeper->context.db);
    if (status != BLITZDB_OK)
        bzs_say(keeper->context.messages, BZS_WARNING, "cannot cancel the snapshot: %s",
                blitzdb_status_text(status));
}

/**
 * Waits until a snapshot that the server started has ended. The wait is at most BUSY_MS, because the
 * library's automatic snapshots must be polled. The mutex is held.
 */
static void wait_for_snapshot(struct bzs_keeper *keeper) {
    bzs_timed_wait(&keeper->saved, &keeper->mutex, now_ms() + BUSY_MS);
}

blitzdb_status bzs_keeper_snapshot_next(struct bzs_keeper *keeper) {
    blitzdb_status status;
    pthread_mutex_lock(&keeper->force_mutex);
    pthread_mutex_lock(&keeper->mutex);
    /*
     * This snapshot replaces the requested and running ones, so a client that polls sees those kinds in
     * progress until it is done.
     */
    keeper->forced = kinds_in_progress(keeper) | BZS_SAVE_SNAPSHOT;
    keeper->requested = 0;
    do {
        status = keeper->running != 0 ? BLITZDB_BUSY : save(keeper, keeper->forced, WHOLE_SHARE);
        if (status == BLITZDB_BUSY) {
            cancel_running(keeper);
            wait_for_snapshot(keeper);
        }
    } while (status == BLITZDB_BUSY || status == BLITZDB_CANCELED);
    keeper->forced = 0;
    pthread_mutex_unlock(&keeper->mutex);
    pthread_mutex_unlock(&keeper->force_mutex);
    return status;
}

/** Returns true if the library is writing a snapshot. */
static bool is_running(struct bzs_keeper *keeper) {
    blitzdb_stats_info stats = {.struct_size = sizeof(stats)};
    return blitzdb_stats(*keeper->context.db, &stats) == BLITZDB_OK && stats.snapshot_running;
}

static bool is_saving(struct bzs_keeper *keeper) {
    pthread_mutex_lock(&keeper->mutex);
    bool saving = keeper->running != 0;
    pthread_mutex_unlock(&keeper->mutex);
    return saving;
}

bool bzs_keeper_cancel_snapshot(struct bzs_keeper *keeper) {
    pthread_mutex_lock(&keeper->mutex);
    bool waits = keeper->requested != 0;
    keeper->requested = 0;
    pthread_mutex_unlock(&keeper->mutex);
    bool runs = is_running(keeper);
    while (!runs && is_saving(keeper)) { /* The snapshot is about to begin or has just ended. */
        sched_yield();
        runs = is_running(keeper);
    }
    cancel_running(keeper);
    return runs || waits;
}

static bool save_point_is_due(const struct bzs_keeper *keeper, const blitzdb_stats_info *stats) {
    struct bzs_save_point points[BZS_SAVE_POINTS_MAX];
    size_t count = bzs_config_save_points(keeper->context.config, points);
    int64_t now = now_ms();
    if (stats->changes_since_snapshot == 0 || now - keeper->failed_ms < RETRY_MS)
        return false;
    for (size_t i = 0; i < count; i++) {
        const struct bzs_save_point *point = &points[i];
        if (stats->changes_since_snapshot >= (uint64_t)point->changes &&
            now - keeper->saved_ms >= point->seconds * 1000)
            return true;
    }
    return false;
}

/** Save points are checked only if `is_idle`. Otherwise a snapshot that is ending might be repeated. */
static void tick(struct bzs_keeper *keeper, bool is_idle) {
    blitzdb_stats_info stats = {.struct_size = sizeof(stats)};
    if (blitzdb_stats(*keeper->context.db, &stats) != BLITZDB_OK)
        return;
    keeper->context.tick(keeper->context.user, &stats);
    if (stats.snapshots != keeper->snapshots_seen)
        keeper->saved_ms = now_ms();
    keeper->snapshots_seen = stats.snapshots;
    /* After a host program has saved all changes itself, no save point would be due to clear the failure. */
    if (is_idle && keeper->context.config->host_db != NULL && stats.last_snapshot_status == BLITZDB_OK)
        atomic_store(&keeper->has_failed, false);
    if (is_idle && keeper->context.config->group.address == NULL && save_point_is_due(keeper, &stats))
        (void)bzs_keeper_request_snapshot(keeper, BZS_SAVE_SNAPSHOT, false);
}

static bool may_begin(const struct bzs_keeper *keeper) {
    return keeper->requested != 0 && keeper->running == 0 && keeper->forced == 0 && !keeper->stopping;
}

/** Writes the requested snapshot. The mutex is held. */
static void save_as_requested(struct bzs_keeper *keeper) {
    unsigned kinds = keeper->requested;
    keeper->requested = 0;
    blitzdb_status status = save(keeper, kinds, DEFAULT_SHARE);
    /*
     * BUSY means that the library is writing an automatic snapshot. That snapshot may lack the latest writes,
     * so the request is repeated later.
     */
    if (status == BLITZDB_BUSY)
        keeper->requested |= kinds;
    else if (status != BLITZDB_OK)
        keeper->failed_ms = now_ms();
}

static void run_save(struct bzs_job *job) {
    struct bzs_keeper *keeper = BZS_LINK_OWNER(job, struct bzs_keeper, save_job);
    pthread_mutex_lock(&keeper->mutex);
    if (may_begin(keeper))
        save_as_requested(keeper);
    pthread_mutex_unlock(&keeper->mutex);
    schedule(keeper, BUSY_MS);
}

static void run(struct bzs_job *job) {
    struct bzs_keeper *keeper = BZS_LINK_OWNER(job, struct bzs_keeper, job);
    pthread_mutex_lock(&keeper->mutex);
    if (may_begin(keeper) && !is_running(keeper) &&
        !bzs_job_pool_submit(keeper->context.jobs, BZS_JOB_SAVE, &keeper->save_job))
        save_as_requested(keeper); /* No thread could be created. */
    bool is_waiting = may_begin(keeper);
    bool is_idle = kinds_in_progress(keeper) == 0;
    pthread_mutex_unlock(&keeper->mutex);
    tick(keeper, is_idle);
    schedule(keeper, is_waiting ? BUSY_MS : TICK_MS);
}

void bzs_keeper_init(struct bzs_keeper *keeper, const struct bzs_keeper_context *context) {
    *keeper = (struct bzs_keeper){.context = *context, .job.run = run, .saved_ms = now_ms()};
    keeper->save_job.run = run_save;
    bzs_timed_wait_init(&keeper->saved);
    pthread_mutex_init(&keeper->mutex, NULL);
    pthread_mutex_init(&keeper->force_mutex, NULL);
}

bool bzs_keeper_start(struct bzs_keeper *keeper) {
    schedule(keeper, TICK_MS);
    return bzs_job_pool_reserve(keeper->context.jobs, BZS_JOB_MAINTENANCE);
}

void bzs_keeper_stop(struct bzs_keeper *keeper) {
    pthread_mutex_lock(&keeper->mutex);
    keeper->stopping = true;
    while (keeper->running != 0) {
        cancel_running(keeper);
        wait_for_snapshot(keeper);
    }
    pthread_mutex_unlock(&keeper->mutex);
    bzs_job_pool_stop(keeper->context.jobs, BZS_JOB_SAVE);
    bzs_job_pool_stop(keeper->context.jobs, BZS_JOB_MAINTENANCE);
}

void bzs_keeper_deinit(struct bzs_keeper *keeper) {
    pthread_cond_destroy(&keeper->saved);
    pthread_mutex_destroy(&keeper->mutex);
    pthread_mutex_destroy(&keeper->force_mutex);
}

enum bzs_save_verdict bzs_keeper_request_snapshot(struct bzs_keeper *keeper, enum bzs_save_kind kind,
                                                  bool may_schedule) {
    pthread_mutex_lock(&keeper->mutex);
    unsigned kinds = kinds_in_progress(keeper);
    enum bzs_save_verdict verdict = BZS_SAVE_STARTED;
    if ((kinds & kind) != 0)
        verdict = BZS_SAVE_SAME_IS_BUSY;
    else if (kinds != 0 || is_running(keeper))
        verdict = may_schedule ? BZS_SAVE_SCHEDULED : BZS_SAVE_OTHER_IS_BUSY;
    if (verdict == BZS_SAVE_STARTED || verdict == BZS_SAVE_SCHEDULED) {
        keeper->requested |= kind;
        schedule(keeper, 0);
    }
    pthread_mutex_unlock(&keeper->mutex);
    return verdict;
}

/** Adds the state of the keeper to the library's statistics. The mutex is held. */
static void complete_status(const struct bzs_keeper *keeper, struct bzs_save_status *status) {
    blitzdb_stats_info *stats = &status->stats;
    unsigned kinds = kinds_in_progress(keeper);
    if (keeper->running != 0) { /* As in Redis, the whole result of a save appears when it ends. */
        stats->snapshots = keeper->snapshots_before;
        stats->last_snapshot_ms = keeper->last_snapshot_before_ms;
        stats->changes_since_snapshot = stats->writes - keeper->saved_writes_before;
    }
    if (stats->last_snapshot_status == BLITZDB_CANCELED && keeper->has_failed)
        stats->last_snapshot_status = BLITZDB_IO; /* Canceling does not clear an earlier failure. */
    status->rewrite_scheduled = (keeper->requested & BZS_SAVE_REWRITE) != 0 &&
                                (keeper->running != 0 || keeper->forced != 0 || stats->snapshot_running);
    stats->snapshot_running |= kinds != 0;
    status->rewrite_in_progress = (kinds & BZS_SAVE_REWRITE) != 0;
    status->rewrites = keeper->rewrites;
    status->consecutive_failures = keeper->rewrite_failures;
}

blitzdb_status bzs_keeper_status(struct bzs_keeper *keeper, blitzdb *db, struct bzs_save_status *status_out) {
    *status_out = (struct bzs_save_status){.stats = BLITZDB_STATS_INFO_INIT};
    pthread_mutex_lock(&keeper->mutex);
    blitzdb_status status = blitzdb_stats(db, &status_out->stats);
    complete_status(keeper, status_out);
    pthread_mutex_unlock(&keeper->mutex);
    return status;
}
