/**
 * @file
 * @brief Doubles between text and machine, in the forms that Redis 7.2 reads and writes.
 */
#ifndef BLITZDB_SERVER_FLOATING_H
#define BLITZDB_SERVER_FLOATING_H

#include <stdbool.h>
#include <stddef.h>

#include "base/slice.h"

/** Room for every double as text; nothing is zero-terminated. */
#define BZS_DOUBLE_SIZE 32

/** What strtod() reads to its end, `inf` included; but no NaN, no blanks, nothing that a double cannot hold.
 */
bool bzs_parse_double(struct bzs_slice text, double *number_out);

/**
 * The same for the end of a range, where Redis is lenient: blanks may lead, a zero byte ends the text, no
 * text is 0, and what a double cannot hold is an infinity or 0.
 */
bool bzs_parse_double_leniently(struct bzs_slice text, double *number_out);

/**
 * Writes a text that reads back as the same number, and returns its size: `3`, `0.1`, `1.2e-6`, `-inf`.
 *
 * Source: Grisu2 of F. Loitsch, "Printing Floating-Point Numbers Quickly and Accurately with Integers"
 * (2010). For about one number in a thousand there is a shorter text; Redis answers with the longer one too.
 */
size_t bzs_format_double(double number, char buffer_out[BZS_DOUBLE_SIZE]);

/** The length of m, km, ft or mi; 0 for anything else. */
double bzs_metres_of_unit(struct bzs_slice name);

#endif
