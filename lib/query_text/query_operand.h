/**
 * @file
 * @brief What a query compares a field with, other than words: tags, numbers, circles and vectors.
 */
#ifndef BZD_QUERY_OPERAND_H
#define BZD_QUERY_OPERAND_H

#include "query_text/query_reader.h"

/** Reads `a | b*}`. */
void bzd_operand_tags(struct bzd_reader *reader, const blitzdb_field *field);

/** Reads what follows `[`, as the kind of the field has it. */
void bzd_operand_bracket(struct bzd_reader *reader, const blitzdb_field *field);

/** Reads `>= 5` and the like. */
void bzd_operand_comparison(struct bzd_reader *reader, const blitzdb_field *field);

/** Pushes a condition that stands outside of the text. */
void bzd_operand_condition(struct bzd_reader *reader, const blitzdb_search_condition *condition);

/** Reads `KNN 10 @field $vector]` and what belongs to it, into the query. */
void bzd_operand_nearest(struct bzd_reader *reader);

/** Reads `=>{$name: value; ...}` if it comes; returns the name given to a distance, or nothing. */
struct bzd_token bzd_operand_attributes(struct bzd_reader *reader);

#endif
