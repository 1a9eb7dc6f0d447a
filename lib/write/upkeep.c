#include "write/upkeep.h"

#include "store/compression.h"
#include "store/flush.h"
#include "write/evict.h"
#include "write/expire.h"
#include "write/reclaim.h"
#include "write/sweep.h"
#include "write/txn_log.h"

enum {
    PUMP_INTERVAL_MS = 100,   /* longest pause between two rounds */
    EXPIRY_PAUSE_MS = 10,     /* Keys that expire within this time of each other are removed in one round. */
    RETRY_MS = 60000,         /* between two attempts at a snapshot that fails, or repairs */
    COMPRESSION_PERCENT = 60, /* See pace_compression(). */
    /* Few long pauses disturb less than many short ones, because a thread that wakes may preempt another. */
    COMPRESSION_PAUSE_NS = EXPIRY_PAUSE_MS * 1000000,
};

static bool wants_memory(const struct bzd_core *core) {
    for (unsigned i = 0; i < BZD_ARENAS; i++)
        if (bzd_arena_wants_region(&core->store.arenas[i]))
            return true;
    return false;
}

static void choose_call(struct bzd_core *core, struct bzd_condition *call) {
    for (unsigned i = 0; i < BZD_ARENAS; i++)
        bzd_arena_set_call(&core->store.arenas[i], call);
    bzd_log_lock(&core->log);
    core->log.maintenance_wakeup = call;
    bzd_log_unlock(&core->log);
}

/** Returns true if a snapshot should replace the failed log. The first attempt is due at once. A later one is
 * never due within a minute of the previous one, whatever its result, because a disk may fail repeatedly. */
static bool repair_is_due(struct bzd_core *core) {
    const struct bzd_checkpoint *checkpoint = &core->checkpoint;
    bool is_automatic = core->snapshot_interval_s != 0 || core->snapshot_log_bytes != UINT64_MAX;
    return is_automatic && core->has_log && atomic_load(&core->log.status) == BLITZDB_LOG_FAILED &&
           (!atomic_load(&checkpoint->has_repaired) ||
            bzd_ms_since(core, atomic_load(&checkpoint->repaired_ns)) >= RETRY_MS);
}

static bool snapshot_is_due(struct bzd_core *core) {
    struct bzd_checkpoint *checkpoint = &core->checkpoint;
    if (core->dir == NULL || core->is_replica || bzd_checkpoint_is_running(checkpoint))
        return false;
    if (repair_is_due(core))
        return true;
    if (atomic_load(&checkpoint->status) != BLITZDB_OK &&
        bzd_ms_since(core, atomic_load(&checkpoint->tried_ns)) < RETRY_MS)
        return false; /* the last one failed: not again at once */
    if (core->has_log && bzd_checkpoint_log_bytes(checkpoint) >= core->snapshot_log_bytes)
        return true;
    if (core->snapshot_interval_s == 0 ||
        bzd_ms_since(core, atomic_load(&checkpoint->tried_ns)) < 1000 * (uint64_t)core->snapshot_interval_s)
        return false;
    return bzd_checkpoint_changes_since(checkpoint) >= core->snapshot_min_changes;
}

/** The pump at work on a snapshot. */
struct long_work {
    struct bzd_core *core;
    uint64_t swept_ns;
    uint64_t expired_ns; /**< the last time at which nothing was left to expire */
};

/** What must not wait for the end of a snapshot that the pump itself writes. */
static void do_due_work(void *user) {
    struct long_work *work = user;
    bzd_store_prepare_regions(&work->core->store);
    bzd_retention_maintain(&work->core->checkpoint.retention);
    (void)bzd_txn_log_sync_if_due(work->core); /* its status is the log's */
    if (bzd_ms_since(work->core, work->expired_ns) >= EXPIRY_PAUSE_MS && !bzd_expire_round(work->core))
        work->expired_ns = work->core->env.monotonic_ns(work->core->env.user);
    if (bzd_ms_since(work->core, work->swept_ns) < PUMP_INTERVAL_MS)
        return;
    (void)bzd_sweep_round(work->core);
    work->swept_ns = work->core->env.monotonic_ns(work->core->env.user);
}

static void take_snapshot(struct bzd_core *core) {
    uint64_t now_ns = core->env.monotonic_ns(core->env.user);
    struct long_work work = {core, now_ns, now_ns};
    struct bzd_checkpoint_request request = {.pause = do_due_work, .user = &work};
    (void)bzd_checkpoint_run(&core->checkpoint, &request, NULL); /* its status is kept, and was logged */
}

/** Returns how long maintenance can sleep, which is until the next sync or the next deadline. */
static uint32_t pause_ms(const struct bzd_core *core) {
    uint32_t pause = core->has_log && core->sync_interval_ms < PUMP_INTERVAL_MS ? core->sync_interval_ms
                                                                                : PUMP_INTERVAL_MS;
    int64_t now_ms = bzd_now_ms(core), due_ms = bzd_expire_next_ms(core);
    if (due_ms < now_ms + EXPIRY_PAUSE_MS)
        due_ms = now_ms + EXPIRY_PAUSE_MS;
    return due_ms < now_ms + pause ? (uint32_t)(due_ms - now_ms) : pause;
}

/** Does one round. If the sweep is not due, the round only checks whether it has become urgent. */
static blitzdb_status do_round(struct bzd_core *core, bool is_sweep_due, uint32_t *next_ms_out) {
    bzd_store_prepare_regions(&core->store);
    bzd_retention_maintain(&core->checkpoint.retention);
    blitzdb_status status = bzd_txn_log_sync_if_due(core);
    bool busy =
        is_sweep_due ? bzd_sweep_round(core) : bzd_expire_round(core) || bzd_flush_is_pending(&core->store);
    busy |= bzd_compression_round(&core->store, bzd_evict_ceiling(core));
    busy |= bzd_evict_round(core);
    busy |= bzd_reclaim_round(core);
    busy |= bzd_orders_upkeep(&core->orders);
    struct bzd_guard *indexes = core->indexes;
    if (indexes != NULL && indexes->work(indexes)) {
        (void)bzd_evict_make_room(core, 0); /* Otherwise the next write would evict for the whole index. */
        busy = true;
    }
    if (snapshot_is_due(core))
        take_snapshot(core);
    *next_ms_out = busy ? 0 : pause_ms(core);
    return status;
}

blitzdb_status bzd_upkeep_pump(struct bzd_core *core, uint32_t *next_ms_out) {
    return do_round(core, true, next_ms_out);
}

/**
 * Limits a backlog of compression to a share of a processor while other threads are busy. Under a CPU quota,
 * a thread that never sleeps would get the program's other threads throttled too. There is no pause while
 * expiry has fallen behind. The result is the `was_paced` of the next round.
 */
static bool pace_compression(struct bzd_core *core, bool was_paced) {
    if (!bzd_compression_has_backlog(&core->store) ||
        bzd_expire_next_ms(core) < bzd_now_ms(core) - PUMP_INTERVAL_MS)
        return false;
    bzd_thread_yield(); /* A thread that waits for this processor would otherwise wait for the next tick. */
    choose_call(core, &core->compression_pace.hurry); /* An arena that needs a region ends the pause. */
    bzd_store_prepare_regions(&core->store);
    if (was_paced)
        bzd_pace_step(&core->compression_pace);
    else
        bzd_pace_begin(&core->compression_pace);
    choose_call(core, &core->wake);
    return true;
}

/** The thread: a round, a pause, until close. */
static void run(void *argument) {
    struct bzd_core *core = argument;
    bool is_paced = false;
    /* Expiries and syncs shorten the pauses, but the sweep need not run more often because of them. */
    uint32_t unswept_ms = 0;
    bzd_mutex_acquire(&core->wake_mutex);
    while (!core->stopping) {
        uint32_t next_ms;
        bzd_mutex_release(&core->wake_mutex);
        /* A failed sync is kept in the log's status, where the next writer finds it. */
        (void)do_round(core, unswept_ms == 0, &next_ms);
        unswept_ms = next_ms > 0 && unswept_ms + next_ms < PUMP_INTERVAL_MS ? unswept_ms + next_ms : 0;
        is_paced = pace_compression(core, is_paced);
        bzd_mutex_acquire(&core->wake_mutex);
        /*
         * Arenas signal without the mutex. A signal between this check and the wait is noticed when the wait
         * ends.
         */
        if (!core->stopping && next_ms > 0 && !wants_memory(core))
            bzd_condition_wait_ms(&core->wake, &core->wake_mutex, next_ms);
    }
    bzd_mutex_release(&core->wake_mutex);
}

blitzdb_status bzd_upkeep_start(struct bzd_core *core) {
    blitzdb_status status = bzd_mutex_init(&core->wake_mutex);
    if (status != BLITZDB_OK)
        return status;
    status = bzd_condition_init(&core->wake);
    if (status != BLITZDB_OK)
        goto err_mutex;
    status = bzd_pace_init(&core->compression_pace, &core->env);
    if (status != BLITZDB_OK)
        goto err_condition;
    bzd_pace_set_share(&core->compression_pace, COMPRESSION_PERCENT);
    core->compression_pace.pause_min_ns = COMPRESSION_PAUSE_NS;
    core->has_thread = true;
    choose_call(core, &core->wake);
    status = bzd_thread_start(&core->thread, run, core);
    if (status == BLITZDB_OK)
        return BLITZDB_OK;
    choose_call(core, NULL);
    core->has_thread = false;
    bzd_pace_deinit(&core->compression_pace);
err_condition:
    bzd_condition_deinit(&core->wake);
err_mutex:
    bzd_mutex_deinit(&core->wake_mutex);
    return status;
}

void bzd_upkeep_stop(struct bzd_core *core) {
    if (!core->has_thread)
        return;
    bzd_checkpoint_close(&core->checkpoint); /* the thread may be writing a snapshot: nobody waits for that */
    bzd_mutex_acquire(&core->wake_mutex);
    core->stopping = true;
    bzd_condition_signal_all(&core->wake);
    bzd_mutex_release(&core->wake_mutex);
    bzd_thread_join(&core->thread);
    choose_call(core, NULL);
    bzd_pace_deinit(&core->compression_pace);
    bzd_condition_deinit(&core->wake);
    bzd_mutex_deinit(&core->wake_mutex);
}
