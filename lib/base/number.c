#include "base/number.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/codec.h"
#include "base/invariant.h"
#include "base/real.h"

static bool is_digit(char c) {
    return c >= '0' && c <= '9';
}

bool bzd_parse_integer(struct bzd_slice text, int64_t *number_out) {
    const char *at = text.data;
    size_t left = text.size;
    if (left == 0 || left > BZD_INTEGER_TEXT_MAX)
        return false;
    const bool negative = *at == '-';
    if (negative) {
        at++;
        left--;
    }
    /* Up to 19 digits cannot overflow the magnitude. */
    if (left == 0 || left > 19 || (*at == '0' && (left > 1 || negative)))
        return false;

    uint64_t magnitude = 0;
    for (; left > 0; at++, left--) {
        const uint64_t digit = (uint64_t)(unsigned char)*at - '0';
        if (digit > 9)
            return false;
        magnitude = magnitude * 10 + digit;
    }
    if (magnitude > (uint64_t)INT64_MAX + negative)
        return false;
    /* The smallest number has no positive twin, so it is reached without one. */
    *number_out = negative ? -(int64_t)(magnitude - 1) - 1 : (int64_t)magnitude;
    return true;
}

/** Returns the four digits of a number below 10,000 as characters, with the first in the lowest byte. */
static inline uint32_t four_digits(size_t number) {
    static const uint8_t pairs[] =
        "0001020304050607080910111213141516171819202122232425262728293031323334353637383940414243444546474849"
        "505152535455565758596061626364656667686970717273747576777879808182838485868788899091929394959697989"
        "9";
    return bzd_load_u16(pairs + number / 100 * 2) | (uint32_t)bzd_load_u16(pairs + number % 100 * 2) << 16;
}

size_t bzd_format_integer(int64_t number, char *text) {
    uint64_t magnitude = (uint64_t)number;
    uint8_t *at = (uint8_t *)text;
    if (number < 0) {
        magnitude = 0 - magnitude;
        *at++ = '-';
    }
    uint32_t groups[4]; /* the groups of four digits after the first group, from last to first */
    unsigned count = 0;
    for (; magnitude >= 10000; magnitude /= 10000)
        groups[count++] = four_digits((size_t)(magnitude % 10000));
    const uint32_t first = four_digits((size_t)magnitude);
    if (magnitude >= 1000)
        *at++ = (uint8_t)first;
    if (magnitude >= 100)
        *at++ = (uint8_t)(first >> 8);
    if (magnitude >= 10)
        *at++ = (uint8_t)(first >> 16);
    *at++ = (uint8_t)(first >> 24);
    while (count > 0)
        at = bzd_put_u32(at, groups[--count]);
    return (size_t)(at - (uint8_t *)text);
}

/** Number of digits `text` begins with. */
static size_t digit_count(const char *text, size_t size) {
    size_t count = 0;
    while (count < size && is_digit(text[count]))
        count++;
    return count;
}

static size_t sign_size(const char *text, size_t size) {
    return size > 0 && (text[0] == '+' || text[0] == '-') ? 1 : 0;
}

/** Checks the whole text against [sign] digits [. digits] [e [sign] digits], with a digit before the e. */
static bool is_decimal(const char *text, size_t size) {
    size_t at = sign_size(text, size);
    size_t digits = digit_count(text + at, size - at);
    at += digits;
    if (at < size && text[at] == '.') {
        at++;
        const size_t fraction = digit_count(text + at, size - at);
        digits += fraction;
        at += fraction;
    }
    if (digits > 0 && at < size && (text[at] == 'e' || text[at] == 'E')) {
        at++;
        at += sign_size(text + at, size - at);
        digits = digit_count(text + at, size - at);
        at += digits;
    }
    return digits > 0 && at == size;
}

bool bzd_parse_double(struct bzd_slice text, double *number_out) {
    double number;
    if (text.size == 0 || text.size > BZD_REAL_TEXT_MAX || !is_decimal(text.data, text.size))
        return false;
    (void)bzd_parse_leading_real(text, &number);
    if (!isfinite(number))
        return false;
    *number_out = number;
    return true;
}

/** Decimal digits d1 d2 ... dn of a number 0.d1d2...dn * 10^point. */
struct digits {
    char text[17];
    size_t count;
    int point;
};

/** Rounds to `precision` digits and drops the zeros at the end. */
static struct digits round_to(double number, int precision) {
    char scientific[48];
    snprintf(scientific, sizeof scientific, "%.*e", precision - 1, number);

    /* Whatever the locale puts between the digits is stepped over. */
    struct digits digits = {.count = 0};
    const char *at = scientific;
    for (; *at != 'e'; at++)
        if (is_digit(*at) && digits.count < sizeof digits.text)
            digits.text[digits.count++] = *at;
    while (digits.count > 1 && digits.text[digits.count - 1] == '0')
        digits.count--;
    digits.point = (int)strtol(at + 1, NULL, 10) + 1;
    return digits;
}

/** Writes without an exponent, with zeros where the digits do not reach the point; 0 if that is too long. */
static size_t write_plain(const struct digits *digits, char *text, size_t text_size) {
    const int count = (int)digits->count;
    const int from = digits->point < 1 ? digits->point - 1 : 0;
    const int to = digits->point > count ? digits->point : count;
    if ((size_t)(to - from) + (digits->point < to) > text_size)
        return 0;

    size_t size = 0;
    for (int i = from; i < to; i++) {
        if (i == digits->point)
            text[size++] = '.';
        text[size++] = i >= 0 && i < count ? digits->text[i] : '0';
    }
    return size;
}

static size_t write_scientific(const struct digits *digits, char *text) {
    size_t size = 0;
    text[size++] = digits->text[0];
    if (digits->count > 1)
        text[size++] = '.';
    memcpy(text + size, digits->text + 1, digits->count - 1);
    size += digits->count - 1;
    const int exponent = digits->point - 1;
    text[size++] = 'e';
    text[size++] = exponent < 0 ? '-' : '+';
    return size + bzd_format_integer(exponent < 0 ? -exponent : exponent, text + size);
}

static size_t write_digits(const struct digits *digits, bool negative, char *text) {
    size_t size = 0;
    if (negative)
        text[size++] = '-';
    /* Redis never answers with an exponent; the very large and very small would need hundreds of digits. */
    size_t plain = write_plain(digits, text + size, BZD_DOUBLE_TEXT_MAX - size);
    return size + (plain > 0 ? plain : write_scientific(digits, text + size));
}

size_t bzd_format_double(double number, char *text) {
    BZD_ASSERT(isfinite(number));
    /* Fifteen digits survive the way into a double and back, seventeen are always enough. */
    for (int precision = 15;; precision++) {
        const struct digits digits = round_to(fabs(number), precision);
        /* Negative zero loses its sign, as in Redis: it compares equal. */
        const size_t size = write_digits(&digits, number < 0, text);
        double back;
        if (precision == 17 || (bzd_parse_double(bzd_slice_of(text, size), &back) && back == number))
            return size;
    }
}
