#include "vector/metric.h"

#include <math.h> /* only for macros, because the library is not linked with libm */
#include <string.h>

#include "base/bytes.h"
#include "base/prefetch.h"
#include "base/sphere.h"
#include "vector/simd.h"

enum {
    STEP = 16,      /**< this many components are summed while a cache line is prefetched */
    OWN_SQUARE = 0, /**< an internal metric: the square of the vector's own length */
};

/** Below this sum of squares, the underflow of floats could affect the result. */
static const double square_min = 1e-24;

struct sums {
    double square;  /**< the sum of squares of (vector - origin) for L2, otherwise of the vector */
    double product; /**< the inner product of the vector and the origin; L2 does not use it */
};

static float weight_of(const struct bzd_origin *origin) {
    return origin->metric == BLITZDB_METRIC_L2 ? 1 : 0;
}

/** Returns the size in bytes of the longest prefix of a vector that has a multiple of STEP components. */
static inline size_t stepped_size(const struct bzd_origin *origin, enum bzd_component type) {
    return (origin->count - origin->count % STEP) * bzd_component_size(type);
}

#ifdef __x86_64__
BZD_FOR_AVX2 static inline __m256 load_eight(enum bzd_component type, const uint8_t *at) {
    if (type == BZD_FLOAT32)
        return _mm256_loadu_ps((const void *)at);
    const __m128i halves = _mm_loadu_si128((const void *)at);
    return type == BZD_FLOAT16 ? _mm256_cvtph_ps(halves)
                               : _mm256_castsi256_ps(_mm256_slli_epi32(_mm256_cvtepu16_epi32(halves), 16));
}

BZD_FOR_AVX2 static inline float sum_eight(__m256 lanes) {
    return bzd_quad_sum(_mm256_castps256_ps128(lanes) + _mm256_extractf128_ps(lanes, 1));
}

BZD_FOR_AVX2 static inline __attribute__((always_inline)) struct sums
sum_steps(const struct bzd_origin *origin, const uint8_t *vector, const uint8_t *ahead,
          enum bzd_component type, bool is_l2) {
    const size_t size = stepped_size(origin, type), eight = 8 * bzd_component_size(type);
    __m256 squares[2] = {{0}}, products[2] = {{0}};
    for (size_t at = 0; at < size; at += 2 * eight) {
        bzd_prefetch_outer(ahead + at);
#pragma GCC unroll 2
        for (size_t i = 0; i < 2; i++) {
            const __m256 o = load_eight(type, (const uint8_t *)origin->vector + at + i * eight);
            __m256 v = load_eight(type, vector + at + i * eight);
            if (is_l2)
                v -= o;
            else
                products[i] = _mm256_fmadd_ps(v, o, products[i]);
            squares[i] = _mm256_fmadd_ps(v, v, squares[i]);
        }
    }
    return (struct sums){sum_eight(squares[0] + squares[1]), sum_eight(products[0] + products[1])};
}

BZD_FOR_AVX2 static struct sums sum_avx2(const struct bzd_origin *origin, const uint8_t *vector,
                                         const uint8_t *ahead) {
    const bool is_l2 = origin->metric == BLITZDB_METRIC_L2;
    if (origin->type != BZD_FLOAT32)
        return sum_steps(origin, vector, ahead, origin->type, is_l2);
    return is_l2 ? sum_steps(origin, vector, ahead, BZD_FLOAT32, true)
                 : sum_steps(origin, vector, ahead, BZD_FLOAT32, false);
}

BZD_FOR_AVX512 static inline __m512 load_sixteen(enum bzd_component type, const uint8_t *at) {
    if (type == BZD_FLOAT32)
        return _mm512_loadu_ps(at);
    const __m256i halves = _mm256_loadu_si256((const void *)at);
    return type == BZD_FLOAT16 ? _mm512_cvtph_ps(halves)
                               : _mm512_castsi512_ps(_mm512_slli_epi32(_mm512_cvtepu16_epi32(halves), 16));
}

BZD_FOR_AVX512 static struct sums sum_avx512(const struct bzd_origin *origin, const uint8_t *vector,
                                             const uint8_t *ahead) {
    const size_t size = stepped_size(origin, origin->type), step = STEP * bzd_component_size(origin->type);
    const __m512 weight = _mm512_set1_ps(weight_of(origin));
    __m512 squares = {0}, products = {0};
    for (size_t at = 0; at < size; at += step) {
        bzd_prefetch_outer(ahead + at);
        const __m512 o = load_sixteen(origin->type, (const uint8_t *)origin->vector + at);
        const __m512 v = _mm512_fnmadd_ps(weight, o, load_sixteen(origin->type, vector + at));
        squares = _mm512_fmadd_ps(v, v, squares);
        products = _mm512_fmadd_ps(v, o, products);
    }
    return (struct sums){_mm512_reduce_add_ps(squares), _mm512_reduce_add_ps(products)};
}
#endif

static inline bzd_quad load_four(enum bzd_component type, const uint8_t *at) {
    uint16_t __attribute__((vector_size(8))) halves;
    if (type == BZD_FLOAT32)
        return *(const bzd_quad *)at;
    memcpy(&halves, at, sizeof halves);
#ifdef __aarch64__
    if (type == BZD_FLOAT16)
        return vcvt_f32_f16(vreinterpret_f16_u16(halves));
#endif
    const bzd_quad_bits bits = __builtin_convertvector(halves, bzd_quad_bits);
    const bzd_quad_bits sign = (bits > 0x7FFF) & INT32_MIN, rest = bits & 0x7FFF;
    if (type == BZD_BFLOAT16)
        return (bzd_quad)(sign | rest << 16);
    /* This widens half-precision numbers in the same way as bzd_component_load(). */
    return (bzd_quad)(sign | (bzd_quad_bits)((bzd_quad)(rest << 13) * 0x1p112F) |
                      ((rest >= 0x7C00) & 0x7F800000));
}

/** The portable kernel, which is also the kernel for NEON. */
static struct sums sum_quads(const struct bzd_origin *origin, const uint8_t *vector, const uint8_t *ahead) {
    const enum bzd_component type = origin->type;
    const size_t size = stepped_size(origin, type), four = 4 * bzd_component_size(type);
    const float weight = weight_of(origin);
    bzd_quad squares[2] = {{0}}, products[2] = {{0}};
    for (size_t at = 0; at < size; at += 2 * four) {
        bzd_prefetch_outer(ahead + at);
#pragma GCC unroll 2
        for (size_t i = 0; i < 2; i++) {
            const bzd_quad o = load_four(type, (const uint8_t *)origin->vector + at + i * four);
            const bzd_quad v = load_four(type, vector + at + i * four) - weight * o;
            squares[i] += v * v;
            products[i] += v * o;
        }
    }
    return (struct sums){bzd_quad_sum(squares[0] + squares[1]), bzd_quad_sum(products[0] + products[1])};
}

static struct sums sum_doubles(const struct bzd_origin *origin, const uint8_t *vector, const uint8_t *ahead) {
    const size_t size = stepped_size(origin, BZD_FLOAT64);
    const double weight = weight_of(origin);
    double __attribute__((vector_size(16))) squares[2] = {{0}}, products[2] = {{0}}, o, v;
    for (size_t at = 0; at < size; at += 2 * sizeof v) {
        bzd_prefetch_outer(ahead + at);
#pragma GCC unroll 2
        for (size_t i = 0; i < 2; i++) {
            memcpy(&o, (const uint8_t *)origin->vector + at + i * sizeof o, sizeof o);
            memcpy(&v, vector + at + i * sizeof v, sizeof v);
            v -= weight * o;
            squares[i] += v * v;
            products[i] += v * o;
        }
    }
    const __typeof__(v) square = squares[0] + squares[1], product = products[0] + products[1];
    return (struct sums){square[0] + square[1], product[0] + product[1]};
}

/** Computes the sums for the longest prefix of the vector that has a multiple of STEP components. */
static struct sums sum_most(const struct bzd_origin *origin, const void *vector, const void *ahead) {
    if (origin->type == BZD_FLOAT64)
        return sum_doubles(origin, vector, ahead);
#ifdef __x86_64__
    if (origin->simd != BZD_SIMD_PORTABLE)
        return (origin->simd == BZD_SIMD_AVX512 ? sum_avx512 : sum_avx2)(origin, vector, ahead);
#endif
    return sum_quads(origin, vector, ahead);
}

static inline double load_one(enum bzd_component type, const uint8_t *vector, size_t index) {
    float single;
    if (type != BZD_FLOAT32)
        return bzd_component_load(type, vector, index);
    memcpy(&single, vector + index * sizeof single, sizeof single);
    return single;
}

/**
 * Adds the components that sum_most() has left. It computes in doubles, so finite floats cannot overflow. If
 * the float sums overflowed or underflowed, it sums the whole vector again.
 */
static struct sums complete(const struct bzd_origin *origin, const uint8_t *vector, struct sums sums) {
    size_t at = origin->count - origin->count % STEP;
    if (sums.square < square_min || !isfinite(sums.square + sums.product) ||
        (origin->metric == BLITZDB_METRIC_COSINE && origin->square < square_min)) {
        sums = (struct sums){0, 0};
        at = 0;
    }
    for (; at < origin->count; at++) {
        const double o = load_one(origin->type, origin->vector, at);
        const double v = load_one(origin->type, vector, at) - weight_of(origin) * o;
        sums.square += v * v;
        sums.product += v * o;
    }
    return sums;
}

static double distance_of(const struct bzd_origin *origin, struct sums sums) {
    if (!isfinite(sums.square))
        return NAN;
    if (origin->metric == BLITZDB_METRIC_L2 || origin->metric == OWN_SQUARE)
        return sums.square;
    if (origin->metric == BLITZDB_METRIC_INNER || sums.product == 0)
        return 1 - sums.product;
    /* The square root comes last, so that the distance of a vector from itself is exactly 0. */
    const double share = sums.product / sums.square * (sums.product / origin->square);
    const double cosine = share >= 1 ? 1 : bzd_sqrt(share);
    return 1 - __builtin_copysign(cosine, sums.product);
}

double bzd_distance(const struct bzd_origin *origin, const void *vector, const void *ahead) {
    bzd_prefetch_outer((const uint8_t *)ahead + origin->count * bzd_component_size(origin->type));
    return distance_of(origin, complete(origin, vector, sum_most(origin, vector, ahead)));
}

bool bzd_origin_init(struct bzd_origin *origin, const blitzdb_field *field, const void *vector) {
    *origin = (struct bzd_origin){
        vector, bzd_component_count(field), bzd_component_of(field), OWN_SQUARE, bzd_simd_best(), 0};
    origin->square = bzd_distance(origin, vector, vector);
    origin->metric = field->format;
    return !isnan(origin->square);
}

float bzd_metric_of_floats(const float *a, const float *b, size_t count, bool is_inner) {
    const struct bzd_origin origin = {
        a, count, BZD_FLOAT32, is_inner ? BLITZDB_METRIC_INNER : BLITZDB_METRIC_L2, bzd_simd_best(), 0};
    const struct sums sums = sum_most(&origin, b, b);
    return (float)(is_inner ? sums.product : sums.square);
}
