/** Reads, writes and adds integers of any width. */
#include "strings/bits.h"

int64_t bzd_bits_read(const uint8_t *data, size_t size, uint64_t at, struct bzd_bits_type type) {
    uint64_t value = 0;
    for (unsigned i = 0; i < type.width; i++) {
        bool is_set = (at + i) >> 3 < size && bzd_bits_get(data, at + i);
        value = value << 1 | is_set;
    }
    bool is_negative = type.is_signed && (value >> (type.width - 1) & 1) != 0;
    if (is_negative && type.width < 64)
        value |= UINT64_MAX << type.width;
    return (int64_t)value;
}

void bzd_bits_write(uint8_t *data, uint64_t at, struct bzd_bits_type type, int64_t value) {
    for (unsigned i = 0; i < type.width; i++) {
        uint64_t bit = at + i;
        uint8_t mask = (uint8_t)(0x80u >> (bit & 7));
        bool is_set = ((uint64_t)value >> (type.width - 1 - i) & 1) != 0;
        data[bit >> 3] = is_set ? data[bit >> 3] | mask : data[bit >> 3] & (uint8_t)~mask;
    }
}

/** Returns the low bits of a sum as a value of the type. */
static int64_t wrap(struct bzd_bits_type type, uint64_t sum) {
    if (type.width == 64)
        return (int64_t)sum;
    uint64_t mask = ((uint64_t)1 << type.width) - 1;
    bool is_negative = type.is_signed && (sum >> (type.width - 1) & 1) != 0;
    return (int64_t)(is_negative ? sum | ~mask : sum & mask);
}

bool bzd_bits_add(struct bzd_bits_type type, int64_t value, int64_t addend, uint32_t overflow,
                  int64_t *sum_out) {
    uint64_t mask = UINT64_MAX >> (64 - type.width) >> (type.is_signed ? 1 : 0);
    int64_t most = (int64_t)mask; /* an unsigned type has at most 63 bits */
    int64_t least = type.is_signed ? -most - 1 : 0;
    int64_t sum = 0;
    bool is_beyond = __builtin_add_overflow(value, addend, &sum);
    /* A negative number that is stored in an unsigned type counts as a large one, as in Redis. */
    bool is_large = is_beyond ? addend > 0 : sum > most || (!type.is_signed && value < 0);
    bool is_small = is_beyond ? addend < 0 : sum < least && !is_large;
    *sum_out = sum;
    if (!is_large && !is_small)
        return true;
    if (overflow == BLITZDB_BITFIELD_WRAP)
        *sum_out = wrap(type, (uint64_t)value + (uint64_t)addend);
    else
        *sum_out = is_large ? most : least;
    return overflow != BLITZDB_BITFIELD_FAIL;
}
