/**
 * @file
 * @brief Parses and formats doubles in the forms that Redis 7.2 reads and writes.
 */
#ifndef BLITZDB_SERVER_FLOATING_H
#define BLITZDB_SERVER_FLOATING_H

#include <stdbool.h>
#include <stddef.h>

#include "base/slice.h"

/** The buffer size that fits the text of any double. The text is not zero-terminated. */
#define BZS_DOUBLE_SIZE 32

/**
 * Parses a text that strtod() reads completely, including `inf`. Returns false for NaN, for blanks, and for a
 * number that a double cannot hold.
 */
bool bzs_parse_double(struct bzs_slice text, double *number_out);

/**
 * Parses a bound of a range as leniently as Redis does. Leading blanks are allowed, a zero byte ends the
 * text, an empty text means 0, and a number that a double cannot hold becomes an infinity or 0.
 */
bool bzs_parse_double_leniently(struct bzs_slice text, double *number_out);

/**
 * Writes a text that reads back as the same number, and returns its size: `3`, `0.1`, `1.2e-6`, `-inf`.
 *
 * Source: Grisu2 of F. Loitsch, "Printing Floating-Point Numbers Quickly and Accurately with Integers"
 * (2010). For about one number in a thousand there is a shorter text; Redis prints the longer text too.
 */
size_t bzs_format_double(double number, char buffer_out[BZS_DOUBLE_SIZE]);

/** Returns the length in metres of the unit m, km, ft or mi, or 0 for any other name. */
double bzs_metres_of_unit(struct bzs_slice name);

#endif
