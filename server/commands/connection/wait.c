#include "base/clock.h"
#include "commands/command.h"
#include "session/session.h"
#include "session/shared/shared.h"
#include "session/shared/worker.h"

/**
 * Reads milliseconds to wait, 0 being forever; false: the error reply is written. The end is rounded up, and
 * counted from now, not from the beginning of the turn: nobody is told too early that the time is up.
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

/** Answers at once if there is nothing to wait for, else stops the connection. */
static void wait_or_answer(struct bzs_call *call, struct bzs_wait *wait, int64_t replicas) {
    wait->replicas = (uint8_t)(replicas < 0 ? 0 : replicas < UINT8_MAX ? replicas : UINT8_MAX);
    wait->log_position = bzs_session_log_position(call->session);
    if (wait->log_position == 0) /* who has written nothing is told how many members are up to date */
        wait->log_position = call->session->worker->role_epoch.committed;
    struct bzs_wait_state state = {.raft_status = call->server->raft_status,
                                   .role_epoch = call->session->worker->role_epoch.number,
                                   .has_log = call->server->logs_writes,
                                   .durable = blitzdb_durable_position(call->server->db),
                                   .tick_ms = call->session->worker->tick_ms};
    if (bzs_server_follows(call->server))
        bzs_reply_error(call->reply, "ERR %s cannot be used with replica instances.",
                        wait->kind == BZS_WAIT_LOG ? "WAITAOF" : "WAIT");
    else if (bzs_wait_is_over(wait, &state) || call->session->in_exec)
        bzs_wait_answer(wait, &state, call->reply);
    else
        call->session->wait = *wait;
}

static void run_wait(struct bzs_call *call) {
    struct bzs_wait wait = {.kind = BZS_WAIT_REPLICAS};
    int64_t replicas;
    if (!bzs_arg_integer(call, 1, &replicas) || !read_until(call, 2, &wait.until_ms))
        return;
    wait_or_answer(call, &wait, replicas);
}

static void run_waitaof(struct bzs_call *call) {
    struct bzs_wait wait = {.kind = BZS_WAIT_LOG};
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
    wait.needs_log = logs > 0;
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
