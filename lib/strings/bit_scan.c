/** Counts and searches bits, many bytes at a time. */
#include "strings/bits.h"
#include "strings/simd.h"

static BZD_FOR_EACH_TARGET uint64_t count_words(const uint8_t *data, size_t size) {
    uint64_t count = 0, words[4];
    for (; size >= sizeof words; size -= sizeof words, data += sizeof words) {
        memcpy(words, data, sizeof words);
        count += (unsigned)(__builtin_popcountll(words[0]) + __builtin_popcountll(words[1]) +
                            __builtin_popcountll(words[2]) + __builtin_popcountll(words[3]));
    }
    for (; size > 0; size--)
        count += (unsigned)__builtin_popcount(*data++);
    return count;
}

BZD_WITH_POPCNT static uint64_t count_with_popcnt(const uint8_t *data, size_t size) {
    return count_words(data, size);
}

#if BZD_SIMD_X86
/** Returns the number of set bits in each of 32 bytes, by looking up both halves of each byte in a table. */
BZD_WITH_AVX2 static inline __m256i count_each_byte(const uint8_t *data) {
    const __m256i table =
        _mm256_broadcastsi128_si256(_mm_setr_epi8(0, 1, 1, 2, 1, 2, 2, 3, 1, 2, 2, 3, 2, 3, 3, 4));
    const __m256i low = _mm256_set1_epi8(15), bytes = _mm256_loadu_si256((const void *)data);
    return _mm256_add_epi8(_mm256_shuffle_epi8(table, bytes & low),
                           _mm256_shuffle_epi8(table, _mm256_srli_epi16(bytes, 4) & low));
}

BZD_WITH_AVX2 static uint64_t count_with_avx2(const uint8_t *data, size_t size) {
    const __m256i zero = _mm256_setzero_si256();
    __m256i sums = zero;
    for (; size >= 128; size -= 128, data += 128) {
        __m256i first = _mm256_add_epi8(count_each_byte(data), count_each_byte(data + 32));
        __m256i second = _mm256_add_epi8(count_each_byte(data + 64), count_each_byte(data + 96));
        sums += _mm256_sad_epu8(_mm256_add_epi8(first, second), zero);
    }
    return (uint64_t)(sums[0] + sums[1] + sums[2] + sums[3]) + count_with_popcnt(data, size);
}

/** Counts blocks of 512 bytes, and leaves the rest to AVX2. */
BZD_WITH_VPOPCNT static uint64_t count_with_avx512(const uint8_t *data, size_t size) {
    __m512i sums = _mm512_setzero_si512();
    for (const uint8_t *end = data + size - size % 512; data < end; data += 128)
        sums += _mm512_popcnt_epi64(_mm512_loadu_si512(data)) +
                _mm512_popcnt_epi64(_mm512_loadu_si512(data + 64));
    return (uint64_t)_mm512_reduce_add_epi64(sums) + count_with_avx2(data, size % 512);
}
#endif

static uint64_t count_bytes(const uint8_t *data, size_t size) {
#if BZD_SIMD_X86
    if (BZD_HAS_AVX2())
        return BZD_HAS_VPOPCNT() ? count_with_avx512(data, size) : count_with_avx2(data, size);
#endif
    return BZD_HAS_POPCNT() ? count_with_popcnt(data, size) : count_words(data, size);
}

uint64_t bzd_bits_count(const uint8_t *data, uint64_t first, uint64_t last) {
    size_t first_byte = (size_t)(first >> 3), last_byte = (size_t)(last >> 3);
    unsigned before = data[first_byte] & ~(0xFFu >> (first & 7));
    unsigned after = data[last_byte] & (0x7Fu >> (last & 7));
    return count_bytes(data + first_byte, last_byte - first_byte + 1) -
           (unsigned)__builtin_popcount(before << 8 | after);
}

/** Returns the first position from `at` on whose byte is not `skipped`, or `end`. */
static BZD_FOR_EACH_TARGET size_t skip_bytes(const uint8_t *data, size_t at, size_t end, uint8_t skipped) {
    const uint64_t word = skipped * UINT64_C(0x0101010101010101);
    for (; end - at >= 8 * sizeof(bzd_wide); at += 8 * sizeof(bzd_wide)) {
        bzd_wide other = {0}, part;
#pragma GCC unroll 8
        for (size_t i = 0; i < 8; i++) {
            memcpy(&part, data + at + i * sizeof part, sizeof part);
            other |= part ^ word;
        }
        if ((other[0] | other[1] | other[2] | other[3]) != 0)
            break;
    }
    while (end - at >= sizeof word && memcmp(data + at, &word, sizeof word) == 0)
        at += sizeof word;
    while (at < end && data[at] == skipped)
        at++;
    return at;
}

BZD_WITH_AVX2 static size_t skip_with_avx2(const uint8_t *data, size_t at, size_t end, uint8_t skipped) {
    return skip_bytes(data, at, end, skipped);
}

uint64_t bzd_bits_find(const uint8_t *data, uint64_t first, uint64_t last, bool wanted) {
    const uint8_t skipped = wanted ? 0 : 0xFF;
    size_t at = (size_t)(first >> 3), end = (size_t)(last >> 3) + 1;
    unsigned matches = (unsigned)(data[at] ^ skipped) & (0xFFu >> (first & 7));
    if (matches == 0) {
        at = BZD_HAS_AVX2() ? skip_with_avx2(data, at + 1, end, skipped)
                            : skip_bytes(data, at + 1, end, skipped);
        if (at == end)
            return last + 1;
        matches = data[at] ^ skipped;
    }
    uint64_t found = (uint64_t)at * 8 + (unsigned)__builtin_clz(matches << 24);
    return found <= last ? found : last + 1;
}
