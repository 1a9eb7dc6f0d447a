/*
 * Numbers of common magnitudes are converted with exact arithmetic on 128 bits. The others are left to the C
 * library, which is ten times slower.
 */
#include "json/number_text.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/number.h"
#include "base/real.h"

__extension__ typedef unsigned __int128 wide;

enum { FIVES_MAX = 27 }; /**< 5^27 is the largest power of 5 that fits into 63 bits. */

/** The number `digits` * 10^`exponent`. */
struct decimal {
    uint64_t digits;
    int64_t exponent;
    bool is_cut; /**< The text has more digits than fit. */
};

static uint64_t power_of_five(int64_t exponent) {
    static const uint32_t small[] = {1,     5,      25,      125,     625,      3125,      15625,
                                     78125, 390625, 1953125, 9765625, 48828125, 244140625, 1220703125};
    return (uint64_t)small[exponent / 2] * small[exponent / 2] * small[exponent % 2];
}

static double power_of_two(int64_t exponent) {
    return bzd_double_of_bits((uint64_t)(1023 + exponent) << 52);
}

static bool is_digit(const uint8_t *at, const uint8_t *end) {
    return at < end && *at >= '0' && *at <= '9';
}

static const uint8_t *read_digits(const uint8_t *at, const uint8_t *end, struct decimal *decimal) {
    uint64_t digits = decimal->digits;
    for (; is_digit(at, end); at++) {
        const unsigned digit = *at - (unsigned)'0';
        if (digits >= UINT64_MAX / 10 && (digits > UINT64_MAX / 10 || digit > UINT64_MAX % 10))
            decimal->is_cut = true;
        digits = digits * 10 + digit;
    }
    decimal->digits = digits;
    return at;
}

/**
 * Reads the fraction and the exponent, if there are any. Returns their end, or NULL if either lacks its
 * digits.
 */
static const uint8_t *read_tail(const uint8_t *at, const uint8_t *end, struct decimal *decimal) {
    if (at < end && *at == '.') {
        const uint8_t *fraction = at + 1;
        if ((at = read_digits(fraction, end, decimal)) == fraction)
            return NULL;
        decimal->exponent = fraction - at;
    }
    if (at == end || (*at | 0x20) != 'e')
        return at;
    const bool is_negative = ++at < end && *at == '-';
    at += at < end && (*at == '-' || *at == '+');
    if (!is_digit(at, end))
        return NULL;
    struct decimal power = {0};
    at = read_digits(at, end, &power);
    decimal->is_cut |= power.is_cut || power.digits > UINT16_MAX;
    decimal->exponent += (is_negative ? -1 : 1) * (int64_t)(uint16_t)power.digits;
    return at;
}

/** The quotient must fit into 64 bits. The compiler does not know that, and would call a general routine. */
static uint64_t divide(wide dividend, uint64_t divisor) {
#ifdef __x86_64__
    uint64_t low = (uint64_t)dividend, high = (uint64_t)(dividend >> 64);
    __asm__ volatile("divq %2" : "+a"(low), "+d"(high) : "r"(divisor) : "cc");
    return low;
#else
    return (uint64_t)(dividend / divisor);
#endif
}

/** Rounds a decimal to the nearest double, or returns false if 128 bits are not enough for that. */
static bool to_double(const struct decimal *decimal, double *number_out) {
    const int64_t exponent = decimal->exponent;
    if (decimal->is_cut || exponent < -FIVES_MAX || exponent > FIVES_MAX)
        return false;
    const uint64_t fives = power_of_five(exponent < 0 ? -exponent : exponent);
    if (decimal->digits == 0 || (decimal->digits | fives) >> 53 == 0) {
        const double digits = (double)decimal->digits;
        *number_out =
            (exponent < 0 ? digits / (double)fives : digits * (double)fives) * power_of_two(exponent);
        return true;
    }
    if (exponent >= 0)
        return false;
    /* The quotient has at least 62 bits, so its lowest bit can serve as a sticky bit, which tells the
     * rounding that the remainder is not 0. */
    const int up = __builtin_clzll(decimal->digits), down = __builtin_clzll(fives);
    const wide dividend = (wide)(decimal->digits << up) << 62;
    const uint64_t divisor = fives << down, quotient = divide(dividend, divisor);
    const int64_t marked = (int64_t)(quotient | ((wide)quotient * divisor != dividend));
    *number_out = (double)marked * power_of_two(exponent + down - up - 62);
    return true;
}

static size_t decode_strictly(struct bzd_slice text, struct bzd_json_node *number_out) {
    const uint8_t *begin = text.data, *end = begin + text.size;
    const bool is_negative = *begin == '-';
    const uint8_t *first = begin + is_negative;
    struct decimal decimal = {0};
    const uint8_t *point = read_digits(first, end, &decimal);
    if (point == first || (*first == '0' && point > first + 1))
        return 0;
    const uint8_t *at = read_tail(point, end, &decimal);
    if (at == NULL)
        return 0;
    text.size = (size_t)(at - begin);
    /* As in Redis, -0 is a double. */
    if (at == point && !decimal.is_cut && (!is_negative || decimal.digits - 1 <= INT64_MAX)) {
        number_out->integer = (int64_t)(is_negative ? 0 - decimal.digits : decimal.digits);
        number_out->kind =
            is_negative || number_out->integer >= 0 ? BLITZDB_JSON_INTEGER : BLITZDB_JSON_UNSIGNED;
        return text.size;
    }
    number_out->kind = BLITZDB_JSON_DOUBLE;
    if (!to_double(&decimal, &number_out->real))
        return bzd_parse_double(text, &number_out->real) ? text.size : 0;
    number_out->real = is_negative ? -number_out->real : number_out->real;
    return text.size;
}

static bool may_be_in_number(const uint8_t *text, size_t at, size_t size) {
    return at < size && text[at] > ' ' && text[at] != ',' && text[at] != ']' && text[at] != '}';
}

__attribute__((noinline)) static size_t decode_leniently(struct bzd_slice text,
                                                         struct bzd_json_node *number_out) {
    size_t size = 0;
    while (size < BZD_REAL_TEXT_MAX && may_be_in_number(text.data, size, text.size))
        size++;
    number_out->kind = BLITZDB_JSON_DOUBLE;
    return bzd_parse_leading_real(bzd_slice_of(text.data, size), &number_out->real);
}

size_t bzd_json_number_text_decode(struct bzd_slice text, bool is_lenient, struct bzd_json_node *number_out) {
    const size_t size = decode_strictly(text, number_out);
    if (is_lenient && (size == 0 || may_be_in_number(text.data, size, text.size)))
        return decode_leniently(text, number_out);
    return size;
}

/** Writes digits without leading zeros, and returns their number. */
static size_t put_digits(uint64_t digits, char *text) {
    const size_t size = digits >= 10 ? bzd_format_integer((int64_t)(digits / 10), text) : 0;
    text[size] = (char)('0' + digits % 10);
    return size + 1;
}

/** Finds the shortest decimal by trying one precision after the other. */
static struct decimal shortest_by_trial(double number) {
    for (int precision = number < 1e-307 ? 0 : 14;; precision++) {
        struct decimal decimal = {0};
        char text[48];
        double back;
        (void)snprintf(text, sizeof text, "%.*e", precision, number);
        const char *at = text;
        for (; *at != 'e'; at++) /* The decimal point depends on the locale. */
            decimal.digits =
                *at >= '0' && *at <= '9' ? decimal.digits * 10 + (unsigned)(*at - '0') : decimal.digits;
        decimal.exponent = strtol(at + 1, NULL, 10) - precision;
        size_t size = put_digits(decimal.digits, text);
        text[size++] = 'e';
        size += bzd_format_integer(decimal.exponent, text + size);
        if (precision == 16 || (bzd_parse_double(bzd_slice_of(text, size), &back) && back == number))
            return decimal;
    }
}

/**
 * Finds the shortest decimal that rounds to a positive double. It scales the interval of all numbers that
 * round to this double until the interval contains integers. It then drops trailing digits for as long as the
 * interval still contains an integer (U. Adams, "Ryu", 2018, section 2).
 */
static struct decimal shortest(double number) {
    const uint64_t bits = bzd_bits_of_double(number), hidden = (uint64_t)1 << 52;
    const int twos = 1075 - (int)(bits >> 52), tens = twos * 30103 / 100000 + 2;
    if (twos < 0 || tens > FIVES_MAX)
        return shortest_by_trial(number);
    const uint64_t mantissa = (bits & (hidden - 1)) | hidden, fives = power_of_five(tens);
    const int shift = twos + 2 - tens;
    const wide exact = (wide)(4 * mantissa) * fives, is_open = mantissa & 1;
    uint64_t low =
        (uint64_t)((exact - (wide)fives * (mantissa == hidden ? 1 : 2) + is_open - 1) >> shift) + 1;
    uint64_t high = (uint64_t)((exact + (wide)fives * 2 - is_open) >> shift), unit = 1;
    struct decimal decimal = {.exponent = -tens};
    for (; (low + 9) / 10 <= high / 10; decimal.exponent++) {
        low = (low + 9) / 10;
        high /= 10;
        unit *= 10;
    }
    uint64_t digits = (uint64_t)(exact >> shift) / unit;
    const wide rest = exact - ((wide)(digits * unit) << shift);
    digits += 2 * rest + (digits & 1) > (wide)unit << shift;
    decimal.digits = digits < low ? low : digits > high ? high : digits;
    return decimal;
}

static size_t encode_positive(double number, char *text) {
    const struct decimal decimal = number > 0 ? shortest(number) : (struct decimal){0};
    char digits[BZD_INTEGER_TEXT_MAX];
    int64_t count = (int64_t)put_digits(decimal.digits, digits);
    const int64_t magnitude = count + decimal.exponent;
    while (count > 1 && digits[count - 1] == '0')
        count--;
    const bool is_plain = magnitude > -5 && magnitude <= 16;
    const int64_t point = is_plain ? magnitude : 1, end = is_plain && count <= point ? point + 1 : count;
    size_t size = 0;
    for (int64_t i = point < 1 ? point - 1 : 0; i < end; i++) {
        if (i == point)
            text[size++] = '.';
        text[size++] = i >= 0 && i < count ? digits[i] : '0';
    }
    if (is_plain)
        return size;
    text[size++] = 'e';
    return size + bzd_format_integer(magnitude - 1, text + size);
}

size_t bzd_json_number_text_encode(const struct bzd_json_node *number, char text[BZD_JSON_NUMBER_TEXT_MAX]) {
    if (number->kind == BLITZDB_JSON_INTEGER)
        return bzd_format_integer(number->integer, text);
    if (number->kind == BLITZDB_JSON_UNSIGNED)
        return put_digits((uint64_t)number->integer, text);
    const size_t sign = __builtin_signbit(number->real) != 0;
    text[0] = '-';
    return sign + encode_positive(__builtin_fabs(number->real), text + sign);
}
