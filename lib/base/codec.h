/**
 * @file
 * @brief Encodes and decodes little-endian integers and varints.
 *
 * The encoders do not check bounds, so the caller must provide enough memory. The cursor reads bytes that may
 * be damaged. If a read would pass the end, the cursor sets `failed`, and that read and all later ones return
 * zeros. A varint is LEB128: it has seven bits in each byte, with the lowest bits first.
 */
#ifndef BZD_CODEC_H
#define BZD_CODEC_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

/** The maximum size of a varint in bytes. */
enum { BZD_VARINT_MAX = 10 };

/** Converts a number between little-endian and the processor's byte order. */
#if __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__
#define BZD_LITTLE_ENDIAN(bits, number) (number)
#else
#define BZD_LITTLE_ENDIAN(bits, number) __builtin_bswap##bits(number)
#endif

/* These functions load and store fixed-width numbers at addresses that need not be aligned. Each memcpy()
 * becomes one instruction, even in code that is optimized for size. The bzd_put functions return the address
 * after the number. */
static inline uint16_t bzd_load_u16(const uint8_t *from) {
    uint16_t number;
    memcpy(&number, from, sizeof number);
    return BZD_LITTLE_ENDIAN(16, number);
}

static inline uint32_t bzd_load_u32(const uint8_t *from) {
    uint32_t number;
    memcpy(&number, from, sizeof number);
    return BZD_LITTLE_ENDIAN(32, number);
}

static inline uint64_t bzd_load_u64(const uint8_t *from) {
    uint64_t number;
    memcpy(&number, from, sizeof number);
    return BZD_LITTLE_ENDIAN(64, number);
}

static inline uint64_t bzd_load_u48(const uint8_t *from) {
    return (uint64_t)bzd_load_u32(from) | (uint64_t)bzd_load_u16(from + 4) << 32;
}

static inline uint8_t *bzd_put_u32(uint8_t *to, uint32_t number) {
    const uint32_t stored = BZD_LITTLE_ENDIAN(32, number);
    memcpy(to, &stored, sizeof stored);
    return to + sizeof stored;
}

static inline uint8_t *bzd_put_u64(uint8_t *to, uint64_t number) {
    const uint64_t stored = BZD_LITTLE_ENDIAN(64, number);
    memcpy(to, &stored, sizeof stored);
    return to + sizeof stored;
}

static inline uint8_t *bzd_put_u48(uint8_t *to, uint64_t number) {
    const uint64_t stored = BZD_LITTLE_ENDIAN(64, number);
    memcpy(to, &stored, 6);
    return to + 6;
}

static inline uint64_t bzd_bits_of_double(double number) {
    uint64_t bits;
    memcpy(&bits, &number, sizeof bits);
    return bits;
}

static inline double bzd_double_of_bits(uint64_t bits) {
    double number;
    memcpy(&number, &bits, sizeof number);
    return number;
}

/** Writes a varint of 1 to 10 bytes, and returns the address after it. */
uint8_t *bzd_put_varint(uint8_t *to, uint64_t number);
/** Returns the number of bytes that bzd_put_varint() would write. */
size_t bzd_varint_size(uint64_t number);
/** Writes the size of a byte string as a varint, followed by its bytes. */
uint8_t *bzd_put_sized(uint8_t *to, struct bzd_slice bytes);

/** A cursor reads untrusted bytes sequentially and checks their bounds. */
struct bzd_cursor {
    const uint8_t *at;
    const uint8_t *end;
    bool failed;
};

struct bzd_cursor bzd_cursor_over(struct bzd_slice bytes);
uint8_t bzd_cursor_u8(struct bzd_cursor *cursor);
/** Reads a varint. The cursor fails if the varint has more than 10 bytes or does not fit in 64 bits. */
uint64_t bzd_cursor_varint(struct bzd_cursor *cursor);
/**
 * Returns the next `size` bytes without copying them. If fewer remain, the cursor fails and the result is
 * empty.
 */
struct bzd_slice bzd_cursor_bytes(struct bzd_cursor *cursor, uint64_t size);
/** Reads a size and then that many bytes. The cursor fails if the size is greater than `most`. */
struct bzd_slice bzd_cursor_sized(struct bzd_cursor *cursor, uint64_t most);
/** Returns the number of unread bytes. */
size_t bzd_cursor_left(const struct bzd_cursor *cursor);

/**
 * Returns true if a format number has an odd number of bits set, as every valid one has. No checksum covers
 * the number, so this is how a flipped bit is detected.
 */
static inline bool bzd_is_format(uint32_t number) {
    return __builtin_parity(number) != 0;
}

#endif
