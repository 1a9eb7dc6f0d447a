#include "base/clock.h"
#include "commands/command.h"
#include "raft/group/group.h"
#include "session/session.h"
#include "session/shared/shared.h"
#include "session/shared/worker.h"
#include "session/suspend.h"

/**
 * Parses a timeout in milliseconds and converts it to a deadline. A timeout of 0 means waiting forever. The
 * deadline is rounded up and counts from now, not from the start of the event loop iteration, so that no
 * client times out early. Returns false after an error reply.
 */
static bool read_until(struct bzs_call *call, size_t index, int64_t *until_ms_out) {
    int64_t timeout_ms;
    if (!bzs_parse_integer(call->argv[index], &timeout_ms)) {
        bzs_reply_error(call->reply, "ERR timeout is not an integer or out of range");
    } else if (timeout_ms < 0) {
        bzs_reply_error(call->reply, "ERR timeout is negative");
    } else if (timeout_ms > INT64_MAX - bzs_call_now_ms(call)) {
        bzs_reply_error(call->reply, "ERR timeout is out of range");
    } else {
        *until_ms_out = timeout_ms == 0 ? INT64_MAX : bzs_clock_ms(CLOCK_MONOTONIC) + 1 + timeout_ms;
        return true;
    }
    return false;
}

/* In the suspensions of WAIT and WAITAOF, `value` is the WAL position up to which the session has written. */

static bool is_durable(const struct bzs_suspension *wait, const struct bzs_wait_state *state) {
    return state->worker->server->logs_writes && state->durable >= wait->value;
}

static struct bzs_commit_progress progress_of(const struct bzs_suspension *wait,
                                              const struct bzs_wait_state *state) {
    const struct bzs_worker *worker = state->worker;
    if (worker->server->raft_status == NULL)
        return (struct bzs_commit_progress){0};
    return bzs_raft_status_progress(worker->server->raft_status, worker->role_epoch.number, wait->value);
}

/**
 * Returns true if the wait has ended. A shutdown ends the wait for replicas, but not the wait for a sync,
 * which does not take long.
 */
static bool is_waitaof_over(const struct bzs_suspension *wait, const struct bzs_wait_state *state) {
    struct bzs_commit_progress progress = progress_of(wait, state);
    if ((wait->needs_sync && state->failed) || progress.is_over)
        return true;
    if (progress.replicas < wait->replicas)
        return state->stopping;
    return !wait->needs_sync || is_durable(wait, state);
}

/**
 * Returns true if a WAIT has ended. WAIT counts a member only after the member has applied the writes, so
 * that a read on that member would return them.
 */
static bool is_wait_over(const struct bzs_suspension *wait, const struct bzs_wait_state *state) {
    struct bzs_commit_progress progress = progress_of(wait, state);
    return progress.is_over || progress.applied >= wait->replicas || state->stopping;
}

static void reply_to_wait(const struct bzs_suspension *wait, const struct bzs_wait_state *state,
                          struct bzs_reply *reply) {
    bzs_reply_integer(reply, progress_of(wait, state).applied);
}

static void reply_to_waitaof(const struct bzs_suspension *wait, const struct bzs_wait_state *state,
                             struct bzs_reply *reply) {
    if (wait->needs_sync && state->failed && !is_durable(wait, state)) {
        bzs_reply_error(reply, "MISCONF Errors writing to the AOF file: it could not be synced");
        return;
    }
    bzs_reply_array(reply, 2);
    bzs_reply_integer(reply, is_durable(wait, state) ? 1 : 0);
    bzs_reply_integer(reply, progress_of(wait, state).replicas);
}

static const struct bzs_suspend_reason for_wait = {.at_shutdown = BZS_SHUTDOWN_WAITS,
                                                   .shown_as = BZS_BLOCKED,
                                                   .is_over = is_wait_over,
                                                   .reply = reply_to_wait};
static const struct bzs_suspend_reason for_waitaof = {.at_shutdown = BZS_SHUTDOWN_WAITS,
                                                      .shown_as = BZS_BLOCKED,
                                                      .is_over = is_waitaof_over,
                                                      .reply = reply_to_waitaof};

static void suspend(struct bzs_call *call, const struct bzs_suspension *wait) {
    if (wait->reason == &for_wait && call->server->group != NULL)
        bzs_group_await_applied(call->server->group, wait->value);
    bzs_session_suspend(call, *wait);
}

/** Replies at once if there is nothing to wait for, and otherwise suspends the session. */
static void wait_or_answer(struct bzs_call *call, struct bzs_suspension *wait, int64_t replicas) {
    wait->replicas = (uint8_t)(replicas < 0 ? 0 : replicas < UINT8_MAX ? replicas : UINT8_MAX);
    wait->value = bzs_session_log_position(call->session);
    if (wait->value == 0) /* A session that has not written waits for the latest committed position. */
        wait->value = call->session->worker->role_epoch.committed;
    struct bzs_wait_state state = {.worker = call->session->worker,
                                   .durable = blitzdb_durable_position(call->server->db)};
    if (bzs_server_follows(call->server))
        bzs_reply_error(call->reply, "ERR %s cannot be used with replica instances.",
                        wait->reason == &for_waitaof ? "WAITAOF" : "WAIT");
    else if (call->session->in_exec || wait->reason->is_over(wait, &state))
        wait->reason->reply(wait, &state, call->reply);
    else
        suspend(call, wait);
}

static void run_wait(struct bzs_call *call) {
    struct bzs_suspension wait = {.reason = &for_wait};
    int64_t replicas;
    if (!bzs_arg_integer(call, 1, &replicas) || !read_until(call, 2, &wait.until_ms))
        return;
    wait_or_answer(call, &wait, replicas);
}

static void run_waitaof(struct bzs_call *call) {
    struct bzs_suspension wait = {.reason = &for_waitaof};
    int64_t logs, replicas;
    if (!bzs_arg_integer(call, 1, &logs))
        return;
    if (logs < 0 || logs > 1) {
        bzs_reply_error(call->reply, "ERR value is out of range, must be between 0 and 1");
        return;
    }
    if (!bzs_parse_integer(call->argv[2], &replicas) || replicas < 0) {
        bzs_reply_error(call->reply, "ERR value is out of range, must be positive");
        return;
    }
    if (!read_until(call, 3, &wait.until_ms))
        return;
    if (logs > 0 && !call->server->logs_writes) {
        bzs_reply_error(call->reply,
                        "ERR WAITAOF cannot be used when numlocal is set but appendonly is disabled.");
        return;
    }
    wait.needs_sync = logs > 0;
    wait_or_answer(call, &wait, replicas);
}

const struct bzs_command bzs_commands_wait[] = {
    {.name = "wait",
     .handler = run_wait,
     .arity = 3,
     .categories = BZS_AT_CONNECTION,
     .family = BZS_FAMILY_GENERIC,
     .since = "3.0.0",
     .summary = "Waits until other members have the writes of the connection.",
     .arguments = "numreplicas:integer timeout:integer",
     .tips = "request_policy:all_shards response_policy:agg_min"},
    {.name = "waitaof",
     .handler = run_waitaof,
     .arity = 4,
     .categories = BZS_AT_CONNECTION,
     .family = BZS_FAMILY_GENERIC,
     .since = "7.2.0",
     .summary = "Waits until the writes of the connection are on disk.",
     .arguments = "numlocal:integer numreplicas:integer timeout:integer",
     .tips = "request_policy:all_shards response_policy:agg_min"},
    {.name = NULL},
};
