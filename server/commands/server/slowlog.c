/**
 * @file
 * @brief SLOWLOG: the last commands that took longer than allowed.
 */
#include "commands/command.h"
#include "session/shared/shared.h"
#include "telemetry/telemetry.h"

enum { SHOWN_BY_DEFAULT = 10 };

static void run_get(struct bzs_call *call) {
    int64_t count = SHOWN_BY_DEFAULT;
    if (call->argc > 3) {
        bzs_reply_subcommand_error(call);
        return;
    }
    if (call->argc == 3 && (!bzs_parse_integer(call->argv[2], &count) || count < -1)) {
        bzs_reply_error(call->reply, "ERR count should be greater than or equal to -1");
        return;
    }
    bzs_slowlog_reply(&call->server->telemetry->slowlog, count < 0 ? SIZE_MAX : (size_t)count, call->reply);
}

static void run_len(struct bzs_call *call) {
    bzs_reply_integer(call->reply, (int64_t)bzs_slowlog_count(&call->server->telemetry->slowlog));
}

static void run_reset(struct bzs_call *call) {
    bzs_slowlog_shorten(&call->server->telemetry->slowlog, 0);
    bzs_reply_simple(call->reply, "OK");
}

static void run_help(struct bzs_call *call) {
    static const char *const lines[] = {
        "GET [<count>]",
        "    The newest entries: number, time, microseconds, arguments, address",
        "    and name of the client. 10 if no count is given, -1 for all.",
        "LEN",
        "    How many entries there are.",
        "RESET",
        "    Delete all entries.",
        NULL};
    bzs_reply_help(call, lines);
}

enum { WATCHING = BZS_ADMIN | BZS_LOADING | BZS_STALE };

static const struct bzs_command slowlog_commands[] = {
    {.name = "slowlog|get",
     .handler = run_get,
     .arity = -2,
     .flags = WATCHING,
     .since = "2.2.12",
     .summary = "Returns the newest entries of the slow log.",
     .complexity = "O(N) for N entries returned",
     .arguments = "?count:integer",
     .history = "4.0.0 address and name of the client",
     .tips = "request_policy:all_nodes nondeterministic_output"},
    {.name = "slowlog|help",
     .handler = run_help,
     .arity = 2,
     .flags = BZS_LOADING | BZS_STALE,
     .since = "6.2.0",
     .summary = "Explains the subcommands."},
    {.name = "slowlog|len",
     .handler = run_len,
     .arity = 2,
     .flags = WATCHING,
     .since = "2.2.12",
     .summary = "Counts the entries of the slow log.",
     .tips = "request_policy:all_nodes response_policy:agg_sum nondeterministic_output"},
    {.name = "slowlog|reset",
     .handler = run_reset,
     .arity = 2,
     .flags = WATCHING,
     .traits = BZS_ADMINISTERS,
     .since = "2.2.12",
     .summary = "Empties the slow log.",
     .complexity = "O(N) for N entries",
     .tips = "request_policy:all_nodes response_policy:all_succeeded"},
    {.name = NULL},
};

const struct bzs_command bzs_commands_slowlog[] = {
    {.name = "slowlog",
     .arity = -2,
     .subcommands = slowlog_commands,
     .family = BZS_FAMILY_SERVER,
     .since = "2.2.12",
     .summary = "Groups the commands about slow commands."},
    {.name = NULL},
};
