#include "commands/search/cursor.h"

#include <stdlib.h>

#include "commands/long.h"
#include "session/shared/shared.h"

enum { BATCH_ROWS = 1000 };

/** Consumes the header line of an array or a bulk string, and returns its number. */
static long take_head(struct bzs_slice *rest) {
    return strtol(bzs_slice_next_line(rest).data + 1, NULL, 10);
}

/** Consumes and writes a bulk string, a null, or an array of those. */
static void reply_value(struct bzs_reply *reply, struct bzs_slice *rest) {
    const bool is_array = rest->data[0] == '*';
    const long size = take_head(rest);
    if (size < 0) {
        bzs_reply_null(reply);
    } else if (is_array) {
        bzs_reply_array(reply, (size_t)size);
        for (long i = 0; i < size; i++)
            reply_value(reply, rest);
    } else {
        bzs_reply_bulk(reply, rest->data, (size_t)size);
        *rest = bzs_slice_from(*rest, (size_t)size + strlen("\r\n"));
    }
}

static void reply_fields(struct bzs_reply *reply, struct bzs_slice *rest) {
    size_t count = (size_t)take_head(rest);
    bzs_reply_map(reply, count / 2);
    for (size_t i = 0; i < count; i++)
        reply_value(reply, rest);
}

void bzs_cursor_reply_rows(struct bzs_reply *reply, struct bzs_cursor *rows, uint64_t count) {
    bzs_query_reply_head(reply, rows->total, count);
    for (uint64_t i = 0; i < count; i++) {
        if (reply->protocol == 3) {
            bzs_reply_map(reply, 2);
            bzs_reply_text(reply, "values");
            bzs_reply_array(reply, 0);
            bzs_reply_text(reply, "extra_attributes");
        }
        reply_fields(reply, &rows->rest);
    }
    rows->rows_left -= count;
}

/**
 * Replies with the next batch and the cursor id. As in Redis, a full batch never comes with the id 0, because
 * some clients ignore the rows that come with that id. A full last batch gets ::BZS_CURSOR_EMPTY instead.
 */
static void reply_batch(struct bzs_reply *reply, struct bzs_cursor *cursor) {
    const bool is_last = cursor->rows_left <= cursor->batch_rows;
    const uint64_t last_id = cursor->rows_left == cursor->batch_rows ? BZS_CURSOR_EMPTY : 0;
    bzs_reply_array(reply, 2);
    bzs_cursor_reply_rows(reply, cursor, is_last ? cursor->rows_left : cursor->batch_rows);
    bzs_reply_integer(reply, (int64_t)(is_last ? last_id : cursor->id));
}

bool bzs_cursor_options(struct bzs_query_context *context, struct bzs_cursor *cursor) {
    /* Cursors are refused here, because a rollback and retry would lose rows. */
    if (context->call->session->in_exec)
        return bzs_query_unsupported(context, bzs_slice_of("A cursor in a transaction or script"));
    for (;;) {
        uint64_t *number = bzs_query_accept(context, "count")     ? &cursor->batch_rows
                           : bzs_query_accept(context, "maxidle") ? &cursor->idle_ms
                                                                  : NULL;
        if (number == NULL || !bzs_query_read_number(context, INT64_MAX, number))
            return number == NULL;
    }
}

static uint64_t hash_owner(const struct bzs_call *call, uint64_t user, const char *name) {
    const uint64_t parts[] = {user, call->session->keyspace,
                              bzs_hash(&call->server->hash_key, name, strlen(name))};
    return bzs_hash(&call->server->hash_key, parts, sizeof parts);
}

/**
 * Returns the owner id for a cursor. A cursor belongs to one user, and to the index for which that user's
 * rights have just been checked.
 */
static uint64_t owner_of(const struct bzs_query_context *context) {
    return hash_owner(context->call, context->call->session->user->id, context->info->index->name);
}

/**
 * Returns a second owner id, which finds a cursor after the alias that it was opened with has moved to
 * another index. The user's rights to the former index are not checked again in that case. The id therefore
 * includes the user's version, so that any change of the ACL user invalidates it.
 */
static uint64_t alias_owner_of(const struct bzs_query_context *context) {
    const uint64_t version = context->call->session->user->version;
    return hash_owner(context->call, ~version, context->query.index); /* No user has the id ~version. */
}

struct bzs_cursor_counts bzs_cursor_count(const struct bzs_query_context *context) {
    return bzs_cursors_count(&context->call->server->cursors, owner_of(context));
}

static void release(const struct bzs_call *call, struct bzs_cursor *cursor) {
    if (cursor->id == BZS_CURSOR_EMPTY)
        return;
    if (cursor->idle_ms == 0 || cursor->idle_ms > BZS_CURSOR_IDLE_MAX_MS)
        cursor->idle_ms = BZS_CURSOR_IDLE_MAX_MS;
    bzs_cursors_release(&call->server->cursors, cursor, bzs_clock_ms(CLOCK_MONOTONIC));
}

void bzs_cursor_open(struct bzs_query_context *context, struct bzs_cursor *rows) {
    struct bzs_call *call = context->call;
    rows->owner = owner_of(context);
    rows->alias_owner = alias_owner_of(context);
    rows->batch_rows = rows->batch_rows > 0 ? rows->batch_rows : BATCH_ROWS;
    if (rows->rows_left <= rows->batch_rows) {
        reply_batch(call->reply, rows);
        return;
    }
    bool is_full;
    struct bzs_cursor *cursor = bzs_cursors_add(&call->server->cursors, rows, &is_full);
    if (cursor != NULL) {
        reply_batch(call->reply, cursor);
        release(call, cursor);
    } else if (is_full) {
        bzs_refuse(call, "ERR Too many cursors, or too large ones; delete some with FT.CURSOR DEL");
    } else {
        bzs_reply_status(call, BLITZDB_NO_MEMORY);
    }
}

/**
 * Parses the arguments and acquires the cursor that they name. For ::BZS_CURSOR_EMPTY, it fills in `empty`
 * and returns `empty`. Returns NULL after an error reply, which is `if_absent` for an unknown cursor.
 */
static struct bzs_cursor *acquire(struct bzs_query_context *context, const char *if_absent,
                                  struct bzs_cursor *empty) {
    struct bzs_call *call = context->call;
    struct bzs_cursor condition = {0};
    if (!bzs_query_read_number(context, INT64_MAX, &condition.id) || !bzs_cursor_options(context, &condition))
        return NULL;
    if (context->at < call->argc) {
        bzs_reply_syntax_error(call);
        return NULL;
    }
    if (condition.id == BZS_CURSOR_EMPTY) {
        *empty = (struct bzs_cursor){.id = BZS_CURSOR_EMPTY, .batch_rows = 1};
        return empty;
    }
    struct bzs_cursor *cursor = bzs_cursors_acquire(&call->server->cursors, condition.id, owner_of(context));
    if (cursor == NULL)
        cursor = bzs_cursors_acquire(&call->server->cursors, condition.id, alias_owner_of(context));
    if (cursor == NULL) {
        bzs_refuse(call, if_absent);
        return NULL;
    }
    cursor->batch_rows = condition.batch_rows > 0 ? condition.batch_rows : cursor->batch_rows;
    cursor->idle_ms = condition.idle_ms > 0 ? condition.idle_ms : cursor->idle_ms;
    return cursor;
}

static void read_batch(struct bzs_query_context *context) {
    struct bzs_cursor empty, *cursor = acquire(context, "Cursor not found", &empty);
    if (cursor == NULL)
        return;
    reply_batch(context->call->reply, cursor);
    release(context->call, cursor);
}

static void delete_cursor(struct bzs_query_context *context) {
    struct bzs_cursor empty, *cursor = acquire(context, "Cursor does not exist", &empty);
    if (cursor == NULL)
        return;
    cursor->rows_left = 0;
    release(context->call, cursor);
    bzs_reply_simple(context->call->reply, "OK");
}

static void run_read(struct bzs_call *call) {
    bzs_query_run(call, 2, read_batch);
}

static void run_del(struct bzs_call *call) {
    bzs_query_run(call, 2, delete_cursor);
}

static void run_help(struct bzs_call *call) {
    static const char *const lines[] = {"READ <index> <cursor> [COUNT <rows>] [MAXIDLE <milliseconds>]",
                                        "Returns the next rows and the cursor, which is 0 at the end.",
                                        "DEL <index> <cursor>", "Deletes the cursor and its remaining rows.",
                                        NULL};
    bzs_reply_help(call, lines);
}

static const struct bzs_command cursor_commands[] = {
    {.name = "ft.cursor|del",
     .handler = run_del,
     .arity = 4,
     .flags = BZS_READONLY,
     .since = "1.1.0",
     .summary = "Deletes the cursor of an aggregation.",
     .arguments = "index cursor:integer"},
    {.name = "ft.cursor|help",
     .handler = run_help,
     .arity = 2,
     .flags = BZS_LOADING | BZS_STALE,
     .since = "1.1.0",
     .summary = "Explains the subcommands."},
    {.name = "ft.cursor|read",
     .handler = run_read,
     .is_long = bzs_long_once_loaded,
     .arity = -4,
     .flags = BZS_READONLY,
     .since = "1.1.0",
     .summary = "Returns the next rows of an aggregation.",
     .complexity = "O(N) for N rows returned",
     .arguments = "index cursor:integer ?rows:integer=COUNT ?milliseconds:integer=MAXIDLE"},
    {.name = NULL},
};

const struct bzs_command bzs_commands_cursor[] = {
    {.name = "ft.cursor",
     .arity = -2,
     .subcommands = cursor_commands,
     .family = BZS_FAMILY_SEARCH,
     .since = "1.1.0",
     .summary = "Groups the commands about cursors of aggregates."},
    {.name = NULL},
};
