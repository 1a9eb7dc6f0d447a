#include "scripting/number_text.h"

#include <locale.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "base/decimal.h"

/** `%g` writes an exponent for numbers below 10^EXPONENT_MIN. */
enum { EXPONENT_MIN = -4 };

/**
 * Returns 10^exponent for an exponent from EXPONENT_MIN to 17. Each inexact result is just above the true
 * value.
 */
static double power_of_ten(int exponent) {
    static const double powers[] = {1e-4, 1e-3, 1e-2, 1e-1, 1e0,  1e1,  1e2,  1e3,  1e4,  1e5,  1e6,
                                    1e7,  1e8,  1e9,  1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16, 1e17};
    return powers[exponent - EXPONENT_MIN];
}

/** Multiplies exactly, and rounds the product to the nearest integer. A tie goes to the even one. */
static int64_t scale_and_round(double positive, uint64_t scale) {
    int exponent = 0;
    const uint64_t mantissa = (uint64_t)(frexp(positive, &exponent) * 0x1p53);
    const int shift = 53 - exponent;
    __extension__ const unsigned __int128 exact = (unsigned __int128)mantissa * scale,
                                          half = (unsigned __int128)1 << (shift - 1);
    return (int64_t)((exact + half - 1 + (exact >> shift & 1)) >> shift);
}

/** Writes a number that needs no exponent, without trailing zeros after the point. */
static size_t format_plain(double positive, int precision, char *text_out) {
    int exponent = EXPONENT_MIN;
    while (positive >= power_of_ten(exponent + 1))
        exponent++;
    const int64_t scale = (int64_t)power_of_ten(precision - 1 - exponent);
    const int64_t digits = scale_and_round(positive, (uint64_t)scale);
    const size_t whole_size = bzs_format_integer(digits / scale, text_out);
    if (digits % scale == 0)
        return whole_size;
    /* Adding the scale keeps the fraction's leading zeros. The point then replaces the scale's digit 1. */
    char fraction[BZS_DECIMAL_SIZE];
    size_t size = bzs_format_integer(scale + digits % scale, fraction);
    fraction[0] = '.';
    while (fraction[size - 1] == '0')
        size--;
    memcpy(text_out + whole_size, fraction, size);
    return whole_size + size;
}

/**
 * Calls snprintf() in the C locale, because an embedding program may have chosen another one. The C locale is
 * a static object, so newlocale() cannot fail here.
 */
static size_t format_any(double number, int precision, char text_out[BZS_DOUBLE_SIZE]) {
    locale_t former = uselocale(newlocale(LC_ALL_MASK, "C", (locale_t)0));
    const int size = snprintf(text_out, BZS_DOUBLE_SIZE, "%.*g", precision, number);
    uselocale(former);
    return (size_t)size;
}

size_t bzs_lua_number_text(double number, int precision, char text_out[BZS_DOUBLE_SIZE]) {
    const double magnitude = fabs(number);
    const bool is_plain = magnitude <= power_of_ten(precision) - 1 &&
                          (magnitude >= power_of_ten(EXPONENT_MIN) || magnitude == 0);
    if (!is_plain)
        return format_any(number, precision, text_out);
    const size_t sign_size = signbit(number) ? 1 : 0;
    text_out[0] = '-';
    if (magnitude == (double)(int64_t)magnitude)
        return sign_size + bzs_format_integer((int64_t)magnitude, text_out + sign_size);
    return sign_size + format_plain(magnitude, precision, text_out + sign_size);
}
