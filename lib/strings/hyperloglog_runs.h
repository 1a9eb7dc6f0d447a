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
/** Adds up the bytes in each half of a vector. */
static inline __m128i bzd_hll_sums_of_halves(__m128i bytes) {
    return _mm_sad_epu8(bytes, _mm_setzero_si128());
}

/** Adds the two 64-bit halves of a vector. */
static inline unsigned bzd_hll_total(__m128i halves) {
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
 * Skips the runs that begin in the 16 bytes at offset `block`. The position is at the first of these bytes,
 * or at the second if the first ends a long run. The step reads 17 bytes from `block`, which need not be
 * valid runs.
 *
 * The caller advances `block` by 16 for each step, so the loads do not wait for the result of the last step.
 */
static inline struct bzd_hll_position bzd_hll_step(const uint8_t *bytes, size_t block,
                                                   struct bzd_hll_position place) {
    const __m128i runs = _mm_loadu_si128((const void *)(bytes + block)), low_six = _mm_set1_epi8(63);
    const __m128i next_bytes = _mm_loadu_si128((const void *)(bytes + block + 1));
    const __m128i length_masks = low_six ^ (_mm_cmplt_epi8(runs, _mm_setzero_si128()) & _mm_set1_epi8(60));
    const unsigned is_continued = (unsigned)(place.at - block);
    const unsigned candidates = (unsigned)_mm_movemask_epi8(_mm_cmpgt_epi8(runs, low_six)) & ~is_continued;
    if ((candidates | is_continued) == 0)
        return (struct bzd_hll_position){
            block + 16, place.index + 16 + bzd_hll_total(bzd_hll_sums_of_halves(runs & length_masks))};
    const unsigned long_runs = bzd_hll_find_long_runs(candidates);
    const __m128i firsts = bzd_hll_bytes_of_bits(long_runs);
    const __m128i seconds = _mm_slli_si128(firsts, 1) | _mm_cvtsi32_si128((int)is_continued * 0xFF);
    /* Each run stores its length minus 1. A long run has the lower byte of that number in its second byte. */
    const __m128i short_lengths = _mm_add_epi8(runs & length_masks & ~firsts, _mm_set1_epi8(1)) & ~seconds;
    const __m128i halves = bzd_hll_sums_of_halves(short_lengths) +
                           bzd_hll_sums_of_halves(next_bytes & firsts) +
                           (bzd_hll_sums_of_halves(runs & firsts & low_six) << 8);
    return (struct bzd_hll_position){block + 16 + (long_runs >> 15), place.index + bzd_hll_total(halves)};
}
#else
static inline struct bzd_hll_position bzd_hll_step(const uint8_t *bytes, [[maybe_unused]] size_t block,
                                                   struct bzd_hll_position place) {
    return bzd_hll_step_portably(bytes, place);
}
#endif

#endif
