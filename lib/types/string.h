/**
 * @file
 * @brief The arithmetic on strings that hold numbers.
 *
 * Each function takes the current value of a key, or NULL if the key is absent, and computes the new value or
 * returns an error. It knows nothing of keys, expiries, locks or the log; write/change.h stages the result.
 */
#ifndef BZD_STRING_H
#define BZD_STRING_H

#include "base/bytes.h"
#include "base/number.h"

/** A number, formatted as a string value. */
struct bzd_string_number {
    size_t size;
    char text[BZD_DOUBLE_TEXT_MAX];
};

/** Adds to an integer. An absent value counts as 0. It may return NOT_A_NUMBER or OUT_OF_RANGE. */
blitzdb_status bzd_string_increment(const struct bzd_slice *value, int64_t delta,
                                    struct bzd_string_number *value_out, int64_t *sum_out);
/** Works like bzd_string_increment() for floating-point numbers. */
blitzdb_status bzd_string_increment_double(const struct bzd_slice *value, double delta,
                                           struct bzd_string_number *value_out, double *sum_out);

#endif
