/**
 * @file
 * @brief Parses the operands of fields other than text: tags, numbers, circles and vectors.
 */
#ifndef BZD_QUERY_OPERAND_H
#define BZD_QUERY_OPERAND_H

#include "query_text/query_reader.h"

/** Reads the tags that follow `{`, such as `a | b*}`. */
void bzd_operand_tags(struct bzd_reader *reader, const blitzdb_field *field);

/** Reads what follows `[`, in the form that the kind of the field requires. */
void bzd_operand_bracket(struct bzd_reader *reader, const blitzdb_field *field);

/** Reads a comparison such as `>= 5`. */
void bzd_operand_comparison(struct bzd_reader *reader, const blitzdb_field *field);

/** Pushes the filter of a condition that was given in the options. */
void bzd_operand_condition(struct bzd_reader *reader, const blitzdb_search_condition *condition);

/** Reads `KNN 10 @field $vector]` and its attributes, and stores them in the result. */
void bzd_operand_nearest(struct bzd_reader *reader);

/**
 * Reads `=>{$name: value; ...}` if it follows, and applies its weight to the filters from `first` on. Returns
 * the name that the attributes give to a distance, or an empty token.
 */
struct bzd_token bzd_operand_attributes(struct bzd_reader *reader, size_t first);

#endif
