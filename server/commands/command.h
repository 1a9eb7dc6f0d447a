/**
 * @file
 * @brief The helpers that all command handlers share.
 *
 * A handler parses its arguments, calls the public API of BlitzDB and writes one reply. The library checks
 * whether there is memory and whether the log can be written, and bzs_reply_status() translates its status
 * into the error text of Redis. Handlers are short. Each is next to its declaration (see
 * catalog/declaration.h), in the folder of its family. data.h has the helpers for commands on data, and
 * session/dispatch/run.h explains how a command reaches its handler.
 */
#ifndef BLITZDB_SERVER_COMMAND_H
#define BLITZDB_SERVER_COMMAND_H

#include "base/decimal.h"
#include "catalog/lookup.h"
#include "session/call.h"
#include "session/status.h"

/* Helpers shared by the handlers (args.c). A helper that returns false has written the error reply. */

/** True if the argument is this word, case-insensitively. */
static inline bool bzs_arg_is(struct bzs_slice argument, const char *word) {
    return bzs_slice_is(argument, word);
}
/** As bzs_parse_integer(), with `-ERR value is not an integer or out of range` on failure. */
bool bzs_arg_integer(struct bzs_call *call, size_t index, int64_t *number_out);
/** Parses an integer that may be negated, so INT64_MIN is refused. */
bool bzs_arg_negatable(struct bzs_call *call, size_t index, int64_t *number_out);
/** Parses an integer of at least `least`, and replies with `error` to anything else. */
bool bzs_arg_at_least(struct bzs_call *call, size_t index, int64_t least, const char *error,
                      int64_t *number_out);
/** The error for an invalid count in a pop. */
#define BZS_NOT_POSITIVE "ERR value is out of range, must be positive"
/** Writes this error reply and returns false. */
static inline bool bzs_refuse(struct bzs_call *call, const char *error) {
    bzs_reply_error(call->reply, "%s", error);
    return false;
}
/** Reads the number of a keyspace; false: the error reply, `-ERR DB index is out of range` or so, is written.
 */
bool bzs_arg_keyspace(struct bzs_call *call, size_t index, unsigned *keyspace_out);
/** Refuses a command on other keyspaces if the cluster is sharded, because it then has only one keyspace. */
bool bzs_call_has_keyspaces(struct bzs_call *call, const char *name);
/** `-ERR wrong number of arguments for '...' command`, for what the arity in the table cannot say. */
void bzs_reply_arity_error(struct bzs_call *call);
/** `-ERR unknown subcommand or wrong number of arguments for '...'. Try ... HELP.`, said by subcommands. */
void bzs_reply_subcommand_error(struct bzs_call *call);
/** Answer to a HELP subcommand: pairs of usage and explanation, ending with NULL. */
void bzs_reply_help(struct bzs_call *call, const char *const lines[]);
/** `-ERR syntax error`. */
void bzs_reply_syntax_error(struct bzs_call *call);
/** What a client with a bad name is told. */
#define BZS_BAD_NAME "ERR Client names cannot contain spaces, newlines or special characters."
/** True if CLIENT LIST may show this as a name. */
bool bzs_name_is_valid(struct bzs_slice name);
/** Sets the name that CLIENT LIST shows; false: the error reply has been written. */
bool bzs_arg_set_name(struct bzs_call *call, struct bzs_slice name);
/** True if the text matches a glob as in Redis (`*`, `?`, `[a-z]`, `[^x]`, `\\`), case-insensitively. */
bool bzs_glob_matches(struct bzs_slice pattern, struct bzs_slice text);
#endif
