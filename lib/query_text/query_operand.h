/**
 * @file
 * @brief What a query compares a field with, other than words: tags, numbers, circles and vectors.
 */
#ifndef BLITZDB_SERVER_OPERAND_H
#define BLITZDB_SERVER_OPERAND_H

#include "query_text/query_reader.h"

/** Reads `a | b*}`. */
void bzs_operand_tags(struct bzs_reader *reader, const blitzdb_field *field);

/** Reads what follows `[`, as the kind of the field has it. */
void bzs_operand_bracket(struct bzs_reader *reader, const blitzdb_field *field);

/** Reads `>= 5` and the like. */
void bzs_operand_comparison(struct bzs_reader *reader, const blitzdb_field *field);

/** Pushes a condition that stands outside of the text. */
void bzs_operand_restriction(struct bzs_reader *reader, const struct bzs_query_restriction *restriction);

/** Reads `KNN 10 @field $vector]` and what belongs to it, into the query. */
void bzs_operand_nearest(struct bzs_reader *reader);

/** Reads `=>{$name: value; ...}` if it comes; returns the name given to a distance, or nothing. */
struct bzs_slice bzs_operand_attributes(struct bzs_reader *reader);

#endif
