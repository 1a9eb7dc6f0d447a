/**
 * @file
 * @brief The MODULE command. This server cannot load modules.
 */
#include "commands/server/module.h"

#include "commands/command.h"
#include "commands/server/info_commands.h"

static const struct {
    const char *name;
    int version;
    enum bzs_command_family family;
} modules[] = {{"search", 21000, BZS_FAMILY_SEARCH}, {"ReJSON", 20800, BZS_FAMILY_JSON}};

enum { MODULE_COUNT = sizeof(modules) / sizeof(modules[0]) };

static void refuse_module(struct bzs_call *call) {
    bzs_reply_error(call->reply, "ERR '%s' is not available: this server has no modules.",
                    call->command->name);
}

void bzs_module_reply_list(struct bzs_reply *reply) {
    bzs_reply_array(reply, MODULE_COUNT);
    for (size_t i = 0; i < MODULE_COUNT; i++) {
        bzs_reply_map(reply, 4);
        bzs_reply_text(reply, "name");
        bzs_reply_text(reply, modules[i].name);
        bzs_reply_text(reply, "ver");
        bzs_reply_integer(reply, modules[i].version);
        bzs_reply_text(reply, "path");
        bzs_reply_text(reply, "");
        bzs_reply_text(reply, "args");
        bzs_reply_array(reply, 0);
    }
}

void bzs_module_put_info(struct bzs_reply *text) {
    for (size_t i = 0; i < MODULE_COUNT; i++)
        bzs_info_put(text, "module:name=%s,ver=%d,api=1,filters=0,usedby=[],using=[],options=[]\r\n",
                     modules[i].name, modules[i].version);
}

bool bzs_module_has(struct bzs_slice name, const struct bzs_command *command) {
    for (size_t i = 0; i < MODULE_COUNT; i++)
        if (command->family == modules[i].family)
            return bzs_arg_is(name, modules[i].name);
    return false;
}

static void run_module_list(struct bzs_call *call) {
    bzs_module_reply_list(call->reply);
}

static void run_module_help(struct bzs_call *call) {
    static const char *const lines[] = {"LIST", "    Lists the search and JSON modules, which are built in.",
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
     .summary = "Lists the search and JSON modules, which are built in.",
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
