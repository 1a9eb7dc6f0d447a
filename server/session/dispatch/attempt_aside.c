#include "session/dispatch/attempt_aside.h"

#include <stdio.h>

#include "pubsub/peer.h"
#include "session/address.h"
#include "session/dispatch/accounting.h"
#include "session/dispatch/attempt_runs.h"
#include "session/dispatch/stand_in.h"
#include "sharding/gate.h"

enum { THREADS_MAX = 64 }; /* more long scripts than this wait for their turn */

/** What an attempt needs beside its errand, as its session may end at any time. */
struct journey {
    struct bzs_job job;
    struct bzs_long_script script;
    struct bzs_errand *errand;
    struct bzs_multi *queue;
    struct bzs_peer *peer;
    uint8_t modes;
    char address[BZS_ADDRESS_SIZE + 1]; /**< and an empty one for this side */
};

static void handle(struct bzs_call *call) {
    struct bzs_errand *errand = call->session->errand;
    struct journey *journey = errand->user;
    struct bzs_script_buffers *buffers = &call->session->worker->script_buffers;
    struct bzs_attempt attempt = {
        .call = call, .queue = journey->queue, .aside = &journey->script, .buffers = buffers};
    call->session->address = journey->address;
    call->session->peer = journey->peer;
    call->session->modes = journey->modes;
    bzs_attempt_make(&attempt);
    errand->wrote = call->session->wrote;
    errand->keyspace = call->session->keyspace;
    errand->tally = buffers->tally;
    bzs_reply_deinit(&buffers->answer);
    bzs_reply_deinit(&buffers->effects);
}

static void destroy(struct journey *journey) {
    bzs_long_scripts_leave(journey->errand->worker->server, &journey->script);
    bzs_gate_return_ticket(journey->errand->worker->server->cluster, journey->errand->ticket);
    bzs_multi_destroy(journey->queue);
    bzs_peer_release(journey->peer);
    free(journey);
}

static void run(struct bzs_job *job) {
    struct journey *journey = BZS_LINK_OWNER(job, struct journey, job);
    struct bzs_errand *errand = journey->errand;
    bzs_stand_in_run_with(errand, handle);
    destroy(journey);
    bzs_errand_send_back(errand);
}

static struct journey *create(const struct bzs_attempt *attempt, struct bzs_errand *errand) {
    const struct bzs_session *session = attempt->call->session;
    struct journey *journey = malloc(sizeof(*journey));
    if (journey == NULL)
        return NULL;
    *journey = (struct journey){.job.run = run,
                                .script = {.since_ms = session->worker->tick_ms,
                                           .is_function = (attempt->script.flags & BZS_ATTEMPT_FUNCTION) != 0,
                                           .wrote = attempt->script.wrote},
                                .errand = errand,
                                .queue = attempt->queue != NULL ? session->multi : NULL,
                                .peer = session->peer != NULL ? bzs_peer_hold(session->peer) : NULL,
                                .modes = session->modes};
    snprintf(journey->address, BZS_ADDRESS_SIZE, "%s", session->address);
    errand->user = journey;
    errand->ticket = bzs_gate_take_ticket(attempt->call->server->cluster, attempt->call->command);
    bzs_long_scripts_join(attempt->call->server, &journey->script);
    return journey;
}

static bool send_off(const struct bzs_attempt *attempt, struct bzs_errand *errand) {
    struct journey *journey = create(attempt, errand);
    if (journey == NULL)
        return false;
    if (bzs_side_add(&attempt->call->server->long_scripts.side, &journey->job, THREADS_MAX - 1))
        return true;
    journey->queue = NULL;
    destroy(journey);
    return false;
}

/** Hands the call, and the queue, to a side thread, and lets the session wait; false: there is none. */
static bool go_aside(const struct bzs_attempt *attempt) {
    struct bzs_session *session = attempt->call->session;
    struct bzs_errand *errand = bzs_stand_in_prepare(attempt->call);
    if (errand == NULL)
        return false;
    if (!send_off(attempt, errand)) {
        bzs_errand_destroy(errand);
        return false;
    }
    if (attempt->queue != NULL)
        session->multi = NULL;
    session->errand = errand;
    session->wait = BZS_WAIT_FOR_ERRAND;
    return true;
}

void bzs_attempt_handle(struct bzs_call *call) {
    struct bzs_session *session = call->session;
    struct bzs_attempt attempt = {
        .call = call,
        .queue = (call->command->traits & BZS_RUNS_QUEUE) != 0 ? session->multi : NULL,
        .borrowed = session->in_exec ? session->multi->section : NULL,
        .buffers = &session->worker->script_buffers,
        .may_leave = bzs_stand_in_is_possible(call) && !session->worker->time_stands};
    while (!bzs_attempt_make(&attempt)) {
        if (go_aside(&attempt))
            return;
        attempt.may_leave = false;
    }
    bzs_account_book_tally(session, &attempt.buffers->tally);
}
