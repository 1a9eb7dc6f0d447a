#include "base/crc_fold.h"

#include <string.h>

#include "base/cpu.h"

#ifdef __x86_64__
#include <immintrin.h>

/** Folds at least one block. The vectors of a block are independent, so their multiplications overlap. */
__attribute__((target("avx512f,vpclmulqdq"))) static void fold_blocks(const uint64_t powers[2], uint64_t crc,
                                                                      const uint8_t *at, const uint8_t *end,
                                                                      uint8_t *block_out) {
    const __m512i factors = _mm512_broadcast_i32x4(_mm_loadu_si128((const void *)powers));
    __m512i block[BZD_CRC_BLOCK_BYTES / sizeof(__m512i)];
    memcpy(block, at, sizeof block);
    block[0] ^= _mm512_maskz_set1_epi64(1, (long long)crc);
    for (at += sizeof block; at < end;)
        for (size_t i = 0; i < sizeof block / sizeof *block; i++, at += sizeof *block)
            block[i] = _mm512_clmulepi64_epi128(block[i], factors, 0x00) ^
                       _mm512_clmulepi64_epi128(block[i], factors, 0x11) ^ _mm512_loadu_si512(at);
    memcpy(block_out, block, sizeof block);
    _mm256_zeroupper(); /* Later SSE code is slow without this, and gcc does not always add it. */
}
#endif

size_t bzd_crc_fold(const uint64_t powers[2], uint64_t crc, const uint8_t *bytes, size_t size,
                    uint8_t block_out[BZD_CRC_BLOCK_BYTES]) {
#ifdef __x86_64__
    if (size >= 4 * BZD_CRC_BLOCK_BYTES && BZD_CPU_HAS(AVX512F, "avx512f") &&
        BZD_CPU_HAS(VPCLMULQDQ, "vpclmulqdq")) {
        size -= size % BZD_CRC_BLOCK_BYTES;
        fold_blocks(powers, crc, bytes, bytes + size, block_out);
        return size;
    }
#endif
    (void)powers, (void)crc, (void)bytes, (void)size, (void)block_out;
    return 0;
}
