/**
 * @file
 * @brief The string: what the calls that compute with a value make of it.
 *
 * Each takes the present value of a key, NULL if there is none, and gives the new one, or says why there is
 * none. Nothing here knows of keys, expiries, locks or the log: write/change.h stages what comes out.
 */
#ifndef BZD_STRING_H
#define BZD_STRING_H

#include "base/bytes.h"
#include "base/number.h"

/** A number as a value. */
struct bzd_string_number {
    size_t size;
    char text[BZD_DOUBLE_TEXT_MAX];
};

/** Adds to a whole number; an absent one is 0. NOT_A_NUMBER, OUT_OF_RANGE. */
blitzdb_status bzd_string_increment(const struct bzd_slice *value, int64_t delta,
                                    struct bzd_string_number *value_out, int64_t *sum_out);
/** Adds to a decimal number, in the same way. */
blitzdb_status bzd_string_increment_double(const struct bzd_slice *value, double delta,
                                           struct bzd_string_number *value_out, double *sum_out);

#endif
