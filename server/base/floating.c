#include "base/floating.h"

#include <ctype.h>
#include <errno.h>
#include <math.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/decimal.h"

/** Returns the double that is nearest to a quotient. The dividend must be above 2^53. */
static double divide(uint64_t dividend, uint64_t divisor) {
    __extension__ typedef unsigned __int128 wide;
    /* The shift gives the quotient 62 or 63 bits. */
    const int shift = 62 + __builtin_clzll(dividend) - __builtin_clzll(divisor);
    const wide scaled = (wide)dividend << shift;
    const uint64_t quotient = (uint64_t)(scaled / divisor);
    const uint64_t scale_bits = (uint64_t)(1023 - shift) << 52;
    double scale = 0;
    memcpy(&scale, &scale_bits, sizeof(scale));
    /* A remainder sets the lowest bit, so that an inexact quotient is not rounded as a tie. */
    return (double)(int64_t)(quotient | ((wide)quotient * divisor != scaled)) * scale;
}

/**
 * Parses a decimal number of up to 19 digits without an exponent, which is how clients write timestamps,
 * coordinates and most other doubles. The result is correct because it is rounded only once.
 */
static bool parse_short(struct bzs_slice text, double *number_out) {
    enum { DIGITS_MAX = 19 };
    size_t first = text.size > 0 && text.data[0] == '-' ? 1 : 0;
    if (text.size == first || text.size - first > DIGITS_MAX + 1)
        return false;
    uint64_t digits = 0;
    uint64_t divisor = 0;
    for (size_t i = first; i < text.size; i++) {
        if (text.data[i] >= '0' && text.data[i] <= '9') {
            digits = digits * 10 + (uint64_t)(text.data[i] - '0');
            divisor *= 10;
        } else if (text.data[i] == '.' && divisor == 0 && i > first) {
            divisor = 1;
        } else {
            return false;
        }
    }
    if (divisor == 0 && text.size - first > DIGITS_MAX)
        return false;
    double magnitude = (double)digits;
    if (divisor > 1)
        magnitude = digits > UINT64_C(1) << 53 ? divide(digits, divisor) : magnitude / (double)divisor;
    *number_out = first > 0 ? -magnitude : magnitude;
    return true;
}

/** Parses the usual open ends of a range of scores. */
static bool parse_infinity(struct bzs_slice text, double *number_out) {
    if (text.size != 4 || memcmp(text.data + 1, "inf", 3) != 0 ||
        (text.data[0] != '-' && text.data[0] != '+'))
        return false;
    *number_out = text.data[0] == '-' ? -HUGE_VAL : HUGE_VAL;
    return true;
}

static bool parse_any(struct bzs_slice text, bool is_lenient, double *number_out) {
    char copy[5 * 1024]; /* This is four times the size of the longest exact decimal form of a double. */
    if (text.size >= sizeof(copy))
        return false;
    memcpy(copy, text.data, text.size);
    copy[text.size] = '\0';
    char *end = NULL;
    errno = 0;
    double number = strtod(copy, &end);
    bool is_lost = errno == ERANGE && (isinf(number) || number == 0);
    bool is_strict = text.size > 0 && !isspace((unsigned char)copy[0]) && end == copy + text.size && !is_lost;
    if (*end != '\0' || isnan(number) || !(is_strict || is_lenient))
        return false;
    *number_out = number;
    return true;
}

bool bzs_parse_double(struct bzs_slice text, double *number_out) {
    return parse_short(text, number_out) || parse_any(text, false, number_out);
}

bool bzs_parse_double_leniently(struct bzs_slice text, double *number_out) {
    return parse_short(text, number_out) || parse_infinity(text, number_out) ||
           parse_any(text, true, number_out);
}

/** The number digits * 10^exponent. */
struct decimal {
    uint64_t digits;
    int exponent;
};

enum { POWER_FIRST = -300, POWER_STEP = 8 };

/** The leading 64 bits, rounded, of the powers 10^-300, 10^-292, ... 10^324. */
static const uint64_t powers[] = {
    0xab70fe17c79ac6ca, 0xff77b1fcbebcdc4f, 0xbe5691ef416bd60c, 0x8dd01fad907ffc3c, 0xd3515c2831559a83,
    0x9d71ac8fada6c9b5, 0xea9c227723ee8bcb, 0xaecc49914078536d, 0x823c12795db6ce57, 0xc21094364dfb5637,
    0x9096ea6f3848984f, 0xd77485cb25823ac7, 0xa086cfcd97bf97f4, 0xef340a98172aace5, 0xb23867fb2a35b28e,
    0x84c8d4dfd2c63f3b, 0xc5dd44271ad3cdba, 0x936b9fcebb25c996, 0xdbac6c247d62a584, 0xa3ab66580d5fdaf6,
    0xf3e2f893dec3f126, 0xb5b5ada8aaff80b8, 0x87625f056c7c4a8b, 0xc9bcff6034c13053, 0x964e858c91ba2655,
    0xdff9772470297ebd, 0xa6dfbd9fb8e5b88f, 0xf8a95fcf88747d94, 0xb94470938fa89bcf, 0x8a08f0f8bf0f156b,
    0xcdb02555653131b6, 0x993fe2c6d07b7fac, 0xe45c10c42a2b3b06, 0xaa242499697392d3, 0xfd87b5f28300ca0e,
    0xbce5086492111aeb, 0x8cbccc096f5088cc, 0xd1b71758e219652c, 0x9c40000000000000, 0xe8d4a51000000000,
    0xad78ebc5ac620000, 0x813f3978f8940984, 0xc097ce7bc90715b3, 0x8f7e32ce7bea5c70, 0xd5d238a4abe98068,
    0x9f4f2726179a2245, 0xed63a231d4c4fb27, 0xb0de65388cc8ada8, 0x83c7088e1aab65db, 0xc45d1df942711d9a,
    0x924d692ca61be758, 0xda01ee641a708dea, 0xa26da3999aef774a, 0xf209787bb47d6b85, 0xb454e4a179dd1877,
    0x865b86925b9bc5c2, 0xc83553c5c8965d3d, 0x952ab45cfa97a0b3, 0xde469fbd99a05fe3, 0xa59bc234db398c25,
    0xf6c69a72a3989f5c, 0xb7dcbf5354e9bece, 0x88fcf317f22241e2, 0xcc20ce9bd35c78a5, 0x98165af37b2153df,
    0xe2a0b5dc971f303a, 0xa8d9d1535ce3b396, 0xfb9b7cd9a4a7443c, 0xbb764c4ca7a44410, 0x8bab8eefb6409c1a,
    0xd01fef10a657842c, 0x9b10a4e5e9913129, 0xe7109bfba19c0c9d, 0xac2820d9623bf429, 0x80444b5e7aa7cf85,
    0xbf21e44003acdd2d, 0x8e679c2f5e44ff8f, 0xd433179d9c8cb841, 0x9e19db92b4e31ba9};

/** Returns the upper 64 bits of the product, rounded. */
static uint64_t multiply(uint64_t a, uint64_t b) {
    uint64_t one = (a >> 32) * (b & UINT32_MAX);
    uint64_t other = (a & UINT32_MAX) * (b >> 32);
    uint64_t middle = ((a & UINT32_MAX) * (b & UINT32_MAX) >> 32) + (one & UINT32_MAX) + (other & UINT32_MAX);
    return (a >> 32) * (b >> 32) + (one >> 32) + (other >> 32) + ((middle + (1U << 31)) >> 32);
}

/** The interval of the numbers that parse as the same double, in units of 2^-point * 10^exponent. */
struct interval {
    uint64_t top;
    uint64_t width;
    uint64_t depth; /**< the distance from `top` down to the double itself */
    int point;      /**< the number of fraction bits, from 32 to 60 */
    int exponent;
};

static struct interval interval_of(double positive) {
    const uint64_t hidden = (uint64_t)1 << 52;
    uint64_t bits = 0;
    memcpy(&bits, &positive, sizeof(bits));
    uint64_t quarters = 4 * (bits < hidden ? bits : hidden + bits % hidden);
    int shift = __builtin_clzll(quarters + 2);
    int binary = (bits < hidden ? 1 : (int)(bits / hidden)) - 1077 - shift;
    /*
     * Chooses the first power of ten that leaves at most 60 fraction bits. 78913 / 2^18 approximates
     * log10(2), and 217706 / 2^16 approximates log2(10).
     */
    int least = -(((binary + 61) * 78913) >> 18);
    int index = (least - POWER_FIRST + POWER_STEP - 1) / POWER_STEP;
    int power = POWER_FIRST + POWER_STEP * index;
    /*
     * Below a power of two, doubles are twice as dense. Both ends move inward by 1 to allow for rounding
     * errors.
     */
    uint64_t bottom = multiply((quarters - (quarters == 4 * hidden ? 1 : 2)) << shift, powers[index]) + 1;
    uint64_t top = multiply((quarters + 2) << shift, powers[index]) - 1;
    return (struct interval){top, top - bottom, top - multiply(quarters << shift, powers[index]),
                             -(binary + ((power * 217706) >> 16) + 1), -power};
}

/**
 * Returns a decimal number with the fewest digits inside the interval. It truncates the top of the interval,
 * and then decrements the last digit for as long as that brings the number closer to the double.
 */
static struct decimal shortest(struct interval in) {
    struct decimal number = {in.top >> in.point, in.exponent};
    uint64_t unit = (uint64_t)1 << in.point;
    uint64_t rest = in.top & (unit - 1);
    for (; rest + number.digits % 10 * unit <= in.width; number.exponent++) {
        rest += number.digits % 10 * unit;
        number.digits /= 10;
        unit *= 10;
    }
    /* As in Redis, the bottom of the interval is accepted only if it needs no digits of the fraction. */
    for (; rest > in.width || (rest == in.width && number.exponent < in.exponent); number.exponent--) {
        number.digits = number.digits * 10 + (rest * 10 >> in.point);
        rest = rest * 10 & (unit - 1);
        in.width *= 10;
        in.depth *= 10;
    }
    for (; rest + unit / 2 < in.depth && in.width - rest >= unit; rest += unit)
        number.digits--;
    return number;
}

/** Inserts a decimal point after the first `before` digits of a text, and returns the new size. */
static int insert_point(char *text, int size, int before) {
    memmove(text + before + 1, text + before, (size_t)(size - before));
    text[before] = '.';
    return size + 1;
}

static int append_exponent(char *text, int size, int exponent) {
    char digits[BZS_DECIMAL_SIZE];
    size_t count = bzs_format_integer(abs(exponent), digits);
    memcpy(text + size, exponent < 0 ? "e-" : "e+", 2);
    memcpy(text + size + 2, digits, count);
    return size + 2 + (int)count;
}

/**
 * Formats a decimal number and returns the size of the text. No exponent is used for an integer with up to 7
 * trailing zeros, for a number with up to 6 decimals, or for any number from 0.001 to 10000.
 */
static int lay_out(struct decimal number, char *text) {
    int size = (int)bzs_format_integer((int64_t)number.digits, text);
    int leading = number.exponent + size - 1;
    if (number.exponent > 7 || (number.exponent < -6 && abs(leading) > 3))
        return append_exponent(text, size > 1 ? insert_point(text, size, 1) : 1, leading);
    if (number.exponent >= 0) {
        memset(text + size, '0', (size_t)number.exponent);
        return size + number.exponent;
    }
    if (leading >= 0)
        return insert_point(text, size, leading + 1);
    memmove(text - leading, text, (size_t)size);
    memset(text, '0', (size_t)-leading);
    return insert_point(text, size - leading, 1);
}

size_t bzs_format_double(double number, char buffer_out[BZS_DOUBLE_SIZE]) {
    size_t sign = signbit(number) && !isnan(number) ? 1 : 0;
    double magnitude = fabs(number);
    buffer_out[0] = '-';
    if (magnitude <= 0x1p62 && magnitude == (double)(int64_t)magnitude)
        return sign + bzs_format_integer((int64_t)magnitude, buffer_out + sign);
    if (isfinite(number))
        return sign + (size_t)lay_out(shortest(interval_of(magnitude)), buffer_out + sign);
    memcpy(buffer_out + sign, isnan(number) ? "nan" : "inf", 3);
    return sign + 3;
}

double bzs_metres_of_unit(struct bzs_slice name) {
    static const struct {
        const char *name;
        double length_m;
    } units[] = {{"m", 1}, {"km", 1000}, {"ft", 0.3048}, {"mi", 1609.34}};

    for (size_t i = 0; i < sizeof(units) / sizeof(units[0]); i++)
        if (bzs_slice_is(name, units[i].name))
            return units[i].length_m;
    return 0;
}
