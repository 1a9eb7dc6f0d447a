/**
 * @file
 * @brief Data as callers see them, and the codes of numbers: compared and converted without rounding.
 */
#ifndef BZD_DATUM_H
#define BZD_DATUM_H

#include <blitzdb/filters.h>

#include "index/field.h"

static inline struct bzd_slice bzd_datum_bytes(const blitzdb_datum *datum) {
    return bzd_slice_of(datum->bytes.data, datum->bytes.size);
}

/** The number that a code of a ::blitzdb_number_format stands for. */
void bzd_datum_of_code(uint32_t format, uint64_t code, blitzdb_datum *datum_out);
/** NaN is absent. */
void bzd_datum_of_real(double real, blitzdb_datum *datum_out);
/** Brings a caller's number into the form in which numbers are given out; false: it is none. */
bool bzd_datum_to_number(const blitzdb_datum *given, blitzdb_datum *number_out);
/** Of two numbers in that form: -1, 0 or 1. */
int bzd_datum_compare(const blitzdb_datum *a, const blitzdb_datum *b);

/** The nearest code at a number or on one `side` of it, 1 above and -1 below. False: there is none. */
bool bzd_datum_bound(const blitzdb_datum *number, uint32_t format, int side, bool is_excluded,
                     uint64_t *code_out);

#endif
