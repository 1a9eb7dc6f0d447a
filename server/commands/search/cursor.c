#include "commands/search/cursor.h"

#include <stdlib.h>

#include "commands/long.h"
#include "session/shared/shared.h"

enum { PIECE_ROWS = 1000 };

/** Takes off the line that begins an array or a bulk string, and returns its number. */
static long take_head(struct bzs_slice *rest) {
    return strtol(bzs_slice_next_line(rest).data + 1, NULL, 10);
}

static void reply_fields(struct bzs_reply *reply, struct bzs_slice *rest) {
    size_t count = (size_t)take_head(rest);
    bzs_reply_map(reply, count / 2);
    for (size_t i = 0; i < count; i++) {
        long size = take_head(rest);
        if (size < 0) {
            bzs_reply_null(reply);
        } else {
            bzs_reply_bulk(reply, rest->data, (size_t)size);
            *rest = bzs_slice_from(*rest, (size_t)size + strlen("\r\n"));
        }
    }
}

void bzs_cursor_reply_rows(struct bzs_reply *reply, struct bzs_cursor *rows, uint64_t count) {
    bzs_asking_reply_head(reply, rows->total, count);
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

static void reply_piece(struct bzs_reply *reply, struct bzs_cursor *cursor) {
    bool is_last = cursor->rows_left <= cursor->batch_rows;
    bzs_reply_array(reply, 2);
    bzs_cursor_reply_rows(reply, cursor, is_last ? cursor->rows_left : cursor->batch_rows);
    bzs_reply_integer(reply, is_last ? 0 : (int64_t)cursor->id);
}

bool bzs_cursor_options(struct bzs_asking *asking, struct bzs_cursor *cursor) {
    if (asking->call->session->in_exec) /* may be taken back and run again, which would lose rows */
        return bzs_asking_lacks(asking, bzs_slice_of("A cursor in a transaction or script"));
    for (;;) {
        uint64_t *number = bzs_asking_accept(asking, "count")     ? &cursor->batch_rows
                           : bzs_asking_accept(asking, "maxidle") ? &cursor->idle_ms
                                                                  : NULL;
        if (number == NULL || !bzs_asking_number(asking, INT64_MAX, number))
            return number == NULL;
    }
}

/** A cursor belongs to one user, and to the index for which that user's rights have just been checked. */
static uint64_t owner_of(const struct bzs_asking *asking) {
    const struct bzs_call *call = asking->call;
    const char *name = asking->info->index->name;
    const uint64_t parts[] = {call->session->user->id, call->session->keyspace,
                              bzs_hash(&call->server->hash_key, name, strlen(name))};
    return bzs_hash(&call->server->hash_key, parts, sizeof parts);
}

struct bzs_cursor_counts bzs_cursor_count(const struct bzs_asking *asking) {
    return bzs_cursors_count(&asking->call->server->cursors, owner_of(asking));
}

static void release(const struct bzs_call *call, struct bzs_cursor *cursor) {
    if (cursor->idle_ms == 0 || cursor->idle_ms > BZS_CURSOR_IDLE_MAX_MS)
        cursor->idle_ms = BZS_CURSOR_IDLE_MAX_MS;
    bzs_cursors_release(&call->server->cursors, cursor, bzs_clock_ms(CLOCK_MONOTONIC));
}

void bzs_cursor_open(struct bzs_asking *asking, struct bzs_cursor *rows) {
    struct bzs_call *call = asking->call;
    rows->owner = owner_of(asking);
    rows->batch_rows = rows->batch_rows > 0 ? rows->batch_rows : PIECE_ROWS;
    if (rows->rows_left <= rows->batch_rows) {
        reply_piece(call->reply, rows);
        return;
    }
    bool is_full;
    struct bzs_cursor *cursor = bzs_cursors_add(&call->server->cursors, rows, &is_full);
    if (cursor != NULL) {
        reply_piece(call->reply, cursor);
        release(call, cursor);
    } else if (is_full) {
        bzs_refuse(call, "ERR Too many cursors, or too large ones; FT.CURSOR DEL makes room");
    } else {
        bzs_reply_status(call, BLITZDB_NO_MEMORY);
    }
}

/** Reads the arguments and acquires the cursor that they name. */
static struct bzs_cursor *acquire(struct bzs_asking *asking, const char *if_absent) {
    struct bzs_call *call = asking->call;
    struct bzs_cursor condition = {0};
    if (!bzs_asking_number(asking, INT64_MAX, &condition.id) || !bzs_cursor_options(asking, &condition))
        return NULL;
    if (asking->at < call->argc) {
        bzs_reply_syntax_error(call);
        return NULL;
    }
    struct bzs_cursor *cursor = bzs_cursors_acquire(&call->server->cursors, condition.id, owner_of(asking));
    if (cursor == NULL) {
        bzs_refuse(call, if_absent);
        return NULL;
    }
    cursor->batch_rows = condition.batch_rows > 0 ? condition.batch_rows : cursor->batch_rows;
    cursor->idle_ms = condition.idle_ms > 0 ? condition.idle_ms : cursor->idle_ms;
    return cursor;
}

static void read_piece(struct bzs_asking *asking) {
    struct bzs_cursor *cursor = acquire(asking, "Cursor not found");
    if (cursor == NULL)
        return;
    reply_piece(asking->call->reply, cursor);
    release(asking->call, cursor);
}

static void forget(struct bzs_asking *asking) {
    struct bzs_cursor *cursor = acquire(asking, "Cursor does not exist");
    if (cursor == NULL)
        return;
    cursor->rows_left = 0;
    release(asking->call, cursor);
    bzs_reply_simple(asking->call->reply, "OK");
}

static void run_read(struct bzs_call *call) {
    bzs_asking_run(call, 2, read_piece);
}

static void run_del(struct bzs_call *call) {
    bzs_asking_run(call, 2, forget);
}

static void run_help(struct bzs_call *call) {
    static const char *const lines[] = {"READ <index> <cursor> [COUNT <rows>] [MAXIDLE <milliseconds>]",
                                        "Returns the next rows, and the cursor; it is 0 behind the last.",
                                        "DEL <index> <cursor>", "Forgets the rest.", NULL};
    bzs_reply_help(call, lines);
}

static const struct bzs_command cursor_commands[] = {
    {.name = "ft.cursor|del",
     .handler = run_del,
     .arity = 4,
     .flags = BZS_READONLY,
     .since = "1.1.0",
     .summary = "Forgets what is left of an aggregate.",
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
     .summary = "Returns the next rows of an aggregate.",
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
