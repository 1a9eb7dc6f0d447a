/**
 * @file
 * @brief Repeatable pseudo-random numbers from splitmix64 (Steele, Lea and Flood, 2014).
 */
#ifndef BLITZDB_TOOLS_RANDOM_H
#define BLITZDB_TOOLS_RANDOM_H

#include <stdint.h>

/** Hashes a number to 64 bits. Different numbers give different results. */
static inline uint64_t bzt_random_mix(uint64_t number) {
    uint64_t z = number + 0x9E3779B97F4A7C15u;
    z = (z ^ (z >> 30)) * 0xBF58476D1CE4E5B9u;
    z = (z ^ (z >> 27)) * 0x94D049BB133111EBu;
    return z ^ (z >> 31);
}

/** Advances the generator and returns its next number. Any value of `state` is a valid seed. */
static inline uint64_t bzt_random_next(uint64_t *state) {
    uint64_t number = *state;
    *state = number + 0x9E3779B97F4A7C15u;
    return bzt_random_mix(number);
}

/** Returns a random number from 0 to `bound` - 1, without a division. `bound` is at most 2^32. */
static inline uint64_t bzt_random_below(uint64_t *state, uint64_t bound) {
    return ((bzt_random_next(state) >> 32) * bound) >> 32;
}

/** Returns a random number that is at least 0 and less than 1. */
static inline double bzt_random_share(uint64_t *state) {
    return (double)(bzt_random_next(state) >> 11) * 0x1p-53;
}

#endif
