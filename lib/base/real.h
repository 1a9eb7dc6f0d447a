/**
 * @file
 * @brief Parses doubles as Redis does where it calls strtod(): hexadecimal numbers and infinities are
 * accepted.
 *
 * No function depends on the locale. A score or a weight cannot be NaN.
 */
#ifndef BZD_REAL_H
#define BZD_REAL_H

#include "base/bytes.h"

enum { BZD_REAL_TEXT_MAX = 5 * 1024 - 1 }; /**< Redis's limit on the text of a floating point number */

/**
 * Calls strtod() on at most ::BZD_REAL_TEXT_MAX bytes of a text, and returns how many bytes it used. `errno`
 * is then ERANGE if the number is out of range.
 */
size_t bzd_parse_leading_real(struct bzd_slice text, double *number_out);

/**
 * Parses the score of a sorted set. The whole text must be the number, which must not overflow or underflow
 * to 0.
 */
bool bzd_parse_score(struct bzd_slice text, double *number_out);

/**
 * Parses a weight for sorting. Leading white space is skipped, a zero byte ends the text, and an empty text
 * is 0.
 */
bool bzd_parse_weight(struct bzd_slice text, double *number_out);

#endif
