/**
 * @file
 * @brief FT.CONFIG, which reads and changes the `search-*` settings under the names that they had before
 * Redis 8.
 */
#include "commands/command.h"
#include "commands/server/config.h"
#include "session/shared/shared.h"
#include "settings/config_table.h"

static const struct {
    const char *name, *setting;
} options[] = {
    {"TIMEOUT", "search-timeout"},
    {"DEFAULT_DIALECT", "search-default-dialect"},
    {"ON_TIMEOUT", "search-on-timeout"},
    {"MINPREFIX", "search-min-prefix"},
    {"MAXEXPANSIONS", "search-max-prefix-expansions"},
    {"MAXPREFIXEXPANSIONS", "search-max-prefix-expansions"},
    {"MAXSEARCHRESULTS", "search-max-search-results"},
    {"MAXAGGREGATERESULTS", "search-max-aggregate-results"},
};

enum { OPTION_COUNT = sizeof(options) / sizeof(options[0]) };

static bool is_asked_for(const struct bzs_call *call, size_t option) {
    return bzs_arg_is(call->argv[2], "*") || bzs_slice_is_among(call->argv[2], options[option].name);
}

static void put_value(struct bzs_call *call, const char *setting) {
    char buffer[BZS_CONFIG_VALUE_SIZE];
    size_t i = 0;
    while (strcmp(bzs_config_name(i), setting) != 0)
        i++;
    bzs_reply_text(call->reply, bzs_config_value(call->server->config, i, buffer, sizeof(buffer)));
}

static void put_help(struct bzs_call *call, const char *name) {
    const struct bzs_setting *setting = bzs_setting_find(name);
    if (call->reply->protocol == 3)
        bzs_reply_map(call->reply, 2);
    bzs_reply_text(call->reply, "Description");
    bzs_reply_text(call->reply,
                   setting != NULL ? setting->help : "This option has no effect in this server.");
    bzs_reply_text(call->reply, "Value");
}

static void list_options(struct bzs_call *call, bool with_help) {
    const bool is_map = call->reply->protocol == 3;
    size_t count = 0;
    for (size_t i = 0; i < OPTION_COUNT; i++)
        count += is_asked_for(call, i);
    if (is_map)
        bzs_reply_map(call->reply, count);
    else
        bzs_reply_array(call->reply, count);
    for (size_t i = 0; i < OPTION_COUNT; i++) {
        if (!is_asked_for(call, i))
            continue;
        if (!is_map)
            bzs_reply_array(call->reply, with_help ? 5 : 2);
        bzs_reply_text(call->reply, options[i].name);
        if (with_help)
            put_help(call, options[i].setting);
        put_value(call, options[i].setting);
    }
}

static void run_get(struct bzs_call *call) {
    list_options(call, false);
}

static void run_help(struct bzs_call *call) {
    static const char *const lines[] = {"GET <option>",
                                        "    Returns an option, or all options for *.",
                                        "SET <option> <value>",
                                        "    Changes an option, as CONFIG SET does.",
                                        "HELP <option>",
                                        "    Describes an option, or all options for *.",
                                        NULL};
    if (call->argc == 2)
        bzs_reply_help(call, lines);
    else
        list_options(call, true);
}

static void run_set(struct bzs_call *call) {
    size_t i = 0;
    while (i < OPTION_COUNT && !bzs_slice_is_among(call->argv[2], options[i].name))
        i++;
    if (i == OPTION_COUNT) {
        bzs_reply_error(call->reply, "Invalid option: %.*s is not supported by this server",
                        bzs_shown_size(call->argv[2]), call->argv[2].data);
        return;
    }
    struct bzs_slice argv[] = {call->argv[0], call->argv[1], bzs_slice_of(options[i].setting), call->argv[3]};
    struct bzs_call renamed = *call;
    renamed.argv = argv;
    bzs_config_run_set(&renamed);
}

/* FT.CONFIG is not in the ACL category @search, because users with that category must not be able to raise
 * their own limits. */
enum { SETTINGS = BZS_ADMIN | BZS_NOSCRIPT | BZS_LOADING | BZS_STALE };

static const struct bzs_command subcommands[] = {
    {.name = "ft.config|get",
     .handler = run_get,
     .arity = 3,
     .flags = SETTINGS,
     .since = "1.0.0",
     .summary = "Returns settings of the search.",
     .arguments = "option"},
    {.name = "ft.config|help",
     .handler = run_help,
     .arity = -2,
     .flags = SETTINGS,
     .since = "1.0.0",
     .summary = "Describes settings of the search.",
     .arguments = "?option"},
    {.name = "ft.config|set",
     .handler = run_set,
     .arity = 4,
     .flags = SETTINGS,
     .traits = BZS_ADMINISTERS,
     .since = "1.0.0",
     .summary = "Changes a setting of the search.",
     .arguments = "option value"},
    {.name = NULL},
};

const struct bzs_command bzs_commands_search_config[] = {
    {.name = "ft.config",
     .arity = -2,
     .subcommands = subcommands,
     .family = BZS_FAMILY_SERVER,
     .since = "1.0.0",
     .summary = "Groups the commands about the settings of the search."},
    {.name = NULL},
};
