/**
 * @file
 * @brief CONFIG: settings read, changed, and written to their file.
 */
#include "commands/server/config.h"

#include <stdlib.h>
#include <string.h>

#include "acl/user_file.h"
#include "commands/command.h"
#include "commands/long.h"
#include "commands/server/acl_group.h"
#include "commands/server/setting_effects.h"
#include "session/session.h"
#include "session/shared/group_events.h"
#include "session/shared/group_users.h"
#include "session/shared/server.h"
#include "session/shared/totals.h"
#include "settings/config_change.h"
#include "settings/config_embedded.h"

static bool is_pattern(struct bzs_slice word) {
    return word.size > 0 &&
           (memchr(word.data, '*', word.size) != NULL || memchr(word.data, '?', word.size) != NULL ||
            memchr(word.data, '[', word.size) != NULL);
}

/** Returns the index of the setting with this name, or bzs_config_count() if there is none. */
static size_t find_setting(struct bzs_slice name) {
    const size_t count = bzs_config_count();
    const char initial = name.size > 0 ? bzs_lower(name.data[0]) : '\0';
    size_t i = 0;
    for (; i < count; i++) {
        const char *own = bzs_config_name(i);
        if (own[0] == initial && bzs_arg_is(name, own))
            break;
    }
    return i;
}

/**
 * Notes for each setting the first argument that selects it, and returns the number of selected settings.
 * `arguments` has a zeroed element for each setting.
 */
static size_t select_settings(const struct bzs_call *call, size_t arguments[]) {
    const size_t count = bzs_config_count();
    size_t selected = 0;
    for (size_t argument = 2; argument < call->argc; argument++) {
        const struct bzs_slice word = call->argv[argument];
        const bool is_glob = is_pattern(word);
        const size_t begin = is_glob ? 0 : find_setting(word);
        const size_t end = is_glob || begin == count ? count : begin + 1;
        for (size_t i = begin; i < end; i++) {
            if (arguments[i] == 0 && (!is_glob || bzs_glob_matches(word, bzs_slice_of(bzs_config_name(i))))) {
                arguments[i] = argument;
                selected++;
            }
        }
    }
    return selected;
}

/** A setting that was asked for by name is shown as it was written, because clients look for that spelling.
 */
static void run_config_get(struct bzs_call *call) {
    char buffer[BZS_CONFIG_VALUE_SIZE];
    size_t *arguments = calloc(bzs_config_count(), sizeof(*arguments));
    if (arguments == NULL) {
        bzs_reply_status(call, BLITZDB_NO_MEMORY);
        return;
    }
    size_t left = select_settings(call, arguments);
    bzs_reply_map(call->reply, left);
    for (size_t i = 0; left > 0; i++) {
        if (arguments[i] == 0)
            continue;
        const struct bzs_slice word = call->argv[arguments[i]];
        const struct bzs_slice name = is_pattern(word) ? bzs_slice_of(bzs_config_name(i)) : word;
        bzs_reply_bulk(call->reply, name.data, name.size);
        bzs_reply_text(call->reply, bzs_config_value(call->server->config, i, buffer, sizeof(buffer)));
        left--;
    }
    free(arguments);
}

/** Answers why a change was refused; `name` is the setting as the client wrote it. */
static void reply_refusal(struct bzs_call *call, struct bzs_slice name, const char *why) {
    bzs_reply_error(call->reply, "ERR CONFIG SET failed (possibly related to argument '%.*s') - %s",
                    bzs_shown_size(name), name.data, why);
}

/**
 * Tells the workers about the settings that sessions cache, and about those that give an idle worker
 * something to do. All other settings are read each time they are used.
 */
static void notify_workers(struct bzs_server *server, const struct bzs_config_change *change) {
    if (bzs_config_change_has(change, "appendfsync") || bzs_config_change_has(change, "requirepass"))
        bzs_server_refresh_sessions(server);
    else if (server->group != NULL || bzs_config_change_has(change, "timeout") ||
             bzs_config_change_has(change, "busy-reply-threshold") ||
             bzs_config_change_has(change, "tracking-table-max-keys"))
        bzs_workers_wake(server);
}

/** Puts a change in force that was checked. */
static void commit(struct bzs_call *call, struct bzs_config_change *change) {
    const char *name;
    if (!bzs_setting_effects(call->server, change, &name)) {
        if (change->error.text[0] == '\0')
            bzs_reply_status(call, BLITZDB_NO_MEMORY);
        else
            reply_refusal(call, (struct bzs_slice){name, strlen(name)}, change->error.text);
        return;
    }
    bzs_config_change_commit(change);
    notify_workers(call->server, change);
    if (bzs_config_change_has(change, BZS_EVENTS_SETTING))
        bzs_group_events_send(call->server);
    if (bzs_config_change_has(change, "appendfsync") && call->server->logs_writes &&
        call->server->group == NULL)
        bzs_syncer_request(&call->server->syncer); /* for what was written when nobody synced */
    pthread_mutex_lock(&call->session->worker->sessions_mutex);
    bzs_session_follow(call->session); /* the next command of the pipeline, too */
    pthread_mutex_unlock(&call->session->worker->sessions_mutex);
    for (size_t i = 0; i < change->count; i++)
        bzs_say(call->server->messages, BZS_NOTICE, "a client changed the setting '%s'",
                change->settings[i]->name);
    bzs_reply_simple(call->reply, "OK");
}

static bool changes_group_users(const struct bzs_call *call) {
    return bzs_group_users_are_changed_by(call->server, call->command, call->argv, call->argc);
}

static bool is_set_long(const struct bzs_call *call) {
    return changes_group_users(call) && bzs_long_once_loaded(call);
}

/** Changes `requirepass` for the whole group. It releases `change_mutex` while it waits for the commit. */
static void commit_for_group(struct bzs_call *call, struct bzs_config_change *change) {
    if (change->count > 1) {
        reply_refusal(call, bzs_slice_of("requirepass"),
                      "it applies to the whole group: set it with a command of its own");
        return;
    }
    pthread_mutex_unlock(&call->server->change_mutex);
    bool is_done =
        bzs_acl_group_set_password(call, change->staged.has_password ? &change->staged.password : NULL);
    pthread_mutex_lock(&call->server->change_mutex);
    if (!is_done)
        return;
    bzs_config_change_commit(change);
    bzs_say(call->server->messages, BZS_NOTICE,
            "a client changed the setting 'requirepass' for the whole group");
    bzs_reply_simple(call->reply, "OK");
}

void bzs_config_run_set(struct bzs_call *call) {
    if (call->argc % 2 != 0) {
        bzs_reply_syntax_error(call);
        return;
    }
    struct bzs_config_change change;
    pthread_mutex_lock(&call->server->change_mutex);
    if (call->server->is_embedded) /* The memory limit and its policy are applied together. */
        bzs_config_copy_from_host(call->server->config);
    enum bzs_change_result result =
        bzs_config_change_begin(&change, call->server->config, (call->argc - 2) / 2, &call->argv[2]);
    struct bzs_slice name = call->argv[2 + 2 * change.failed];
    if (result == BZS_CHANGE_OK && changes_group_users(call))
        commit_for_group(call, &change);
    else if (result == BZS_CHANGE_OK)
        commit(call, &change);
    else if (result == BZS_CHANGE_UNKNOWN)
        bzs_reply_error(call->reply, "ERR Unknown option or number of arguments for CONFIG SET - '%.*s'",
                        bzs_shown_size(name), name.data);
    else if (result == BZS_CHANGE_REFUSED)
        reply_refusal(call, name, change.error.text);
    else
        bzs_reply_status(call, BLITZDB_NO_MEMORY);
    bzs_config_change_end(&change);
    pthread_mutex_unlock(&call->server->change_mutex);
}

static void run_config_resetstat(struct bzs_call *call) {
    bzs_totals_reset(call->server);
    bzs_reply_simple(call->reply, "OK");
}

static void run_config_rewrite(struct bzs_call *call) {
    struct bzs_server *server = call->server;
    struct bzs_config_error error = {.all_to = NULL};
    if (server->config->file == NULL) {
        bzs_reply_error(call->reply, "ERR The server is running without a config file");
        return;
    }
    bzs_user_file_prepare(&server->access);
    pthread_mutex_lock(&server->change_mutex);
    bool done = bzs_user_file_rewrite(&server->access, server->config, &error);
    pthread_mutex_unlock(&server->change_mutex);
    if (done)
        bzs_say(server->messages, BZS_NOTICE, "the configuration file was rewritten for a client");
    else
        bzs_say(server->messages, BZS_WARNING, "the configuration file cannot be rewritten: %s", error.text);
    if (done)
        bzs_reply_simple(call->reply, "OK");
    else
        bzs_reply_error(call->reply, "ERR Rewriting config file: %s", error.text);
}

static void run_config_help(struct bzs_call *call) {
    static const char *const lines[] = {"GET <pattern> [<pattern> ...]",
                                        "    The settings whose names match, with their values.",
                                        "RESETSTAT",
                                        "    Set the counters of INFO to zero.",
                                        "REWRITE",
                                        "    Write the current settings to the configuration file.",
                                        "SET <setting> <value> [<setting> <value> ...]",
                                        "    Change settings: all of them or none.",
                                        NULL};
    bzs_reply_help(call, lines);
}

enum { SETTINGS = BZS_ADMIN | BZS_NOSCRIPT | BZS_LOADING | BZS_STALE };

static const struct bzs_command config_commands[] = {
    {.name = "config|get",
     .handler = run_config_get,
     .arity = -3,
     .flags = SETTINGS,
     .since = "2.0.0",
     .summary = "Returns settings.",
     .complexity = "O(N) for N settings",
     .arguments = "*parameter{parameter}",
     .history = "7.0.0 several patterns"},
    {.name = "config|help",
     .handler = run_config_help,
     .arity = 2,
     .flags = BZS_LOADING | BZS_STALE,
     .since = "5.0.0",
     .summary = "Explains the subcommands."},
    {.name = "config|resetstat",
     .handler = run_config_resetstat,
     .arity = 2,
     .flags = SETTINGS,
     .traits = BZS_ADMINISTERS,
     .since = "2.0.0",
     .summary = "Sets the counters of INFO to zero."},
    {.name = "config|rewrite",
     .handler = run_config_rewrite,
     .is_long = bzs_long_once_loaded,
     .arity = 2,
     .flags = SETTINGS,
     .traits = BZS_FOR_OWNER | BZS_SHOWS_USERS,
     .since = "2.8.0",
     .summary = "Writes the current settings to the configuration file."},
    {.name = "config|set",
     .handler = bzs_config_run_set,
     .is_long = is_set_long,
     .arity = -4,
     .flags = SETTINGS,
     .traits = BZS_ADMINISTERS | BZS_PRIVATE | BZS_CHANGES_SETTINGS,
     .since = "2.0.0",
     .summary = "Changes settings.",
     .complexity = "O(N) for N settings",
     .arguments = "*parameter_value{parameter value}",
     .history = "7.0.0 several settings at once",
     .tips = "request_policy:all_nodes response_policy:all_succeeded"},
    {.name = NULL},
};

const struct bzs_command bzs_commands_config[] = {
    {.name = "config",
     .arity = -2,
     .subcommands = config_commands,
     .family = BZS_FAMILY_SERVER,
     .since = "2.0.0",
     .summary = "Groups the commands about settings."},
    {.name = NULL},
};
