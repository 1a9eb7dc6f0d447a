#include "query/distance.h"

#include <math.h> /* only for macros, because the library is not linked with libm */
#include <string.h>

#include "base/bytes.h"
#include "base/sphere.h"

/* A test compiles this file a second time with BZD_DISTANCE_PORTABLE. */
#if !defined(BZD_DISTANCE_PORTABLE) && defined(__x86_64__)
#include <immintrin.h>
#define ON_X86
#endif

enum {
    STEP_SIZE = 64, /**< one cache line is summed while another is prefetched */
    OWN_SQUARE = 0, /**< an internal metric: the square of the vector's own length */
};

/** Below this sum of squares, the underflow of floats could affect the result. */
static const double square_min = 1e-24;

struct sums {
    double square;  /**< the sum of squares of (vector - origin) for L2, otherwise of the vector */
    double product; /**< the inner product of the vector and the origin; L2 does not use it */
};

/** Four floats, which the compiler keeps in an SSE or NEON register. */
typedef float __attribute__((vector_size(16))) quad;

static float weight_of(const struct bzd_origin *origin) {
    return origin->metric == BLITZDB_METRIC_L2 ? 1 : 0;
}

static inline double total_of(quad lanes) {
    return (lanes[0] + lanes[2]) + (lanes[1] + lanes[3]);
}

#ifdef ON_X86
#define WITH_AVX2 __attribute__((target("avx2,fma")))

WITH_AVX2 static inline __attribute__((always_inline)) struct sums
sum_lines(const struct bzd_origin *origin, const uint8_t *vector, const uint8_t *ahead, bool is_l2) {
    __m256 squares[2] = {{0}}, products[2] = {{0}};
#pragma GCC unroll 2
    for (size_t at = 0; at < origin->size - origin->size % STEP_SIZE; at += STEP_SIZE) {
        bzd_prefetch_outer(ahead + at);
#pragma GCC unroll 2
        for (size_t i = 0; i < 2; i++) {
            const size_t half = at + i * sizeof *squares;
            const __m256 o = _mm256_loadu_ps((const void *)((const uint8_t *)origin->vector + half));
            __m256 v = _mm256_loadu_ps((const void *)(vector + half));
            if (is_l2)
                v -= o;
            else
                products[i] = _mm256_fmadd_ps(v, o, products[i]);
            squares[i] = _mm256_fmadd_ps(v, v, squares[i]);
        }
    }
    const __m256 square = squares[0] + squares[1], product = products[0] + products[1];
    return (struct sums){total_of(_mm256_castps256_ps128(square) + _mm256_extractf128_ps(square, 1)),
                         total_of(_mm256_castps256_ps128(product) + _mm256_extractf128_ps(product, 1))};
}

WITH_AVX2 static struct sums sum_avx2(const struct bzd_origin *origin, const uint8_t *vector,
                                      const uint8_t *ahead) {
    return origin->metric == BLITZDB_METRIC_L2 ? sum_lines(origin, vector, ahead, true)
                                               : sum_lines(origin, vector, ahead, false);
}
#endif

/** Sums the part of the vector that consists of whole steps. */
static struct sums sum_floats(const struct bzd_origin *origin, const uint8_t *vector, const uint8_t *ahead) {
#ifdef ON_X86
    if (__builtin_cpu_supports("avx2") && __builtin_cpu_supports("fma"))
        return sum_avx2(origin, vector, ahead);
#endif
    const float weight = weight_of(origin);
    quad squares[2] = {{0}}, products[2] = {{0}}, o, v;
    for (size_t at = 0; at < origin->size - origin->size % STEP_SIZE; at += STEP_SIZE) {
        bzd_prefetch_outer(ahead + at);
#pragma GCC unroll 4
        for (size_t i = 0; i < 4; i++) {
            memcpy(&o, (const uint8_t *)origin->vector + at + i * sizeof o, sizeof o);
            memcpy(&v, vector + at + i * sizeof v, sizeof v);
            v -= weight * o;
            squares[i % 2] += v * v;
            products[i % 2] += v * o;
        }
    }
    return (struct sums){total_of(squares[0] + squares[1]), total_of(products[0] + products[1])};
}

/** Adds the rest of the vector in doubles, which no finite input can overflow. If the float sums overflowed
 * or underflowed, it sums the whole vector again. */
static struct sums complete(const struct bzd_origin *origin, const uint8_t *vector, struct sums sums) {
    size_t at = origin->size - origin->size % STEP_SIZE;
    if (sums.square < square_min || !isfinite(sums.square + sums.product) ||
        (origin->metric == BLITZDB_METRIC_COSINE && origin->square < square_min)) {
        sums = (struct sums){0, 0};
        at = 0;
    }
    for (; at < origin->size; at += sizeof(float)) {
        float given, o;
        memcpy(&given, vector + at, sizeof given);
        memcpy(&o, (const uint8_t *)origin->vector + at, sizeof o);
        const double v = (double)given - weight_of(origin) * o;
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
    const double share = sums.product * sums.product / (sums.square * origin->square);
    const double cosine = share >= 1 ? 1 : bzd_sqrt(share);
    return 1 - __builtin_copysign(cosine, sums.product);
}

double bzd_distance(const struct bzd_origin *origin, const void *vector, const void *ahead) {
    bzd_prefetch_outer((const uint8_t *)ahead + origin->size);
    return distance_of(origin, complete(origin, vector, sum_floats(origin, vector, ahead)));
}

bool bzd_origin_init(struct bzd_origin *origin, uint32_t metric, const void *vector, size_t size) {
    *origin = (struct bzd_origin){vector, size, OWN_SQUARE, 0};
    origin->square = bzd_distance(origin, vector, vector);
    origin->metric = metric;
    return !isnan(origin->square);
}

static bool is_on_earth(const double point[2]) {
    return point[0] >= -180 && point[0] <= 180 && point[1] >= -90 && point[1] <= 90;
}

static double cosine_of(double latitude) {
    return bzd_sin((90 - fabs(latitude)) * BZD_DEGREE);
}

double bzd_distance_m(const double from[2], const double to[2]) {
    if (!is_on_earth(from) || !is_on_earth(to))
        return NAN;
    const blitzdb_geo_math math = BZD_OWN_MATH;
    return bzd_haversine_m(&math, (to[1] - from[1]) * BZD_DEGREE, (to[0] - from[0]) * BZD_DEGREE,
                           cosine_of(from[1]), cosine_of(to[1]));
}
