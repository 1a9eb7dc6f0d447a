#include "log/log.h"

#include "base/alloc.h"
#include "base/error.h"

enum { GATHER_YIELDS = 16 }; /* how often a leader gives way before it looks at what was collected */

static blitzdb_status status_of(const struct bzd_log *log) {
    return atomic_load_explicit(&log->status, memory_order_relaxed);
}

static uint64_t load(const _Atomic uint64_t *position) {
    return atomic_load_explicit(position, memory_order_relaxed);
}

/** A thread that waits for a round; lives on its stack until it is woken. */
struct bzd_log_waiter {
    uint64_t position;
    struct bzd_log_waiter *next;
    struct bzd_wakeup woken;
    bool leads; /**< was woken to lead the next round */
};

__attribute__((cold)) blitzdb_status bzd_log_init(struct bzd_log *log, const struct bzd_wal_writer *writer,
                                                  struct bzd_heap *heap, uint64_t buffer_limit,
                                                  const struct bzd_logger *logger) {
    memset(log, 0, sizeof *log);
    log->env = writer->env;
    log->logger = logger;
    log->heap = heap;
    log->buffer_limit = buffer_limit;
    log->writer = *writer;
    bzd_buffer_init(&log->collecting, log->env);
    bzd_buffer_init(&log->group, log->env);
    log->taken = writer->position;
    atomic_init(&log->position, writer->position);
    atomic_init(&log->large_record_at, UINT64_MAX);
    atomic_init(&log->format, 1);
    atomic_init(&log->keep_max, BZD_LOG_KEPT_BYTES);
    atomic_init(&log->written, writer->position);
    atomic_init(&log->durable, writer->durable);
    atomic_init(&log->last_sync_ns, log->env->monotonic_ns(log->env->user));
    blitzdb_status status = bzd_mutex_init(&log->commit_mutex);
    if (status == BLITZDB_OK && (status = bzd_condition_init(&log->changed)) != BLITZDB_OK)
        bzd_mutex_deinit(&log->commit_mutex);
    if (status == BLITZDB_OK)
        bzd_spin_mutex_init(&log->mutex);
    return status;
}

/** Drops a reference, if there is one. This may free the value, so `mutex` must not be held. */
static void release_reference(const struct bzd_log *log, struct bzd_wal_reference *reference) {
    if (reference->blob != NULL)
        bzd_string_blob_recycle(log->heap, reference->blob);
    reference->blob = NULL;
}

__attribute__((cold)) void bzd_log_deinit(struct bzd_log *log) {
    release_reference(log, &log->collecting_reference);
    release_reference(log, &log->group_reference);
    bzd_free(log->env, log->key_positions);
    bzd_wal_writer_close(&log->writer);
    bzd_buffer_deinit(&log->collecting);
    bzd_buffer_deinit(&log->group);
    bzd_condition_deinit(&log->changed);
    bzd_mutex_deinit(&log->commit_mutex);
    bzd_spin_mutex_deinit(&log->mutex);
}

__attribute__((noinline)) void bzd_log_lock(struct bzd_log *log) {
    bzd_spin_mutex_acquire(&log->mutex);
}

__attribute__((noinline)) void bzd_log_unlock(struct bzd_log *log) {
    bzd_spin_mutex_release(&log->mutex);
}

__attribute__((noinline)) void bzd_log_wait(struct bzd_log *log, uint64_t timeout_ns) {
    bzd_mutex_acquire(&log->commit_mutex); /* No signal can come between the unlocking and the wait. */
    bzd_log_unlock(log);
    if (timeout_ns == 0)
        bzd_condition_wait(&log->changed, &log->commit_mutex);
    else
        bzd_condition_wait_ns(&log->changed, &log->commit_mutex, timeout_ns);
    bzd_mutex_release(&log->commit_mutex);
    bzd_log_lock(log);
}

__attribute__((noinline)) void bzd_log_signal(struct bzd_log *log) {
    bzd_mutex_acquire(&log->commit_mutex);
    bzd_mutex_release(&log->commit_mutex);
    bzd_condition_signal_all(&log->changed);
}

/* ---- Writing: by one thread at a time, beside a sync ---- */

/** Notes where the files stand and what the log's status is after a step. Mutex held. */
static void note_result(struct bzd_log *log, blitzdb_status status) {
    atomic_store_explicit(&log->written, load(&log->writer.position), memory_order_release);
    atomic_store_explicit(&log->durable, load(&log->writer.durable), memory_order_release);
    bool passing = status == BLITZDB_OK || status == BLITZDB_NO_SPACE || status == BLITZDB_NO_MEMORY;
    bool final = !passing || atomic_load(&log->writer.sync_failed);
    if (final || status_of(log) == BLITZDB_LOG_FAILED)
        status = BLITZDB_LOG_FAILED;
    atomic_store_explicit(&log->status, status, memory_order_relaxed);
    if (status == BLITZDB_OK)
        atomic_store_explicit(&log->told, BLITZDB_OK, memory_order_relaxed);
}

/** Takes what was collected as the next group. Mutex held; nobody else writes, and no group waits. */
static void take_group(struct bzd_log *log) {
    struct bzd_buffer empty = log->group;
    log->group = log->collecting;
    log->group_records = log->collecting_records;
    log->group_reference = log->collecting_reference;
    log->collecting_reference.blob = NULL;
    log->writer.format = atomic_load_explicit(&log->format, memory_order_relaxed);
    log->collecting = empty;
    log->collecting_records = 0;
    log->taken = load(&log->position);
}

static size_t kept_capacity(const struct bzd_log *log, const struct bzd_buffer *buffer) {
    return buffer->capacity <= log->keep_max ? buffer->capacity : 0;
}

/** Writes the group, and repeats that as long as room can be made on a full disk. The mutex is not held. */
static blitzdb_status write_or_free_space(struct bzd_log *log, blitzdb_error *error) {
    for (;;) {
        blitzdb_status status = bzd_wal_writer_write(&log->writer, log->group.data, log->group.size,
                                                     log->group_reference, log->group_records, error);
        if (status != BLITZDB_NO_SPACE || log->writer.sync_failed || log->make_room == NULL ||
            !log->make_room(log->make_room_user))
            return status;
        bzd_error_clear(error);
    }
}

/** Asks maintenance for a sync if the WAL writer wants one. The caller is writing, and holds the mutex. */
static void request_early_sync(struct bzd_log *log) {
    if (!bzd_wal_writer_wants_early_sync(&log->writer))
        return;
    atomic_store_explicit(&log->early_sync_position, load(&log->written), memory_order_relaxed);
    if (log->maintenance_wakeup != NULL)
        bzd_condition_signal_all(log->maintenance_wakeup);
}

/** Hands the group to the file. The mutex is held at call and return, not during the work. */
static blitzdb_status write_group(struct bzd_log *log, blitzdb_error *error) {
    if (log->group.size == 0)
        return BLITZDB_OK;
    log->rotating =
        bzd_wal_writer_will_sync(&log->writer, bzd_wal_group_size(log->group.size, log->group_reference));
    while (log->rotating && log->syncing)
        bzd_log_wait(log, 0);
    if (log->rotating && status_of(log) == BLITZDB_LOG_FAILED) { /* by that sync: it must not be repeated */
        log->rotating = false;
        return BLITZDB_LOG_FAILED;
    }
    bzd_log_unlock(log);
    blitzdb_status status = write_or_free_space(log, error);
    if (status == BLITZDB_OK) {
        bzd_buffer_clear(&log->group, log->keep_max);
        release_reference(log, &log->group_reference);
    }
    bzd_log_lock(log);
    log->rotating = false;
    log->kept_bytes = kept_capacity(log, &log->collecting) + kept_capacity(log, &log->group);
    note_result(log, status);
    if (status == BLITZDB_OK && !log->committing) /* The leader of a round syncs anyway. */
        request_early_sync(log);
    return status;
}

/** Writes everything collected so far. Mutex held as above; nobody else writes. The status names the cause.
 */
static blitzdb_status write_collected(struct bzd_log *log, blitzdb_error *error) {
    log->writing = true;
    blitzdb_status status = write_group(log, error); /* an earlier one that found no space */
    if (status == BLITZDB_OK && log->promised > 0) { /* the next buffer has to keep the promises */
        status = bzd_buffer_reserve(&log->group, BZD_WAL_GROUP_HEADER_SIZE + log->promised);
        if (status != BLITZDB_OK)
            note_result(log, status);
    }
    if (status == BLITZDB_OK) {
        take_group(log);
        status = write_group(log, error);
    }
    log->writing = false;
    bzd_log_signal(log);
    return status;
}

/** Tells the caller's logger what went wrong, once and not for every write while it lasts; no lock is held.
 */
static void report(struct bzd_log *log, const blitzdb_error *error) {
    if (error->status != BLITZDB_OK && atomic_exchange(&log->told, (int)error->status) != (int)error->status)
        bzd_logger_write(log->logger, BLITZDB_LOG_ERROR, "log", "%s", error->text);
}

blitzdb_status bzd_log_write_out(struct bzd_log *log, uint64_t position) {
    if (atomic_load_explicit(&log->written, memory_order_acquire) >= position)
        return BLITZDB_OK;
    blitzdb_status status = BLITZDB_OK;
    blitzdb_error error = {0};
    int cancel = bzd_cancel_disable();
    bzd_log_lock(log);
    while (status == BLITZDB_OK && load(&log->written) < position)
        if (status_of(log) == BLITZDB_LOG_FAILED)
            status = BLITZDB_LOG_FAILED;
        else if (log->writing)
            bzd_log_wait(log, 0);
        else
            status = write_collected(log, &error);
    bzd_log_unlock(log);
    report(log, &error);
    bzd_cancel_restore(cancel);
    return status;
}

/* ---- Rounds: one at a time makes everything durable that was collected ---- */

/** Syncs what is written. Mutex held as above; leader only. */
static blitzdb_status sync_written(struct bzd_log *log, blitzdb_error *error) {
    while (log->rotating)
        bzd_log_wait(log, 0);
    if (status_of(log) == BLITZDB_LOG_FAILED) /* beginning a segment syncs: it must not be repeated */
        return BLITZDB_LOG_FAILED;
    log->syncing = true;
    bzd_log_unlock(log);
    blitzdb_status status = bzd_wal_writer_sync(&log->writer, error);
    bzd_log_lock(log);
    log->syncing = false;
    note_result(log, status == BLITZDB_OK ? status_of(log) : status); /* a write may have failed beside it */
    atomic_fetch_add_explicit(&log->syncs, 1, memory_order_relaxed);
    atomic_store_explicit(&log->last_sync_ns, log->env->monotonic_ns(log->env->user), memory_order_relaxed);
    bzd_log_signal(log);
    return status;
}

/** Gives those a chance to append again whom the last round has served. Mutex held as above. */
static void gather(struct bzd_log *log) {
    for (unsigned i = 0; i < GATHER_YIELDS && log->waiting + 1 < log->served; i++) {
        bzd_log_unlock(log);
        bzd_thread_yield();
        bzd_log_lock(log);
    }
}

/** Takes those out of the list whose position is durable, or all if the round failed. Mutex held. */
static struct bzd_log_waiter *take_served(struct bzd_log *log, bool all) {
    struct bzd_log_waiter *served = NULL;
    struct bzd_log_waiter **link = &log->waiters;
    uint64_t durable = load(&log->durable);
    while (*link != NULL) {
        struct bzd_log_waiter *waiter = *link;
        if (!all && waiter->position > durable) {
            link = &waiter->next;
            continue;
        }
        *link = waiter->next;
        waiter->next = served;
        served = waiter;
        log->waiting--;
        log->served++;
    }
    return served;
}

/** Takes one of those that wait to lead the next round; NULL: nobody waits. Mutex held. */
static struct bzd_log_waiter *take_leader(struct bzd_log *log) {
    struct bzd_log_waiter *leader = log->waiters;
    if (leader == NULL)
        return NULL;
    log->waiters = leader->next;
    log->waiting--;
    leader->next = NULL;
    leader->leads = true;
    return leader;
}

/** Wakes all of a list; a waiter is gone as soon as it is woken. */
static void wake(struct bzd_log_waiter *waiters) {
    while (waiters != NULL) {
        struct bzd_log_waiter *next = waiters->next;
        bzd_wakeup_post(&waiters->woken);
        waiters = next;
    }
}

/** Ends a round, whose leader the caller was: wakes the leader of the next one, then whom it served. The
 * mutex is held at call and return, not while others are woken. */
static void end_round(struct bzd_log *log, blitzdb_status status) {
    log->committing = false;
    log->served = 1;
    struct bzd_log_waiter *served = take_served(log, status != BLITZDB_OK);
    struct bzd_log_waiter *leader = take_leader(log);
    bzd_log_signal(log);
    bzd_log_unlock(log);
    wake(leader);
    wake(served);
    bzd_log_lock(log);
}

/** Leads a round. Mutex held as above; no round has a leader. The status names the cause. */
static blitzdb_status lead(struct bzd_log *log, blitzdb_error *error) {
    log->committing = true;
    gather(log);
    while (log->writing)
        bzd_log_wait(log, 0);
    blitzdb_status status = status_of(log) == BLITZDB_LOG_FAILED ? BLITZDB_LOG_FAILED : BLITZDB_OK;
    if (status == BLITZDB_OK)
        status = write_collected(log, error);
    if (status == BLITZDB_OK)
        status = sync_written(log, error);
    end_round(log, status);
    return status;
}

/**
 * Waits until a round has served the position, has failed, or was too early and needs somebody to lead the
 * next. The mutex is held at call, and at return unless the position is durable. Who was woken to lead and
 * need not passes it on: others may be waiting.
 */
static bool follow(struct bzd_log *log, uint64_t position) {
    struct bzd_log_waiter waiter = {.position = position, .next = log->waiters};
    bzd_wakeup_init(&waiter.woken);
    log->waiters = &waiter;
    log->waiting++;
    bzd_log_unlock(log);
    bzd_wakeup_wait(&waiter.woken);
    bzd_wakeup_deinit(&waiter.woken);
    bool served = atomic_load_explicit(&log->durable, memory_order_acquire) >= position;
    if (served && !waiter.leads)
        return true;
    bzd_log_lock(log);
    if (!served)
        return false;
    struct bzd_log_waiter *leader = log->committing ? NULL : take_leader(log);
    bzd_log_unlock(log);
    wake(leader);
    return true;
}

__attribute__((cold)) blitzdb_status bzd_log_sync(struct bzd_log *log, uint64_t position) {
    if (atomic_load_explicit(&log->durable, memory_order_acquire) >= position)
        return BLITZDB_OK;
    blitzdb_status status = BLITZDB_OK;
    blitzdb_error error = {0};
    bool served = false;
    int cancel = bzd_cancel_disable();
    bzd_log_lock(log);
    while (status == BLITZDB_OK && !served && load(&log->durable) < position)
        if (log->committing)
            served = follow(log, position);
        else
            status = lead(log, &error); /* of a failed log, too: it wakes all who wait for a round */
    if (!served)
        bzd_log_unlock(log);
    report(log, &error);
    bzd_cancel_restore(cancel);
    return status;
}

/* ---- What the database asks for ---- */

blitzdb_status bzd_log_admit(struct bzd_log *log) {
    if (bzd_log_is_ready(log))
        return BLITZDB_OK;
    if (status_of(log) == BLITZDB_LOG_FAILED)
        return BLITZDB_LOG_FAILED;
    bzd_log_lock(log);
    log->is_full = bzd_log_waiting_bytes(log, load(&log->position)) > (int64_t)log->buffer_limit;
    bzd_log_unlock(log);
    if (bzd_log_is_ready(log))
        return BLITZDB_OK;
    return bzd_log_write_out(log, atomic_load_explicit(&log->position, memory_order_acquire));
}

void bzd_log_relieve(struct bzd_log *log) {
    /* While one thread writes, every append of the others ends here, so they must not touch the mutex. */
    if (log->writing || !bzd_log_wants_relief(log, load(&log->position)))
        return;
    blitzdb_error error = {0};
    int cancel = bzd_cancel_disable();
    bzd_log_lock(log);
    if (!log->writing && status_of(log) == BLITZDB_OK)
        (void)write_collected(log, &error); /* a failure is noted in the status and met by the next writer */
    bzd_log_unlock(log);
    report(log, &error);
    bzd_cancel_restore(cancel);
}

__attribute__((cold)) struct bzd_log_mark bzd_log_await(struct bzd_log *log, uint64_t position,
                                                        uint32_t wait_ms) {
    const blitzdb_env *env = log->env;
    int64_t now_ms = env->now_ms(env->user);
    uint64_t now_ns = env->monotonic_ns(env->user), end_ns = now_ns + wait_ms * UINT64_C(1000000);
    bzd_log_lock(log);
    /*
     * A wait is repeated only if the log was written meanwhile. The deadline alone might never end the loop,
     * because the environment's clock is not guaranteed to advance.
     */
    for (uint64_t seen = UINT64_MAX;
         load(&log->durable) == position && load(&log->written) != seen && now_ns < end_ns;) {
        seen = load(&log->written);
        bzd_log_wait(log, end_ns - now_ns);
        now_ns = env->monotonic_ns(env->user);
    }
    if (log->mark.position <= load(&log->durable)) {
        log->durable_ms = log->mark.time_ms;
        log->mark = (struct bzd_log_mark){load(&log->position), now_ms};
    }
    struct bzd_log_mark durable = {load(&log->durable), log->durable_ms};
    bzd_log_unlock(log);
    return durable;
}

/**
 * Waits for the threads that write or sync, and drops what was not written. The caller holds the mutex, and
 * later passes `dropped_out` to unlock_and_release().
 */
static void halt(struct bzd_log *log, struct bzd_wal_reference dropped_out[2]) {
    while (log->writing || log->committing)
        bzd_log_wait(log, 0);
    dropped_out[0] = log->collecting_reference;
    dropped_out[1] = log->group_reference;
    log->collecting_reference.blob = log->group_reference.blob = NULL;
    bzd_buffer_clear(&log->collecting, 0);
    bzd_buffer_clear(&log->group, 0);
    log->collecting_records = 0;
    log->taken = load(&log->position);
    bzd_wal_writer_close(&log->writer);
}

static void unlock_and_release(struct bzd_log *log, struct bzd_wal_reference dropped[2]) {
    bzd_log_unlock(log);
    release_reference(log, &dropped[0]);
    release_reference(log, &dropped[1]);
}

/** Nothing waits any more. Mutex held. */
static void settle_at(struct bzd_log *log, uint64_t position) {
    atomic_store_explicit(&log->written, position, memory_order_release);
    atomic_store_explicit(&log->durable, position, memory_order_release);
}

__attribute__((cold)) blitzdb_status bzd_log_restart(struct bzd_log *log, const char *dir,
                                                     const uint8_t *database_id, blitzdb_error *error) {
    struct bzd_wal_reference dropped[2];
    bzd_log_lock(log);
    halt(log, dropped);
    log->writer.dir = dir;
    memcpy(log->writer.database_id, database_id, BZD_DATABASE_ID_SIZE);
    blitzdb_status status = bzd_wal_writer_begin_segment(&log->writer, log->taken, error);
    if (status == BLITZDB_OK) {
        atomic_store(&log->writer.sync_failed, false);
        settle_at(log, log->taken);
    }
    unlock_and_release(log, dropped);
    return status;
}

__attribute__((cold)) void bzd_log_clear(struct bzd_log *log) {
    bzd_log_lock(log);
    atomic_store_explicit(&log->status, BLITZDB_OK, memory_order_relaxed);
    atomic_store_explicit(&log->told, BLITZDB_OK, memory_order_relaxed);
    bzd_log_unlock(log);
}

__attribute__((cold)) void bzd_log_stop(struct bzd_log *log) {
    struct bzd_wal_reference dropped[2];
    bzd_log_lock(log);
    halt(log, dropped);
    settle_at(log, log->taken);
    unlock_and_release(log, dropped);
}

__attribute__((cold)) void bzd_log_follow_memory_limit(struct bzd_log *log, uint64_t limit_bytes) {
    /* The buffers grow after a write has been admitted, so together they must fit into the limit's tolerance.
     */
    enum { LIMIT_SHARE = 128, KEEP_MIN = 128 * 1024, FRAME_KEEP_MAX = 64 << 20 };
    uint64_t share = limit_bytes / LIMIT_SHARE;
    if (limit_bytes == 0 || share > FRAME_KEEP_MAX)
        share = FRAME_KEEP_MAX;
    const size_t keep_max = share < KEEP_MIN ? KEEP_MIN : (size_t)share;
    log->frame_keep_max = keep_max;
    log->keep_max = keep_max < BZD_LOG_KEPT_BYTES ? keep_max : BZD_LOG_KEPT_BYTES;
}

uint64_t bzd_log_buffer_bytes(struct bzd_log *log) {
    bzd_log_lock(log);
    uint64_t bytes = log->collecting.capacity + (log->writing ? 0 : log->group.capacity);
    if (log->writing && bytes < log->kept_bytes)
        bytes = log->kept_bytes;
    bzd_log_unlock(log);
    return bytes + log->frame_kept_bytes;
}
