#include "jobs/syncer.h"

#include "base/clock.h"

static void run(struct bzs_job *job) {
    struct bzs_syncer *syncer = BZS_LINK_OWNER(job, struct bzs_syncer, job);
    uint64_t covered = atomic_load(&syncer->requested);
    if (covered == atomic_load(&syncer->completed)) /* The previous sync began after the last request. */
        return;
    int64_t begin_ns = bzs_clock_ns(CLOCK_MONOTONIC);
    blitzdb_status status = blitzdb_sync(syncer->db);
    bzs_telemetry_note_event(syncer->telemetry, BZS_LATENCY_SYNC, bzs_clock_ns(CLOCK_MONOTONIC) - begin_ns);
    if (status != BLITZDB_OK) {
        bzs_say(syncer->messages, BZS_WARNING, "the log could not be synced: %s",
                blitzdb_status_text(status));
        atomic_fetch_add(&syncer->failures, 1);
    }
    atomic_store(&syncer->completed, covered);
    syncer->synced(syncer->user);
}

void bzs_syncer_init(struct bzs_syncer *syncer, struct bzs_job_pool *jobs,
                     const struct bzs_messages *messages, struct bzs_telemetry *telemetry) {
    *syncer = (struct bzs_syncer){.jobs = jobs, .messages = messages, .telemetry = telemetry, .job.run = run};
}

bool bzs_syncer_start(struct bzs_syncer *syncer, blitzdb *db, void (*synced)(void *user), void *user) {
    syncer->db = db;
    syncer->synced = synced;
    syncer->user = user;
    return bzs_job_pool_reserve(syncer->jobs, BZS_JOB_SYNC);
}

void bzs_syncer_request(struct bzs_syncer *syncer) {
    atomic_fetch_add(&syncer->requested, 1);
    (void)bzs_job_pool_submit(syncer->jobs, BZS_JOB_SYNC, &syncer->job);
}
