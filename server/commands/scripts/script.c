/**
 * @file
 * @brief EVAL and SCRIPT.
 */
#include <string.h>

#include "commands/command.h"

static void refuse_script(struct bzs_call *call) {
    bzs_reply_error(call->reply,
                    "ERR '%s' is not available: this server runs no scripts, on purpose. "
                    "MULTI and EXEC execute several commands as one.",
                    call->command->name);
}

/** Reads the optional SYNC or ASYNC of a FLUSH. */
static bool is_flush_mode(struct bzs_slice word) {
    return bzs_arg_is(word, "sync") || bzs_arg_is(word, "async");
}

static void run_script_exists(struct bzs_call *call) {
    bzs_reply_array(call->reply, call->argc - 2);
    for (size_t i = 2; i < call->argc; i++)
        bzs_reply_integer(call->reply, 0);
}

static void run_script_flush(struct bzs_call *call) {
    if (call->argc > 3 || (call->argc == 3 && !is_flush_mode(call->argv[2])))
        bzs_reply_error(call->reply, "ERR SCRIPT FLUSH only support SYNC|ASYNC option");
    else
        bzs_reply_simple(call->reply, "OK");
}

static void run_kill(struct bzs_call *call) {
    bzs_reply_error(call->reply, "NOTBUSY No scripts in execution right now.");
}

static void run_script_debug(struct bzs_call *call) {
    if (bzs_arg_is(call->argv[2], "no"))
        bzs_reply_simple(call->reply, "OK");
    else if (bzs_arg_is(call->argv[2], "yes") || bzs_arg_is(call->argv[2], "sync"))
        refuse_script(call);
    else
        bzs_reply_error(call->reply, "ERR Use SCRIPT DEBUG YES/SYNC/NO");
}

static void run_script_help(struct bzs_call *call) {
    static const char *const lines[] = {"DEBUG NO",
                                        "    Accepted, as nothing is debugged.",
                                        "EXISTS <sha1> [<sha1> ...]",
                                        "    0 for each: there are no scripts.",
                                        "FLUSH [ASYNC|SYNC]",
                                        "    Accepted, as there is nothing to remove.",
                                        "KILL",
                                        "    No script is ever running.",
                                        "LOAD <script>",
                                        "    Refused.",
                                        NULL};
    bzs_reply_help(call, lines);
}

enum {
    RUNS = BZS_NOSCRIPT | BZS_STALE | BZS_SKIP_MONITOR | BZS_NO_MANDATORY_KEYS,
    TELLS = BZS_LOADING | BZS_STALE,
    CHANGES = BZS_NOSCRIPT | BZS_WRITE,
    BRINGS_IN = BZS_ADMIN | BZS_NOSCRIPT | BZS_NO_ASYNC_LOADING,
};

static const struct bzs_command script_commands[] = {
    {.name = "script|debug",
     .handler = run_script_debug,
     .arity = 3,
     .flags = BZS_NOSCRIPT,
     .since = "3.2.0",
     .summary = "Would set how scripts are debugged.",
     .arguments = "mode(yes=YES sync=SYNC no=NO)"},
    {.name = "script|exists",
     .handler = run_script_exists,
     .arity = -3,
     .flags = BZS_NOSCRIPT,
     .since = "2.6.0",
     .summary = "Tells which scripts are there: none.",
     .complexity = "O(N) for N digests",
     .arguments = "*sha1",
     .tips = "request_policy:all_shards response_policy:agg_logical_and"},
    {.name = "script|flush",
     .handler = run_script_flush,
     .arity = -2,
     .flags = BZS_NOSCRIPT,
     .since = "2.6.0",
     .summary = "Removes all scripts; there are none.",
     .arguments = "?async@6.2.0(async=ASYNC sync=SYNC)",
     .history = "6.2.0 ASYNC and SYNC",
     .tips = "request_policy:all_nodes response_policy:all_succeeded"},
    {.name = "script|help",
     .handler = run_script_help,
     .arity = 2,
     .flags = TELLS,
     .since = "5.0.0",
     .summary = "Explains the subcommands."},
    {.name = "script|kill",
     .handler = run_kill,
     .arity = 2,
     .flags = BZS_NOSCRIPT | BZS_ALLOW_BUSY,
     .since = "2.6.0",
     .summary = "Would stop a running script.",
     .tips = "request_policy:all_shards response_policy:one_succeeded"},
    {.name = "script|load",
     .handler = refuse_script,
     .arity = 3,
     .flags = BZS_NOSCRIPT | BZS_STALE,
     .since = "2.6.0",
     .summary = "Refused: this server runs no scripts.",
     .arguments = "script",
     .tips = "request_policy:all_nodes response_policy:all_succeeded"},
    {.name = NULL},
};

#define NO_SCRIPTS "Refused: this server runs no scripts."

const struct bzs_command bzs_commands_script[] = {
    {.name = "eval",
     .handler = refuse_script,
     .arity = -3,
     .flags = RUNS,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE, .first = 2, .is_counted = true}},
     .group = BZS_GROUP_SCRIPTING,
     .since = "2.6.0",
     .summary = NO_SCRIPTS,
     .arguments = "script numkeys:integer ?*key:key ?*arg"},
    {.name = "eval_ro",
     .handler = refuse_script,
     .arity = -3,
     .flags = RUNS | BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 2, .is_counted = true}},
     .group = BZS_GROUP_SCRIPTING,
     .since = "7.0.0",
     .summary = NO_SCRIPTS,
     .arguments = "script numkeys:integer ?*key:key ?*arg"},
    {.name = "evalsha",
     .handler = refuse_script,
     .arity = -3,
     .flags = RUNS,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE, .first = 2, .is_counted = true}},
     .group = BZS_GROUP_SCRIPTING,
     .since = "2.6.0",
     .summary = NO_SCRIPTS,
     .arguments = "sha1 numkeys:integer ?*key:key ?*arg"},
    {.name = "evalsha_ro",
     .handler = refuse_script,
     .arity = -3,
     .flags = RUNS | BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 2, .is_counted = true}},
     .group = BZS_GROUP_SCRIPTING,
     .since = "7.0.0",
     .summary = NO_SCRIPTS,
     .arguments = "sha1 numkeys:integer ?*key:key ?*arg"},
    {.name = "script",
     .arity = -2,
     .subcommands = script_commands,
     .group = BZS_GROUP_SCRIPTING,
     .since = "2.6.0",
     .summary = "Groups the commands about scripts."},
    {.name = NULL},
};
