/**
 * @file
 * @brief What handlers of commands share.
 *
 * A handler decodes its arguments, calls the public API of BlitzDB and writes one reply. Whether there is
 * memory, and whether the log can be written, the library checks: bzs_reply_status() puts its answer into the
 * words of Redis. Handlers are a few lines; they stand beside their declarations (see catalog/declaration.h),
 * by family, in the folders next to this file, and what those about data share in data.h. How a command gets
 * to its handler stands in session/dispatch/run.h.
 */
#ifndef BLITZDB_SERVER_COMMAND_H
#define BLITZDB_SERVER_COMMAND_H

#include "base/decimal.h"
#include "catalog/lookup.h"
#include "session/call.h"
#include "session/status.h"

/* Helpers shared by the handlers (args.c). Those that answer false have written the error reply. */

/** True if the argument is this word, case-insensitively. */
static inline bool bzs_arg_is(struct bzs_slice argument, const char *word) {
    return bzs_slice_is(argument, word);
}
/** As bzs_parse_integer(), with `-ERR value is not an integer or out of range` on failure. */
bool bzs_arg_integer(struct bzs_call *call, size_t index, int64_t *number_out);
/** The same for one that may be negated: the least of all is refused. */
bool bzs_arg_negatable(struct bzs_call *call, size_t index, int64_t *number_out);
/** Reads an integer that is `least` or more; anything else is answered by `error`. */
bool bzs_arg_at_least(struct bzs_call *call, size_t index, int64_t least, const char *error,
                      int64_t *number_out);
/** What a bad count of a pop is told. */
#define BZS_NOT_POSITIVE "ERR value is out of range, must be positive"
/** Writes this error reply and answers false. */
static inline bool bzs_refuse(struct bzs_call *call, const char *error) {
    bzs_reply_error(call->reply, "%s", error);
    return false;
}
/** Reads the number of a keyspace; false: the error reply, `-ERR DB index is out of range` or so, is written.
 */
bool bzs_arg_keyspace(struct bzs_call *call, size_t index, unsigned *keyspace_out);
/** For a command about other keyspaces, which several groups do not have. */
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
