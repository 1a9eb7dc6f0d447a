#include "strings/hyperloglog_registers.h"

#include "base/codec.h"
#include "base/sphere.h"
#include "strings/simd.h"

/*
 * The masks for unpacking registers. Three packed bytes hold four registers. The portable code widens each
 * such group to 32 bits. It then moves the upper two registers up by 4 bits, and every second register up by
 * 2 more bits. Packing does the reverse.
 */
static const uint64_t low_pairs = 0x00000FFF00000FFF, low_registers = 0x003F003F003F003F;

#if BZD_SIMD_X86
BZD_WITH_AVX2 static void merge_with_avx2(uint8_t *registers, const uint8_t *packed) {
    /* Each half is loaded from four bytes before its groups, so that no load passes the end. */
    const __m256i groups =
        _mm256_broadcastsi128_si256(_mm_setr_epi8(4, 5, 5, 6, 7, 8, 8, 9, 10, 11, 11, 12, 13, 14, 14, 15));
    for (size_t i = 0; i < BLITZDB_HYPERLOGLOG_REGISTERS; i += 32, packed += 24) {
        __m256i halves = _mm256_loadu2_m128i((const void *)(packed + 8), (const void *)(packed - 4));
        /* Each 16-bit word gets two registers, and the multiplication moves them to its upper 12 bits. */
        bzd_wide bits = (bzd_wide)_mm256_mullo_epi16(_mm256_shuffle_epi8(halves, groups),
                                                     _mm256_set1_epi32(1 << 16 | 16));
        bits = (bits >> 4 & low_registers) | (bits >> 2 & low_registers << 8);
        void *to = registers + i;
        _mm256_storeu_si256(to, _mm256_max_epu8(_mm256_loadu_si256(to), (__m256i)bits));
    }
}

BZD_WITH_AVX2 static void pack_with_avx2(const uint8_t *registers, uint8_t *packed) {
    const __m256i groups =
        _mm256_broadcastsi128_si256(_mm_setr_epi8(0, 1, 2, 4, 5, 6, 8, 9, 10, 12, 13, 14, -1, -1, -1, -1));
    const __m256i without_gap = _mm256_setr_epi32(0, 1, 2, 4, 5, 6, 3, 7);
    for (size_t i = 0; i < BLITZDB_HYPERLOGLOG_REGISTERS; i += 32, packed += 24) {
        /* The first multiplication joins two registers into 12 bits, and the second joins two such pairs. */
        __m256i bits = _mm256_loadu_si256((const void *)(registers + i));
        bits = _mm256_maddubs_epi16(bits, _mm256_set1_epi16(64 << 8 | 1));
        bits = _mm256_madd_epi16(bits, _mm256_set1_epi32(4096 << 16 | 1));
        __m256i bytes = _mm256_permutevar8x32_epi32(_mm256_shuffle_epi8(bits, groups), without_gap);
        _mm_storeu_si128((void *)packed, _mm256_castsi256_si128(bytes));
        _mm_storel_epi64((void *)(packed + 16), _mm256_extracti128_si256(bytes, 1));
    }
}

/**
 * Builds a histogram of the register values. Each pass counts four values, and the passes stop once every
 * register has been counted.
 */
BZD_WITH_AVX2 static void count_with_avx2(const uint8_t *registers, unsigned counts_out[64]) {
    enum { AT_ONCE = 4, PART = 128 * 32 }; /* A counter of one byte does not overflow within a part. */
    memset(counts_out, 0, 64 * sizeof *counts_out);
    for (unsigned first = 0, found = 0; first < 64 && found < BLITZDB_HYPERLOGLOG_REGISTERS; first += AT_ONCE)
        for (size_t part = 0; part < BLITZDB_HYPERLOGLOG_REGISTERS; part += PART) {
            __m256i counters[AT_ONCE] = {0};
            for (size_t i = part; i < part + PART; i += 32) {
                const __m256i values = _mm256_loadu_si256((const void *)(registers + i));
#pragma GCC unroll 4
                for (unsigned k = 0; k < AT_ONCE; k++)
                    counters[k] = _mm256_sub_epi8(
                        counters[k], _mm256_cmpeq_epi8(values, _mm256_set1_epi8((char)(first + k))));
            }
#pragma GCC unroll 4
            for (unsigned k = 0; k < AT_ONCE; k++) {
                const bzd_wide sums = (bzd_wide)_mm256_sad_epu8(counters[k], _mm256_setzero_si256());
                const unsigned count = (unsigned)(sums[0] + sums[1] + sums[2] + sums[3]);
                counts_out[first + k] += count;
                found += count;
            }
        }
}
#endif

void bzd_hll_registers_merge(uint8_t *registers, const uint8_t *packed) {
#if BZD_SIMD_X86
    if (BZD_HAS_AVX2()) {
        merge_with_avx2(registers, packed);
        return;
    }
#endif
    const uint64_t high_bits = 0x8080808080808080;
    for (size_t i = 0; i < BLITZDB_HYPERLOGLOG_REGISTERS; i += 8, packed += 6) {
        uint64_t bits = bzd_load_u48(packed), old = bzd_load_u64(registers + i);
        bits = (bits & 0xFFFFFF) | bits >> 24 << 32;
        bits = (bits & low_pairs) | (bits & low_pairs << 12) << 4;
        bits = (bits & low_registers) | (bits & low_registers << 6) << 2;
        /* A byte keeps its high bit in this subtraction if the old register is at least the new one. */
        uint64_t keeps = ((((old | high_bits) - bits) & high_bits) >> 7) * 0xFF;
        (void)bzd_put_u64(registers + i, (old & keeps) | (bits & ~keeps));
    }
}

void bzd_hll_registers_pack(const uint8_t *registers, uint8_t *packed) {
#if BZD_SIMD_X86
    if (BZD_HAS_AVX2()) {
        pack_with_avx2(registers, packed);
        return;
    }
#endif
    for (size_t i = 0; i < BLITZDB_HYPERLOGLOG_REGISTERS; i += 8) {
        uint64_t bits = bzd_load_u64(registers + i);
        bits = (bits & low_registers) | (bits >> 2 & low_registers << 6);
        bits = (bits & low_pairs) | (bits >> 4 & low_pairs << 12);
        packed = bzd_put_u48(packed, (bits & 0xFFFFFF) | bits >> 32 << 24);
    }
}

/** After this many terms, further terms of the series in sigma() and tau() no longer change a double. */
enum { ESTIMATOR_TERMS = 32 };

/** Returns the correction for the share of registers that are empty. */
static double sigma(double share) {
    double sum = share, weight = 1;
    for (int k = 0; k < ESTIMATOR_TERMS; k++) {
        share *= share;
        sum += share * weight;
        weight *= 2;
    }
    return sum;
}

/** Returns the correction for the share of registers that are not full. */
static double tau(double share) {
    double sum = 1 - share, weight = 1;
    for (int k = 0; k < ESTIMATOR_TERMS && share < 1; k++) {
        share = bzd_sqrt(share);
        weight /= 2;
        sum -= (1 - share) * (1 - share) * weight;
    }
    return sum / 3;
}

/**
 * Counts the registers of each value. It uses four tables, so that consecutive increments of the same value
 * do not wait for each other.
 */
static void count_values(const uint8_t *registers, unsigned counts_out[64]) {
#if BZD_SIMD_X86
    if (BZD_HAS_AVX2()) {
        count_with_avx2(registers, counts_out);
        return;
    }
#endif
    uint32_t tables[4][64] = {{0}};
    for (size_t i = 0; i < BLITZDB_HYPERLOGLOG_REGISTERS; i += 4) {
        tables[0][registers[i]]++;
        tables[1][registers[i + 1]]++;
        tables[2][registers[i + 2]]++;
        tables[3][registers[i + 3]]++;
    }
    for (size_t value = 0; value < 64; value++)
        counts_out[value] = tables[0][value] + tables[1][value] + tables[2][value] + tables[3][value];
}

__attribute__((cold)) int64_t bzd_hll_histogram_estimate(const unsigned counts[64]) {
    const double m = BLITZDB_HYPERLOGLOG_REGISTERS, log_of_2 = 0.693147180559945309417;
    double sum = m * tau(1 - counts[BZD_HLL_REST_BITS + 1] / m);
    for (size_t value = BZD_HLL_REST_BITS; value > 0; value--)
        sum = (sum + counts[value]) / 2;
    sum += m * sigma(counts[0] / m);
    const double scale = m * m / (2 * log_of_2);
    if (scale >= 0x1p63 * sum)
        return INT64_MAX;
    const double estimate = scale / sum;
    const int64_t whole = (int64_t)estimate;
    return whole + (estimate - (double)whole >= 0.5);
}

__attribute__((cold)) int64_t bzd_hll_registers_estimate(const uint8_t *registers) {
    unsigned counts[64];
    count_values(registers, counts);
    return bzd_hll_histogram_estimate(counts);
}
