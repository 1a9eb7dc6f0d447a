/* The library's logarithms and powers, compared with those of libm. */
#include <criterion/criterion.h>
#include <math.h>

#include "base/elementary.h"

static bool is_same(double ours, double theirs) {
    return isnan(theirs) ? isnan(ours) : ours == theirs && !signbit(ours) == !signbit(theirs);
}

static bool is_near(double ours, double theirs) {
    return is_same(ours, theirs) || nextafter(ours, theirs) == theirs;
}

/* Zeros, infinities, NaN and the ends of the range give what libm gives. */
Test(elementary, special_values) {
    const double magnitudes[] = {0,        0x1p-1074, 0.5, 1, 2, 3, 2.5, 1e300, 0x1.fffffffffffffp1023,
                                 HUGE_VAL, nan("")};
    const size_t count = 2 * (sizeof magnitudes / sizeof *magnitudes);
    for (size_t i = 0; i < count; i++) {
        const double x = i % 2 == 0 ? magnitudes[i / 2] : -magnitudes[i / 2];
        cr_assert(is_near(bzd_log(x), log(x)), "log(%a)", x);
        cr_assert(is_near(bzd_log2(x), log2(x)), "log2(%a)", x);
        cr_assert(is_near(bzd_exp(x), exp(x)), "exp(%a)", x);
        cr_assert(is_same(bzd_floor(x), floor(x)), "floor(%a)", x);
        for (size_t j = 0; j < count; j++) {
            const double y = j % 2 == 0 ? magnitudes[j / 2] : -magnitudes[j / 2];
            cr_assert(is_near(bzd_pow(x, y), pow(x, y)), "pow(%a, %a)", x, y);
        }
    }
}

/* Ordinary arguments give libm's result or its neighbour. */
Test(elementary, ordinary_values) {
    for (int i = 1; i < 20000; i++) {
        const double x = i * 0.0137, y = (i % 400 - 200) * 0.113;
        cr_assert(is_near(bzd_log(x), log(x)), "log(%a)", x);
        cr_assert(is_near(bzd_exp(y), exp(y)), "exp(%a)", y);
        cr_assert(is_near(bzd_pow(x, y), pow(x, y)), "pow(%a, %a)", x, y);
        cr_assert(is_same(bzd_floor(y), floor(y)), "floor(%a)", y);
    }
}

/* A result that a double can hold is exact, so it can be compared with == or rounded down. */
Test(elementary, exact_results) {
    for (int exponent = -1074; exponent < 1024; exponent++) {
        cr_assert(bzd_pow(2, exponent) == ldexp(1, exponent));
        cr_assert(bzd_log2(ldexp(1, exponent)) == exponent);
    }
    for (int base = 2; base < 200; base++) {
        double power = base;
        for (int exponent = 1; power < 0x1p53; exponent++, power *= base)
            cr_assert(bzd_pow(base, exponent) == power, "%d^%d", base, exponent);
        cr_assert(bzd_pow(base * base, 0.5) == base);
    }
}
