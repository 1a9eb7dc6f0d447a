#include "questions/distance.h"

#include <math.h> /* its macros only: the library is not linked with libm */
#include <string.h>

#include "base/bytes.h"

/* A test compiles this file once more with BZD_DISTANCE_PORTABLE. */
#if !defined(BZD_DISTANCE_PORTABLE) && defined(__x86_64__)
#include <immintrin.h>
#define ON_X86
#endif

enum {
    STEP_SIZE = 64, /**< one line of the cache is summed while another is asked for */
    OWN_SQUARE = 0, /**< as a metric: of the vector's length */
};

/** In a sum of squares below this, what floats lose by underflow could matter. */
static const double square_min = 1e-24;
static const double earth_radius_m = 6372797.560856;
static const double degree = 3.14159265358979323846 / 180;

struct sums {
    double square;  /**< of v - o for L2, else of v */
    double product; /**< of v and o; L2 has no use for it */
};

/** Four floats, which the compiler keeps in a register of SSE or NEON. */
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

/** As far as the bytes of the vector are whole steps. */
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

/** Adds the rest in doubles, which nothing finite overflows; starts anew in these if floats were too narrow.
 */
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

/** The square root of a share from 0 to 1. */
static double root_of(double share) {
    if (share <= 0 || share >= 1)
        return share <= 0 ? 0 : 1;
#ifdef ON_X86
    return _mm_cvtsd_f64(_mm_sqrt_pd(_mm_set_sd(share)));
#else
    /* Heron's method. Half the exponent is a guess within 7 %. */
    union {
        double real;
        uint64_t bits;
    } root = {share};
    root.bits = (root.bits >> 1) + (UINT64_C(1023) << 51);
    for (int i = 0; i < 4; i++)
        root.real = (root.real + share / root.real) / 2;
    return root.real;
#endif
}

static double distance_of(const struct bzd_origin *origin, struct sums sums) {
    if (!isfinite(sums.square))
        return NAN;
    if (origin->metric == BLITZDB_METRIC_L2 || origin->metric == OWN_SQUARE)
        return sums.square;
    if (origin->metric == BLITZDB_METRIC_INNER || sums.product == 0)
        return 1 - sums.product;
    /* The root comes last, so that a vector is exactly 0 from itself. */
    const double cosine = root_of(sums.product * sums.product / (sums.square * origin->square));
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

/** Of -180 to 180 degrees, by its power series. */
static double sine_of(double degrees) {
    const double angle = degrees * degree;
    double sine = 0, term = angle;
    for (int n = 2; sine + term != sine; n += 2) {
        sine += term;
        term *= -angle * angle / (n * (n + 1));
    }
    return sine;
}

/** The angle whose sine has this square, at most 1/2, by the power series of the arcsine. */
static double angle_of(double square) {
    double angle = 0, term = root_of(square);
    for (int n = 1; angle + term != angle; n += 2) {
        angle += term;
        term *= square * (n * n) / ((n + 1) * (n + 2));
    }
    return angle;
}

static bool is_on_earth(const double point[2]) {
    return point[0] >= -180 && point[0] <= 180 && point[1] >= -90 && point[1] <= 90;
}

static double cosine_of(double latitude) {
    return sine_of(latitude < 0 ? 90 + latitude : 90 - latitude);
}

double bzd_distance_m(const double from[2], const double to[2]) {
    if (!is_on_earth(from) || !is_on_earth(to))
        return NAN;
    const double east = sine_of((to[0] - from[0]) / 2), north = sine_of((to[1] - from[1]) / 2);
    const double haversine = north * north + cosine_of(from[1]) * cosine_of(to[1]) * east * east;
    const double half = haversine <= 0.5 ? angle_of(haversine) : 90 * degree - angle_of(1 - haversine);
    return 2 * earth_radius_m * half;
}
