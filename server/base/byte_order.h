/**
 * @file
 * @brief Reads and writes little-endian integers at unaligned addresses. A function that writes returns the
 *        address after the number.
 */
#ifndef BLITZDB_SERVER_BYTE_ORDER_H
#define BLITZDB_SERVER_BYTE_ORDER_H

#include <stdint.h>

static inline uint16_t bzs_load_u16(const uint8_t *from) {
    return (uint16_t)(from[0] | from[1] << 8);
}

static inline uint32_t bzs_load_u32(const uint8_t *from) {
    return (uint32_t)from[0] | (uint32_t)from[1] << 8 | (uint32_t)from[2] << 16 | (uint32_t)from[3] << 24;
}

static inline uint64_t bzs_load_u64(const uint8_t *from) {
    return bzs_load_u32(from) | (uint64_t)bzs_load_u32(from + 4) << 32;
}

static inline uint8_t *bzs_put_u32(uint8_t *to, uint32_t number) {
    for (unsigned i = 0; i < 4; i++)
        to[i] = (uint8_t)(number >> 8 * i);
    return to + 4;
}

static inline uint8_t *bzs_put_u64(uint8_t *to, uint64_t number) {
    return bzs_put_u32(bzs_put_u32(to, (uint32_t)number), (uint32_t)(number >> 32));
}

#endif
