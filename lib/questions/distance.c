#include "questions/distance.h"

#include <math.h> /* its macros only: the library is not linked with libm */
#include <string.h>

/* A test compiles this file once more with BZD_DISTANCE_PORTABLE. */
#if !defined(BZD_DISTANCE_PORTABLE) && defined(__x86_64__)
#include <immintrin.h>
#define ON_X86
#endif

/** Bytes of a step: one line of the cache is summed while another is asked for. */
enum { STEP_SIZE = 64 };

/** In a sum of squares below this, what floats lose by underflow could matter. */
static const double square_min = 1e-24;
static const double earth_radius_m = 6372797.560856;
static const double degree = 3.14159265358979323846 / 180;

/** A vector v and the origin o. Memory sets the pace, so one loop serves all metrics. */
struct pair {
    const uint8_t *vector, *origin, *ahead;
    float weight; /**< 1 for L2, else 0 */
};

struct sums {
    double square;  /**< of v - weight * o */
    double product; /**< of v and o */
};

/** Four floats, which the compiler keeps in a register of SSE or NEON. */
typedef float quad __attribute__((vector_size(16)));

static double total_of(quad lanes) {
    return (lanes[0] + lanes[2]) + (lanes[1] + lanes[3]);
}

#ifdef ON_X86
/** With _mm256_loadu_ps() gcc would load each number twice. */
__attribute__((target("avx2,fma"))) static struct sums sum_avx2(const struct pair *pair, size_t size) {
    const __m256 weight = _mm256_set1_ps(pair->weight);
    __m256 squares[2] = {{0}}, products[2] = {{0}};
    for (size_t at = 0; at < size; at += STEP_SIZE) {
        __builtin_prefetch(pair->ahead + at);
#pragma GCC unroll 2
        for (size_t i = 0; i < 2; i++) {
            const __m256 v = (__m256)_mm256_lddqu_si256((const void *)(pair->vector + at + i * sizeof v));
            const __m256 o = (__m256)_mm256_lddqu_si256((const void *)(pair->origin + at + i * sizeof o));
            const __m256 difference = _mm256_fnmadd_ps(weight, o, v);
            squares[i] = _mm256_fmadd_ps(difference, difference, squares[i]);
            products[i] = _mm256_fmadd_ps(v, o, products[i]);
        }
    }
    const __m256 square = squares[0] + squares[1], product = products[0] + products[1];
    return (struct sums){total_of(_mm256_castps256_ps128(square) + _mm256_extractf128_ps(square, 1)),
                         total_of(_mm256_castps256_ps128(product) + _mm256_extractf128_ps(product, 1))};
}
#endif

/** Of the first `size` bytes, which are whole steps. */
static struct sums sum_floats(const struct pair *pair, size_t size) {
#ifdef ON_X86
    if (__builtin_cpu_supports("avx2") && __builtin_cpu_supports("fma"))
        return sum_avx2(pair, size);
#endif
    quad squares[4] = {{0}}, products[4] = {{0}};
    for (size_t at = 0; at < size; at += STEP_SIZE) {
        __builtin_prefetch(pair->ahead + at);
#pragma GCC unroll 4
        for (size_t i = 0; i < 4; i++) {
            quad v, o;
            memcpy(&v, pair->vector + at + i * sizeof v, sizeof v);
            memcpy(&o, pair->origin + at + i * sizeof o, sizeof o);
            const quad difference = v - pair->weight * o;
            squares[i] += difference * difference;
            products[i] += v * o;
        }
    }
    return (struct sums){total_of(squares[0] + squares[1] + squares[2] + squares[3]),
                         total_of(products[0] + products[1] + products[2] + products[3])};
}

/** Whole steps in floats and the rest in doubles; all in doubles, which nothing finite overflows, if need be.
 */
static struct sums sum_pair(const struct pair *pair, size_t size, bool is_tiny) {
    size_t at = size - size % STEP_SIZE;
    struct sums sums = sum_floats(pair, at);
    if (is_tiny || sums.square < square_min || !isfinite(sums.square + sums.product)) {
        sums = (struct sums){0, 0};
        at = 0;
    }
    for (; at < size; at += sizeof(float)) {
        float v, o;
        memcpy(&v, pair->vector + at, sizeof v);
        memcpy(&o, pair->origin + at, sizeof o);
        const double difference = (double)v - pair->weight * o;
        sums.square += difference * difference;
        sums.product += (double)v * o;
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

bool bzd_origin_init(struct bzd_origin *origin, uint32_t metric, const void *vector, size_t size) {
    const struct pair pair = {vector, vector, vector, 0};
    *origin = (struct bzd_origin){vector, size, metric, sum_pair(&pair, size, false).square};
    return isfinite(origin->square);
}

double bzd_distance(const struct bzd_origin *origin, const void *vector, const void *ahead) {
    const bool is_l2 = origin->metric == BLITZDB_METRIC_L2;
    const bool is_cosine = origin->metric == BLITZDB_METRIC_COSINE;
    const struct pair pair = {vector, origin->vector, ahead != NULL ? ahead : vector, is_l2 ? 1 : 0};
    __builtin_prefetch(pair.ahead + origin->size - 1);
    const struct sums sums = sum_pair(&pair, origin->size, is_cosine && origin->square < square_min);
    if (!isfinite(sums.square))
        return NAN;
    if (is_l2)
        return sums.square;
    if (!is_cosine || sums.product == 0)
        return 1 - sums.product;
    /* The root comes last, so that a vector is exactly 0 from itself. */
    const double cosine = root_of(sums.product * sums.product / (sums.square * origin->square));
    return 1 - (double)((sums.product > 0) - (sums.product < 0)) * cosine;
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
