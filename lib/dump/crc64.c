/** Computes the CRC-64 of RDB, whose polynomial is 0xad93d23594c935a9. */
#include "base/codec.h"
#include "base/cpu.h"
#include "base/crc_fold.h"
#include "dump/format.h"
#include "os/lock.h"

/**
 * Row n holds the contribution of bits 4n to 4n + 3 of a 32-bit word to the remainder. The table is computed
 * on first use, because that takes less space in the library.
 */
static uint64_t remainders[8][16];

static void fill_remainders(void) {
    for (unsigned i = 0; i < 8 * 16; i++) {
        uint64_t crc = (uint64_t)(i % 16) << 4 * (i / 16);
        for (unsigned bit = 0; bit < 32; bit++)
            crc =
                crc >> 1 ^ ((crc & 1) != 0 ? UINT64_C(0x95ac9329ac4bc9b5) : 0); /* the reflected polynomial */
        remainders[i / 16][i % 16] = crc;
    }
}

static uint64_t update_by_table(uint64_t crc, const uint8_t *bytes, size_t size) {
    for (; size >= 4; size -= 4, bytes += 4) {
        const uint32_t word = (uint32_t)crc ^ bzd_load_u32(bytes);
        crc >>= 32;
#pragma GCC unroll 8
        for (unsigned i = 0; i < 8; i++)
            crc ^= remainders[i][word >> 4 * i & 15];
    }
    for (size_t i = 0; i < size; i++)
        crc = crc >> 8 ^ remainders[6][(crc ^ bytes[i]) & 15] ^ remainders[7][(crc ^ bytes[i]) >> 4 & 15];
    return crc;
}

#ifdef __x86_64__
#include <wmmintrin.h>

/** Multiplies the two halves of a block by two powers of x, and adds the next block. */
__attribute__((target("pclmul"))) static inline __m128i fold(__m128i block, const uint64_t powers[2],
                                                             __m128i next) {
    const __m128i factors = _mm_loadu_si128((const void *)powers);
    return _mm_clmulepi64_si128(block, factors, 0x00) ^ _mm_clmulepi64_si128(block, factors, 0x11) ^ next;
}

/**
 * Folds an even number of blocks of 16 bytes into one that has the same remainder, by carry-less
 * multiplication (V. Gopal and others, "Fast CRC computation for generic polynomials using PCLMULQDQ", 2009).
 * The even and the odd blocks are folded separately, so that their multiplications overlap.
 */
__attribute__((target("pclmul"))) static uint64_t update_by_folding(uint64_t crc, const uint8_t *bytes,
                                                                    size_t size) {
    static const uint64_t by_one_block[] = {0xd9d7be7d505da32cU, 0x381d0015c96f4444U};  /* x^191, x^127 */
    static const uint64_t by_two_blocks[] = {0x6ba4d760ab38201eU, 0xef3d1d18ed889ed2U}; /* x^319, x^255 */
    __m128i even = _mm_loadu_si128((const void *)bytes) ^ _mm_cvtsi64_si128((long long)crc);
    __m128i odd = _mm_loadu_si128((const void *)(bytes + 16));
    for (size_t at = 32; at < size; at += 32) {
        even = fold(even, by_two_blocks, _mm_loadu_si128((const void *)(bytes + at)));
        odd = fold(odd, by_two_blocks, _mm_loadu_si128((const void *)(bytes + at + 16)));
    }
    uint8_t last[16];
    _mm_storeu_si128((void *)last, fold(even, by_one_block, odd));
    return update_by_table(0, last, sizeof last);
}
#endif

static uint64_t update(uint64_t crc, const uint8_t *bytes, size_t size) {
#ifdef __x86_64__
    if (size >= 32 && BZD_CPU_HAS(PCLMULQDQ, "pclmul"))
        return update_by_table(update_by_folding(crc, bytes, size - size % 32), bytes + size - size % 32,
                               size % 32);
#endif
    return update_by_table(crc, bytes, size);
}

uint64_t blitzdb_rdb_crc(uint64_t crc, const void *data, size_t size) {
    static const uint64_t powers[] = {0x9a8908341a6d6d52U, 0x9471a5389095fe44U};
    static struct bzd_once once = BZD_ONCE_INIT;
    const uint8_t *bytes = data;
    uint8_t block[BZD_CRC_BLOCK_BYTES];
    bzd_once_run(&once, fill_remainders);
    const size_t folded = bzd_crc_fold(powers, crc, bytes, size, block);
    if (folded == 0)
        return update(crc, bytes, size);
    return update(update(0, block, sizeof block), bytes + folded, size - folded);
}
