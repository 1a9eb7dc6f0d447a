/**
 * @file
 * @brief The ACL command, which shows, changes, loads and saves users. See acl/access.h.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>

#include "acl/quoting.h"
#include "acl/user_file.h"
#include "acl/user_text.h"
#include "catalog/catalog.h"
#include "commands/command.h"
#include "commands/long.h"
#include "commands/server/acl_group.h"
#include "session/dispatch/write_stop.h"
#include "session/rights.h"
#include "session/shared/server.h"

enum { PASSWORD_BITS_MAX = 4096, PASSWORD_BITS_DEFAULT = 256, LOG_ENTRIES_DEFAULT = 10 };

static void reply_name(const struct bzs_user *user, struct bzs_reply *reply) {
    bzs_reply_bulk(reply, user->name.data, user->name.size);
}

static void run_whoami(struct bzs_call *call) {
    reply_name(call->session->user, call->reply);
}

static void reply_each(struct bzs_call *call,
                       void (*reply_one)(const struct bzs_user *, struct bzs_reply *)) {
    struct bzs_users users = {0};
    if (bzs_access_list(&call->server->access, &users)) {
        bzs_reply_array(call->reply, users.count);
        for (size_t i = 0; i < users.count; i++)
            reply_one(users.items[i], call->reply);
    } else {
        bzs_reply_status(call, BLITZDB_NO_MEMORY);
    }
    bzs_users_deinit(&users);
}

static void run_users(struct bzs_call *call) {
    reply_each(call, reply_name);
}

static void run_list(struct bzs_call *call) {
    reply_each(call, bzs_user_reply_line);
}

static bool is_list_long(const struct bzs_call *call) {
    struct bzs_users users = {0};
    bool is_slow = !bzs_access_list(&call->server->access, &users);
    for (size_t i = 0; i < users.count && !is_slow; i++)
        is_slow = bzs_user_is_slow_to_show(users.items[i]);
    bzs_users_deinit(&users);
    return is_slow && bzs_long_once_loaded(call);
}

static void run_getuser(struct bzs_call *call) {
    struct bzs_user *user = bzs_access_find(&call->server->access, call->argv[2]);
    if (user != NULL)
        bzs_user_reply_fields(user, call->reply);
    else
        bzs_reply_null(call->reply);
    bzs_user_release(user);
}

static bool is_getuser_long(const struct bzs_call *call) {
    struct bzs_user *user = bzs_access_find(&call->server->access, call->argv[2]);
    bool is_slow = user != NULL && bzs_user_is_slow_to_show(user);
    bzs_user_release(user);
    return is_slow && bzs_long_once_loaded(call);
}

static void reply_bad_rule(struct bzs_call *call, const struct bzs_user_change *change) {
    char shown[512] = "";
    size_t last = change->why != NULL ? change->last : change->first;
    for (size_t i = change->first, used = 0; i <= last; i++, used = strlen(shown))
        snprintf(shown + used, sizeof(shown) - used, "%s%.*s", used > 0 ? " " : "",
                 bzs_shown_size(change->rules[i]), change->rules[i].data);
    if (change->why != NULL)
        bzs_reply_error(call->reply, "ERR Error in ACL SETUSER modifier '%s': %s", shown, change->why);
    else
        bzs_reply_error(call->reply, "ERR Unmatched parenthesis in acl selector starting at '%s'.", shown);
}

static bool is_replicated(const struct bzs_call *call) {
    return call->server->group_users != NULL;
}

static bool awaits_commit(const struct bzs_call *call) {
    return is_replicated(call) && bzs_long_once_loaded(call);
}

/**
 * Disconnects the clients of deleted users. If the command is offloaded, its worker does this instead,
 * because only the worker knows the calling session.
 */
static void disconnect_deleted_users(const struct bzs_call *call) {
    if (call->session->background == NULL)
        bzs_rights_disconnect_deleted_users(call);
}

static void set_user(struct bzs_call *call, struct bzs_slice name) {
    struct bzs_user_change change = {call->argv + 3, call->argc - 3,
                                     .opens_channels = call->server->config->opens_channels != 0};
    const char *why = bzs_user_check_name(name);
    bool is_refused = true;
    if (why != NULL) {
        bzs_reply_error(call->reply, "ERR %s", why);
    } else if (is_replicated(call) ? bzs_acl_group_change(call, name, &change, &is_refused)
                                   : bzs_access_change(&call->server->access, name, &change)) {
        bzs_server_refresh_sessions(call->server);
        bzs_reply_simple(call->reply, "OK");
    } else if (is_refused && change.why != NULL && strcmp(change.why, BZS_RULE_NO_MEMORY) == 0) {
        bzs_reply_status(call, BLITZDB_NO_MEMORY);
    } else if (is_refused) {
        reply_bad_rule(call, &change);
    }
}

static void run_setuser(struct bzs_call *call) {
    struct bzs_acl_word name;
    if (bzs_acl_word_init(&name, call->argv[2]))
        set_user(call, name.text);
    else
        bzs_reply_status(call, BLITZDB_NO_MEMORY);
    bzs_acl_word_deinit(&name);
}

static bool is_setuser_long(const struct bzs_call *call) {
    struct bzs_user *user = bzs_access_find(&call->server->access, call->argv[2]);
    bool is_sealed = user != NULL && bzs_user_is_sealed(user);
    bzs_user_release(user);
    return (is_sealed || is_replicated(call)) && bzs_long_once_loaded(call);
}

static bool has_file(struct bzs_call *call) {
    return call->server->config->aclfile != NULL ||
           bzs_refuse(call,
                      "ERR This Redis instance is not configured to use an ACL file. You may want to specify "
                      "users via the ACL SETUSER command and then issue a CONFIG REWRITE (assuming you have "
                      "a Redis configuration file set) in order to store users in the Redis configuration.");
}

static bool read_file(struct bzs_call *call, struct bzs_access *access) {
    struct bzs_server *server = call->server;
    struct bzs_config_error error = {.all_to = NULL};
    pthread_mutex_lock(&server->change_mutex);
    bool is_done = bzs_user_file_load(access, server->config, &error);
    pthread_mutex_unlock(&server->change_mutex);
    if (!is_done)
        bzs_reply_error(call->reply,
                        "ERR %s. WARNING: ACL errors detected, no change to the previously active ACL rules "
                        "was performed",
                        error.text);
    return is_done;
}

static bool load_for_group(struct bzs_call *call) {
    struct bzs_access loaded;
    bool is_ready = bzs_access_init(&loaded, call->server->access.protects_memory);
    if (!is_ready)
        bzs_reply_status(call, BLITZDB_NO_MEMORY);
    bool is_done = is_ready && read_file(call, &loaded) && bzs_acl_group_replace(call, &loaded);
    bzs_access_deinit(&loaded);
    return is_done;
}

static void run_load(struct bzs_call *call) {
    if (!has_file(call) ||
        !(is_replicated(call) ? load_for_group(call) : read_file(call, &call->server->access)))
        return;
    disconnect_deleted_users(call);
    bzs_server_refresh_sessions(call->server);
    bzs_reply_simple(call->reply, "OK");
}

static void run_save(struct bzs_call *call) {
    struct bzs_server *server = call->server;
    struct bzs_config_error error = {.all_to = NULL};
    if (!has_file(call))
        return;
    bzs_user_file_prepare(&server->access);
    pthread_mutex_lock(&server->change_mutex);
    bool is_done = bzs_user_file_save(&server->access, server->config, &error);
    pthread_mutex_unlock(&server->change_mutex);
    if (is_done) {
        bzs_reply_simple(call->reply, "OK");
        return;
    }
    bzs_say(server->messages, BZS_WARNING, "the users cannot be saved: %s", error.text);
    bzs_reply_error(
        call->reply,
        "ERR There was an error trying to save the ACLs. Please check the server logs for more information");
}

static void run_cat(struct bzs_call *call) {
    unsigned category = call->argc == 3 ? bzs_catalog_category(call->argv[2]) : 0;
    if (call->argc > 3)
        bzs_reply_subcommand_error(call);
    else if (call->argc == 2)
        bzs_catalog_reply_categories(call->reply);
    else if (category != 0)
        bzs_catalog_reply_category(call->reply, category);
    else
        bzs_reply_error(call->reply, "ERR Unknown category '%.*s'", bzs_shown_size(call->argv[2]),
                        call->argv[2].data);
}

static void run_deluser(struct bzs_call *call) {
    for (size_t i = 2; i < call->argc; i++) {
        if (bzs_slice_equals(call->argv[i], BZS_DEFAULT_USER)) {
            bzs_reply_error(call->reply, "ERR The 'default' user cannot be removed");
            return;
        }
    }
    int64_t count = 0;
    if (is_replicated(call) && !bzs_acl_group_delete(call, &count))
        return;
    for (size_t i = 2; !is_replicated(call) && i < call->argc; i++)
        count += bzs_access_delete(&call->server->access, call->argv[i]);
    disconnect_deleted_users(call);
    /* The refresh also catches a client that logged in just before its user was deleted. */
    bzs_server_refresh_sessions(call->server);
    bzs_reply_integer(call->reply, count);
}

/** Runs ACL GENPASS, which replies with a password of random hexadecimal digits. */
static void run_genpass(struct bzs_call *call) {
    int64_t bits = PASSWORD_BITS_DEFAULT;
    unsigned char bytes[PASSWORD_BITS_MAX / 8];
    char text[PASSWORD_BITS_MAX / 4 + 2];
    if (call->argc > 3) {
        bzs_reply_subcommand_error(call);
        return;
    }
    if (call->argc == 3 && !bzs_arg_integer(call, 2, &bits))
        return;
    if (bits <= 0 || bits > PASSWORD_BITS_MAX) {
        bzs_reply_error(call->reply, "ERR ACL GENPASS argument must be the number of bits for the output "
                                     "password, a positive number up to 4096");
        return;
    }
    size_t digits = ((size_t)bits + 3) / 4;
    size_t size = (digits + 1) / 2;
    for (size_t got = 0; got < size;) { /* A signal may interrupt a large getrandom(). */
        ssize_t more = getrandom(bytes + got, size - got, 0);
        if (more < 0 && errno != EINTR) {
            bzs_reply_error(call->reply, "ERR cannot get random numbers from the system: %s",
                            strerror(errno));
            return;
        }
        got += more > 0 ? (size_t)more : 0;
    }
    for (size_t i = 0; i < size; i++)
        snprintf(text + 2 * i, 3, "%02x", bytes[i]);
    bzs_reply_bulk(call->reply, text, digits);
    explicit_bzero(text, sizeof(text));
    explicit_bzero(bytes, sizeof(bytes));
}

static void run_log(struct bzs_call *call) {
    struct bzs_denials *denials = &call->server->access.denials;
    int64_t count = LOG_ENTRIES_DEFAULT;
    if (call->argc > 3) {
        bzs_reply_subcommand_error(call);
    } else if (call->argc == 3 && bzs_arg_is(call->argv[2], "reset")) {
        if (bzs_write_stop_refuses_change(call))
            return;
        bzs_denials_trim(denials, 0);
        bzs_reply_simple(call->reply, "OK");
    } else if (call->argc == 2 || bzs_arg_integer(call, 2, &count)) {
        bzs_denials_reply(denials, count > 0 ? (size_t)count : 0, bzs_call_now_ms(call), call->reply);
    }
}

static void reply_decision(struct bzs_call *call, const struct bzs_user *user,
                           const struct bzs_command *command) {
    struct bzs_decision decision = bzs_check_call(user, command, call->argv + 3, call->argc - 3);
    bool is_command = decision.denied == BZS_DENIED_COMMAND;
    struct bzs_slice object = is_command ? bzs_slice_of(command->name) : call->argv[3 + decision.argument];
    char text[BZS_DENIAL_SIZE];
    snprintf(text, sizeof(text), "User %.128s has no permissions to %s the '%.*s' %s", user->name.data,
             is_command ? "run" : "access", bzs_shown_size(object), object.data,
             bzs_denied_name(decision.denied));
    if (decision.denied == BZS_DENIED_NOTHING)
        bzs_reply_simple(call->reply, "OK");
    else
        bzs_reply_text(call->reply, text);
}

static void run_dryrun(struct bzs_call *call) {
    struct bzs_slice who = call->argv[2], name = call->argv[3];
    struct bzs_user *user = bzs_access_find(&call->server->access, who);
    const struct bzs_command *command = bzs_command_of_call(call->argv + 3, call->argc - 3);
    if (user == NULL)
        bzs_reply_error(call->reply, "ERR User '%.*s' not found", bzs_shown_size(who), who.data);
    else if (command == NULL)
        bzs_reply_error(call->reply, "ERR Command '%.*s' not found", bzs_shown_size(name), name.data);
    else if (!bzs_command_fits_arity(command, call->argc - 3))
        bzs_reply_error(call->reply, "ERR wrong number of arguments for '%s' command", command->name);
    else
        reply_decision(call, user, command);
    bzs_user_release(user);
}

static void run_help(struct bzs_call *call) {
    static const char *const lines[] = {"CAT [<category>]",
                                        "    The categories of commands, or the commands of one.",
                                        "DELUSER <user> [<user> ...]",
                                        "    Removes users and ends their connections.",
                                        "DRYRUN <user> <command> [<arg> ...]",
                                        "    Whether the user may run the command.",
                                        "GENPASS [<bits>]",
                                        "    A random password.",
                                        "GETUSER <user>",
                                        "    Show the permissions of a user.",
                                        "LIST, USERS",
                                        "    All users, with their rules or without.",
                                        "LOAD, SAVE",
                                        "    Reads or writes the aclfile.",
                                        "LOG [<count>|RESET]",
                                        "    List recent denials.",
                                        "SETUSER <user> [<rule> ...]",
                                        "    Creates or changes a user.",
                                        "WHOAMI",
                                        "    The user of this connection.",
                                        NULL};
    bzs_reply_help(call, lines);
}

enum { ABOUT = BZS_NOSCRIPT | BZS_LOADING | BZS_STALE, RULES = ABOUT | BZS_ADMIN };

static const struct bzs_command acl_commands[] = {
    {.name = "acl|cat",
     .handler = run_cat,
     .arity = -2,
     .flags = ABOUT,
     .since = "6.0.0",
     .summary = "Lists the categories of commands, or the commands of one.",
     .arguments = "?categoryname"},
    {.name = "acl|deluser",
     .handler = run_deluser,
     .is_long = awaits_commit,
     .arity = -3,
     .flags = RULES,
     .traits = BZS_ADMINISTERS | BZS_CHANGES_USERS,
     .since = "6.0.0",
     .summary = "Removes users and ends their connections.",
     .arguments = "*username"},
    {.name = "acl|dryrun",
     .handler = run_dryrun,
     .arity = -4,
     .flags = RULES,
     .traits = BZS_PRIVATE | BZS_SHOWS_USERS,
     .since = "7.0.0",
     .summary = "Checks whether a user may run a command.",
     .arguments = "username command ?*arg"},
    {.name = "acl|genpass",
     .handler = run_genpass,
     .arity = -2,
     .flags = ABOUT,
     .since = "6.0.0",
     .summary = "Generates a random password.",
     .arguments = "?bits:integer"},
    {.name = "acl|getuser",
     .handler = run_getuser,
     .is_long = is_getuser_long,
     .arity = 3,
     .flags = RULES,
     .traits = BZS_SHOWS_USERS,
     .since = "6.0.0",
     .summary = "Returns the permissions of a user.",
     .arguments = "username",
     .history = "6.2.0 channel patterns|7.0.0 selectors, and rules as text"},
    {.name = "acl|help",
     .handler = run_help,
     .arity = 2,
     .flags = BZS_LOADING | BZS_STALE,
     .since = "6.0.0",
     .summary = "Explains the subcommands."},
    {.name = "acl|list",
     .handler = run_list,
     .is_long = is_list_long,
     .arity = 2,
     .flags = RULES,
     .traits = BZS_SHOWS_USERS,
     .since = "6.0.0",
     .summary = "Lists the users and their rights."},
    {.name = "acl|load",
     .handler = run_load,
     .is_long = awaits_commit,
     .arity = 2,
     .flags = RULES,
     .traits = BZS_ADMINISTERS | BZS_CHANGES_USERS,
     .since = "6.0.0",
     .summary = "Replaces all users by those of the aclfile."},
    {.name = "acl|log",
     .handler = run_log,
     .arity = -2,
     .flags = RULES,
     .since = "6.0.0",
     .summary = "Lists recently denied commands and logins.",
     .arguments = "?operation(count:integer reset=RESET)"},
    {.name = "acl|save",
     .handler = run_save,
     .is_long = bzs_long_once_loaded,
     .arity = 2,
     .flags = RULES,
     .traits = BZS_FOR_OWNER | BZS_SHOWS_USERS,
     .since = "6.0.0",
     .summary = "Writes all users to the aclfile."},
    {.name = "acl|setuser",
     .handler = run_setuser,
     .is_long = is_setuser_long,
     .arity = -3,
     .flags = RULES,
     .traits = BZS_ADMINISTERS | BZS_CHANGES_USERS | BZS_PRIVATE,
     .since = "6.0.0",
     .summary = "Creates a user, or applies more rules to one.",
     .arguments = "username ?*rule",
     .history = "6.2.0 channel patterns|7.0.0 selectors"},
    {.name = "acl|users",
     .handler = run_users,
     .arity = 2,
     .flags = RULES,
     .traits = BZS_SHOWS_USERS,
     .since = "6.0.0",
     .summary = "Lists the names of the users."},
    {.name = "acl|whoami",
     .handler = run_whoami,
     .arity = 2,
     .flags = ABOUT,
     .since = "6.0.0",
     .summary = "Returns the name of the connection's user."},
    {.name = NULL},
};

const struct bzs_command bzs_commands_acl[] = {
    {.name = "acl",
     .arity = -2,
     .subcommands = acl_commands,
     .family = BZS_FAMILY_SERVER,
     .since = "6.0.0",
     .summary = "Groups the commands about users."},
    {.name = NULL},
};
