/**
 * @file
 * @brief The job that syncs the log for held replies and for clients that wait (WAITAOF).
 *
 * Loops ask for a sync and go on with other clients. A sync begins after every request, so it covers
 * everything written before the request was made; requests that come while one is running share the next. A
 * loop that finds the syncer at work need not ask: it is called back, and can ask then for what has come
 * meanwhile. After every sync `synced` is called, which wakes the loops; they compare
 * blitzdb_durable_position() with what they hold. That position also moves by other syncs (a snapshot makes
 * one), so the job must not be clever about it: whoever asked is called back.
 */
#ifndef BLITZDB_SERVER_SYNCER_H
#define BLITZDB_SERVER_SYNCER_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include <blitzdb/blitzdb.h>

#include "jobs/job_pool.h"
#include "telemetry/messages.h"
#include "telemetry/telemetry.h"

/** The syncer. */
struct bzs_syncer {
    /* These fields are constant after the start. */
    struct bzs_job_pool *jobs;
    blitzdb *db;
    const struct bzs_messages *messages;
    struct bzs_telemetry *telemetry; /**< records how long each sync took */
    void (*synced)(void *user);      /**< called by the job after each sync, including a failed one */
    void *user;

    struct bzs_job job;
    _Atomic uint64_t requested; /**< the number of requests so far */
    _Atomic uint64_t completed; /**< the number of requests that a finished sync has covered */
    _Atomic uint64_t failures;  /**< failed syncs; a reply that was held during one must not be sent */
};

/** Initializes the syncer. Requests are remembered until it is started. */
void bzs_syncer_init(struct bzs_syncer *syncer, struct bzs_job_pool *jobs,
                     const struct bzs_messages *messages, struct bzs_telemetry *telemetry);

/** Reserves the thread of ::BZS_JOB_SYNC. Returns false if it could not be created. */
bool bzs_syncer_start(struct bzs_syncer *syncer, blitzdb *db, void (*synced)(void *user), void *user);

/** Requests a sync of everything written so far, and returns without waiting. */
void bzs_syncer_request(struct bzs_syncer *syncer);

/** Returns true if a requested sync has not ended yet, so that `synced` is still going to be called. */
static inline bool bzs_syncer_is_busy(const struct bzs_syncer *syncer) {
    uint64_t completed = atomic_load(&syncer->completed);
    return atomic_load(&syncer->requested) != completed;
}

#endif
