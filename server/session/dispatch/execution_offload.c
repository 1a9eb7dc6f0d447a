#include "session/dispatch/execution_offload.h"

#include <stdio.h>

#include "pubsub/peer.h"
#include "session/dispatch/accounting.h"
#include "session/dispatch/execution_retry.h"
#include "session/proxy_session.h"
#include "session/shared/large_change.h"
#include "session/suspend.h"
#include "sharding/router.h"

/** An offloaded execution. It keeps what it needs of the session, which may end at any time. */
struct script_job {
    struct bzs_job job;
    struct bzs_offloaded_script script;
    struct bzs_background *background;
    struct bzs_multi *queue;
    struct bzs_peer *peer;
    uint8_t modes;
};

static void execute(struct bzs_call *call) {
    struct bzs_background *background = call->session->background;
    struct script_job *script_job = background->user;
    struct bzs_script_buffers *buffers = &call->session->worker->script_buffers;
    struct bzs_execution execution = {
        .call = call, .queue = script_job->queue, .offloaded = &script_job->script, .buffers = buffers};
    call->session->peer = script_job->peer;
    call->session->modes = script_job->modes;
    struct bzs_large_change change = {.server = call->server};
    bzs_large_change_begin(&change);
    bzs_execution_run_with_retries(&execution);
    bzs_large_change_end(&change);
    background->keyspace = call->session->keyspace;
    background->tally = buffers->tally;
    bzs_reply_deinit(&buffers->answer);
}

static void destroy(struct script_job *script_job) {
    bzs_offloaded_scripts_remove(script_job->background->worker->server, &script_job->script);
    bzs_router_return_ticket(script_job->background->worker->server->cluster, script_job->background->ticket);
    bzs_multi_destroy(script_job->queue);
    bzs_peer_release(script_job->peer);
    free(script_job);
}

static void run(struct bzs_job *job) {
    struct script_job *script_job = BZS_LINK_OWNER(job, struct script_job, job);
    struct bzs_background *background = script_job->background;
    bzs_offloaded_scripts_await_turn(background->worker->server, &script_job->script);
    bzs_proxy_session_run(background, execute);
    destroy(script_job);
    bzs_background_complete(background);
}

static struct script_job *create(const struct bzs_execution *execution, struct bzs_background *background) {
    const struct bzs_session *session = execution->call->session;
    const unsigned traits =
        execution->queue != NULL ? execution->queue->traits : execution->call->command->traits;
    struct script_job *script_job = malloc(sizeof(*script_job));
    if (script_job == NULL)
        return NULL;
    *script_job =
        (struct script_job){.job.run = run,
                            .script = {.since_ms = session->worker->tick_ms,
                                       .conflict_key = execution->script.conflict_key,
                                       .is_function = (execution->script.flags & BZS_EXECUTION_FUNCTION) != 0,
                                       .is_command = (traits & BZS_RUNS_SCRIPT) == 0,
                                       .wrote = execution->script.wrote},
                            .background = background,
                            .queue = execution->queue != NULL ? session->multi : NULL,
                            .peer = session->peer != NULL ? bzs_peer_hold(session->peer) : NULL,
                            .modes = session->modes};
    background->user = script_job;
    background->ticket = bzs_router_take_ticket(execution->call->server->cluster, execution->call->command);
    bzs_offloaded_scripts_add(execution->call->server, &script_job->script);
    return script_job;
}

static bool submit(const struct bzs_execution *execution, struct bzs_background *background) {
    struct script_job *script_job = create(execution, background);
    if (script_job == NULL)
        return false;
    if (bzs_job_pool_submit(&execution->call->server->jobs, BZS_JOB_SCRIPT, &script_job->job))
        return true;
    script_job->queue = NULL;
    destroy(script_job);
    return false;
}

/**
 * Submits the call, with the queued commands of an EXEC, to the job pool and suspends the session. Returns
 * false on failure.
 */
static bool offload(const struct bzs_execution *execution) {
    struct bzs_session *session = execution->call->session;
    struct bzs_background *background = bzs_background_create(execution->call);
    if (background == NULL)
        return false;
    if (!submit(execution, background)) {
        bzs_background_destroy(background);
        return false;
    }
    if (execution->queue != NULL)
        session->multi = NULL;
    bzs_session_await_background(execution->call, background);
    return true;
}

bool bzs_execution_offload(struct bzs_call *call) {
    const bool is_exec = (call->command->traits & BZS_RUNS_QUEUE) != 0;
    return offload(&(struct bzs_execution){.call = call, .queue = is_exec ? call->session->multi : NULL});
}

/** Adds the time for which a script has held its locks to the first key that it has declared. */
static void note_hot_key(const struct bzs_execution *execution) {
    enum { KEY_COUNT = 2, FIRST_KEY };
    const struct bzs_call *call = execution->call;
    if ((call->command->traits & BZS_RUNS_SCRIPT) != 0 && call->argc > FIRST_KEY &&
        !bzs_slice_equals(call->argv[KEY_COUNT], bzs_slice_of("0")))
        bzs_hot_key_add(&call->session->worker->hot_key, call->session->keyspace, call->argv[FIRST_KEY],
                        (uint64_t)(execution->run.now_ns - execution->run.begin_ns));
}

void bzs_execution_dispatch(struct bzs_call *call) {
    struct bzs_session *session = call->session;
    struct bzs_execution execution = {
        .call = call,
        .queue = (call->command->traits & BZS_RUNS_QUEUE) != 0 ? session->multi : NULL,
        .borrowed = session->in_exec ? session->multi->section : NULL,
        .buffers = &session->worker->script_buffers,
        .may_offload = bzs_call_may_suspend(call) && !session->worker->has_fixed_time};
    while (!bzs_execution_run_with_retries(&execution)) {
        if (offload(&execution))
            return;
        execution.may_offload = false;
    }
    note_hot_key(&execution);
    bzs_account_book_tally(session, &execution.buffers->tally);
}
