/**
 * @file
 * @brief The job that syncs the WAL for held replies and for WAITAOF.
 *
 * An event loop requests a sync and continues with its other clients. Every request is followed by the start
 * of a sync, which covers everything written before that request. Requests that arrive during a sync share
 * the next one. A loop that finds the syncer busy may postpone its request, because the end of the running
 * sync wakes the loop.
 *
 * After each sync the job calls `synced`, which wakes the loops. They compare blitzdb_durable_position() with
 * the positions of their held replies. Other syncs, such as a snapshot's, also advance that position, so the
 * job must call `synced` even if there was nothing left to sync.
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
    /** The number of failed syncs. A reply that was held during a failed sync must not be sent. */
    _Atomic uint64_t failures;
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
