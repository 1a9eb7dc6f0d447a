/**
 * @file
 * @brief EVAL and SCRIPT.
 */
#include "commands/command.h"
#include "scripting/scripts.h"
#include "session/dispatch/execution.h"
#include "session/shared/shared.h"

static bool check_key_count(struct bzs_call *call) {
    int64_t count = 0;
    if (!bzs_arg_integer(call, 2, &count))
        return false;
    if (count > (int64_t)call->argc - 3)
        return bzs_refuse(call, "ERR Number of keys can't be greater than number of args");
    return count >= 0 || bzs_refuse(call, "ERR Number of keys can't be negative");
}

static void run_eval(struct bzs_call *call) {
    if (check_key_count(call))
        bzs_script_run(call, false);
}

static void run_evalsha(struct bzs_call *call) {
    if (call->argv[1].size != BZS_DIGEST_SIZE)
        bzs_reply_error(call->reply, BZS_NO_SCRIPT);
    else if (check_key_count(call))
        bzs_script_run(call, true);
}

static bool text_declares_no_writes(const struct bzs_call *call) {
    return bzs_script_declares_no_writes(call, false);
}

static bool digest_declares_no_writes(const struct bzs_call *call) {
    return bzs_script_declares_no_writes(call, true);
}

static bool is_long_text(const struct bzs_call *call) {
    enum { SHORT_BYTES_MAX = 64 * 1024 };
    return call->argv[2].size > SHORT_BYTES_MAX;
}

static void run_script_exists(struct bzs_call *call) {
    bzs_reply_array(call->reply, call->argc - 2);
    for (size_t i = 2; i < call->argc; i++)
        bzs_reply_integer(call->reply, bzs_scripts_exists(call, call->argv[i]));
}

static void run_script_flush(struct bzs_call *call) {
    bool has_mode =
        call->argc == 3 && (bzs_arg_is(call->argv[2], "sync") || bzs_arg_is(call->argv[2], "async"));
    if (call->argc > 2 && !has_mode) {
        bzs_reply_error(call->reply, "ERR SCRIPT FLUSH only support SYNC|ASYNC option");
        return;
    }
    if (bzs_scripts_flush(call))
        bzs_reply_simple(call->reply, "OK");
}

static void run_kill(struct bzs_call *call) {
    bzs_execution_kill(call, false);
}

static void run_script_debug(struct bzs_call *call) {
    if (bzs_arg_is(call->argv[2], "no"))
        bzs_reply_simple(call->reply, "OK");
    else if (bzs_arg_is(call->argv[2], "yes") || bzs_arg_is(call->argv[2], "sync"))
        bzs_reply_error(
            call->reply,
            "ERR 'script|debug' is not available: this server has no debugger. Use redis.log() and MONITOR.");
    else
        bzs_reply_error(call->reply, "ERR Use SCRIPT DEBUG YES/SYNC/NO");
}

static void run_script_help(struct bzs_call *call) {
    static const char *const lines[] = {"DEBUG NO",
                                        "    Accepted; there is no debugger.",
                                        "EXISTS <sha1> [<sha1> ...]",
                                        "    1 for each script that is in the cache, else 0.",
                                        "FLUSH [ASYNC|SYNC]",
                                        "    Empties the cache.",
                                        "KILL",
                                        "    Stops the running scripts that have not written.",
                                        "LOAD <script>",
                                        "    Adds a script to the cache, and returns its digest for EVALSHA.",
                                        NULL};
    bzs_reply_help(call, lines);
}

enum {
    RUN_FLAGS = BZS_NOSCRIPT | BZS_STALE | BZS_SKIP_MONITOR | BZS_NO_MANDATORY_KEYS,
    HELP_FLAGS = BZS_LOADING | BZS_STALE,
};

static const struct bzs_command script_commands[] = {
    {.name = "script|debug",
     .handler = run_script_debug,
     .arity = 3,
     .flags = BZS_NOSCRIPT,
     .since = "3.2.0",
     .summary = "Accepts NO: there is no debugger.",
     .arguments = "mode(yes=YES sync=SYNC no=NO)"},
    {.name = "script|exists",
     .handler = run_script_exists,
     .arity = -3,
     .flags = BZS_NOSCRIPT,
     .since = "2.6.0",
     .summary = "Checks which scripts are in the cache.",
     .complexity = "O(N) for N digests",
     .arguments = "*sha1",
     .tips = "request_policy:all_shards response_policy:agg_logical_and"},
    {.name = "script|flush",
     .handler = run_script_flush,
     .arity = -2,
     .flags = BZS_NOSCRIPT,
     .traits = BZS_ADMINISTERS | BZS_CHANGES_SCRIPTS,
     .since = "2.6.0",
     .summary = "Empties the cache of scripts.",
     .arguments = "?async@6.2.0(async=ASYNC sync=SYNC)",
     .history = "6.2.0 ASYNC and SYNC",
     .tips = "request_policy:all_nodes response_policy:all_succeeded"},
    {.name = "script|help",
     .handler = run_script_help,
     .arity = 2,
     .flags = HELP_FLAGS,
     .since = "5.0.0",
     .summary = "Explains the subcommands."},
    {.name = "script|kill",
     .handler = run_kill,
     .arity = 2,
     .flags = BZS_NOSCRIPT | BZS_ALLOW_BUSY,
     .since = "2.6.0",
     .summary = "Stops the running scripts that have not written.",
     .tips = "request_policy:all_shards response_policy:one_succeeded"},
    {.name = "script|load",
     .handler = bzs_script_load,
     .is_long = is_long_text,
     .arity = 3,
     .flags = BZS_NOSCRIPT | BZS_STALE,
     .traits = BZS_CHANGES_SCRIPTS,
     .since = "2.6.0",
     .summary = "Puts a script into the cache.",
     .arguments = "script",
     .tips = "request_policy:all_nodes response_policy:all_succeeded"},
    {.name = NULL},
};

const struct bzs_command bzs_commands_script[] = {
    {.name = "eval",
     .handler = run_eval,
     .declares_no_writes = text_declares_no_writes,
     .arity = -3,
     .flags = RUN_FLAGS,
     .traits = BZS_RUNS_SCRIPT,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE, .first = 2, .is_counted = true}},
     .family = BZS_FAMILY_SCRIPTING,
     .since = "2.6.0",
     .summary = "Runs a script in Lua.",
     .complexity = "That of the script",
     .arguments = "script numkeys:integer ?*key:key ?*arg"},
    {.name = "eval_ro",
     .handler = run_eval,
     .arity = -3,
     .flags = RUN_FLAGS | BZS_READONLY,
     .traits = BZS_RUNS_SCRIPT,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 2, .is_counted = true}},
     .family = BZS_FAMILY_SCRIPTING,
     .since = "7.0.0",
     .summary = "Runs a script that may not write.",
     .complexity = "That of the script",
     .arguments = "script numkeys:integer ?*key:key ?*arg"},
    {.name = "evalsha",
     .handler = run_evalsha,
     .declares_no_writes = digest_declares_no_writes,
     .arity = -3,
     .flags = RUN_FLAGS,
     .traits = BZS_RUNS_SCRIPT,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE, .first = 2, .is_counted = true}},
     .family = BZS_FAMILY_SCRIPTING,
     .since = "2.6.0",
     .summary = "Runs a cached script.",
     .complexity = "That of the script",
     .arguments = "sha1 numkeys:integer ?*key:key ?*arg"},
    {.name = "evalsha_ro",
     .handler = run_evalsha,
     .arity = -3,
     .flags = RUN_FLAGS | BZS_READONLY,
     .traits = BZS_RUNS_SCRIPT,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 2, .is_counted = true}},
     .family = BZS_FAMILY_SCRIPTING,
     .since = "7.0.0",
     .summary = "Runs a cached script that may not write.",
     .complexity = "That of the script",
     .arguments = "sha1 numkeys:integer ?*key:key ?*arg"},
    {.name = "script",
     .arity = -2,
     .subcommands = script_commands,
     .family = BZS_FAMILY_SCRIPTING,
     .since = "2.6.0",
     .summary = "Groups the commands about scripts."},
    {.name = NULL},
};
