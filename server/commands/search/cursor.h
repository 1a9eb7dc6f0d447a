/**
 * @file
 * @brief Sends the rows of an aggregation, all at once or in batches.
 *
 * Rows are stored in RESP2, each as an array of bulk strings, nulls and lists, because the connection that
 * reads a cursor may use a different protocol from the one that created it. A function that returns false has
 * written the error reply.
 */
#ifndef BLITZDB_SERVER_CURSOR_H
#define BLITZDB_SERVER_CURSOR_H

#include "commands/search/query_context.h"
#include "cursors/cursors.h"

/** Parses COUNT and MAXIDLE. An option that is not given stays 0. */
bool bzs_cursor_options(struct bzs_query_context *context, struct bzs_cursor *cursor);

/** Replies with `count` rows, and removes them from `rows`. */
void bzs_cursor_reply_rows(struct bzs_reply *reply, struct bzs_cursor *rows, uint64_t count);

/** Replies with the first batch, and keeps a copy of any remaining rows for FT.CURSOR. */
void bzs_cursor_open(struct bzs_query_context *context, struct bzs_cursor *rows);

/** Counts the open cursors. In the result, `of_owner` counts those of the calling user on this index. */
struct bzs_cursor_counts bzs_cursor_count(const struct bzs_query_context *context);

#endif
