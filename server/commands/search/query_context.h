/**
 * @file
 * @brief The context that the FT commands share. It finds the index, parses arguments and executes the query.
 *
 * A query is first tried inline in the event loop, with a small budget. A function that returns false or NULL
 * has either written the error reply or offloaded the command to the job pool, where its handler starts
 * again.
 */
#ifndef BLITZDB_SERVER_QUERY_CONTEXT_H
#define BLITZDB_SERVER_QUERY_CONTEXT_H

#include <blitzdb/aggregate.h>

#include "base/arena.h"
#include "commands/command.h"
#include "commands/search/schema.h"

static inline blitzdb_bytes bzs_bytes_of_slice(struct bzs_slice slice) {
    return (blitzdb_bytes){slice.data, slice.size};
}

/**
 * The maximum number of items in a list of the form `count item...`, and the maximum size of a name in bytes.
 */
enum { BZS_QUERY_LIST_MAX = 1024, BZS_QUERY_NAME_MAX = 1024 };

/** The state of one command on an index. */
struct bzs_query_context {
    struct bzs_call *call;
    const blitzdb_index_info *info;
    size_t at;        /**< the next argument; initially the one after the name of the index */
    size_t option_at; /**< the index of the option keyword that was consumed last, for error messages */
    size_t reply_size_max;
    bool is_inline;         /**< the command runs in the event loop and can still be offloaded */
    bool has_dialect;       /**< the command has a DIALECT option */
    bool must_restart;      /**< another index has taken the name, so the command must start again */
    struct bzs_arena arena; /**< freed when the command ends */
    blitzdb_search_options options;
    blitzdb_search *parsed; /**< set by bzs_query_parse() */
    blitzdb_query query;    /**< the command fills in columns, offset, limit and total, and adds flags */
    const blitzdb_pipeline *pipeline; /**< the steps that follow the query, or NULL */
};

/**
 * Finds the index that argument `name_at` names. If the user may read all keys of that index, it calls
 * `work`, which must write the reply. Otherwise it writes an error reply.
 */
void bzs_query_run(struct bzs_call *call, size_t name_at, void (*work)(struct bzs_query_context *context));

/**
 * Calls `step` with all locks held, so that no other client can change an index or an alias meanwhile. `step`
 * must write the reply, unless it returns a failure.
 */
void bzs_query_run_alone(struct bzs_call *call,
                         blitzdb_status (*step)(struct bzs_call *call, const void *user), const void *user);

/** Returns false after an error reply if the client may not create or change this index. */
bool bzs_query_may_declare(struct bzs_call *call, const blitzdb_index *index);

/** Works like bzs_query_may_declare() for the index that has this name or alias. Returns true if there is
 * none. */
bool bzs_query_may_change(struct bzs_call *call, const char *name);

/**
 * Returns true if this server holds all keys. If the cluster has several shards, it returns false after an
 * error reply.
 */
bool bzs_query_has_all_keys(struct bzs_call *call);

/**
 * Returns true if all keyspaces are empty. A new index is then built at once instead of in the background,
 * because clients expect FT.INFO to count their next writes immediately.
 */
bool bzs_query_is_all_empty(blitzdb *db);

/**
 * Returns true if the status of a call on an index is ::BLITZDB_OK, and otherwise writes the error reply.
 * `error` may be NULL.
 */
bool bzs_query_succeeded(struct bzs_call *call, blitzdb_status status, const blitzdb_error *error);

/**
 * Consumes the next argument and returns true if it is one of the space-separated `words`. It never writes a
 * reply.
 */
bool bzs_query_accept(struct bzs_query_context *context, const char *words);

/** Replies that the arguments of the last accepted option are invalid, and why. */
bool bzs_query_refuse(struct bzs_query_context *context, const char *why);

/** Refuses the next argument: as unsupported if it is one of these words, and otherwise as unknown. */
bool bzs_query_unknown(struct bzs_query_context *context, const char *unsupported_words);

/** Consumes `count` arguments and returns a pointer to the first of them. */
const struct bzs_slice *bzs_query_read_several(struct bzs_query_context *context, uint64_t count);

/** Consumes the next argument. */
bool bzs_query_read_text(struct bzs_query_context *context, struct bzs_slice *text_out);

/** Consumes an integer from 0 to `most`. */
bool bzs_query_read_number(struct bzs_query_context *context, uint64_t most, uint64_t *number_out);

/** Consumes a count and that many arguments. */
bool bzs_query_read_list(struct bzs_query_context *context, const struct bzs_slice **items_out,
                         size_t *count_out);

/**
 * Consumes a common option such as PARAMS, DIALECT, TIMEOUT, SCORER or VERBATIM. It refuses anything else, so
 * call it last.
 */
bool bzs_query_read_option(struct bzs_query_context *context);

/** Replies that this server does not support `what`. */
bool bzs_query_unsupported(struct bzs_query_context *context, struct bzs_slice what);

/** Allocates a zeroed array from the arena. */
void *bzs_query_alloc(struct bzs_query_context *context, size_t count, size_t item_size);

/**
 * Returns a zero-terminated copy of an index or field name. It replies with an error and returns NULL if the
 * name is too long or contains a zero byte, or if memory runs out.
 */
const char *bzs_query_name(struct bzs_query_context *context, struct bzs_slice name);

/** Parses the query text in argument 2 into `parsed` and `query`. The options must have been read. */
bool bzs_query_parse(struct bzs_query_context *context);

/**
 * Returns the field of the index that has this name. Failing that, it returns the field whose source, a hash
 * field or a JSON path, has this name, or else NULL. It never writes a reply.
 */
const blitzdb_field *bzs_query_field(const struct bzs_query_context *context, struct bzs_slice name);

/**
 * Resolves a name, given without its `@`, to the KNN distance or to a field. The query must have been parsed.
 */
bool bzs_query_column(struct bzs_query_context *context, struct bzs_slice name, blitzdb_column *column_out);

/**
 * Executes the query. `fn` must collect the rows in a separate buffer. If this returns false, the caller must
 * not reply, because the command has failed, has been offloaded or will restart.
 */
bool bzs_query_execute(struct bzs_query_context *context, blitzdb_row_fn fn, void *user);

/**
 * Returns true if the collected rows are within the size limits. Otherwise it frees the rows, and writes an
 * error reply or offloads the command.
 */
bool bzs_query_fits(struct bzs_query_context *context, struct bzs_reply *gathered);

/** Returns true if collecting should stop, because bzs_query_fits() will refuse the rows. */
bool bzs_query_is_full(const struct bzs_query_context *context, const struct bzs_reply *gathered);

/** Writes a column as a bulk string or as null. `field` is the index's field of that name, or NULL. */
void bzs_query_reply_datum(struct bzs_query_context *context, struct bzs_reply *reply,
                           const blitzdb_field *field, const blitzdb_datum *datum);

/**
 * Writes the start of a query's reply, which includes the `total` number of results. The caller then writes
 * `count` items.
 */
void bzs_query_reply_head(struct bzs_reply *reply, uint64_t total, size_t count);

/**
 * The `is_long` callback of a command with a query in argument 2. Returns true if even parsing is too slow
 * for the event loop.
 */
bool bzs_query_is_long(const struct bzs_call *call);

#endif
