/**
 * @file
 * @brief Parses doubles as Redis does where it calls strtod(): hexadecimal numbers and infinities are
 * accepted.
 *
 * Neither function accepts NaN or depends on the locale.
 */
#ifndef BZD_REAL_H
#define BZD_REAL_H

#include "base/bytes.h"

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
