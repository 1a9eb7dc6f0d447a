#include "session/suspend.h"

#include <assert.h>

#include "session/drain.h"
#include "session/shared/shared.h"

const struct bzs_suspend_reason bzs_suspend_for_background = {.resumption = BZS_RESUME_BACKGROUND,
                                                              .at_shutdown = BZS_SHUTDOWN_WAITS};

void bzs_session_suspend(const struct bzs_call *call, struct bzs_suspension suspension) {
    struct bzs_session *session = call->session;
    const struct bzs_suspend_reason *reason = suspension.reason;
    assert(session->suspension.reason == NULL);
    assert(session->blocked == BZS_NOT_BLOCKED);
    assert((session->background != NULL) == (reason->resumption == BZS_RESUME_BACKGROUND));
    if (reason->resumption == BZS_RESUME_DISPATCH || reason->resumption == BZS_RESUME_LOGIN) {
        size_t size;
        suspension.queued = bzs_queued_create(call->command, call->argv, call->argc, &size);
        if (suspension.queued == NULL) {
            session->close_now = true;
            return;
        }
    }
    session->suspension = suspension;
    session->suspension.is_waiting = true;
    session->suspension.consumes = reason->shown_as == BZS_POSTPONED && bzs_command_consumes(call->command);
    bzs_link_init(&session->suspension.link);
    if (reason->shown_as == BZS_NOT_BLOCKED)
        return;
    session->has_timeout = reason->shown_as == BZS_BLOCKED && suspension.until_ms != INT64_MAX;
    bzs_count_change(&session->worker->timeout_count, false, session->has_timeout);
    atomic_store(&session->blocked, (uint8_t)reason->shown_as);
    atomic_fetch_add_explicit(&session->worker->blocked_count, 1, memory_order_relaxed);
}

enum bzs_session_blocked bzs_session_unblock(struct bzs_session *session) {
    const bool had_timeout = session->has_timeout;
    enum bzs_session_blocked blocked = atomic_exchange(&session->blocked, BZS_NOT_BLOCKED);
    if (blocked != BZS_NOT_BLOCKED) {
        atomic_fetch_sub_explicit(&session->worker->blocked_count, 1, memory_order_relaxed);
        bzs_count_change(&session->worker->timeout_count, had_timeout, false);
    }
    return blocked;
}

enum bzs_session_blocked bzs_session_wake(struct bzs_session *session) {
    assert(session->suspension.is_waiting);
    session->suspension.is_waiting = false;
    bzs_link_remove(&session->suspension.link);
    return bzs_session_unblock(session);
}

/**
 * Removes the background command of a waiting session from the queues of its keys. Returns false if the
 * command is in no queue, which means that another thread has run it or is going to.
 */
static bool withdraw(struct bzs_session *session) {
    return bzs_blocked_clients_withdraw(&session->worker->server->blocked_clients,
                                        &session->background->client);
}

void bzs_session_cancel_suspension(struct bzs_session *session) {
    struct bzs_suspension *suspension = &session->suspension;
    if (session->background != NULL && suspension->is_waiting && !withdraw(session))
        session->background->session = NULL; /* bzs_session_collect_background() destroys the command. */
    else if (session->background != NULL)
        bzs_background_destroy(session->background);
    if (suspension->is_waiting)
        (void)bzs_session_wake(session);
    bzs_queued_destroy(suspension->queued);
    session->background = NULL;
    suspension->queued = NULL;
    suspension->reason = NULL;
}

static bool is_over(const struct bzs_session *session, const struct bzs_wait_state *state) {
    const struct bzs_suspend_reason *reason = session->suspension.reason;
    return session->worker->tick_ms >= session->suspension.until_ms || session->blocked > BZS_BLOCKED ||
           (state->stopping && reason->at_shutdown != BZS_SHUTDOWN_WAITS) ||
           (reason->is_over != NULL && reason->is_over(&session->suspension, state));
}

static void write_reply(const struct bzs_session *session, const struct bzs_wait_state *state,
                        enum bzs_session_blocked blocked, struct bzs_reply *reply) {
    if (blocked == BZS_UNBLOCK_ERROR)
        bzs_reply_error(reply, "UNBLOCKED client unblocked via CLIENT UNBLOCK");
    else
        session->suspension.reason->reply(&session->suspension, state, reply);
}

bool bzs_session_poll(struct bzs_session *session, const struct bzs_wait_state *state) {
    struct bzs_suspension *suspension = &session->suspension;
    struct bzs_background *background = session->background;
    if (!is_over(session, state))
        return false;
    if (background != NULL && !withdraw(session)) { /* The client was served at the last moment. */
        suspension->reason = &bzs_suspend_for_background;
        suspension->until_ms = INT64_MAX;
        return false;
    }
    enum bzs_session_blocked blocked = bzs_session_wake(session);
    if (state->stopping && suspension->reason->at_shutdown == BZS_SHUTDOWN_CANCELS) {
        bzs_session_cancel_suspension(session);
        session->close_when_sent = true;
    } else if (background != NULL) {
        write_reply(session, state, blocked, &background->reply);
        background->log_begin = bzs_server_log_position(session->worker->server);
    } else if (suspension->reason->resumption == BZS_RESUME_NOTHING) {
        uint64_t output_begin = bzs_reply_stream_end(session->reply);
        write_reply(session, state, blocked, session->reply);
        if ((session->modes & (BZS_MODE_REPLY_OFF | BZS_MODE_REPLY_SKIP)) != 0)
            bzs_reply_truncate(session->reply, output_begin);
        bzs_session_set_mode(session, BZS_MODE_REPLY_SKIP, false);
        suspension->reason = NULL;
    }
    return true;
}

bool bzs_session_submit_background(const struct bzs_call *call, struct bzs_background *background,
                                   enum bzs_job_class job_class) {
    if (!bzs_job_pool_submit(&call->server->jobs, job_class, &background->job)) {
        bzs_background_destroy(background);
        return false;
    }
    bzs_session_await_background(call, background);
    return true;
}

void bzs_session_await_background(const struct bzs_call *call, struct bzs_background *background) {
    call->session->background = background;
    bzs_session_suspend(
        call, (struct bzs_suspension){.reason = &bzs_suspend_for_background, .until_ms = INT64_MAX});
}

struct bzs_background *bzs_session_collect_background(struct bzs_worker *worker) {
    struct bzs_background *awaited = NULL;
    struct bzs_background *next;
    for (struct bzs_background *background = atomic_exchange(&worker->completed, NULL); background != NULL;
         background = next) {
        next = background->next;
        background->next = awaited;
        if (background->session == NULL) {
            bzs_background_destroy(background);
            continue;
        }
        assert(background->session->background == background);
        (void)bzs_session_wake(background->session);
        awaited = background;
    }
    return awaited;
}
