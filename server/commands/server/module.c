/**
 * @file
 * @brief The MODULE command. This server cannot load modules.
 */
#include "commands/command.h"

static void refuse_module(struct bzs_call *call) {
    bzs_reply_error(call->reply, "ERR '%s' is not available: this server has no modules.",
                    call->command->name);
}

/**
 * Reports a search module, because libraries such as RedisVL and LangChain send no FT command unless they
 * find this name and version.
 */
static void run_module_list(struct bzs_call *call) {
    bzs_reply_array(call->reply, 1);
    bzs_reply_map(call->reply, 4);
    bzs_reply_text(call->reply, "name");
    bzs_reply_text(call->reply, "search");
    bzs_reply_text(call->reply, "ver");
    bzs_reply_integer(call->reply, 21000);
    bzs_reply_text(call->reply, "path");
    bzs_reply_text(call->reply, "");
    bzs_reply_text(call->reply, "args");
    bzs_reply_array(call->reply, 0);
}

static void run_module_help(struct bzs_call *call) {
    static const char *const lines[] = {"LIST", "    Lists the search module, which is built in.",
                                        "LOAD, LOADEX, UNLOAD", "    Refused.", NULL};
    bzs_reply_help(call, lines);
}

enum { BRINGS_IN = BZS_ADMIN | BZS_NOSCRIPT | BZS_NO_ASYNC_LOADING };

static const struct bzs_command module_commands[] = {
    {.name = "module|help",
     .handler = run_module_help,
     .arity = 2,
     .flags = BZS_LOADING | BZS_STALE,
     .since = "5.0.0",
     .summary = "Explains the subcommands."},
    {.name = "module|list",
     .handler = run_module_list,
     .arity = 2,
     .flags = BZS_ADMIN | BZS_NOSCRIPT,
     .since = "4.0.0",
     .summary = "Lists the search module, which is built in.",
     .tips = "nondeterministic_output_order"},
    {.name = "module|load",
     .handler = refuse_module,
     .arity = -3,
     .flags = BRINGS_IN,
     .since = "4.0.0",
     .summary = "Refused: this server has no modules.",
     .arguments = "path ?*arg"},
    {.name = "module|loadex",
     .handler = refuse_module,
     .arity = -3,
     .flags = BRINGS_IN,
     .since = "7.0.0",
     .summary = "Refused: this server has no modules.",
     .arguments = "path ?*+configs=CONFIG{name value} ?*args=ARGS{arg}"},
    {.name = "module|unload",
     .handler = refuse_module,
     .arity = 3,
     .flags = BRINGS_IN,
     .since = "4.0.0",
     .summary = "Refused: this server has no modules.",
     .arguments = "name"},
    {.name = NULL},
};

const struct bzs_command bzs_commands_module[] = {
    {.name = "module",
     .arity = -2,
     .subcommands = module_commands,
     .family = BZS_FAMILY_SERVER,
     .since = "4.0.0",
     .summary = "Groups the commands about modules."},
    {.name = NULL},
};
