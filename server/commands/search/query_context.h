/**
 * @file
 * @brief What the commands on an index share: finding it, reading their arguments, putting the question.
 *
 * Functions that answer false or NULL have written the error reply, or have handed the command to a side
 * thread, where its handler begins again: a question is first tried in the loop, with little effort.
 */
#ifndef BLITZDB_SERVER_QUERY_CONTEXT_H
#define BLITZDB_SERVER_QUERY_CONTEXT_H

#include "commands/command.h"
#include "commands/search/arena.h"
#include "commands/search/schema.h"

static inline blitzdb_bytes bzs_bytes_of_slice(struct bzs_slice slice) {
    return (blitzdb_bytes){slice.data, slice.size};
}

/** Most items of a counted list, and bytes of a name. */
enum { BZS_QUERY_LIST_MAX = 1024, BZS_QUERY_NAME_MAX = 1024 };

/** One command on an index. */
struct bzs_query_context {
    struct bzs_call *call;
    const blitzdb_index_info *info;
    size_t at;        /**< the next argument; at first the one behind the name of the index */
    size_t option_at; /**< the word that was accepted last */
    size_t reply_size_max;
    bool is_inline;         /**< it runs in the loop, and could run aside */
    struct bzs_arena arena; /**< given back when the command ends */
    blitzdb_search_options options;
    blitzdb_search *parsed; /**< is set by bzs_asking_parse() */
    blitzdb_query query;    /**< columns, offset, limit, flags and total are the command's to fill in */
};

/** Finds the index that an argument names and, if the user may read all its keys, has `work` answer. */
void bzs_query_run(struct bzs_call *call, size_t name_at, void (*work)(struct bzs_query_context *context));

/** False with several groups. */
bool bzs_query_has_all_keys(struct bzs_call *call);

/** For the status of a call on an index; `error` may be NULL. */
bool bzs_query_succeeded(struct bzs_call *call, blitzdb_status status, const blitzdb_error *error);

/** Takes the next argument if it is one of these words between blanks; answers nothing. */
bool bzs_query_accept(struct bzs_query_context *context, const char *words);

/** Says what is wrong with the arguments of that word. */
bool bzs_query_refuse(struct bzs_query_context *context, const char *why);

/** Refuses the next argument: as one of these words, which the server does not have, or as unknown. */
bool bzs_query_unknown(struct bzs_query_context *context, const char *unsupported_words);

/** Takes so many arguments. */
const struct bzs_slice *bzs_query_read_several(struct bzs_query_context *context, uint64_t count);

/** Takes the argument of LANGUAGE, which has to be the default. */
bool bzs_query_read_language(struct bzs_query_context *context);

/** Takes the next argument. */
bool bzs_query_read_text(struct bzs_query_context *context, struct bzs_slice *text_out);

/** Takes an integer from 0 to `most`. */
bool bzs_query_read_number(struct bzs_query_context *context, uint64_t most, uint64_t *number_out);

/** Takes a count and that many arguments. */
bool bzs_query_read_list(struct bzs_query_context *context, const struct bzs_slice **items_out,
                         size_t *count_out);

/** Takes PARAMS, DIALECT, TIMEOUT, VERBATIM or the like, and refuses anything else: the last `else`. */
bool bzs_query_read_option(struct bzs_query_context *context);

/** Says that the server does not have this. */
bool bzs_query_unsupported(struct bzs_query_context *context, struct bzs_slice what);

/** An array of zeros from the pile. */
void *bzs_query_alloc(struct bzs_query_context *context, size_t count, size_t item_size);

/** A name as the library wants it. */
const char *bzs_query_name(struct bzs_query_context *context, struct bzs_slice name);

/** Reads the query in argument 2, once the options are known, and puts it into the question. */
bool bzs_query_parse(struct bzs_query_context *context);

/** The column that a name without `@` means, once the query is read: its distance, or a field. */
bool bzs_query_column(struct bzs_query_context *context, struct bzs_slice name, blitzdb_column *column_out);

/** Once a question has begun: another index may have taken the name before, or another group some keys. */
bool bzs_query_is_still_allowed(struct bzs_query_context *context);

/** Puts the question. `fn` gathers in a writer of its own. */
bool bzs_query_execute(struct bzs_query_context *context, blitzdb_row_fn fn, void *user);

/** Whether what was gathered may be answered; if not, it is released. */
bool bzs_query_fits(struct bzs_query_context *context, struct bzs_reply *gathered);

/** True if gathering has to end, because bzs_asking_fits() will refuse. */
bool bzs_query_is_full(const struct bzs_query_context *context, const struct bzs_reply *gathered);

/** Writes a column as a bulk string, or as null. `field` is the index's of that name, or NULL. */
void bzs_query_reply_datum(struct bzs_query_context *context, struct bzs_reply *reply,
                           const blitzdb_field *field, const blitzdb_datum *datum);

/** Writes all of an answer but the `count` replies that end it. */
void bzs_query_reply_head(struct bzs_reply *reply, uint64_t total, size_t count);

/** For `is_long` of a command whose argument 2 is a query: even reading the arguments is too much. */
bool bzs_query_is_long(const struct bzs_call *call);

#endif
