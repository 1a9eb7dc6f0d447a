/**
 * @file
 * @brief Converts between numbers and their JSON text, exactly and whatever the locale is.
 */
#ifndef BZD_JSON_NUMBER_TEXT_H
#define BZD_JSON_NUMBER_TEXT_H

#include "json/node.h"

enum { BZD_JSON_NUMBER_TEXT_MAX = 32 };

/**
 * Reads the number at the start of a text into the kind and the value of a node. Returns the number of bytes
 * consumed, or 0 if the number is malformed or too large. `is_lenient` means ::BLITZDB_JSON_ANY_NUMBERS.
 */
size_t bzd_json_number_text_decode(struct bzd_slice text, bool is_lenient, struct bzd_json_node *number_out);

/**
 * Writes the shortest text that reads back as the same number of the same kind, and returns its size. Like
 * Redis, it uses an exponent below 1e-5 and from 1e16 on.
 */
size_t bzd_json_number_text_encode(const struct bzd_json_node *number, char text[BZD_JSON_NUMBER_TEXT_MAX]);

#endif
