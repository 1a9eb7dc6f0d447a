/**
 * @file
 * @brief Steps over several runs of a sparse HyperLogLog at once. hyperloglog_format.h describes the runs.
 */
#ifndef BZD_HYPERLOGLOG_RUNS_H
#define BZD_HYPERLOGLOG_RUNS_H

#if defined(__SSE2__)
#include <emmintrin.h>
#endif

#include "base/codec.h"

/** The offset of a run, and the index of its first register. */
struct bzd_hll_position {
    size_t at;
    unsigned index;
};

/**
 * Skips a few runs at once. At least 16 bytes must follow the position; they need not be valid. With SSE2,
 * only the tests call this function.
 */
static inline __attribute__((unused)) struct bzd_hll_position
bzd_hll_step_portably(const uint8_t *bytes, struct bzd_hll_position place) {
    const uint64_t ones = UINT64_C(0x0101010101010101), even = UINT64_C(0x00FF00FF00FF00FF);
    const uint64_t word = bzd_load_u64(bytes + place.at), has_value = word >> 7 & ones;
    const uint64_t is_long = word >> 6 & ones & ~has_value;
    /* One step skips the one-byte runs before the first two-byte run of zeros (XZERO), and then that run
     * too. */
    const uint64_t lengths = ((word & (ones * 63 - has_value * 60)) + ones) & ((is_long & -is_long) - 1);
    const uint64_t pairs = (lengths & even) + (lengths >> 8 & even);
    place.index += (unsigned)(pairs * UINT64_C(0x0001000100010001) >> 48);
    if (is_long == 0)
        return (struct bzd_hll_position){place.at + 8, place.index};
    place.at += (unsigned)__builtin_ctzll(is_long) / 8;
    return (struct bzd_hll_position){place.at + 2,
                                     place.index + ((bytes[place.at] & 63U) << 8 | bytes[place.at + 1]) + 1};
}

#if defined(__SSE2__)
static inline unsigned bzd_hll_sum_of_bytes(__m128i bytes) {
    const __m128i halves = _mm_sad_epu8(bytes, _mm_setzero_si128());
    return (unsigned)(halves[0] + halves[1]);
}

/** Returns a vector whose bytes are 0xFF where the bits of a 16-bit mask are set. */
static inline __m128i bzd_hll_bytes_of_bits(unsigned bits) {
    const __m128i each = _mm_set1_epi64x((int64_t)UINT64_C(0x8040201008040201));
    __m128i copies = _mm_cvtsi32_si128((int)bits);
    copies = _mm_unpacklo_epi8(copies, copies);
    copies = _mm_shuffle_epi32(_mm_unpacklo_epi16(copies, copies), 0x50);
    return _mm_cmpeq_epi8(copies & each, each);
}

/**
 * Finds the long runs, which have two bytes (XZERO in Redis). Bit i of `candidates` is set if byte i has the
 * form 01xxxxxx. In a series of candidates, every other one is only the second byte of a long run. Returns a
 * mask of the candidates that really begin a long run.
 */
static inline unsigned bzd_hll_find_long_runs(unsigned candidates) {
    const unsigned even = 0x5555, series_begins = candidates & ~(candidates << 1);
    /* The carry of this addition clears each series that begins at an even offset. */
    const unsigned in_odd_series = candidates & (candidates + (series_begins & even));
    return candidates & (in_odd_series ^ even);
}

/**
 * Skips the runs in the next 16 bytes, or in 15 bytes if the last byte begins a run and a long run is among
 * them. At least 16 bytes must follow the position; they need not be valid.
 */
static inline struct bzd_hll_position bzd_hll_step(const uint8_t *bytes, struct bzd_hll_position place) {
    const __m128i runs = _mm_loadu_si128((const void *)(bytes + place.at)), low_six = _mm_set1_epi8(63);
    const __m128i length_masks = low_six ^ (_mm_cmplt_epi8(runs, _mm_setzero_si128()) & _mm_set1_epi8(60));
    const unsigned candidates = (unsigned)_mm_movemask_epi8(_mm_cmpgt_epi8(runs, low_six));
    if (candidates == 0)
        return (struct bzd_hll_position){place.at + 16,
                                         place.index + 16 + bzd_hll_sum_of_bytes(runs & length_masks)};
    /* The last byte is taken only if it ends a long run. */
    const unsigned long_runs = bzd_hll_find_long_runs(candidates) & 0x7FFF, size = 15 + (long_runs >> 14);
    const __m128i firsts = bzd_hll_bytes_of_bits(long_runs), seconds = _mm_slli_si128(firsts, 1);
    const __m128i low_masks =
        _mm_andnot_si128(firsts, length_masks & bzd_hll_bytes_of_bits(0x7FFF)) | seconds;
    /* Each run stores its length minus 1. */
    const unsigned run_count = size - bzd_hll_sum_of_bytes(firsts & _mm_set1_epi8(1));
    return (struct bzd_hll_position){place.at + size,
                                     place.index + run_count + bzd_hll_sum_of_bytes(runs & low_masks) +
                                         256 * bzd_hll_sum_of_bytes(runs & firsts & low_six)};
}
#else
#define bzd_hll_step bzd_hll_step_portably
#endif

#endif
