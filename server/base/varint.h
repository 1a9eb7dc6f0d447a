/**
 * @file
 * @brief Writes varints (LEB128): seven bits in each byte, lowest first.
 */
#ifndef BLITZDB_SERVER_VARINT_H
#define BLITZDB_SERVER_VARINT_H

#include <stdint.h>

enum { BZS_VARINT_MAX = 10 };

/** Writes 1 to ::BZS_VARINT_MAX bytes and returns their end. */
static inline uint8_t *bzs_put_varint(uint8_t *to, uint64_t number) {
    for (; number >= 0x80; number >>= 7)
        *to++ = (uint8_t)(number | 0x80);
    *to = (uint8_t)number;
    return to + 1;
}

#endif
