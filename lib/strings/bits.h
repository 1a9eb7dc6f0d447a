/**
 * @file
 * @brief Treats bytes as an array of bits: counts, searches and combines them, and stores integers in them.
 *
 * Bit 0 is the most significant bit of the first byte, as in Redis. A range includes its first and last bit.
 * These functions touch only their arguments.
 */
#ifndef BZD_BITS_H
#define BZD_BITS_H

#include <blitzdb/bitmap.h>

#include "base/bytes.h"

/** An integer type: 1 to 64 bits if it is signed, otherwise 1 to 63. */
struct bzd_bits_type {
    unsigned width;
    bool is_signed;
};

static inline bool bzd_bits_get(const uint8_t *data, uint64_t at) {
    return (data[at >> 3] >> (7 - (at & 7)) & 1) != 0;
}

/** Counts the bits that are set from `first` to `last`. */
uint64_t bzd_bits_count(const uint8_t *data, uint64_t first, uint64_t last);

/**
 * Returns the position of the first bit from `first` to `last` that equals `wanted`, or `last` + 1 if there
 * is none.
 */
uint64_t bzd_bits_find(const uint8_t *data, uint64_t first, uint64_t last, bool wanted);

/**
 * Applies a ::blitzdb_bitmap_operation to the sources, and writes `size` bytes of the result. A shorter
 * source is padded with zeros.
 */
void bzd_bits_combine(uint8_t *result, size_t size, uint32_t operation, const struct bzd_slice *sources,
                      size_t count);

/** Reads an integer. Bits after the end of the data are zeros. */
int64_t bzd_bits_read(const uint8_t *data, size_t size, uint64_t at, struct bzd_bits_type type);

/** Writes the low `type.width` bits of an integer at bit `at`. All of these bits must be within the data. */
void bzd_bits_write(uint8_t *data, uint64_t at, struct bzd_bits_type type, int64_t value);

/**
 * Adds two integers of a type, and wraps or saturates as `overflow` says. Returns false if the sum does not
 * fit and `overflow` is ::BLITZDB_BITFIELD_FAIL.
 */
bool bzd_bits_add(struct bzd_bits_type type, int64_t value, int64_t addend, uint32_t overflow,
                  int64_t *sum_out);

#endif
