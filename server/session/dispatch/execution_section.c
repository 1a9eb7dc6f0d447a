#include "session/dispatch/execution_section.h"

#include "session/proxy_session.h"
#include "session/shared/deferred.h"
#include "session/shared/offloaded_scripts.h"

enum {
    SHORT_NS = 2000000,        /* how long a run may take before it first yields */
    UNMETERED_NS = 250000,     /* After this part of SHORT_NS, only processor time counts. */
    SLICE_NS = 100000,         /* the time between later yields */
    UNCONTENDED_NS = 32000000, /* the latest time for a run's first pause */
    /* A slice (the time between yields) is at least this multiple of the last pause's cost. */
    PAUSE_SHARE = 4,
    POLL_NS = 5000000,   /* how often a waiting script checks for kills and CLIENT PAUSE */
    STOP_GRACE_MS = 500, /* At shutdown, a script may continue until it is this old. */
};

static const char killed[] = "ERR Script killed by user with SCRIPT KILL...";

bool bzs_execution_roll_back(struct bzs_execution *execution, enum bzs_run_outcome outcome) {
    /* Evictions at the start or end of a section are never rolled back, so their events are not deferred. */
    bzs_deferred_capture(NULL);
    bool is_rolled_back =
        execution->run.section == NULL || blitzdb_section_rollback(execution->run.section) == BLITZDB_OK;
    bzs_deferred_capture(&execution->run.actions);
    if (!is_rolled_back)
        return false;
    execution->run.section = NULL;
    execution->run.outcome = outcome;
    return true;
}

static bool refuse(struct bzs_execution *execution, blitzdb_status status, const char *error) {
    execution->run.status = status;
    execution->run.error = error;
    return bzs_execution_roll_back(execution, BZS_RUN_REFUSED);
}

/* ---- Beginning ---- */

static void note_keys(struct bzs_execution *execution, const struct bzs_scope *scope) {
    if (execution->offloaded == NULL)
        return;
    bzs_offloaded_scripts_note_keys(execution->call->server, execution->offloaded,
                                    scope->whole ? NULL : scope->keys, scope->count);
    for (size_t i = 0; i < scope->count; i++)
        execution->run.key_bytes += BZS_TRACKED_KEY_BYTES_MAX + scope->keys[i].size;
}

static uint32_t kind_of(unsigned flags) {
    if ((flags & BZS_EXECUTION_NO_WRITES) != 0)
        return BLITZDB_SECTION_READS;
    bool needs_room = (flags & (BZS_EXECUTION_DECLARED | BZS_EXECUTION_ALLOW_OOM)) == BZS_EXECUTION_DECLARED;
    return needs_room ? BLITZDB_SECTION_GROWS : BLITZDB_SECTION_WRITES;
}

/**
 * Begins the optimistic transaction of a script. A script that has not declared whether it writes may still
 * read after the WAL has failed. On a follower or a host program's replica, any script may read.
 */
static blitzdb_status begin_section(struct bzs_execution *execution, struct bzs_scope *scope,
                                    unsigned flags) {
    scope->whole |= execution->offloaded == NULL && execution->conflicts >= BZS_EXECUTION_FREE_RETRIES;
    note_keys(execution, scope);
    blitzdb_section_options options = bzs_scope_options(scope, execution->queue);
    if (execution->queue == NULL)
        options.kind = kind_of(flags);
    blitzdb_status status =
        blitzdb_section_begin_optimistic(execution->session.db, &options, &execution->run.section);
    bool is_log_failure = status == BLITZDB_LOG_FAILED || status == BLITZDB_IO || status == BLITZDB_NO_SPACE;
    bool is_on_replica = status == BLITZDB_UNSUPPORTED;
    if (!is_on_replica &&
        (!is_log_failure || execution->queue != NULL || (flags & BZS_EXECUTION_DECLARED) != 0))
        return status;
    execution->run.log_status = status;
    options.kind = BLITZDB_SECTION_READS;
    return blitzdb_section_begin_optimistic(execution->session.db, &options, &execution->run.section);
}

bool bzs_execution_begin_section(struct bzs_execution *execution, struct bzs_scope *scope, unsigned flags) {
    struct bzs_execution_run *run = &execution->run;
    struct bzs_worker *worker = execution->call->session->worker;
    bzs_deferred_capture(NULL);
    blitzdb_status status = execution->borrowed == NULL ? begin_section(execution, scope, flags) : BLITZDB_OK;
    bzs_deferred_capture(&execution->run.actions);
    run->begin_ns = run->now_ns = bzs_cycle_clock_read(&worker->clock);
    run->due_ns = run->begin_ns + UNMETERED_NS;
    bzs_worker_move_time(worker);
    execution->worker.now_ms = worker->now_ms;
    execution->worker.tick_ms = worker->tick_ms;
    if (status != BLITZDB_OK)
        refuse(execution, status, NULL);
    return status == BLITZDB_OK;
}

/* ---- Yielding ---- */

static bool pause_section(struct bzs_execution *execution) {
    execution->run.is_paused =
        execution->run.is_paused || blitzdb_section_pause(execution->run.section) == BLITZDB_OK;
    execution->run.has_paused |= execution->run.is_paused;
    return execution->run.is_paused;
}

/** Ends an offloaded run if the Raft leader that admitted it has stepped down. */
static void check_leadership(struct bzs_execution *execution) {
    const char *error = bzs_proxy_session_check_leadership(execution->call->session);
    if (error != NULL)
        refuse(execution, BLITZDB_OK, error);
}

/** Ends an offloaded run if it was killed, the server is stopping or the leader has stepped down. */
static void check_interruptions(struct bzs_execution *execution) {
    const struct bzs_server *server = execution->call->server;
    bool is_old = execution->run.now_ns / 1000000 - execution->offloaded->since_ms > STOP_GRACE_MS;
    if (execution->offloaded->is_killed && execution->queue == NULL)
        bzs_execution_roll_back(execution, BZS_RUN_KILLED);
    else if (execution->offloaded->is_killed)
        refuse(execution, BLITZDB_OK, killed);
    else if ((server->stopping && is_old) || bzs_job_pool_is_stopping(&server->jobs, BZS_JOB_SCRIPT))
        refuse(execution, BLITZDB_OK, "ERR The server is shutting down; the script has changed nothing");
    else
        check_leadership(execution);
}

/**
 * Marks a script as aborted at `lua-time-limit`, if it has not written or the server is stopping. SCRIPT KILL
 * may be unable to reach a script that keeps its worker or its locks.
 */
static void abort_if_overdue(struct bzs_execution *execution) {
    const struct bzs_server *server = execution->call->server;
    const bool is_stopping = server->stopping || server->final_snapshots > 0;
    execution->script.is_aborted =
        execution->script.runs && (!execution->script.wrote || is_stopping) &&
        execution->run.now_ns / 1000000 >= bzs_script_deadline_ms(server, execution->run.begin_ns / 1000000);
}

/**
 * Starts the time slice until the next yield. After an expensive pause, the slice is measured in processor
 * time. On a busy machine, resuming could otherwise take the whole slice, and the run would pause and resume
 * with all its keys for every command.
 */
static void begin_slice(struct bzs_execution *execution) {
    struct bzs_execution_run *run = &execution->run;
    const int64_t slice_ns = SLICE_NS + PAUSE_SHARE * run->pausing_ns;
    const bool is_metered = !run->is_paused && run->pausing_ns > SLICE_NS;
    run->now_ns = bzs_cycle_clock_read_exactly(bzs_execution_clock(execution));
    run->due_ns = run->now_ns + slice_ns;
    run->due_cpu_ns = is_metered ? bzs_clock_ns(CLOCK_THREAD_CPUTIME_ID) + slice_ns : 0;
}

/** Pauses the section and measures the cost in CPU time, because elapsed time would include other threads. */
static bool pause_timed(struct bzs_execution *execution) {
    if (execution->run.is_paused)
        return pause_section(execution);
    int64_t begin_ns = bzs_clock_ns(CLOCK_THREAD_CPUTIME_ID);
    bool is_paused = pause_section(execution);
    execution->run.pausing_ns = bzs_clock_ns(CLOCK_THREAD_CPUTIME_ID) - begin_ns;
    return is_paused;
}

/**
 * Returns true if a retry should still keep its locks, to avoid another conflict. A newly elected leader ends
 * that period early, because the whole group waits until the leader has applied its log.
 */
static bool keeps_locks(const struct bzs_execution *execution) {
    const struct bzs_raft_status *raft_status = execution->call->server->raft_status;
    return execution->run.now_ns - execution->run.begin_ns < execution->locked_ns &&
           (raft_status == NULL || !raft_status->is_taking_over);
}

/**
 * Returns true if a run should put off its first pause, because no thread needs its locks. Pausing a write
 * can cost more than the write itself. The time is limited, because the first waiter must wait until all
 * writes so far are hidden. The memory for the keys is limited, because `script-memory-limit` counts it only
 * after a pause.
 */
static bool is_uncontended(const struct bzs_execution *execution) {
    enum { LIMIT_TO_KEYS_RATIO = 16 };
    const struct bzs_execution_run *run = &execution->run;
    const size_t limit = (size_t)execution->call->server->config->script_memory_max;
    return !run->has_paused && run->now_ns - run->begin_ns < UNCONTENDED_NS &&
           run->key_bytes < limit / LIMIT_TO_KEYS_RATIO && !blitzdb_section_has_waiters(run->section);
}

/** Yields. `may_keep_locks` says that the script will soon yield again, and so would notice a waiter. */
static enum bzs_script_action yield(struct bzs_execution *execution, bool may_keep_locks) {
    if (bzs_execution_action(execution) != BZS_SCRIPT_CONTINUE)
        return bzs_execution_action(execution);
    execution->run.is_long = true;
    if (execution->offloaded != NULL &&
        (keeps_locks(execution) || (may_keep_locks && is_uncontended(execution)) || pause_timed(execution)))
        check_interruptions(execution);
    else if (!execution->may_offload || !bzs_execution_roll_back(execution, BZS_RUN_OFFLOAD))
        abort_if_overdue(execution);
    begin_slice(execution);
    return bzs_execution_action(execution);
}

enum bzs_script_action bzs_execution_yield(struct bzs_execution *execution) {
    return yield(execution, false);
}

/**
 * A run is not long merely because its thread had to wait for a processor, and a restart would make such an
 * overload worse. Reading the processor time needs a system call, so most runs end before the first reading.
 */
enum bzs_script_action bzs_execution_yield_if_long(struct bzs_execution *execution) {
    struct bzs_execution_run *run = &execution->run;
    if (run->is_long && run->due_cpu_ns == 0)
        return yield(execution, true);
    const int64_t cpu_ns = bzs_clock_ns(CLOCK_THREAD_CPUTIME_ID);
    if (run->due_cpu_ns == 0)
        run->due_cpu_ns = cpu_ns + SHORT_NS - UNMETERED_NS;
    if (cpu_ns >= run->due_cpu_ns)
        return yield(execution, true);
    run->due_ns = run->now_ns + run->due_cpu_ns - cpu_ns;
    return bzs_execution_action(execution);
}

enum bzs_script_action bzs_execution_tick(struct bzs_execution *execution) {
    execution->run.now_ns = bzs_cycle_clock_read_exactly(bzs_execution_clock(execution));
    return bzs_execution_yield_if_due(execution);
}

/** Waits briefly in the job pool, without locks. Returns false if the run cannot wait or is over. */
static bool wait_briefly(struct bzs_execution *execution) {
    if (execution->offloaded == NULL || !pause_section(execution))
        return false;
    bzs_offloaded_scripts_await_removal(&execution->call->server->offloaded_scripts,
                                        execution->run.now_ns + POLL_NS);
    begin_slice(execution);
    check_interruptions(execution);
    return execution->run.outcome == BZS_RUN_VALID;
}

static void yield_to_claims(struct bzs_execution *execution, const struct bzs_scope *scope) {
    struct bzs_intended_access intent = {execution->offloaded, true, scope->keys, scope->count};
    struct bzs_blocking_claim claim;
    do {
        claim = bzs_offloaded_scripts_find_claim(execution->call->server, &intent);
        if (claim.busy != NULL && execution->run.now_ns / 1000000 >= claim.until_ms)
            refuse(execution, BLITZDB_OK, claim.busy);
        else if (claim.busy != NULL && execution->may_offload)
            bzs_execution_roll_back(execution, BZS_RUN_OFFLOAD);
    } while (claim.busy != NULL && execution->run.outcome == BZS_RUN_VALID && wait_briefly(execution));
}

/* ---- Adding keys and validating ---- */

/**
 * Claims the whole server for an offloaded script, or restarts the script in the job pool if possible. After
 * a write to whole keyspaces the section cannot pause, so workers must be kept from blocking on its locks.
 */
static void claim_server(struct bzs_execution *execution) {
    if (execution->offloaded != NULL)
        bzs_offloaded_scripts_claim(execution->call->server, execution->offloaded, BZS_CLAIM_SERVER);
    else if (execution->may_offload)
        bzs_execution_roll_back(execution, BZS_RUN_OFFLOAD);
}

blitzdb_status bzs_execution_add_keys(struct bzs_execution *execution, const struct bzs_scope *scope,
                                      bool writes) {
    struct bzs_execution_run *run = &execution->run;
    if (writes && (execution->call->server->hub.watching & BZS_WATCHING_CLAIMS) != 0)
        yield_to_claims(execution, scope);
    if (writes && scope->count == 0 && run->outcome == BZS_RUN_VALID)
        claim_server(execution);
    if (run->outcome != BZS_RUN_VALID)
        return BLITZDB_CONDITION_FAILED;
    note_keys(execution, scope);
    blitzdb_status status = scope->whole ? blitzdb_section_add_keys(run->section, NULL, 0)
                                         : blitzdb_section_add_keys(run->section, scope->keys, scope->count);
    if (status == BLITZDB_CONDITION_FAILED)
        bzs_execution_roll_back(execution, BZS_RUN_CONFLICT);
    /* Commands must agree with the library about which times have passed. A replay has its own time. */
    if (status == BLITZDB_OK && execution->worker.replay_ms == 0)
        execution->worker.now_ms = blitzdb_section_time(run->section);
    if (run->is_paused) {
        run->is_paused = false;
        begin_slice(execution);
    }
    return status;
}

/**
 * Makes an offloaded script that has written wait until CLIENT PAUSE ends. No data may change during CLIENT
 * PAUSE, not even through a script that began earlier.
 */
static void wait_for_unpause(struct bzs_execution *execution) {
    bool waits = execution->offloaded != NULL && execution->run.wrote;
    while (waits)
        waits = execution->call->server->hub.pause_until_ms > execution->run.now_ns / 1000000 &&
                wait_briefly(execution);
    /* The handler has returned, so it cannot report the kill. */
    if (execution->run.outcome == BZS_RUN_KILLED)
        refuse(execution, BLITZDB_OK, killed);
}

/**
 * On a Raft leader, replicates the changes of a large run in pieces before its commit. This pauses the run,
 * which can cause a conflict. A run that has had many conflicts therefore commits all its changes at once.
 */
static void log_ahead(struct bzs_execution *execution) {
    struct bzs_execution_run *run = &execution->run;
    if (execution->call->server->group == NULL || execution->conflicts >= BZS_EXECUTION_FREE_RETRIES ||
        blitzdb_section_overhead(run->section) < BLITZDB_LARGE_CHANGE_BYTES || !run->wrote)
        return;
    run->is_long = true;
    if (execution->offloaded != NULL)
        run->is_paused |= blitzdb_section_log_ahead(run->section) == BLITZDB_OK;
    else if (execution->may_offload)
        bzs_execution_roll_back(execution, BZS_RUN_OFFLOAD);
}

/**
 * Takes the locks again for a paused run that has messages to publish. A paused run that has only read would
 * otherwise be ordered before its pause, although its messages are published now. Adding any key takes the
 * locks and detects a conflict.
 */
static void resume_for_messages(struct bzs_execution *execution) {
    struct bzs_execution_run *run = &execution->run;
    if (execution->offloaded != NULL && run->is_long && bzs_deferred_has_messages(&run->actions) &&
        blitzdb_section_add_keys(run->section, &(blitzdb_key){"", 0, 0}, 1) == BLITZDB_CONDITION_FAILED)
        bzs_execution_roll_back(execution, BZS_RUN_CONFLICT);
}

void bzs_execution_validate(struct bzs_execution *execution) {
    if (execution->run.section != NULL)
        log_ahead(execution);
    if (execution->run.section != NULL)
        wait_for_unpause(execution);
    if (execution->run.section != NULL)
        resume_for_messages(execution);
    if (execution->run.section != NULL && execution->offloaded != NULL)
        check_leadership(execution);
    if (execution->run.section == execution->borrowed ||
        (execution->run.actions.failed && refuse(execution, BLITZDB_NO_MEMORY, NULL)))
        return;
    blitzdb_status status = blitzdb_section_validate(execution->run.section);
    if (status == BLITZDB_CONDITION_FAILED)
        bzs_execution_roll_back(execution, BZS_RUN_CONFLICT);
    else if (status != BLITZDB_OK)
        refuse(execution, status, NULL);
}
