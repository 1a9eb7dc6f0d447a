/**
 * @file
 * @brief Prints readable tables, in particular of the replies to index queries.
 */
#ifndef BLITZDB_CLI_TABLE_H
#define BLITZDB_CLI_TABLE_H

#include <stdio.h>

#include "base/slice.h"
#include "bzt_reply.h"

/**
 * Writes bytes in at most `width_max` terminal columns, and returns the number of columns used. A byte that
 * the locale cannot print becomes \xNN. If `out` is NULL, nothing is written.
 */
int cli_table_cell(FILE *out, struct bzs_slice text, int width_max);

/** Returns the text of a reply. The result is empty if the reply has no text or is NULL. */
struct bzs_slice cli_table_text(const struct bzt_reply *reply);

/**
 * Prints the RESP3 reply of FT.SEARCH, FT.AGGREGATE or FT.CURSOR READ. Returns false, and prints nothing, if
 * the reply cannot be shown as a table.
 */
bool cli_table_answer(FILE *out, const struct bzt_reply *reply);

#endif
