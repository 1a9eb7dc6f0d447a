#include "vector/code_block.h"

#include <string.h>

#include "base/bytes.h"
#include "base/prefetch.h"
#include "base/sphere.h"
#include "vector/metric.h"
#include "vector/simd.h"

enum {
    LEVEL_MAX = 15, /**< the largest 4-bit level of a query dimension; the sum for two rows fits in a byte */
    ROWS_MAX = 512, /**< 16 bits can hold the sum of this many rows */
    AHEAD = 1024,   /**< the prefetch distance in bytes */
};

/**
 * Returns the offset of a slot's byte within a row. The kernels add up the even and the odd bytes separately,
 * and this order puts their sums in the order of the slots.
 */
static unsigned column_of(unsigned slot) {
    return slot % 32 * 2 + slot / 32;
}

/** Returns a bit for each lane of a comparison's result. */
static inline unsigned bits_of(bzd_quad_bits lanes) {
#ifdef __x86_64__
    return (unsigned)_mm_movemask_ps((__m128)lanes);
#else
    lanes &= (bzd_quad_bits){1, 2, 4, 8};
    return (unsigned)(lanes[0] + lanes[1] + lanes[2] + lanes[3]);
#endif
}

void bzd_code_block_encode(struct bzd_code_block *block, unsigned slot, const float *point,
                           const float *centre, size_t width) {
    bzd_quad squares = {0}, sizes = {0};
    for (size_t i = 0; i < width; i += 8) {
        const bzd_quad low = *(const bzd_quad *)(point + i) - *(const bzd_quad *)(centre + i);
        const bzd_quad high = *(const bzd_quad *)(point + i + 4) - *(const bzd_quad *)(centre + i + 4);
        squares += low * low + high * high;
        sizes += (bzd_quad)((bzd_quad_bits)low & INT32_MAX) + (bzd_quad)((bzd_quad_bits)high & INT32_MAX);
        block->rows[i / 8][column_of(slot)] = (uint8_t)(bits_of(low > 0) | bits_of(high > 0) << 4);
    }
    const float square = bzd_quad_sum(squares);
    block->lengths[slot] = (float)bzd_sqrt(square);
    block->factors[slot] = square > 0 ? square / bzd_quad_sum(sizes) : 0;
}

void bzd_code_block_copy(struct bzd_code_block *to, unsigned to_slot, const struct bzd_code_block *from,
                         unsigned from_slot, size_t width) {
    to->entries[to_slot] = from->entries[from_slot];
    to->lengths[to_slot] = from->lengths[from_slot];
    to->factors[to_slot] = from->factors[from_slot];
    for (size_t i = 0; i < width / 8; i++)
        to->rows[i][column_of(to_slot)] = from->rows[i][column_of(from_slot)];
}

/**
 * Fills the 16-entry lookup table for four dimensions. `levels` are the query's values, which are quantized
 * to 0 .. LEVEL_MAX. The entry for a combination of signs is a sum over the four dimensions: the level if the
 * sign is positive, and LEVEL_MAX minus the level if it is negative.
 */
static inline void fill_table(uint8_t *table, bzd_quad levels) {
    typedef uint16_t __attribute__((vector_size(16), aligned(1), may_alias)) byte_pairs;
    static const byte_pairs flips[4] = {{0x000F, 0x000F, 0x000F, 0x000F, 0x000F, 0x000F, 0x000F, 0x000F},
                                        {0x0F0F, 0, 0x0F0F, 0, 0x0F0F, 0, 0x0F0F, 0},
                                        {0x0F0F, 0x0F0F, 0, 0, 0x0F0F, 0x0F0F, 0, 0},
                                        {0x0F0F, 0x0F0F, 0x0F0F, 0x0F0F, 0, 0, 0, 0}};
    bzd_quad_bits bytes = __builtin_convertvector(levels, bzd_quad_bits);
    bytes = ((bytes & (bytes > 0)) | (bytes > LEVEL_MAX)) & LEVEL_MAX;
    bytes |= bytes << 8;
    bytes |= bytes << 16;
    byte_pairs sums = {0};
#pragma GCC unroll 4
    for (int i = 0; i < 4; i++)
        sums += (byte_pairs)(bzd_quad_bits){bytes[i], bytes[i], bytes[i], bytes[i]} ^ flips[i];
    *(byte_pairs *)table = sums;
}

void bzd_estimator_prepare(struct bzd_estimator *estimator, const float *centre, float distance) {
    /* The rotated dimensions are nearly normally distributed. A third of their standard deviation is the best
     * step for 16 levels, and the error of an estimate is 0.77 of that deviation. */
    const float *point = estimator->point;
    const size_t width = estimator->width;
    const float square = estimator->is_inner ? bzd_metric_of_floats(point, point, width, true) : distance;
    const float deviation = (float)bzd_sqrt((double)square / (double)width);
    const float scale = deviation > 0 ? 3 / deviation : 0, weight = estimator->is_inner ? 0 : 1;
    uint8_t *tables = estimator->tables;
    for (size_t i = 0; i < width; i += 4)
        fill_table(tables + 4 * i,
                   (*(const bzd_quad *)(point + i) - weight * *(const bzd_quad *)(centre + i)) * scale + 8);
    estimator->base = distance;
    estimator->step = (1 + weight) * deviation / 3;
    estimator->error = (1 + weight) * deviation * 0.77F * estimator->margin;
}

/*
 * Each kernel looks up the signs of `count` rows in the tables, and sums the results for each slot. `count`
 * is even.
 */

static void sum_portable(const uint8_t *rows, const uint8_t *tables, size_t count, uint16_t sums_out[]) {
    for (unsigned slot = 0; slot < BZD_CODE_SLOTS; slot++) {
        unsigned sum = 0;
        for (size_t i = 0; i < count; i++) {
            const unsigned signs = rows[i * BZD_CODE_SLOTS + column_of(slot)];
            sum += (unsigned)tables[32 * i + signs % 16] + tables[32 * i + 16 + signs / 16];
        }
        sums_out[slot] = (uint16_t)sum;
    }
}

#ifdef __x86_64__
BZD_FOR_AVX2 static inline __m256i look_up_avx2(const uint8_t *row, const uint8_t *tables) {
    const __m256i signs = _mm256_loadu_si256((const void *)row), nibble = _mm256_set1_epi8(15);
    const __m256i low = _mm256_broadcastsi128_si256(_mm_loadu_si128((const void *)tables));
    const __m256i high = _mm256_broadcastsi128_si256(_mm_loadu_si128((const void *)(tables + 16)));
    return _mm256_add_epi8(_mm256_shuffle_epi8(low, signs & nibble),
                           _mm256_shuffle_epi8(high, _mm256_srli_epi16(signs, 4) & nibble));
}

BZD_FOR_AVX2 static void sum_avx2(const uint8_t *rows, const uint8_t *tables, size_t count,
                                  uint16_t sums_out[]) {
    __m256i both[2] = {{0}}, odd[2] = {{0}};
    for (; count > 0; count -= 2, rows += 128, tables += 64) {
#pragma GCC unroll 2
        for (size_t i = 0; i < 2; i++) {
            bzd_prefetch(rows + AHEAD + 64 * i);
            const __m256i sum = _mm256_add_epi8(look_up_avx2(rows + 32 * i, tables),
                                                look_up_avx2(rows + 64 + 32 * i, tables + 32));
            both[i] = _mm256_add_epi16(both[i], sum);
            odd[i] = _mm256_add_epi16(odd[i], _mm256_srli_epi16(sum, 8));
        }
    }
#pragma GCC unroll 2
    for (size_t i = 0; i < 2; i++) {
        _mm256_storeu_si256((void *)(sums_out + 16 * i),
                            _mm256_sub_epi16(both[i], _mm256_slli_epi16(odd[i], 8)));
        _mm256_storeu_si256((void *)(sums_out + 32 + 16 * i), odd[i]);
    }
}

BZD_FOR_AVX512 static inline __m512i look_up_avx512(const uint8_t *row, const uint8_t *tables) {
    const __m512i signs = _mm512_loadu_si512(row), nibble = _mm512_set1_epi8(15);
    const __m512i low = _mm512_broadcast_i32x4(_mm_loadu_si128((const void *)tables));
    const __m512i high = _mm512_broadcast_i32x4(_mm_loadu_si128((const void *)(tables + 16)));
    return _mm512_add_epi8(_mm512_shuffle_epi8(low, signs & nibble),
                           _mm512_shuffle_epi8(high, _mm512_srli_epi16(signs, 4) & nibble));
}

BZD_FOR_AVX512 static void sum_avx512(const uint8_t *rows, const uint8_t *tables, size_t count,
                                      uint16_t sums_out[]) {
    __m512i both = {0}, odd = {0};
    for (; count > 0; count -= 2, rows += 128, tables += 64) {
        bzd_prefetch(rows + AHEAD);
        bzd_prefetch(rows + AHEAD + 64);
        const __m512i sum =
            _mm512_add_epi8(look_up_avx512(rows, tables), look_up_avx512(rows + 64, tables + 32));
        both = _mm512_add_epi16(both, sum);
        odd = _mm512_add_epi16(odd, _mm512_srli_epi16(sum, 8));
    }
    _mm512_storeu_si512(sums_out, _mm512_sub_epi16(both, _mm512_slli_epi16(odd, 8)));
    _mm512_storeu_si512(sums_out + 32, odd);
}
#elif defined(__aarch64__)
static inline uint8x16_t look_up_neon(const uint8_t *row, const uint8_t *tables) {
    const uint8x16_t signs = vld1q_u8(row);
    return vaddq_u8(vqtbl1q_u8(vld1q_u8(tables), vandq_u8(signs, vdupq_n_u8(15))),
                    vqtbl1q_u8(vld1q_u8(tables + 16), vshrq_n_u8(signs, 4)));
}

static void sum_neon(const uint8_t *rows, const uint8_t *tables, size_t count, uint16_t sums_out[]) {
    uint16x8_t both[4] = {{0}}, odd[4] = {{0}};
    for (; count > 0; count -= 2, rows += 128, tables += 64) {
        bzd_prefetch(rows + AHEAD);
        bzd_prefetch(rows + AHEAD + 64);
#pragma GCC unroll 4
        for (size_t i = 0; i < 4; i++) {
            const uint16x8_t sum = vreinterpretq_u16_u8(
                vaddq_u8(look_up_neon(rows + 16 * i, tables), look_up_neon(rows + 64 + 16 * i, tables + 32)));
            both[i] = vaddq_u16(both[i], sum);
            odd[i] = vsraq_n_u16(odd[i], sum, 8);
        }
    }
#pragma GCC unroll 4
    for (size_t i = 0; i < 4; i++) {
        vst1q_u16(sums_out + 8 * i, vsubq_u16(both[i], vshlq_n_u16(odd[i], 8)));
        vst1q_u16(sums_out + 32 + 8 * i, odd[i]);
    }
}
#endif

static void sum_rows(unsigned simd, const uint8_t *rows, const uint8_t *tables, size_t count,
                     uint16_t sums_out[]) {
    if (simd == BZD_SIMD_PORTABLE)
        sum_portable(rows, tables, count, sums_out);
#ifdef __x86_64__
    else
        (simd == BZD_SIMD_AVX512 ? sum_avx512 : sum_avx2)(rows, tables, count, sums_out);
#elif defined(__aarch64__)
    else
        sum_neon(rows, tables, count, sums_out);
#endif
}

/** Implements bzd_estimator_bound(). The compiler turns its loops into vector instructions. */
static inline __attribute__((always_inline)) uint64_t bound_slots(const struct bzd_estimator *estimator,
                                                                  const struct bzd_code_block *restrict block,
                                                                  float limit, float *restrict bounds_out) {
    const size_t count = estimator->width / 8;
    const float base = estimator->base, step = estimator->step, error = estimator->error;
    const float weight = estimator->is_inner ? 0 : 1;
    uint16_t sums[BZD_CODE_SLOTS];
    size_t done = 0;
    do {
        const size_t rows = count - done < ROWS_MAX ? count - done : ROWS_MAX;
        const float middle = (float)(int)(rows * 4 * LEVEL_MAX);
        sum_rows(estimator->simd, block->rows[done], estimator->tables + 32 * done, rows, sums);
        if (done == 0)
            for (unsigned i = 0; i < BZD_CODE_SLOTS; i++)
                bounds_out[i] = base + block->lengths[i] * (block->lengths[i] * weight - error);
        for (unsigned i = 0; i < BZD_CODE_SLOTS; i++)
            bounds_out[i] -= block->factors[i] * step * ((float)sums[i] - middle);
        done += rows;
    } while (done < count);
    uint64_t slots = 0;
#pragma GCC unroll 16
    for (unsigned i = 0; i < BZD_CODE_SLOTS; i += 4)
        slots |= (uint64_t)bits_of(*(const bzd_quad *)(bounds_out + i) <= limit) << i;
    return slots;
}

#ifdef __x86_64__
BZD_FOR_AVX2 static uint64_t bound_avx2(const struct bzd_estimator *estimator,
                                        const struct bzd_code_block *restrict block, float limit,
                                        float *restrict bounds_out) {
    return bound_slots(estimator, block, limit, bounds_out);
}
#endif

uint64_t bzd_estimator_bound(const struct bzd_estimator *estimator, const struct bzd_code_block *block,
                             float limit, float bounds_out[BZD_CODE_SLOTS]) {
#ifdef __x86_64__
    if (estimator->simd != BZD_SIMD_PORTABLE)
        return bound_avx2(estimator, block, limit, bounds_out);
#endif
    return bound_slots(estimator, block, limit, bounds_out);
}
