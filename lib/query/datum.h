/**
 * @file
 * @brief Converts between blitzdb_datum and the sort codes of numbers, and compares numbers without rounding.
 *
 * A *code* is a 64-bit unsigned integer that sorts in the same order as the number that it encodes.
 */
#ifndef BZD_DATUM_H
#define BZD_DATUM_H

#include <blitzdb/filters.h>

#include "index/field.h"

static inline __attribute__((always_inline)) struct bzd_slice bzd_datum_bytes(const blitzdb_datum *datum) {
    return bzd_slice_of(datum->bytes.data, datum->bytes.size);
}

/**
 * Returns true if one end of a range is open, which means that it has no bound. A datum with a value but
 * without a kind is a caller's mistake, and is not treated as open.
 */
static inline bool bzd_datum_is_open(const blitzdb_datum *end) {
    return end->kind == BLITZDB_DATUM_NONE && end->integer == 0 && end->real == 0 && end->bytes.size == 0;
}

/** Makes a datum of a double. NaN becomes the absent value. */
void bzd_datum_of_real(double real, blitzdb_datum *datum_out);
/** Normalizes a caller's number to the form that results have. Returns false if the datum is not a number. */
bool bzd_datum_to_number(const blitzdb_datum *given, blitzdb_datum *number_out);
/** Compares two normalized numbers, and returns -1, 0 or 1. */
int bzd_datum_compare(const blitzdb_datum *a, const blitzdb_datum *b);

/** Finds the nearest code on one side of a number: above it if `side` is 1, and below it if `side` is -1. The
 * number's own code qualifies unless `is_excluded` is set. Returns false if there is no such code. */
bool bzd_datum_bound(const blitzdb_datum *number, uint32_t format, int side, bool is_excluded,
                     uint64_t *code_out);

#endif
