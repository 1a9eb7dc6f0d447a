#include "base/elementary.h"

#include <math.h> /* for macros and for fabs(), which is a single instruction */
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

enum { FRACTION_BITS = 52, EXPONENT_BIAS = 1023 };

static const long double log_of_2 = 0.693147180559945309417232121458176568L;

/** Returns 2^exponent for an exponent from -1022 to 1023. */
static double power_of_2(int exponent) {
    const uint64_t bits = (uint64_t)(exponent + EXPONENT_BIAS) << FRACTION_BITS;
    double power;
    memcpy(&power, &bits, sizeof power);
    return power;
}

/** Splits the number into m * 2^e with m near 1, and sums the series of log(m) = 2 atanh((m - 1) / (m + 1)).
 */
static long double wide_log2(double number) {
    if (!(number > 0 && isfinite(number)))
        return (long double)(number == 0 ? -HUGE_VAL : number > 0 ? number : (double)NAN);
    /* The scaling makes a tiny number normal, and keeps the rounded exponent of a huge one in range. */
    const int scale = number < 0x1p-900 ? 64 : number > 0x1p900 ? -64 : 0;
    number *= power_of_2(scale);
    const double shifted = number * 1.4142135623730951;
    uint64_t bits;
    memcpy(&bits, &shifted, sizeof bits);
    const int exponent = (int)(bits >> FRACTION_BITS) - EXPONENT_BIAS;
    const long double near_one = (long double)(number * power_of_2(-exponent));
    const long double ratio = (near_one - 1) / (near_one + 1);
    long double sum = 0;
    for (int odd = 25; odd > 0; odd -= 2)
        sum = sum * (ratio * ratio) + 2.0L / odd;
    return exponent - scale + sum * ratio / log_of_2;
}

/** Splits off the nearest integer, and sums the Taylor series for the rest. */
static double wide_exp2(long double exponent) {
    if (!(exponent > -1100 && exponent < 1100))
        return exponent < 0 ? 0 : exponent > 0 ? HUGE_VAL : (double)NAN;
    const int whole = (int)((double)exponent + (exponent < 0 ? -0.5 : 0.5));
    const long double rest = (exponent - whole) * log_of_2;
    long double sum = 1;
    for (int i = 15; i > 0; i--)
        sum = 1 + sum * (rest / i);
    return (double)(sum * (long double)power_of_2(whole / 2) * (long double)power_of_2(whole - whole / 2));
}

double bzd_log(double number) {
    return (double)(wide_log2(number) * log_of_2);
}

double bzd_log2(double number) {
    return (double)wide_log2(number);
}

double bzd_exp(double exponent) {
    return wide_exp2((long double)exponent / log_of_2);
}

double bzd_pow(double base, double exponent) {
    if (exponent == 0 || base == 1 || (base == -1 && isinf(exponent)))
        return 1;
    const bool is_whole = bzd_floor(exponent) == exponent;
    if (base < 0 && isfinite(base) && !is_whole)
        return (double)NAN;
    const double magnitude = wide_exp2((long double)exponent * wide_log2(fabs(base)));
    return signbit(base) && is_whole && bzd_floor(exponent / 2) != exponent / 2 ? -magnitude : magnitude;
}

double bzd_floor(double number) {
    if (!(fabs(number) < 0x1p52))
        return number;
    const double whole = (double)(int64_t)number;
    return whole == number ? number : whole - (whole > number);
}
