#include "session/dispatch/execution_offload.h"

#include <stdio.h>

#include "pubsub/peer.h"
#include "session/address.h"
#include "session/dispatch/accounting.h"
#include "session/dispatch/execution_retry.h"
#include "session/proxy_session.h"
#include "sharding/router.h"

/** What an execution needs beside its background command, as its session may end at any time. */
struct journey {
    struct bzs_job job;
    struct bzs_offloaded_script script;
    struct bzs_background *background;
    struct bzs_multi *queue;
    struct bzs_peer *peer;
    uint8_t modes;
    char address[BZS_ADDRESS_SIZE + 1]; /**< and an empty one for this side */
};

static void handle(struct bzs_call *call) {
    struct bzs_background *background = call->session->background;
    struct journey *journey = background->user;
    struct bzs_script_buffers *buffers = &call->session->worker->script_buffers;
    struct bzs_execution execution = {
        .call = call, .queue = journey->queue, .offloaded = &journey->script, .buffers = buffers};
    call->session->address = journey->address;
    call->session->peer = journey->peer;
    call->session->modes = journey->modes;
    bzs_execution_run_with_retries(&execution);
    background->wrote = call->session->wrote;
    background->keyspace = call->session->keyspace;
    background->tally = buffers->tally;
    bzs_reply_deinit(&buffers->answer);
}

static void destroy(struct journey *journey) {
    bzs_offloaded_scripts_remove(journey->background->worker->server, &journey->script);
    bzs_router_return_ticket(journey->background->worker->server->cluster, journey->background->ticket);
    bzs_multi_destroy(journey->queue);
    bzs_peer_release(journey->peer);
    free(journey);
}

static void run(struct bzs_job *job) {
    struct journey *journey = BZS_LINK_OWNER(job, struct journey, job);
    struct bzs_background *background = journey->background;
    bzs_proxy_session_run_with(background, handle);
    destroy(journey);
    bzs_background_complete(background);
}

static struct journey *create(const struct bzs_execution *execution, struct bzs_background *background) {
    const struct bzs_session *session = execution->call->session;
    struct journey *journey = malloc(sizeof(*journey));
    if (journey == NULL)
        return NULL;
    *journey =
        (struct journey){.job.run = run,
                         .script = {.since_ms = session->worker->tick_ms,
                                    .is_function = (execution->script.flags & BZS_EXECUTION_FUNCTION) != 0,
                                    .wrote = execution->script.wrote},
                         .background = background,
                         .queue = execution->queue != NULL ? session->multi : NULL,
                         .peer = session->peer != NULL ? bzs_peer_hold(session->peer) : NULL,
                         .modes = session->modes};
    snprintf(journey->address, BZS_ADDRESS_SIZE, "%s", session->address);
    background->user = journey;
    background->ticket = bzs_router_take_ticket(execution->call->server->cluster, execution->call->command);
    bzs_offloaded_scripts_add(execution->call->server, &journey->script);
    return journey;
}

static bool send_off(const struct bzs_execution *execution, struct bzs_background *background) {
    struct journey *journey = create(execution, background);
    if (journey == NULL)
        return false;
    if (bzs_job_pool_submit(&execution->call->server->jobs, BZS_JOB_SCRIPT, &journey->job))
        return true;
    journey->queue = NULL;
    destroy(journey);
    return false;
}

/** Hands the call, and the queue, to a side thread, and lets the session wait; false: there is none. */
static bool go_aside(const struct bzs_execution *execution) {
    struct bzs_session *session = execution->call->session;
    struct bzs_background *background = bzs_background_create(execution->call);
    if (background == NULL)
        return false;
    if (!send_off(execution, background)) {
        bzs_background_destroy(background);
        return false;
    }
    if (execution->queue != NULL)
        session->multi = NULL;
    bzs_background_await(execution->call, background);
    return true;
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
        if (go_aside(&execution))
            return;
        execution.may_offload = false;
    }
    bzs_account_book_tally(session, &execution.buffers->tally);
}
