/* Tests the conversion of doubles to and from text. */
#include "base/floating.h"

#include <criterion/criterion.h>
#include <math.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

static struct bzs_slice slice_of(const char *text) {
    return (struct bzs_slice){text, strlen(text)};
}

/* Numbers on both sides of each change of format are written as Redis writes them, and parse back. */
Test(floating, forms) {
    static const struct {
        double number;
        const char *text;
    } cases[] = {
        {0, "0"},
        {-0.0, "-0"},
        {-17, "-17"},
        {0.3, "0.3"},
        {0.30000000000000004, "0.30000000000000004"},
        {0.1078, "0.1078"}, /* This decimal and the next are exactly at the bottom of the interval. */
        {7.77e-66, "7.77e-66"},
        {0.148604, "0.14860400000000001"},
        {0x1p62, "4611686018427387904"},
        {0x1p62 + 1024, "4611686018427389000"},
        {5e18, "5e+18"},
        {1.2345678901e19, "1.2345678901e+19"},
        {1e23, "99999999999999990000000"},
        {1e-6, "0.000001"},
        {1e-7, "1e-7"},
        {0.00012345, "1.2345e-4"},
        {0.0012345678, "0.0012345678"},
        {1234.1234567, "1234.1234567"},
        {12345.1234567, "1.23451234567e+4"},
        {-12345.123456, "-12345.123456"},
        {5e-324, "5e-324"},
        {1.7976931348623157e308, "1.7976931348623157e+308"},
        {HUGE_VAL, "inf"},
        {-HUGE_VAL, "-inf"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char text[BZS_DOUBLE_SIZE + 1];
        double number = 1;
        text[bzs_format_double(cases[i].number, text)] = '\0';
        cr_assert_str_eq(text, cases[i].text);
        cr_assert(bzs_parse_double(slice_of(text), &number) && number == cases[i].number, "%s", text);
    }
}

static bool reads_back(double number) {
    char text[BZS_DOUBLE_SIZE];
    double again = 0;
    return bzs_parse_double((struct bzs_slice){text, bzs_format_double(number, text)}, &again) &&
           again == number;
}

/* Every power of two, the double below it, and some doubles up to the next power survive a round trip. */
Test(floating, round_trip) {
    uint64_t random = 1;
    for (int exponent = -1074; exponent <= 1023; exponent++) {
        bool is_right = reads_back(ldexp(1, exponent)) && reads_back(nextafter(ldexp(1, exponent), 0));
        for (int i = 0; i < 10; i++) {
            random = random * 6364136223846793005 + 1;
            is_right &= reads_back(ldexp(1 + (double)(random >> 12) * 0x1p-52, exponent));
        }
        cr_assert(is_right, "2^%d", exponent);
    }
}

/* Decimals of 15 to 22 characters, with a point at any place or without one, parse as in strtod(). */
Test(floating, long_decimals_are_rounded_once) {
    uint64_t random = 1;
    for (size_t round = 0; round < 20000; round++) {
        char text[23] = {0};
        const size_t size = 15 + round % 8, point = 1 + round / 8 % size;
        double number = 0;
        for (size_t i = 0; i < size; i++) {
            random = random * 6364136223846793005 + 1;
            text[i] = "0123456789."[i == point ? 10 : (random >> 33) % 10];
        }
        if (!bzs_parse_double(slice_of(text), &number) || number != strtod(text, NULL))
            cr_assert_fail("%s", text);
    }
}

/* Most of these decimals are halfway between two doubles, or nearly so. Two are at the limit of 19 digits. */
Test(floating, ties_are_rounded_to_even) {
    static const char *const texts[] = {
        "4503599627370496.5",   "4503599627370497.5",   "4503599627370496.501", "4503599627370497.499",
        "9007199254740993.0",   "9007199254740995.0",   "9999999999999999999",  "18446744073709551616",
        "8.094248053053054727", "5.390405781471884429", "6.872689979077014844"};
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        double number = 0;
        cr_assert(bzs_parse_double(slice_of(texts[i]), &number) && number == strtod(texts[i], NULL), "%s",
                  texts[i]);
    }
}

/* Checks which texts are valid as a score, and which as the bound of a range. */
Test(floating, strict_and_lenient) {
    static const struct {
        const char *text;
        bool is_score, is_end;
    } cases[] = {
        {"1.", true, true},    {"-.5", true, true},    {"+Infinity", true, true}, {"0x10", true, true},
        {"", false, true},     {" 1", false, true},    {"1e400", false, true},    {"1e-400", false, true},
        {"1 ", false, false},  {"-", false, false},    {".", false, false},       {"1.2.3", false, false},
        {"nan", false, false}, {"xinf", false, false}, {"-infx", false, false},
    };
    static const char too_long[8192] = "1";
    double number = 0;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct bzs_slice text = slice_of(cases[i].text);
        cr_assert_eq(bzs_parse_double(text, &number), cases[i].is_score, "%s", text.data);
        cr_assert_eq(bzs_parse_double_leniently(text, &number), cases[i].is_end, "%s", text.data);
    }
    cr_assert(bzs_parse_double_leniently(slice_of("-inf"), &number) && number == -HUGE_VAL);
    cr_assert(bzs_parse_double_leniently(slice_of("+inf"), &number) && number == HUGE_VAL);
    cr_assert_not(bzs_parse_double((struct bzs_slice){"1\0", 2}, &number));
    cr_assert_not(bzs_parse_double_leniently((struct bzs_slice){too_long, sizeof(too_long)}, &number));
}
