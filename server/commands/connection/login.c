/**
 * @file
 * @brief AUTH and HELLO, with which a session logs in and chooses its protocol.
 */
#include "session/dispatch/login.h"
#include "commands/command.h"
#include "commands/server/module.h"
#include "session/dispatch/sentinel_port.h"
#include "session/shared/shared.h"
#include "session/shared/worker.h"

static bool default_needs_password(const struct bzs_call *call) {
    struct bzs_user *user =
        bzs_access_find(&call->server->access, bzs_session_login_name(call->session, BZS_DEFAULT_USER));
    bool needs_one = user == NULL || !user->needs_no_password;
    bzs_user_release(user);
    return needs_one;
}

static void run_auth(struct bzs_call *call) {
    if (call->argc > 3) {
        bzs_reply_syntax_error(call);
        return;
    }
    if (call->argc == 2 && !default_needs_password(call)) {
        if (bzs_login_awaits_users(call))
            return;
        bzs_reply_error(call->reply,
                        "ERR AUTH <password> called without any password configured for the default "
                        "user. Are you sure your configuration is correct?");
        return;
    }
    struct bzs_slice user = call->argc == 3 ? call->argv[1] : BZS_DEFAULT_USER;
    if (bzs_login(call, user, call->argc - 1))
        bzs_reply_simple(call->reply, "OK");
}

/** What HELLO asks for beside the protocol. */
struct hello_options {
    size_t login_at; /**< the index of the user name's argument, or 0 */
    bool has_name;
    struct bzs_slice name;
};

static bool parse_hello(struct bzs_call *call, struct hello_options *options) {
    for (size_t i = 2; i < call->argc;) {
        struct bzs_slice option = call->argv[i];
        if (bzs_arg_is(option, "auth") && i + 2 < call->argc) {
            options->login_at = i + 1;
            i += 3;
        } else if (bzs_arg_is(option, "setname") && i + 1 < call->argc) {
            options->has_name = true;
            options->name = call->argv[i + 1];
            i += 2;
        } else {
            bzs_reply_error(call->reply, "ERR Syntax error in HELLO option '%.*s'", bzs_shown_size(option),
                            option.data);
            return false;
        }
    }
    return true;
}

static void reply_hello(struct bzs_session *session) {
    struct bzs_reply *reply = session->reply;
    bzs_reply_map(reply, session->is_sentinel ? 6 : 7);
    bzs_reply_text(reply, "server");
    bzs_reply_text(reply, "redis");
    bzs_reply_text(reply, "version");
    bzs_reply_text(reply, session->worker->server->config->reported_version);
    bzs_reply_text(reply, "proto");
    bzs_reply_integer(reply, reply->protocol);
    bzs_reply_text(reply, "id");
    bzs_reply_integer(reply, (int64_t)session->id);
    bzs_reply_text(reply, "mode");
    if (session->is_sentinel) {
        bzs_reply_text(reply, "sentinel");
    } else {
        bzs_reply_text(reply, session->worker->server->raft_status != NULL ? "cluster" : "standalone");
        bzs_reply_text(reply, "role");
        bzs_reply_text(reply, bzs_server_follows(session->worker->server) ? "replica" : "master");
    }
    bzs_reply_text(reply, "modules");
    if (session->is_sentinel)
        bzs_reply_array(reply, 0);
    else
        bzs_module_reply_list(reply);
}

static void run_hello(struct bzs_call *call) {
    int64_t protocol = call->reply->protocol;
    struct hello_options options = {0};
    if (call->argc >= 2 && !bzs_parse_integer(call->argv[1], &protocol)) {
        bzs_reply_error(call->reply, "ERR Protocol version is not an integer or out of range");
        return;
    }
    if (protocol < 2 || protocol > 3) {
        bzs_reply_error(call->reply, "NOPROTO unsupported protocol version");
        return;
    }
    if (!parse_hello(call, &options))
        return;
    if (options.login_at != 0 && !bzs_login(call, call->argv[options.login_at], options.login_at + 1))
        return;
    if (!call->session->authenticated && !bzs_sentinel_port_is_open(call->session)) {
        bzs_reply_error(
            call->reply,
            "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO "
            "AUTH <user> <pass> option can be used to authenticate the client and select the RESP "
            "protocol version at the same time");
        return;
    }
    if (options.has_name && !bzs_arg_set_name(call, options.name))
        return;
    bzs_session_set_protocol(call->session, (int)protocol);
    reply_hello(call->session);
}

enum { LOGIN = BZS_NOSCRIPT | BZS_LOADING | BZS_STALE | BZS_FAST | BZS_NOAUTH | BZS_ALLOW_BUSY };

const struct bzs_command bzs_commands_login[] = {
    {.name = "auth",
     .handler = run_auth,
     .arity = -2,
     .flags = LOGIN,
     .traits = BZS_PRIVATE | BZS_ON_SENTINEL_PORT,
     .family = BZS_FAMILY_CONNECTION,
     .since = "1.0.0",
     .summary = "Logs the connection in.",
     .complexity = "O(N) for N bytes of the password",
     .arguments = "?username@6.0.0 password",
     .history = "6.0.0 name of a user"},
    {.name = "hello",
     .handler = run_hello,
     .arity = -1,
     .flags = LOGIN,
     .traits = BZS_PRIVATE | BZS_PRIVATE_AFTER_AUTH | BZS_ON_SENTINEL_PORT,
     .family = BZS_FAMILY_CONNECTION,
     .since = "6.0.0",
     .summary = "Chooses the protocol and describes the server.",
     .arguments = "?arguments{protover:integer ?username_password=AUTH{username password} "
                  "?clientname:string=SETNAME}",
     .history = "6.2.0 the version is optional"},
    {.name = NULL},
};
