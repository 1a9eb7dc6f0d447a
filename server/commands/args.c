#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "commands/command.h"
#include "session/shared/shared.h"
#include "sharding/router.h"

bool bzs_arg_integer(struct bzs_call *call, size_t index, int64_t *number_out) {
    bool parsed = bzs_parse_integer(call->argv[index], number_out);
    if (!parsed)
        bzs_reply_error(call->reply, "ERR value is not an integer or out of range");
    return parsed;
}

bool bzs_arg_negatable(struct bzs_call *call, size_t index, int64_t *number_out) {
    if (!bzs_arg_integer(call, index, number_out))
        return false;
    if (*number_out == INT64_MIN)
        bzs_reply_error(call->reply, "ERR value is out of range, value must between %" PRId64 " and %" PRId64,
                        -INT64_MAX, INT64_MAX);
    return *number_out != INT64_MIN;
}

bool bzs_arg_at_least(struct bzs_call *call, size_t index, int64_t least, const char *error,
                      int64_t *number_out) {
    return (bzs_parse_integer(call->argv[index], number_out) && *number_out >= least) ||
           bzs_refuse(call, error);
}

bool bzs_call_has_keyspaces(struct bzs_call *call, const char *name) {
    if (!bzs_router_is_sharded(call->server->cluster))
        return true;
    bzs_reply_error(call->reply, "ERR %s is not allowed in cluster mode", name);
    return false;
}

bool bzs_arg_keyspace(struct bzs_call *call, size_t index, unsigned *keyspace_out) {
    int64_t number = 0;
    if (!bzs_arg_integer(call, index, &number))
        return false;
    if (number < INT_MIN || number > INT_MAX) {
        bzs_reply_error(call->reply, "ERR value is out of range, value must between %d and %d", INT_MIN,
                        INT_MAX);
        return false;
    }
    if (number < 0 || number >= call->server->config->databases) {
        bzs_reply_error(call->reply, "ERR DB index is out of range");
        return false;
    }
    *keyspace_out = (unsigned)number;
    return true;
}

void bzs_reply_syntax_error(struct bzs_call *call) {
    bzs_reply_error(call->reply, "ERR syntax error");
}

void bzs_reply_arity_error(struct bzs_call *call) {
    bzs_reply_error(call->reply, "ERR wrong number of arguments for '%s' command", call->command->name);
}

void bzs_reply_subcommand_error(struct bzs_call *call) {
    char name[BZS_NAME_SHOWN_SIZE];
    struct bzs_slice word = call->argv[1];
    bzs_command_upper_name(call->command, name);
    bzs_reply_error(call->reply,
                    "ERR unknown subcommand or wrong number of arguments for '%.*s'. Try %s HELP.",
                    bzs_shown_size(word), word.data, name);
}

void bzs_reply_help(struct bzs_call *call, const char *const lines[]) {
    char name[BZS_NAME_SHOWN_SIZE];
    char usage[BZS_NAME_SHOWN_SIZE + 64];
    size_t count = 0;
    while (lines[count] != NULL)
        count++;
    bzs_reply_array(call->reply, count + 3);
    bzs_command_upper_name(call->command, name);
    snprintf(usage, sizeof(usage), "%s <subcommand> [<arg> [value] [opt] ...]. Subcommands are:", name);
    bzs_reply_simple(call->reply, usage);
    for (size_t i = 0; i < count; i++)
        bzs_reply_simple(call->reply, lines[i]);
    bzs_reply_simple(call->reply, "HELP");
    bzs_reply_simple(call->reply, "    Print this help.");
}

bool bzs_glob_matches(struct bzs_slice pattern, struct bzs_slice text) {
    return blitzdb_glob_match(pattern.data, pattern.size, text.data, text.size, BLITZDB_GLOB_IGNORE_CASE) ==
           BLITZDB_OK;
}
