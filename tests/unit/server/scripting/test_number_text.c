/* Tests that the numbers of scripts are formatted exactly as printf() formats them. */
#include "scripting/number_text.h"

#include <criterion/criterion.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

/** Checks a number, its two neighbours and its negation with every precision. */
static void check_around(double number) {
    const double numbers[] = {number, nextafter(number, 0), nextafter(number, HUGE_VAL), -number};
    for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++) {
        for (int precision = 1; precision <= BZS_LUA_PRECISION; precision++) {
            char ours[BZS_DOUBLE_SIZE], wanted[BZS_DOUBLE_SIZE];
            ours[bzs_lua_number_text(numbers[i], precision, ours)] = '\0';
            snprintf(wanted, sizeof(wanted), "%.*g", precision, numbers[i]);
            if (strcmp(ours, wanted) != 0)
                cr_assert_fail("%a with precision %d is %s, not %s", numbers[i], precision, ours, wanted);
        }
    }
}

/* Zero keeps its sign, and numbers that are not finite have their usual names. */
Test(number_text, special_values) {
    check_around(0);
    check_around(HUGE_VAL);
    check_around((double)NAN);
}

/* Rounding up to a power of ten adds a digit, and can switch to or from the form with an exponent. */
Test(number_text, powers_of_ten) {
    for (int exponent = -6; exponent <= 16; exponent++)
        for (int nines = 1; nines <= 18; nines++)
            check_around(pow(10, exponent) - 5 * pow(10, exponent - nines));
}

/* Binary fractions give exact ties, and sevenths use all digits. */
Test(number_text, fractions) {
    for (int exponent = -20; exponent <= 48; exponent++) {
        for (int odd = 1; odd < 30; odd += 2) {
            check_around(ldexp(odd, exponent));
            check_around(ldexp(odd, exponent) / 7);
        }
    }
}
