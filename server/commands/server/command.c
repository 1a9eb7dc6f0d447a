/**
 * @file
 * @brief COMMAND, which describes the server's commands in the reply formats of Redis 7.0.
 */
#include <string.h>

#include "catalog/catalog.h"
#include "catalog/key_search.h"
#include "commands/command.h"
#include "commands/server/document.h"
#include "commands/server/module.h"

/** Begins {"type": type, "spec": {...}} of a key specification. */
static void begin_key_step(struct bzs_call *call, const char *step, const char *type, size_t fields) {
    bzs_reply_text(call->reply, step);
    bzs_reply_map(call->reply, 2);
    bzs_reply_text(call->reply, "type");
    bzs_reply_text(call->reply, type);
    bzs_reply_text(call->reply, "spec");
    bzs_reply_map(call->reply, fields);
}

static void reply_field(struct bzs_call *call, const char *name, int value) {
    bzs_reply_text(call->reply, name);
    bzs_reply_integer(call->reply, value);
}

static void reply_key_specification(struct bzs_call *call, const struct bzs_key_spec *keys) {
    bzs_reply_map(call->reply, 3);
    bzs_reply_text(call->reply, "flags");
    bzs_catalog_write_key_flags(keys->flags, call->reply);
    if (keys->is_unknown) {
        begin_key_step(call, "begin_search", "unknown", 0);
        begin_key_step(call, "find_keys", "unknown", 0);
        return;
    }
    if (keys->keyword != NULL) {
        begin_key_step(call, "begin_search", "keyword", 2);
        bzs_reply_text(call->reply, "keyword");
        bzs_reply_text(call->reply, keys->keyword);
        reply_field(call, "startfrom", keys->first);
    } else {
        begin_key_step(call, "begin_search", "index", 1);
        reply_field(call, "index", keys->first);
    }
    if (keys->is_counted) {
        begin_key_step(call, "find_keys", "keynum", 3);
        reply_field(call, "keynumidx", 0);
        reply_field(call, "firstkey", 1);
        reply_field(call, "keystep", keys->step > 0 ? keys->step : 1);
        return;
    }
    begin_key_step(call, "find_keys", "range", 3);
    reply_field(call, "lastkey", keys->last);
    reply_field(call, "keystep", keys->step > 0 ? keys->step : 1);
    reply_field(call, "limit", keys->limit);
}

static void reply_key_specifications(struct bzs_call *call, const struct bzs_command *command) {
    size_t count = 0;
    while (count < BZS_KEY_SPECS_MAX && command->keys[count].flags != 0)
        count++;
    bzs_reply_set(call->reply, count);
    for (size_t i = 0; i < count; i++)
        reply_key_specification(call, &command->keys[i]);
}

/** Words with blanks between them as a set of bulk strings, which tips are. */
static void reply_tips(struct bzs_call *call, const char *tips) {
    size_t count = 0;
    for (const char *rest = tips; rest != NULL;
         rest = strchr(rest, ' '), rest = rest != NULL ? rest + 1 : NULL)
        count++;
    bzs_reply_set(call->reply, count);
    for (const char *rest = tips; count-- > 0; rest += strcspn(rest, " ") + 1)
        bzs_reply_bulk(call->reply, rest, strcspn(rest, " "));
}

static size_t count_children(const struct bzs_command *command) {
    size_t count = 0;
    while (command->subcommands != NULL && command->subcommands[count].name != NULL)
        count++;
    return count;
}

/** Everything of COMMAND INFO but the subcommands. */
static void reply_details(struct bzs_call *call, const struct bzs_command *command) {
    struct bzs_key_summary keys = bzs_keys_summary(command);
    bzs_reply_array(call->reply, 10);
    bzs_reply_text(call->reply, command->name);
    bzs_reply_integer(call->reply, command->arity);
    bzs_catalog_write_flags(command->flags, call->reply);
    bzs_reply_integer(call->reply, keys.first);
    bzs_reply_integer(call->reply, keys.last);
    bzs_reply_integer(call->reply, keys.step);
    bzs_catalog_write_categories(command->categories, call->reply);
    reply_tips(call, command->tips);
    reply_key_specifications(call, command);
}

static void reply_command(struct bzs_call *call, const struct bzs_command *command) {
    size_t children = count_children(command);
    reply_details(call, command);
    bzs_reply_set(call->reply, children);
    for (size_t i = 0; i < children; i++) {
        reply_details(call, &command->subcommands[i]);
        bzs_reply_set(call->reply, 0);
    }
}

static void reply_all(struct bzs_call *call) {
    bzs_reply_array(call->reply, bzs_command_count());
    for (size_t i = 0; i < bzs_command_count(); i++)
        reply_command(call, bzs_command_at(i));
}

static void run_info(struct bzs_call *call) {
    if (call->argc == 2) {
        reply_all(call);
        return;
    }
    bzs_reply_array(call->reply, call->argc - 2);
    for (size_t i = 2; i < call->argc; i++) {
        const struct bzs_command *command = bzs_command_find_full(call->argv[i]);
        if (command != NULL)
            reply_command(call, command);
        else
            bzs_reply_null(call->reply); /* not an array: as Redis does it */
    }
}

static void run_count(struct bzs_call *call) {
    bzs_reply_integer(call->reply, (int64_t)bzs_command_count());
}

static void reply_documentation(struct bzs_call *call, const struct bzs_command *command) {
    size_t children = count_children(command);
    bzs_document_write(command, children > 0, call->reply);
    if (children > 0) {
        bzs_reply_text(call->reply, "subcommands");
        bzs_reply_map(call->reply, children);
        for (size_t i = 0; i < children; i++)
            bzs_document_write(&command->subcommands[i], false, call->reply);
    }
}

static void run_docs(struct bzs_call *call) {
    size_t names = call->argc - 2;
    size_t count = names == 0 ? bzs_command_count() : 0;
    for (size_t i = 0; i < names; i++)
        count += bzs_command_find_full(call->argv[2 + i]) != NULL;
    bzs_reply_map(call->reply, count);
    for (size_t i = 0; i < (names == 0 ? count : names); i++) {
        const struct bzs_command *command =
            names == 0 ? bzs_command_at(i) : bzs_command_find_full(call->argv[2 + i]);
        if (command != NULL)
            reply_documentation(call, command);
    }
}

/* ---- GETKEYS ---- */

/** Writes the keys of a range, optionally with their access flags, and returns their number. */
static size_t write_keys(const struct bzs_slice *argv, const struct bzs_key_range *range, bool with_flags,
                         struct bzs_reply *reply) {
    size_t count = 0;
    for (size_t key = range->first; key <= range->last; key += range->step) {
        if (with_flags)
            bzs_reply_array(reply, 2);
        bzs_reply_bulk(reply, argv[key].data, argv[key].size);
        if (with_flags)
            bzs_catalog_write_key_flags(range->flags, reply);
        count++;
    }
    return count;
}

/** Returns false after an error reply. */
static bool has_keys(struct bzs_call *call, const struct bzs_command *command) {
    if (command == NULL)
        return bzs_refuse(call, "ERR Invalid command specified");
    if (!bzs_keys_are_declared(command))
        return bzs_refuse(call, "ERR The command has no key arguments");
    if (!bzs_command_fits_arity(command, call->argc - 2))
        return bzs_refuse(call, "ERR Invalid number of arguments specified for command");
    return !bzs_keys_are_miscounted(command, call->argv + 2, call->argc - 2) ||
           bzs_refuse(call, "ERR Invalid arguments specified for command");
}

/** Replies with the keys of the command that begins at the third argument. */
static void reply_keys(struct bzs_call *call, bool with_flags) {
    const struct bzs_slice *argv = call->argv + 2;
    size_t argc = call->argc - 2;
    const struct bzs_command *command = bzs_command_find(argv[0]);
    if (command != NULL && command->subcommands != NULL)
        command = bzs_command_find_child(command, argv[1]);
    if (!has_keys(call, command))
        return;
    struct bzs_key_range ranges[BZS_KEY_SPECS_MAX];
    size_t range_count = bzs_keys_find(command, argv, argc, ranges);
    size_t count = 0;
    struct bzs_reply keys;
    bzs_reply_init(&keys);
    keys.protocol = call->reply->protocol;
    for (size_t i = 0; i < range_count; i++)
        count += write_keys(argv, &ranges[i], with_flags, &keys);
    bzs_reply_array(call->reply, count);
    bzs_reply_take(call->reply, &keys);
}

static void run_getkeys(struct bzs_call *call) {
    reply_keys(call, false);
}

static void run_getkeysandflags(struct bzs_call *call) {
    reply_keys(call, true);
}

/* ---- LIST ---- */

/** How COMMAND LIST is narrowed down. */
struct list_filter {
    enum { ALL, BY_MODULE, BY_CATEGORY, BY_PATTERN } kind;
    struct bzs_slice pattern;
    unsigned category;
};

static bool is_listed(const struct bzs_command *command, const struct list_filter *filter) {
    switch (filter->kind) {
    case BY_CATEGORY:
        return command->handler != NULL && (command->categories & filter->category) != 0;
    case BY_PATTERN:
        return bzs_glob_matches(filter->pattern, (struct bzs_slice){command->name, strlen(command->name)});
    case BY_MODULE:
        return bzs_module_has(filter->pattern, command);
    default:
        return true;
    }
}

/** Writes the names to `names`, and returns how many they are. */
static size_t list_names(const struct list_filter *filter, struct bzs_reply *names) {
    size_t count = 0;
    struct bzs_catalog_walk walk = {0};
    for (const struct bzs_command *command; (command = bzs_catalog_next(&walk)) != NULL;) {
        if (is_listed(command, filter)) {
            bzs_reply_text(names, command->name);
            count++;
        }
    }
    return count;
}

static void run_list(struct bzs_call *call) {
    struct list_filter filter = {.kind = ALL};
    if (call->argc != 2) {
        if (call->argc != 5 || !bzs_arg_is(call->argv[2], "filterby")) {
            bzs_reply_syntax_error(call);
            return;
        }
        filter.pattern = call->argv[4];
        filter.category = bzs_catalog_category(call->argv[4]);
        filter.kind = bzs_arg_is(call->argv[3], "module")    ? BY_MODULE
                      : bzs_arg_is(call->argv[3], "aclcat")  ? BY_CATEGORY
                      : bzs_arg_is(call->argv[3], "pattern") ? BY_PATTERN
                                                             : ALL;
        if (filter.kind == ALL) {
            bzs_reply_syntax_error(call);
            return;
        }
    }
    struct bzs_reply names;
    bzs_reply_init(&names);
    bzs_reply_array(call->reply, list_names(&filter, &names));
    bzs_reply_take(call->reply, &names);
}

static void run_help(struct bzs_call *call) {
    static const char *const lines[] = {
        "(no subcommand)",
        "    Details of all commands.",
        "COUNT",
        "    The number of commands.",
        "GETKEYS <command> [<arg> ...]",
        "    The keys among these arguments.",
        "GETKEYSANDFLAGS <command> [<arg> ...]",
        "    The same, with how each key is accessed.",
        "DOCS [<command-name> ...]",
        "    Documentation of these commands, or of all.",
        "INFO [<command-name> ...]",
        "    Details of these commands, or of all.",
        "LIST [FILTERBY (MODULE <name> | ACLCAT <category> | PATTERN <glob>)]",
        "    Names of commands.",
        NULL};
    bzs_reply_help(call, lines);
}

static const struct bzs_command command_commands[] = {
    {.name = "command|count",
     .handler = run_count,
     .arity = 2,
     .flags = BZS_LOADING | BZS_STALE,
     .categories = BZS_AT_CONNECTION,
     .since = "2.8.13",
     .summary = "Counts the commands."},
    {.name = "command|docs",
     .handler = run_docs,
     .arity = -2,
     .flags = BZS_LOADING | BZS_STALE,
     .categories = BZS_AT_CONNECTION,
     .since = "7.0.0",
     .summary = "Documents commands.",
     .complexity = "O(N) for N names",
     .arguments = "?*command-name",
     .tips = "nondeterministic_output_order"},
    {.name = "command|getkeys",
     .handler = run_getkeys,
     .arity = -4,
     .flags = BZS_LOADING | BZS_STALE,
     .categories = BZS_AT_CONNECTION,
     .since = "2.8.13",
     .summary = "Finds the keys among the arguments of a command.",
     .complexity = "O(N) for N arguments"},
    {.name = "command|getkeysandflags",
     .handler = run_getkeysandflags,
     .arity = -4,
     .flags = BZS_LOADING | BZS_STALE,
     .categories = BZS_AT_CONNECTION,
     .since = "7.0.0",
     .summary = "Finds the keys of a command and how each is accessed.",
     .complexity = "O(N) for N arguments"},
    {.name = "command|help",
     .handler = run_help,
     .arity = 2,
     .flags = BZS_LOADING | BZS_STALE,
     .categories = BZS_AT_CONNECTION,
     .since = "5.0.0",
     .summary = "Explains the subcommands."},
    {.name = "command|info",
     .handler = run_info,
     .arity = -2,
     .flags = BZS_LOADING | BZS_STALE,
     .categories = BZS_AT_CONNECTION,
     .since = "2.8.13",
     .summary = "Describes commands.",
     .complexity = "O(N) for N names",
     .arguments = "?*command-name",
     .history = "7.0.0 all commands if none is named",
     .tips = "nondeterministic_output_order"},
    {.name = "command|list",
     .handler = run_list,
     .arity = -2,
     .flags = BZS_LOADING | BZS_STALE,
     .categories = BZS_AT_CONNECTION,
     .since = "7.0.0",
     .summary = "Lists the names of commands.",
     .complexity = "O(N) for N commands",
     .arguments = "?filterby=FILTERBY(module-name:string=MODULE category:string=ACLCAT "
                  "pattern:pattern=PATTERN)",
     .tips = "nondeterministic_output_order"},
    {.name = NULL},
};

const struct bzs_command bzs_commands_catalog[] = {
    {.name = "command",
     .handler = reply_all,
     .arity = -1,
     .flags = BZS_LOADING | BZS_STALE,
     .categories = BZS_AT_CONNECTION,
     .subcommands = command_commands,
     .family = BZS_FAMILY_SERVER,
     .since = "2.8.13",
     .summary = "Describes all commands.",
     .complexity = "O(N) for N commands",
     .tips = "nondeterministic_output_order"},
    {.name = NULL},
};
