#include "session/dispatch/attempt_runs.h"

#include "session/dispatch/attempt.h"
#include "session/dispatch/serving.h"
#include "session/dispatch/transaction.h"
#include "session/errand.h"
#include "session/rights.h"
#include "session/shared/deferred.h"
#include "session/shared/events.h"
#include "session/status.h"

/** Empties a buffer, and releases it if it has grown large. */
static void empty(struct bzs_reply *buffer) {
    if (buffer->failed || buffer->capacity > BZS_ERRAND_LARGE_SIZE)
        bzs_reply_deinit(buffer);
    buffer->size = 0;
}

static void begin_run(struct bzs_attempt *attempt) {
    const struct bzs_session *caller = attempt->call->session;
    attempt->run = (struct bzs_attempt_run){.section = attempt->borrowed};
    attempt->worker.server = attempt->call->server;
    attempt->worker.owner = &bzs_worker_owner_none;
    attempt->worker.index = caller->worker->index;
    attempt->worker.time_stands = true;
    attempt->worker.replay_ms = caller->worker->replay_ms;
    atomic_init(&attempt->worker.counters.hits, 0);
    atomic_init(&attempt->worker.counters.misses, 0);
    attempt->session.worker = &attempt->worker;
    attempt->session.address = caller->address;
    attempt->session.user = caller->user;
    attempt->session.id = caller->id;
    attempt->session.db = caller->db;
    attempt->session.in_exec = true;
    atomic_init(&attempt->session.keyspace, caller->keyspace);
    atomic_init(&attempt->session.modes, caller->modes & BZS_MODE_CACHING);
    atomic_init(&attempt->session.peer, caller->peer);
    empty(&attempt->buffers->tally);
}

static void run_queue(struct bzs_attempt *attempt, struct bzs_call *call) {
    const struct bzs_multi *queue = attempt->queue;
    struct bzs_scope scope;
    bzs_scope_of_queue(&scope, queue, attempt->session.keyspace,
                       attempt->session.worker->server->config->databases);
    if (bzs_attempt_open(attempt, &scope, 0))
        bzs_reply_array(call->reply, queue->command_count);
    bzs_scope_deinit(&scope);
    for (size_t i = 0; i < queue->command_count && attempt->run.outcome == BZS_RUN_COUNTS; i++) {
        call->command = queue->commands[i]->command;
        call->argv = queue->commands[i]->argv;
        call->argc = queue->commands[i]->argc;
        if (!bzs_rights_refuse(attempt->call->session, call, BZS_FROM_QUEUE))
            bzs_attempt_run_command(attempt, call);
    }
}

void bzs_attempt_serve_all(struct bzs_server *server) {
    static const struct bzs_command any_write = {.flags = BZS_WRITE};
    if (!server->long_scripts.side.stopping)
        bzs_serving_follow(server, &any_write, NULL, 0);
}

/** Messages leave under the locks, so those about one key keep the order of its changes. */
static blitzdb_status commit(struct bzs_attempt *attempt) {
    struct bzs_server *server = attempt->call->server;
    struct bzs_counters *counters = &attempt->call->session->worker->counters;
    blitzdb_status status = BLITZDB_OK;
    bzs_deferred_release(server, &attempt->buffers->effects, false);
    if (attempt->run.wrote_untracked) /* somebody may have begun to track, and have read, in a pause */
        bzs_events_flushed(server);
    if (attempt->run.section != attempt->borrowed)
        status = blitzdb_section_end(attempt->run.section, BLITZDB_DURABILITY_DEFAULT);
    bzs_deferred_release(server, &attempt->buffers->effects, true);
    if (attempt->run.wrote_unnoted && attempt->borrowed == NULL)
        bzs_attempt_serve_all(server);
    bzs_counter_add(&counters->hits, attempt->worker.counters.hits);
    bzs_counter_add(&counters->misses, attempt->worker.counters.misses);
    bzs_session_note_write(attempt->call->session, attempt->run.wrote);
    attempt->call->session->must_save |= attempt->session.must_save;
    bzs_session_save_flush(attempt->call->session);
    if (attempt->queue != NULL)
        bzs_session_select(attempt->call->session, attempt->session.keyspace);
    return status;
}

static void answer_refusal(const struct bzs_attempt *attempt, struct bzs_call *call) {
    if (attempt->run.error != NULL)
        bzs_transaction_refuse(call, "%s", attempt->run.error);
    else if (attempt->queue != NULL)
        bzs_transaction_reply_refused(call, attempt->run.status);
    else
        bzs_reply_status(call, attempt->run.status);
}

static void run(struct bzs_attempt *attempt) {
    struct bzs_call call = *attempt->call;
    uint64_t output = bzs_reply_stream_end(call.reply);
    uint64_t errors = call.reply->errors;
    call.session = &attempt->session;
    bzs_deferred_capture(&attempt->buffers->effects);
    if (attempt->queue != NULL)
        run_queue(attempt, &call);
    else
        bzs_attempt_run_script(attempt, &call);
    bzs_attempt_confirm(attempt);
    bzs_deferred_capture(NULL);
    enum bzs_run_outcome outcome = attempt->run.outcome;
    blitzdb_status status = outcome == BZS_RUN_COUNTS ? commit(attempt) : BLITZDB_OK;
    if (status == BLITZDB_OK && (outcome == BZS_RUN_COUNTS || outcome == BZS_RUN_KILLED))
        return;
    bzs_reply_truncate(call.reply, output);
    call.reply->errors = errors;
    call.command = attempt->call->command;
    if (status != BLITZDB_OK) /* the log has failed on the way */
        bzs_reply_status(&call, status);
    else if (outcome == BZS_RUN_REFUSED)
        answer_refusal(attempt, &call);
}

bool bzs_attempt_make(struct bzs_attempt *attempt) {
    for (;;) {
        begin_run(attempt);
        run(attempt);
        empty(&attempt->buffers->effects);
        empty(&attempt->buffers->answer);
        if (attempt->run.outcome != BZS_RUN_LOST)
            return attempt->run.outcome != BZS_RUN_LEAVES;
        attempt->losses++;
        if (attempt->aside != NULL && (attempt->run.is_long || attempt->losses >= BZS_ATTEMPT_CHANCES))
            bzs_long_scripts_claim(attempt->call->server, attempt->aside, BZS_CLAIM_KEYS);
    }
}
