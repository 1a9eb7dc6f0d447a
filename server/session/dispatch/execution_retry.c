#include "session/dispatch/execution_retry.h"

#include "blocking/wake.h"
#include "session/background.h"
#include "session/dispatch/execution.h"
#include "session/dispatch/transaction.h"
#include "session/rights.h"
#include "session/routing.h"
#include "session/shared/deferred.h"
#include "session/shared/events.h"
#include "session/shared/offloaded_scripts.h"
#include "session/status.h"

/** Empties a buffer, and releases it if it has grown large. */
static void empty(struct bzs_reply *buffer) {
    if (buffer->failed || buffer->capacity > BZS_BACKGROUND_LARGE_SIZE)
        bzs_reply_deinit(buffer);
    buffer->size = 0;
}

static void begin_run(struct bzs_execution *execution) {
    const struct bzs_session *caller = execution->call->session;
    execution->run = (struct bzs_execution_run){.section = execution->borrowed};
    bzs_link_init(&execution->run.actions.entries);
    execution->worker.server = execution->call->server;
    execution->worker.owner = &bzs_worker_owner_none;
    execution->worker.index = caller->worker->index;
    execution->worker.has_fixed_time = true;
    execution->worker.replay_ms = caller->worker->replay_ms;
    atomic_init(&execution->worker.counters.hits, 0);
    atomic_init(&execution->worker.counters.misses, 0);
    execution->session.worker = &execution->worker;
    execution->session.address = caller->address;
    execution->session.user = caller->user;
    execution->session.id = caller->id;
    execution->session.db = caller->db;
    execution->session.in_exec = true;
    atomic_init(&execution->session.keyspace, caller->keyspace);
    atomic_init(&execution->session.modes, caller->modes & BZS_MODE_CACHING);
    atomic_init(&execution->session.peer, caller->peer);
    empty(&execution->buffers->tally);
}

static void run_queue(struct bzs_execution *execution, struct bzs_call *call) {
    const struct bzs_multi *queue = execution->queue;
    struct bzs_scope scope;
    bzs_scope_of_queue(&scope, queue, &execution->session);
    if (bzs_execution_begin_section(execution, &scope, 0)) {
        bzs_scope_lift_limit(call->server, queue, execution->run.section);
        bzs_reply_array(call->reply, queue->command_count);
    }
    bzs_scope_deinit(&scope);
    for (size_t i = 0; i < queue->command_count && execution->run.outcome == BZS_RUN_VALID; i++) {
        call->command = queue->commands[i]->command;
        call->argv = queue->commands[i]->argv;
        call->argc = queue->commands[i]->argc;
        if (!bzs_rights_refuse(execution->call->session, call, BZS_FROM_QUEUE))
            bzs_execution_run_command(execution, call);
    }
}

void bzs_execution_serve_all_blocked(struct bzs_server *server) {
    static const struct bzs_command any_write = {.flags = BZS_WRITE};
    if (!bzs_job_pool_is_stopping(&server->jobs, BZS_JOB_SCRIPT))
        bzs_wake_after_command(server, &any_write, NULL, 0);
}

/**
 * Commits a run and performs its deferred actions. Messages are published under the locks, so messages about
 * a key keep the order of its changes.
 */
static blitzdb_status commit(struct bzs_execution *execution) {
    struct bzs_server *server = execution->call->server;
    struct bzs_counters *counters = &execution->call->session->worker->counters;
    blitzdb_status status = BLITZDB_OK;
    bzs_deferred_release(server, &execution->run.actions, false);
    if (execution->run.wrote_untracked) /* A client may have begun to track a key during a pause. */
        bzs_events_flushed(server);
    if (execution->run.section != execution->borrowed)
        status = blitzdb_section_end(execution->run.section, BLITZDB_DURABILITY_DEFAULT);
    bzs_deferred_release(server, &execution->run.actions, true);
    if (execution->run.wrote_unnoted && execution->borrowed == NULL)
        bzs_execution_serve_all_blocked(server);
    bzs_counter_add(&counters->hits, execution->worker.counters.hits);
    bzs_counter_add(&counters->misses, execution->worker.counters.misses);
    bzs_session_note_write(execution->call->session, execution->run.wrote);
    execution->call->session->must_save |= execution->session.must_save;
    bzs_session_save_flush(execution->call->session);
    if (execution->queue != NULL)
        bzs_session_select(execution->call->session, execution->session.keyspace);
    return status;
}

static void reply_refusal(const struct bzs_execution *execution, struct bzs_call *call) {
    if (execution->run.error != NULL)
        bzs_transaction_refuse(call, "%s", execution->run.error);
    else if (execution->queue != NULL)
        bzs_transaction_reply_refused(call, execution->run.status);
    else
        bzs_reply_status(call, execution->run.status);
}

/**
 * Returns how long a retry may keep its locks. On a follower the locks delay replication, and a member that
 * lags by `group-max-lag` refuses all reads. The follower may not catch up between two retries, so their
 * delays add up.
 */
static int64_t locked_limit_ms(const struct bzs_config *config, bool is_follower) {
    enum { LOCKED_LIMIT_MIN_MS = 6000 };
    const int64_t threshold_ms = config->script_time_limit_ms;
    if (is_follower)
        return config->group.lag_max_ms / 4;
    return threshold_ms > LOCKED_LIMIT_MIN_MS ? threshold_ms : LOCKED_LIMIT_MIN_MS;
}

/**
 * Prepares the retry after a conflict, or turns the conflict into a refusal.
 *
 * A claim keeps other writers away, but expiry and eviction can still cause a conflict in every run that
 * pauses. So after a few conflicts, the next run keeps its locks for twice as long as this run has lasted.
 * That time is limited, so that SCRIPT KILL can take effect. An execution that needs more time would be
 * retried forever, so it is refused, or a follower redirects it to the leader.
 */
static void handle_conflict(struct bzs_execution *execution) {
    enum { OVERLONG_RUNS_MAX = 2 };
    if (++execution->conflicts <= BZS_EXECUTION_FREE_RETRIES)
        return;
    const struct bzs_server *server = execution->call->server;
    const bool is_follower = server->raft_status != NULL && server->raft_status->role == BZS_ROLE_FOLLOWER;
    const int64_t limit_ms = locked_limit_ms(server->config, is_follower);
    const int64_t run_ns = bzs_clock_ns(CLOCK_MONOTONIC) - execution->run.begin_ns;
    const bool was_overlong = execution->locked_ns / 1000000 >= limit_ms && run_ns >= execution->locked_ns;
    execution->locked_ns = 2 * run_ns / 1000000 < limit_ms ? 2 * run_ns : limit_ms * 1000000;
    if (was_overlong && is_follower) {
        execution->run.outcome = BZS_RUN_NEEDS_LEADER;
    } else if (was_overlong && ++execution->overlong_runs == OVERLONG_RUNS_MAX) {
        execution->run.outcome = BZS_RUN_REFUSED;
        execution->run.error =
            "ERR Keys kept expiring or changing during this long command or script, so it was rolled back; "
            "split it, or set 'busy-reply-threshold' above its running time";
    }
}

static void run(struct bzs_execution *execution) {
    struct bzs_call call = *execution->call;
    uint64_t output = bzs_reply_stream_end(call.reply);
    uint64_t errors = call.reply->errors;
    call.session = &execution->session;
    bzs_deferred_capture(&execution->run.actions);
    if (execution->queue != NULL)
        run_queue(execution, &call);
    else if ((call.command->traits & BZS_RUNS_SCRIPT) != 0)
        bzs_execution_run_script(execution, &call);
    else
        bzs_execution_run_large_write(execution, &call);
    bzs_execution_validate(execution);
    bzs_deferred_capture(NULL);
    if (execution->run.outcome == BZS_RUN_CONFLICT)
        handle_conflict(execution);
    enum bzs_run_outcome outcome = execution->run.outcome;
    blitzdb_status status = outcome == BZS_RUN_VALID ? commit(execution) : BLITZDB_OK;
    if (status == BLITZDB_OK && (outcome == BZS_RUN_VALID || outcome == BZS_RUN_KILLED))
        return;
    bzs_reply_truncate(call.reply, output);
    call.reply->errors = errors;
    call.command = execution->call->command;
    if (status != BLITZDB_OK) /* The WAL failed during the commit. */
        bzs_reply_status(&call, status);
    else if (outcome == BZS_RUN_REFUSED)
        reply_refusal(execution, &call);
    else if (outcome == BZS_RUN_NEEDS_LEADER)
        bzs_routing_redirect_script(execution->call, execution->queue);
}

bool bzs_execution_run_with_retries(struct bzs_execution *execution) {
    for (;;) {
        begin_run(execution);
        run(execution);
        bzs_deferred_truncate(&execution->run.actions, 0);
        empty(&execution->buffers->answer);
        if (execution->run.outcome != BZS_RUN_CONFLICT)
            return execution->run.outcome != BZS_RUN_OFFLOAD;
        if (execution->offloaded != NULL &&
            (execution->run.is_long || execution->conflicts >= BZS_EXECUTION_FREE_RETRIES))
            bzs_offloaded_scripts_claim(execution->call->server, execution->offloaded, BZS_CLAIM_KEYS);
    }
}
