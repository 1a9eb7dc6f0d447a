/**
 * @file
 * @brief FUNCTION and FCALL. The subcommands that need no Lua also work if scripts are disabled.
 */
#include "commands/scripts/function.h"

#include <stdlib.h>

#include "commands/command.h"
#include "scripting/functions.h"
#include "session/dispatch/execution.h"

struct bzs_function_counts bzs_function_count(const struct bzs_call *call) {
    struct bzs_function_counts counts;
    if (bzs_function_store_count(call, &counts))
        return counts;
    struct bzs_reply ignored;
    struct bzs_call quiet = *call;
    quiet.reply = &ignored;
    bzs_reply_init(&ignored);
    bzs_functions_compile(&quiet);
    bzs_reply_deinit(&ignored);
    (void)bzs_function_store_count(call, &counts);
    return counts;
}

static bool has_none(const struct bzs_call *call) {
    struct bzs_function_counts counts;
    (void)bzs_function_store_version(call); /* This discards outdated counts. */
    return bzs_function_store_count(call, &counts) && counts.libraries == 0;
}

/** Always returns true, so that the command is offloaded. Loading a library may take up to half a second. */
static bool is_always_long(const struct bzs_call *call) {
    (void)call;
    return true;
}

static void change(struct bzs_call *call, struct bzs_functions_change wanted) {
    bzs_functions_change(call, &wanted);
    if (wanted.status != BLITZDB_OK)
        bzs_reply_status(call, wanted.status);
}

static void run_function_load(struct bzs_call *call) {
    for (size_t i = 2; i + 1 < call->argc; i++)
        if (!bzs_arg_is(call->argv[i], "replace")) {
            bzs_reply_error(call->reply, "ERR Unknown option given: %.*s", bzs_shown_size(call->argv[i]),
                            call->argv[i].data);
            return;
        }
    change(call, (struct bzs_functions_change){BZS_FUNCTIONS_LOAD, call->argv[call->argc - 1],
                                               .replaces = call->argc > 3});
}

static void run_function_restore(struct bzs_call *call) {
    struct bzs_slice policy = call->argc > 3 ? call->argv[3] : (struct bzs_slice){"append", 6};
    const struct bzs_functions_change wanted = {BZS_FUNCTIONS_RESTORE, call->argv[2],
                                                .replaces = bzs_arg_is(policy, "replace"),
                                                .flushes = bzs_arg_is(policy, "flush")};
    if (call->argc > 4)
        bzs_reply_subcommand_error(call);
    else if (wanted.replaces || wanted.flushes || bzs_arg_is(policy, "append"))
        change(call, wanted);
    else
        bzs_reply_error(call->reply,
                        "ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.");
}

static void run_function_delete(struct bzs_call *call) {
    change(call, (struct bzs_functions_change){BZS_FUNCTIONS_DELETE, .argument = call->argv[2]});
}

static void flush(struct bzs_call *call) {
    blitzdb_status status = bzs_function_store_put(call, &(struct bzs_function_update){.version = NULL});
    if (status == BLITZDB_OK)
        bzs_reply_simple(call->reply, "OK");
    else
        bzs_reply_status(call, status);
}

static void run_function_flush(struct bzs_call *call) {
    if (call->argc > 3)
        bzs_reply_subcommand_error(call);
    else if (call->argc == 2 || bzs_arg_is(call->argv[2], "sync") || bzs_arg_is(call->argv[2], "async"))
        flush(call);
    else
        bzs_reply_error(call->reply, "ERR FUNCTION FLUSH only supports SYNC|ASYNC option");
}

static void run_function_list(struct bzs_call *call) {
    size_t pattern = 0;
    bool with_code = false;
    for (size_t i = 2; i < call->argc; i++) {
        struct bzs_slice word = call->argv[i];
        if (pattern == 0 && bzs_arg_is(word, "libraryname")) {
            pattern = ++i;
        } else if (!with_code && bzs_arg_is(word, "withcode")) {
            with_code = true;
        } else {
            bzs_reply_error(call->reply, "ERR Unknown argument %.*s", bzs_shown_size(word), word.data);
            return;
        }
    }
    if (pattern == call->argc)
        bzs_reply_error(call->reply, "ERR library name argument was not given");
    else if (has_none(call))
        bzs_reply_array(call->reply, 0);
    else
        bzs_functions_list(call, pattern > 0 ? call->argv[pattern] : (struct bzs_slice){"*", 1}, with_code);
}

static void run_function_stats(struct bzs_call *call) {
    struct bzs_function_counts counts = bzs_function_count(call);
    bzs_reply_map(call->reply, 2);
    bzs_reply_text(call->reply, "running_script");
    bzs_execution_reply_running(call);
    bzs_reply_text(call->reply, "engines");
    bzs_reply_map(call->reply, BZS_HAS_LUA);
    if (!BZS_HAS_LUA)
        return;
    bzs_reply_text(call->reply, "LUA");
    bzs_reply_map(call->reply, 2);
    bzs_reply_text(call->reply, "libraries_count");
    bzs_reply_integer(call->reply, counts.libraries);
    bzs_reply_text(call->reply, "functions_count");
    bzs_reply_integer(call->reply, counts.functions);
}

static void run_function_dump(struct bzs_call *call) {
    struct bzs_rdb_payload payload;
    blitzdb_status status = bzs_function_store_dump(call->db, &payload);
    if (status == BLITZDB_OK)
        bzs_reply_bulk(call->reply, payload.data, payload.size);
    else
        bzs_reply_status(call, status);
    free(payload.data);
}

static void run_kill(struct bzs_call *call) {
    bzs_execution_kill(call, true);
}

static void run_function_help(struct bzs_call *call) {
    static const char *const lines[] = {"DELETE <library-name>",
                                        "    Removes a library with its functions.",
                                        "DUMP",
                                        "    All libraries as one payload.",
                                        "FLUSH [ASYNC|SYNC]",
                                        "    Removes all libraries.",
                                        "KILL",
                                        "    Stops running functions that have not written.",
                                        "LIST [LIBRARYNAME <pattern>] [WITHCODE]",
                                        "    The libraries and their functions.",
                                        "LOAD [REPLACE] <code>",
                                        "    Adds a library, whose first line is #!lua name=<name>.",
                                        "RESTORE <dump> [FLUSH|APPEND|REPLACE]",
                                        "    Adds the libraries of a payload, all or none.",
                                        "STATS",
                                        "    Show the running function and the number of functions.",
                                        NULL};
    bzs_reply_help(call, lines);
}

enum {
    RUN_FLAGS = BZS_NOSCRIPT | BZS_STALE | BZS_SKIP_MONITOR | BZS_NO_MANDATORY_KEYS,
    HELP_FLAGS = BZS_LOADING | BZS_STALE,
    CHANGE_FLAGS = BZS_NOSCRIPT | BZS_WRITE,
};

static const struct bzs_command function_commands[] = {
    {.name = "function|delete",
     .handler = run_function_delete,
     .arity = 3,
     .flags = CHANGE_FLAGS,
     .since = "7.0.0",
     .summary = "Removes a library of functions.",
     .complexity = "O(N) for N bytes of code in all libraries",
     .arguments = "library-name",
     .tips = "request_policy:all_shards response_policy:all_succeeded"},
    {.name = "function|dump",
     .handler = run_function_dump,
     .arity = 2,
     .flags = BZS_NOSCRIPT,
     .traits = BZS_SEES_DATA,
     .since = "7.0.0",
     .summary = "Serializes all libraries into one payload.",
     .complexity = "O(N) for N bytes of code in all libraries"},
    {.name = "function|flush",
     .handler = run_function_flush,
     .arity = -2,
     .flags = CHANGE_FLAGS,
     .since = "7.0.0",
     .summary = "Removes all libraries of functions.",
     .arguments = "?async(async=ASYNC sync=SYNC)",
     .tips = "request_policy:all_shards response_policy:all_succeeded"},
    {.name = "function|help",
     .handler = run_function_help,
     .arity = 2,
     .flags = HELP_FLAGS,
     .since = "7.0.0",
     .summary = "Explains the subcommands."},
    {.name = "function|kill",
     .handler = run_kill,
     .arity = 2,
     .flags = BZS_NOSCRIPT | BZS_ALLOW_BUSY,
     .since = "7.0.0",
     .summary = "Stops a running function.",
     .tips = "request_policy:all_shards response_policy:one_succeeded"},
    {.name = "function|list",
     .handler = run_function_list,
     .arity = -2,
     .flags = BZS_NOSCRIPT,
     .traits = BZS_SEES_DATA,
     .since = "7.0.0",
     .summary = "Lists the libraries of functions.",
     .complexity = "O(N) for N bytes of code in all libraries",
     .arguments = "?library-name-pattern:string=LIBRARYNAME ?withcode=WITHCODE",
     .tips = "nondeterministic_output_order"},
    {.name = "function|load",
     .handler = run_function_load,
     .is_long = is_always_long,
     .arity = -3,
     .flags = CHANGE_FLAGS | BZS_DENYOOM,
     .since = "7.0.0",
     .summary = "Adds or replaces a library of functions.",
     .complexity = "O(N) for N bytes of code in all libraries",
     .arguments = "?replace=REPLACE function-code",
     .tips = "request_policy:all_shards response_policy:all_succeeded"},
    {.name = "function|restore",
     .handler = run_function_restore,
     .is_long = is_always_long,
     .arity = -3,
     .flags = CHANGE_FLAGS | BZS_DENYOOM,
     .since = "7.0.0",
     .summary = "Adds the libraries of a payload.",
     .complexity = "O(N) for N bytes of code in all libraries",
     .arguments = "serialized-value ?policy(flush=FLUSH append=APPEND replace=REPLACE)",
     .tips = "request_policy:all_shards response_policy:all_succeeded"},
    {.name = "function|stats",
     .handler = run_function_stats,
     .arity = 2,
     .flags = BZS_NOSCRIPT | BZS_ALLOW_BUSY,
     .since = "7.0.0",
     .summary = "Returns the running function and the number of functions.",
     .tips = "nondeterministic_output request_policy:all_shards response_policy:special"},
    {.name = NULL},
};

const struct bzs_command bzs_commands_function[] = {
    {.name = "fcall",
     .handler = bzs_functions_call,
     .declares_no_writes = bzs_functions_declares_no_writes,
     .arity = -3,
     .flags = RUN_FLAGS,
     .traits = BZS_RUNS_SCRIPT,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE, .first = 2, .is_counted = true}},
     .family = BZS_FAMILY_SCRIPTING,
     .since = "7.0.0",
     .summary = "Runs a function.",
     .complexity = "that of the function",
     .arguments = "function numkeys:integer ?*key:key ?*arg"},
    {.name = "fcall_ro",
     .handler = bzs_functions_call,
     .arity = -3,
     .flags = RUN_FLAGS | BZS_READONLY,
     .traits = BZS_RUNS_SCRIPT,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 2, .is_counted = true}},
     .family = BZS_FAMILY_SCRIPTING,
     .since = "7.0.0",
     .summary = "Runs a function that only reads.",
     .complexity = "that of the function",
     .arguments = "function numkeys:integer ?*key:key ?*arg"},
    {.name = "function",
     .arity = -2,
     .subcommands = function_commands,
     .family = BZS_FAMILY_SCRIPTING,
     .since = "7.0.0",
     .summary = "Groups the commands about functions."},
    {.name = NULL},
};
