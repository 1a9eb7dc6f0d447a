/**
 * @file
 * @brief Wraps the processor's instructions for 16-byte vectors and for the AES rounds of the hash.
 *
 * Functions that use these instructions are marked BZD_WITH_AES, and may run only if bzd_cpu_has_aes()
 * returns true. If BZD_HAS_BLOCKS is 0, they are not available for this architecture.
 */
#ifndef BZD_BLOCK_H
#define BZD_BLOCK_H

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "base/cpu.h"

#if defined(__x86_64__)
#define BZD_HAS_BLOCKS 1
#define BZD_WITH_AES __attribute__((target("aes,sse4.1")))
#include <smmintrin.h>
#include <wmmintrin.h>

typedef __m128i bzd_block;

static inline bool bzd_cpu_has_aes(void) {
    return BZD_CPU_HAS(AES, "aes") && BZD_CPU_HAS(SSE4_1, "sse4.1");
}

BZD_WITH_AES static inline bzd_block bzd_block_load(const void *from) {
    return _mm_loadu_si128((const __m128i *)from);
}

BZD_WITH_AES static inline bzd_block bzd_block_load_aligned(const void *from) {
    return _mm_load_si128((const __m128i *)from);
}

BZD_WITH_AES static inline bzd_block bzd_block_make(uint64_t low, uint64_t high) {
    return _mm_set_epi64x((int64_t)high, (int64_t)low);
}

BZD_WITH_AES static inline uint64_t bzd_block_low(bzd_block block) {
    return (uint64_t)_mm_cvtsi128_si64(block);
}

BZD_WITH_AES static inline bzd_block bzd_block_xor(bzd_block a, bzd_block b) {
    return _mm_xor_si128(a, b);
}

BZD_WITH_AES static inline bool bzd_block_equal(bzd_block a, bzd_block b) {
    bzd_block difference = _mm_xor_si128(a, b);
    return _mm_testz_si128(difference, difference) != 0;
}

BZD_WITH_AES static inline bzd_block bzd_block_round(bzd_block state, bzd_block key) {
    return _mm_aesenc_si128(state, key);
}

/** Returns a vector in which every byte is bits 40 to 47 of the hash, or 1 if those bits are 0. */
BZD_WITH_AES static inline bzd_block bzd_block_spread_tag(bzd_block hash) {
    return _mm_max_epu8(_mm_shuffle_epi8(hash, _mm_set1_epi8(5)), _mm_set1_epi8(1));
}

/** Compares a vector with 16 aligned bytes, and returns a mask with one bit for each byte that is equal. */
BZD_WITH_AES static inline unsigned bzd_block_matches(bzd_block block, const void *aligned) {
    return (unsigned)_mm_movemask_epi8(_mm_cmpeq_epi8(block, bzd_block_load_aligned(aligned)));
}

/**
 * Loads one byte into a vector. It uses assembly because compilers would merge several such loads into one
 * wide load.
 */
#define BZD_BLOCK_INSERT(block, from, place)                                                                 \
    __asm__("pinsrb %2, %1, %0" : "+x"(block) : "m"(*(from)), "i"(place))

#elif defined(__aarch64__) && defined(__linux__)
#define BZD_HAS_BLOCKS 1
#define BZD_WITH_AES __attribute__((target("+crypto")))
#include <arm_neon.h>
#include <sys/auxv.h>

typedef uint8x16_t bzd_block;

static inline bool bzd_cpu_has_aes(void) {
    const unsigned long aes = 1ul << 3; /* HWCAP_AES */
    return (getauxval(AT_HWCAP) & aes) != 0;
}

BZD_WITH_AES static inline bzd_block bzd_block_load(const void *from) {
    return vld1q_u8((const uint8_t *)from);
}

BZD_WITH_AES static inline bzd_block bzd_block_load_aligned(const void *from) {
    return vld1q_u8((const uint8_t *)from);
}

BZD_WITH_AES static inline bzd_block bzd_block_make(uint64_t low, uint64_t high) {
    return vreinterpretq_u8_u64(vcombine_u64(vcreate_u64(low), vcreate_u64(high)));
}

BZD_WITH_AES static inline uint64_t bzd_block_low(bzd_block block) {
    return vgetq_lane_u64(vreinterpretq_u64_u8(block), 0);
}

BZD_WITH_AES static inline bzd_block bzd_block_xor(bzd_block a, bzd_block b) {
    return veorq_u8(a, b);
}

BZD_WITH_AES static inline bool bzd_block_equal(bzd_block a, bzd_block b) {
    return vminvq_u8(vceqq_u8(a, b)) != 0;
}

/**
 * Runs one AES round. The ARM instruction adds its key before the round, but this function adds the key after
 * it, as the standard does.
 */
BZD_WITH_AES static inline bzd_block bzd_block_round(bzd_block state, bzd_block key) {
    return veorq_u8(vaesmcq_u8(vaeseq_u8(state, vdupq_n_u8(0))), key);
}

BZD_WITH_AES static inline bzd_block bzd_block_spread_tag(bzd_block hash) {
    return vmaxq_u8(vdupq_laneq_u8(hash, 5), vdupq_n_u8(1));
}

BZD_WITH_AES static inline unsigned bzd_block_matches(bzd_block block, const void *aligned) {
    static const uint8_t weights[16] = {1, 2, 4, 8, 16, 32, 64, 128, 1, 2, 4, 8, 16, 32, 64, 128};
    bzd_block bits = vandq_u8(vceqq_u8(block, bzd_block_load_aligned(aligned)), vld1q_u8(weights));
    return vaddv_u8(vget_low_u8(bits)) | (unsigned)vaddv_u8(vget_high_u8(bits)) << 8;
}

#define BZD_BLOCK_INSERT(block, from, place) ((block) = vld1q_lane_u8((from), (block), (place)))

#else
#define BZD_HAS_BLOCKS 0

static inline bool bzd_cpu_has_aes(void) {
    return false;
}
#endif

#if BZD_HAS_BLOCKS

/** Loads the first eight and the last eight bytes of a string of 8 to 16 bytes. */
BZD_WITH_AES static inline bzd_block bzd_block_load_ends(const uint8_t *from, size_t size) {
    uint64_t low;
    uint64_t high;
    memcpy(&low, from, sizeof low);
    memcpy(&high, from + size - sizeof high, sizeof high);
    return bzd_block_make(low, high);
}

/**
 * Does the same as bzd_block_load_ends() for bytes that the caller has just written, as is usual for keys. A
 * wide load would wait until all these writes have left the processor's store buffer, and those writes wait
 * for every earlier lookup. The load of a single byte is served directly from the store buffer.
 */
BZD_WITH_AES static inline bzd_block bzd_block_load_fresh_ends(const uint8_t *from, size_t size) {
    const uint8_t *end = from + size - 8;
    bzd_block block = bzd_block_make(0, 0);
    BZD_BLOCK_INSERT(block, from, 0);
    BZD_BLOCK_INSERT(block, from + 1, 1);
    BZD_BLOCK_INSERT(block, from + 2, 2);
    BZD_BLOCK_INSERT(block, from + 3, 3);
    BZD_BLOCK_INSERT(block, from + 4, 4);
    BZD_BLOCK_INSERT(block, from + 5, 5);
    BZD_BLOCK_INSERT(block, from + 6, 6);
    BZD_BLOCK_INSERT(block, from + 7, 7);
    BZD_BLOCK_INSERT(block, end, 8);
    BZD_BLOCK_INSERT(block, end + 1, 9);
    BZD_BLOCK_INSERT(block, end + 2, 10);
    BZD_BLOCK_INSERT(block, end + 3, 11);
    BZD_BLOCK_INSERT(block, end + 4, 12);
    BZD_BLOCK_INSERT(block, end + 5, 13);
    BZD_BLOCK_INSERT(block, end + 6, 14);
    BZD_BLOCK_INSERT(block, end + 7, 15);
    return block;
}

#endif
#endif
