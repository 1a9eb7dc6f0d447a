/**
 * @file
 * @brief ECHO, PING, QUIT, RESET and SELECT.
 */
#include "commands/command.h"
#include "session/dispatch/modes.h"
#include "session/session.h"
#include "session/shared/worker.h"

/** A subscriber that speaks RESP2 cannot tell replies from pushes, so it is answered with something like one.
 */
static void reply_pong_as_push(struct bzs_call *call) {
    bzs_reply_array(call->reply, 2);
    bzs_reply_text(call->reply, "pong");
    if (call->argc == 2)
        bzs_reply_bulk(call->reply, call->argv[1].data, call->argv[1].size);
    else
        bzs_reply_text(call->reply, "");
}

static void run_ping(struct bzs_call *call) {
    bool is_subscriber = (call->session->modes & BZS_MODE_SUBSCRIBED) != 0 && call->reply->protocol < 3;
    if (call->argc > 2)
        bzs_reply_arity_error(call);
    else if (is_subscriber)
        reply_pong_as_push(call);
    else if (call->argc == 2)
        bzs_reply_bulk(call->reply, call->argv[1].data, call->argv[1].size);
    else
        bzs_reply_simple(call->reply, "PONG");
}

static void run_echo(struct bzs_call *call) {
    bzs_reply_bulk(call->reply, call->argv[1].data, call->argv[1].size);
}

static void run_quit(struct bzs_call *call) {
    bzs_reply_simple(call->reply, "OK");
    call->session->close_when_sent = true;
}

/** What was sent to the old session is delivered before the new one begins. */
/** CLIENT REPLY SKIP holds for this answer, too. */
static void run_reset(struct bzs_call *call) {
    bool is_muted = (call->session->modes & BZS_MODE_REPLY_SKIP) != 0;
    bzs_session_leave(call->session);
    bzs_worker_take_mail(call->session->worker);
    bzs_session_reset(call->session);
    if (!is_muted)
        bzs_reply_simple(call->reply, "RESET");
}

static void run_select(struct bzs_call *call) {
    unsigned keyspace;
    if (!bzs_arg_keyspace(call, 1, &keyspace) || (keyspace != 0 && !bzs_call_has_keyspaces(call, "SELECT")))
        return;
    if (bzs_session_select(call->session, keyspace))
        bzs_reply_simple(call->reply, "OK");
    else
        bzs_reply_error(call->reply, "ERR DB index is out of range");
}

enum { SESSION = BZS_NOSCRIPT | BZS_LOADING | BZS_STALE };

const struct bzs_command bzs_commands_connection[] = {
    {.name = "echo",
     .handler = run_echo,
     .arity = 2,
     .flags = BZS_FAST | BZS_LOADING | BZS_STALE,
     .family = BZS_FAMILY_CONNECTION,
     .since = "1.0.0",
     .summary = "Returns its argument.",
     .arguments = "message"},
    {.name = "ping",
     .handler = run_ping,
     .arity = -1,
     .flags = BZS_FAST,
     .traits = BZS_STOPS_WITH_WRITES | BZS_FOR_SUBSCRIBERS | BZS_ON_SENTINEL_PORT,
     .family = BZS_FAMILY_CONNECTION,
     .since = "1.0.0",
     .summary = "Checks that the server responds.",
     .arguments = "?message",
     .tips = "request_policy:all_shards response_policy:all_succeeded"},
    {.name = "quit",
     .handler = run_quit,
     .arity = -1,
     .flags = SESSION | BZS_FAST | BZS_NOAUTH | BZS_ALLOW_BUSY,
     .traits = BZS_FOR_SUBSCRIBERS | BZS_NOT_QUEUED | BZS_ON_SENTINEL_PORT,
     .family = BZS_FAMILY_CONNECTION,
     .since = "1.0.0",
     .summary = "Closes the connection."},
    {.name = "reset",
     .handler = run_reset,
     .arity = 1,
     .flags = SESSION | BZS_FAST | BZS_NOAUTH | BZS_ALLOW_BUSY,
     .traits = BZS_FOR_SUBSCRIBERS | BZS_NOT_QUEUED,
     .family = BZS_FAMILY_CONNECTION,
     .since = "6.2.0",
     .summary = "Restores the initial state of the connection."},
    {.name = "select",
     .handler = run_select,
     .arity = 2,
     .flags = BZS_LOADING | BZS_STALE | BZS_FAST,
     .traits = BZS_SELECTS,
     .family = BZS_FAMILY_CONNECTION,
     .since = "1.0.0",
     .summary = "Chooses the keyspace.",
     .arguments = "index:integer"},
    {.name = NULL},
};
