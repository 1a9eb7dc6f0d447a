/**
 * @file
 * @brief Answers the rows of an aggregate, at once or piece by piece.
 *
 * Rows are gathered in RESP2, each an array of bulk strings and nulls, as the connection that reads a cursor
 * may speak another protocol than the one that made it. Functions that answer false have written the error.
 */
#ifndef BLITZDB_SERVER_CURSOR_H
#define BLITZDB_SERVER_CURSOR_H

#include "commands/search/query_context.h"
#include "cursors/cursors.h"

/** Takes COUNT and MAXIDLE, and leaves 0 for what is not said. */
bool bzs_cursor_options(struct bzs_query_context *context, struct bzs_cursor *cursor);

/** Answers so many rows, and takes them off. */
void bzs_cursor_reply_rows(struct bzs_reply *reply, struct bzs_cursor *rows, uint64_t count);

/** Answers the first piece, and keeps a copy for FT.CURSOR if there is more. */
void bzs_cursor_open(struct bzs_query_context *context, struct bzs_cursor *rows);

/** Counts the open cursors. The owner is the caller's user on this index. */
struct bzs_cursor_counts bzs_cursor_count(const struct bzs_query_context *context);

#endif
