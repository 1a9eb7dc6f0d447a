#include "base/decimal.h"

#include "base/byte_order.h"

bool bzs_parse_integer(struct bzs_slice text, int64_t *number_out) {
    bool negative = text.size > 0 && text.data[0] == '-';
    const char *digit = text.data + (negative ? 1 : 0);
    size_t count = text.size - (negative ? 1 : 0);
    if (count == 0 || count > BZS_DECIMAL_SIZE - 1 || (digit[0] == '0' && text.size > 1))
        return false;
    /* 19 digits always fit 64 unsigned bits. */
    uint64_t magnitude = 0;
    for (size_t i = 0; i < count; i++) {
        if (digit[i] < '0' || digit[i] > '9')
            return false;
        magnitude = magnitude * 10 + (uint64_t)(digit[i] - '0');
    }
    if (magnitude > (uint64_t)INT64_MAX + (negative ? 1 : 0))
        return false;
    *number_out = negative ? -(int64_t)(magnitude - 1) - 1 : (int64_t)magnitude;
    return true;
}

/** Returns the four digits of a number below 10,000 as characters, with the first in the lowest byte. */
static inline uint32_t four_digits(size_t number) {
    static const uint8_t pairs[] =
        "0001020304050607080910111213141516171819202122232425262728293031323334353637383940414243444546474849"
        "505152535455565758596061626364656667686970717273747576777879808182838485868788899091929394959697989"
        "9";
    return bzs_load_u16(pairs + number / 100 * 2) | (uint32_t)bzs_load_u16(pairs + number % 100 * 2) << 16;
}

size_t bzs_format_unsigned(uint64_t number, char *text_out) {
    uint32_t groups[4]; /* the groups of four digits after the first group, from last to first */
    unsigned count = 0;
    for (; number >= 10000; number /= 10000)
        groups[count++] = four_digits((size_t)(number % 10000));
    const uint32_t first = four_digits((size_t)number);
    uint8_t *at = (uint8_t *)text_out;
    if (number >= 1000)
        *at++ = (uint8_t)first;
    if (number >= 100)
        *at++ = (uint8_t)(first >> 8);
    if (number >= 10)
        *at++ = (uint8_t)(first >> 16);
    *at++ = (uint8_t)(first >> 24);
    while (count > 0)
        at = bzs_put_u32(at, groups[--count]);
    return (size_t)(at - (uint8_t *)text_out);
}

size_t bzs_format_integer(int64_t number, char buffer_out[BZS_DECIMAL_SIZE]) {
    if (number < 0) {
        buffer_out[0] = '-';
        return 1 + bzs_format_unsigned(0 - (uint64_t)number, buffer_out + 1);
    }
    if (number >= 100)
        return bzs_format_unsigned((uint64_t)number, buffer_out);
    if (number < 10) {
        buffer_out[0] = (char)('0' + number);
        return 1;
    }
    buffer_out[0] = (char)('0' + number / 10);
    buffer_out[1] = (char)('0' + number % 10);
    return 2;
}
