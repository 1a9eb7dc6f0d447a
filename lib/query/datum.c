#include "query/datum.h"

#include <math.h>

void bzd_datum_of_real(double real, blitzdb_datum *datum_out) {
    *datum_out = isnan(real) ? blitzdb_datum_none() : blitzdb_datum_real(real);
}

bool bzd_datum_to_number(const blitzdb_datum *given, blitzdb_datum *number_out) {
    if (given->kind == BLITZDB_DATUM_INTEGER)
        *number_out = blitzdb_datum_integer(given->integer);
    else if (given->kind == BLITZDB_DATUM_UNSIGNED)
        bzd_code_to_datum(BLITZDB_NUMBER_UNSIGNED, (uint64_t)given->integer, number_out);
    else
        bzd_datum_of_real(given->kind == BLITZDB_DATUM_REAL ? given->real : (double)NAN, number_out);
    return number_out->kind != BLITZDB_DATUM_NONE;
}

/** Returns the integer part of a number between -2^63 and 2^64, modulo 2^64. */
static uint64_t whole_bits(const blitzdb_datum *number) {
    if (number->kind != BLITZDB_DATUM_REAL)
        return (uint64_t)number->integer;
    if (number->real >= 0x1p64)
        return 0;
    return number->real < 0 ? (uint64_t)(int64_t)number->real : (uint64_t)number->real;
}

int bzd_datum_compare(const blitzdb_datum *a, const blitzdb_datum *b) {
    int order = (a->real > b->real) - (a->real < b->real);
    if (order != 0 || (a->kind == BLITZDB_DATUM_REAL && b->kind == BLITZDB_DATUM_REAL))
        return order;
    /* Both numbers are integers that round to the same double, so their difference is small. */
    int64_t difference = (int64_t)(whole_bits(a) - whole_bits(b));
    return (difference > 0) - (difference < 0);
}

/**
 * Returns the code of the number, or else that of an adjacent value if the format cannot represent the
 * number.
 */
static uint64_t adjacent_code(const blitzdb_datum *number, uint32_t format) {
    if (format == BLITZDB_NUMBER_FLOATING)
        return bzd_code_of_real(number->real);
    bool is_signed = format == BLITZDB_NUMBER_SIGNED;
    if (number->real < (is_signed ? -0x1p63 : 0))
        return 0;
    if (number->kind == BLITZDB_DATUM_REAL ? number->real >= (is_signed ? 0x1p63 : 0x1p64)
                                           : is_signed && number->kind == BLITZDB_DATUM_UNSIGNED)
        return UINT64_MAX;
    return whole_bits(number) ^ (is_signed ? BZD_CODE_SIGN : 0);
}

bool bzd_datum_bound(const blitzdb_datum *number, uint32_t format, int side, bool is_excluded,
                     uint64_t *code_out) {
    blitzdb_datum beside;
    uint64_t code = adjacent_code(number, format);
    bzd_code_to_datum(format, code, &beside);
    bool is_inside = side * bzd_datum_compare(&beside, number) >= (is_excluded ? 1 : 0);
    *code_out = is_inside ? code : code + (uint64_t)side;
    return is_inside || code != (side > 0 ? UINT64_MAX : 0);
}
