/**
 * @file
 * @brief Logarithms, powers and rounding. The library does not link libm.
 *
 * The functions treat zeros, infinities and NaN as those of libm do. They compute in `long double`, so a
 * result is at most one unit in the last place away from that of glibc, and 10^3 or log2(8) is exact.
 */
#ifndef BZD_ELEMENTARY_H
#define BZD_ELEMENTARY_H

/** Returns the natural logarithm. */
double bzd_log(double number);
/** Returns the logarithm to the base 2. */
double bzd_log2(double number);
/** Returns e to the power of `exponent`. */
double bzd_exp(double exponent);
/** Returns `base` to the power of `exponent`. */
double bzd_pow(double base, double exponent);
/** Returns the largest integer that is not above the number. */
double bzd_floor(double number);

#endif
