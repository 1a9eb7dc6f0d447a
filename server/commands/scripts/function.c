/**
 * @file
 * @brief FUNCTION and FCALL.
 */
#include <string.h>

#include "commands/command.h"

/** What FUNCTION DUMP of Redis 7.0 answers if there are no functions: version and checksum. */
static const char empty_dump[] = "\x0a\x00\x5d\x9b\x5c\x40\x0f\x7f\xa2\xda";
enum { EMPTY_DUMP_SIZE = sizeof(empty_dump) - 1 };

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

static void run_kill(struct bzs_call *call) {
    bzs_reply_error(call->reply, "NOTBUSY No scripts in execution right now.");
}

static void run_function_flush(struct bzs_call *call) {
    if (call->argc > 3)
        bzs_reply_subcommand_error(call);
    else if (call->argc == 3 && !is_flush_mode(call->argv[2]))
        bzs_reply_error(call->reply, "ERR FUNCTION FLUSH only supports SYNC|ASYNC option");
    else
        bzs_reply_simple(call->reply, "OK");
}

static void run_function_list(struct bzs_call *call) {
    for (size_t i = 2; i < call->argc; i++) {
        struct bzs_slice word = call->argv[i];
        bool is_name = bzs_arg_is(word, "libraryname");
        if (is_name && i + 1 == call->argc) {
            bzs_reply_error(call->reply, "ERR library name argument was not given");
            return;
        }
        if (!is_name && !bzs_arg_is(word, "withcode")) {
            bzs_reply_error(call->reply, "ERR Unknown argument %.*s", bzs_shown_size(word), word.data);
            return;
        }
        i += is_name;
    }
    bzs_reply_array(call->reply, 0);
}

static void run_function_stats(struct bzs_call *call) {
    bzs_reply_map(call->reply, 2);
    bzs_reply_text(call->reply, "running_script");
    bzs_reply_null(call->reply);
    bzs_reply_text(call->reply, "engines");
    bzs_reply_map(call->reply, 0);
}

static void run_function_dump(struct bzs_call *call) {
    bzs_reply_bulk(call->reply, empty_dump, EMPTY_DUMP_SIZE);
}

/** What FUNCTION DUMP gave can be brought back; there is nothing in it. */
static void run_function_restore(struct bzs_call *call) {
    struct bzs_slice dump = call->argv[2];
    bool is_mode = call->argc == 3 || bzs_arg_is(call->argv[3], "flush") ||
                   bzs_arg_is(call->argv[3], "append") || bzs_arg_is(call->argv[3], "replace");
    if (call->argc > 4)
        bzs_reply_subcommand_error(call);
    else if (dump.size != EMPTY_DUMP_SIZE || memcmp(dump.data, empty_dump, EMPTY_DUMP_SIZE) != 0)
        refuse_script(call);
    else if (!is_mode)
        bzs_reply_error(call->reply,
                        "ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.");
    else
        bzs_reply_simple(call->reply, "OK");
}

static void run_function_delete(struct bzs_call *call) {
    bzs_reply_error(call->reply, "ERR Library not found");
}

static void run_function_help(struct bzs_call *call) {
    static const char *const lines[] = {"DELETE <library-name>",
                                        "    There is no library.",
                                        "DUMP",
                                        "    A dump without functions.",
                                        "FLUSH [ASYNC|SYNC]",
                                        "    Accepted, as there is nothing to remove.",
                                        "KILL",
                                        "    No function is ever running.",
                                        "LIST [LIBRARYNAME <pattern>] [WITHCODE]",
                                        "    An empty list.",
                                        "LOAD [REPLACE] <code>",
                                        "    Refused.",
                                        "RESTORE <dump> [FLUSH|APPEND|REPLACE]",
                                        "    Accepts what DUMP returned.",
                                        "STATS",
                                        "    Nothing is running, and there is no engine.",
                                        NULL};
    bzs_reply_help(call, lines);
}

enum {
    RUNS = BZS_NOSCRIPT | BZS_STALE | BZS_SKIP_MONITOR | BZS_NO_MANDATORY_KEYS,
    TELLS = BZS_LOADING | BZS_STALE,
    CHANGES = BZS_NOSCRIPT | BZS_WRITE,
    BRINGS_IN = BZS_ADMIN | BZS_NOSCRIPT | BZS_NO_ASYNC_LOADING,
};

static const struct bzs_command function_commands[] = {
    {.name = "function|delete",
     .handler = run_function_delete,
     .arity = 3,
     .flags = CHANGES,
     .since = "7.0.0",
     .summary = "Would remove a library of functions.",
     .arguments = "library-name",
     .tips = "request_policy:all_shards response_policy:all_succeeded"},
    {.name = "function|dump",
     .handler = run_function_dump,
     .arity = 2,
     .flags = BZS_NOSCRIPT,
     .since = "7.0.0",
     .summary = "Returns a dump without functions."},
    {.name = "function|flush",
     .handler = run_function_flush,
     .arity = -2,
     .flags = CHANGES,
     .since = "7.0.0",
     .summary = "Removes all functions; there are none.",
     .arguments = "?async(async=ASYNC sync=SYNC)",
     .tips = "request_policy:all_shards response_policy:all_succeeded"},
    {.name = "function|help",
     .handler = run_function_help,
     .arity = 2,
     .flags = TELLS,
     .since = "7.0.0",
     .summary = "Explains the subcommands."},
    {.name = "function|kill",
     .handler = run_kill,
     .arity = 2,
     .flags = BZS_NOSCRIPT | BZS_ALLOW_BUSY,
     .since = "7.0.0",
     .summary = "Would stop a running function.",
     .tips = "request_policy:all_shards response_policy:one_succeeded"},
    {.name = "function|list",
     .handler = run_function_list,
     .arity = -2,
     .flags = BZS_NOSCRIPT,
     .since = "7.0.0",
     .summary = "Lists the libraries of functions: none.",
     .arguments = "?library-name-pattern:string=LIBRARYNAME ?withcode=WITHCODE",
     .tips = "nondeterministic_output_order"},
    {.name = "function|load",
     .handler = refuse_script,
     .arity = -3,
     .flags = CHANGES | BZS_DENYOOM,
     .since = "7.0.0",
     .summary = "Refused: this server runs no functions.",
     .arguments = "?replace=REPLACE function-code",
     .tips = "request_policy:all_shards response_policy:all_succeeded"},
    {.name = "function|restore",
     .handler = run_function_restore,
     .arity = -3,
     .flags = CHANGES | BZS_DENYOOM,
     .since = "7.0.0",
     .summary = "Accepts a dump without functions.",
     .arguments = "serialized-value ?policy(flush=FLUSH append=APPEND replace=REPLACE)",
     .tips = "request_policy:all_shards response_policy:all_succeeded"},
    {.name = "function|stats",
     .handler = run_function_stats,
     .arity = 2,
     .flags = BZS_NOSCRIPT | BZS_ALLOW_BUSY,
     .since = "7.0.0",
     .summary = "Tells which function is running: none.",
     .tips = "nondeterministic_output request_policy:all_shards response_policy:special"},
    {.name = NULL},
};

#define NO_SCRIPTS "Refused: this server runs no scripts."

const struct bzs_command bzs_commands_function[] = {
    {.name = "fcall",
     .handler = refuse_script,
     .arity = -3,
     .flags = RUNS,
     .keys = {{BZS_RW | BZS_ACCESS | BZS_UPDATE, .first = 2, .is_counted = true}},
     .group = BZS_GROUP_SCRIPTING,
     .since = "7.0.0",
     .summary = NO_SCRIPTS,
     .arguments = "function numkeys:integer ?*key:key ?*arg"},
    {.name = "fcall_ro",
     .handler = refuse_script,
     .arity = -3,
     .flags = RUNS | BZS_READONLY,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 2, .is_counted = true}},
     .group = BZS_GROUP_SCRIPTING,
     .since = "7.0.0",
     .summary = NO_SCRIPTS,
     .arguments = "function numkeys:integer ?*key:key ?*arg"},
    {.name = "function",
     .arity = -2,
     .subcommands = function_commands,
     .group = BZS_GROUP_SCRIPTING,
     .since = "7.0.0",
     .summary = "Groups the commands about functions."},
    {.name = NULL},
};
