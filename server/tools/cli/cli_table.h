/**
 * @file
 * @brief Tables for people, and the answers of an index as such.
 */
#ifndef BLITZDB_CLI_TABLE_H
#define BLITZDB_CLI_TABLE_H

#include <stdio.h>

#include "base/slice.h"
#include "bzt_reply.h"

/**
 * Writes bytes in so many columns of a terminal at most, and returns how many they take. What the locale
 * cannot print becomes \xNN. Without `out` it only measures.
 */
int cli_table_cell(FILE *out, struct bzs_slice text, int width_max);

/** The text of a reply; empty if it has none, or is NULL. */
struct bzs_slice cli_table_text(const struct bzt_reply *reply);

/** Writes what FT.SEARCH, FT.AGGREGATE or FT.CURSOR READ answer in RESP3; false: it is no plain table. */
bool cli_table_answer(FILE *out, const struct bzt_reply *reply);

#endif
