/**
 * @file
 * @brief The Z-order curve (Morton code), on which each aligned square of a grid is one range of numbers.
 */
#ifndef BZD_Z_ORDER_H
#define BZD_Z_ORDER_H

#include <stdint.h>

/** Masks that select the lower half of every group of 2, 4, ... 64 bits. */
static const uint64_t bzd_z_order_halves[] = {0x5555555555555555, 0x3333333333333333, 0x0F0F0F0F0F0F0F0F,
                                              0x00FF00FF00FF00FF, 0x0000FFFF0000FFFF, 0x00000000FFFFFFFF};

/** Moves bit i to bit 2i. */
static inline uint64_t bzd_z_order_spread(uint64_t bits) {
    for (unsigned i = 5; i-- > 0;)
        bits = (bits | bits << (1U << i)) & bzd_z_order_halves[i];
    return bits;
}

/** Moves bit 2i to bit i. */
static inline uint64_t bzd_z_order_gather(uint64_t bits) {
    bits &= bzd_z_order_halves[0];
    for (unsigned i = 0; i < 5; i++)
        bits = (bits | bits >> (1U << i)) & bzd_z_order_halves[i + 1];
    return bits;
}

/** Interleaves the bits of two numbers below 2^32. */
static inline uint64_t bzd_z_order(uint64_t column, uint64_t row) {
    return bzd_z_order_spread(column) << 1 | bzd_z_order_spread(row);
}

#endif
