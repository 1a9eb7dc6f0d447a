/* Compares distances with their definitions in doubles and libm, for each kernel and each component type. */
#include <criterion/criterion.h>
#include <float.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "vector/metric.h"
#include "vector/simd.h"

enum { COUNT = 37, COUNT_MAX = 1536 };

/** Returns a random number from -1 to 1. */
static double draw(uint64_t *seed) {
    *seed = *seed * 6364136223846793005U + 1442695040888963407U;
    return (double)(*seed >> 11) * 0x1p-52 - 1;
}

static void fill(float *vector, size_t count, double scale, uint64_t seed) {
    for (size_t i = 0; i < count; i++)
        vector[i] = (float)(draw(&seed) * scale);
}

/** Checks every kernel, with vectors at odd addresses that end where their allocation ends. */
static void expect(uint32_t metric, const float *a, const float *b, size_t count, double wanted,
                   double error) {
    const size_t size = count * sizeof *a;
    uint8_t *first = malloc(size + 1), *second = malloc(size + 3);
    cr_assert(first != NULL && second != NULL);
    memcpy(first + 1, a, size);
    memcpy(second + 3, b, size);
    struct bzd_origin origin;
    cr_assert(
        bzd_origin_init(&origin, &(blitzdb_field){.size = (uint32_t)size, .format = metric}, first + 1));
    for (origin.simd = 0; origin.simd <= bzd_simd_best(); origin.simd++) {
        const double got = bzd_distance(&origin, second + 3, second);
        /* A kernel finds a cosine of exactly 1 only if it has also computed the length of the origin. */
        const double allowed = origin.simd == bzd_simd_best() || error > 0 ? error : 1e-6;
        cr_assert(isnan(wanted) ? isnan(got) : fabs(got - wanted) <= allowed,
                  "metric %u, %zu numbers, kernel %u: %.17g, not %.17g", metric, count, origin.simd, got,
                  wanted);
        cr_assert(metric != BLITZDB_METRIC_COSINE || !(got < 0 || got > 2));
    }
    free(first);
    free(second);
}

static void expect_as_defined(size_t count, double scale_a, double scale_b) {
    float a[COUNT_MAX], b[COUNT_MAX];
    fill(a, count, scale_a, count);
    fill(b, count, scale_b, ~count);
    double l2 = 0, aa = 0, ab = 0, bb = 0;
    for (size_t i = 0; i < count; i++) {
        const double x = a[i], y = b[i];
        l2 += (x - y) * (x - y);
        aa += x * x;
        ab += x * y;
        bb += y * y;
    }
    const double lengths = sqrt(aa * bb);
    expect(BLITZDB_METRIC_L2, a, b, count, l2, l2 * 1e-6);
    expect(BLITZDB_METRIC_INNER, a, b, count, 1 - ab, lengths * 1e-6 + DBL_EPSILON);
    expect(BLITZDB_METRIC_COSINE, a, b, count, lengths == 0 ? 1 : 1 - ab / lengths, 1e-6);
}

/* This covers every length around the step size, and the lengths of common embeddings. */
Test(distance, is_as_defined) {
    for (size_t count = 1; count <= COUNT_MAX; count += count < 96 ? 1 : 96)
        expect_as_defined(count, 1, 1);
}

/* This covers zero vectors, and numbers whose squares or products do not fit a float. */
Test(distance, takes_all_magnitudes) {
    const double scales[] = {0, 1e-44, 1e-33, 1e-22, 1e-12, 1, 1e18, 1e25, FLT_MAX};
    const size_t count = sizeof scales / sizeof *scales;
    for (size_t i = 0; i < count * count; i++)
        expect_as_defined(COUNT, scales[i / count], scales[i % count]);
}

/* A radius of 0 finds the vector itself, and rounding takes no cosine out of its range. */
Test(distance, ends_are_exact) {
    for (size_t count = 1; count <= 100; count++) {
        float a[100], longer[100], opposite[100];
        fill(a, count, 1, count);
        fill(longer, count, 3, count);
        fill(opposite, count, -1, count);

        expect(BLITZDB_METRIC_L2, a, a, count, 0, 0);
        expect(BLITZDB_METRIC_COSINE, a, a, count, 0, 0);
        expect(BLITZDB_METRIC_COSINE, a, opposite, count, 2, 0);
        expect(BLITZDB_METRIC_COSINE, a, longer, count, 0, 1e-6);
    }
}

/* A vector with an infinite or NaN component has no distance, and cannot be an origin. */
Test(distance, is_nan_unless_finite) {
    const float bad[] = {NAN, INFINITY, -INFINITY}, zero[COUNT] = {0};
    for (size_t i = 0; i < (size_t)3 * COUNT; i++) {
        float a[COUNT], b[COUNT];
        fill(a, COUNT, 1, 1);
        fill(b, COUNT, 1, 2);
        b[i / 3] = bad[i % 3];

        for (uint32_t metric = BLITZDB_METRIC_L2; metric <= BLITZDB_METRIC_COSINE; metric++) {
            struct bzd_origin origin;
            cr_assert_not(bzd_origin_init(&origin, &(blitzdb_field){.size = sizeof b, .format = metric}, b));
            expect(metric, a, b, COUNT, NAN, 0);
            expect(metric, zero, b, COUNT, NAN, 0);
        }
    }
}

static const enum bzd_component types[] = {BZD_FLOAT16, BZD_BFLOAT16, BZD_FLOAT64};

static void expect_of_type(enum bzd_component type, uint32_t metric, size_t count) {
    const blitzdb_field field = {
        .size = (uint32_t)(count * bzd_component_size(type)), .format = metric, .flags = type};
    uint8_t *a = malloc(field.size), *b = malloc(field.size);
    cr_assert(a != NULL && b != NULL);
    double l2 = 0, aa = 0, ab = 0, bb = 0;
    uint64_t seed = count;
    for (size_t i = 0; i < count; i++) {
        bzd_component_store(type, a, i, draw(&seed));
        bzd_component_store(type, b, i, draw(&seed) * (i % 5 == 4 ? 1e-5 : 1));
        const double x = bzd_component_load(type, a, i), y = bzd_component_load(type, b, i);
        l2 += (x - y) * (x - y);
        aa += x * x;
        ab += x * y;
        bb += y * y;
    }
    const double wanted[] = {[BLITZDB_METRIC_L2] = l2,
                             [BLITZDB_METRIC_INNER] = 1 - ab,
                             [BLITZDB_METRIC_COSINE] = 1 - ab / sqrt(aa * bb)};
    struct bzd_origin origin;
    cr_assert(bzd_origin_init(&origin, &field, a));
    for (origin.simd = 0; origin.simd <= bzd_simd_best(); origin.simd++)
        cr_assert(fabs(bzd_distance(&origin, b, b) - wanted[metric]) <= (type == BZD_FLOAT64 ? 1e-12 : 1e-4),
                  "type %d, metric %u, %zu numbers, kernel %u", type, metric, count, origin.simd);
    bzd_component_store(type, b, count / 3, -INFINITY);
    for (origin.simd = 0; origin.simd <= bzd_simd_best(); origin.simd++)
        cr_assert(isnan(bzd_distance(&origin, b, b)));
    free(a);
    free(b);
}

Test(distance, is_as_defined_for_each_type) {
    for (size_t i = 0; i < sizeof types / sizeof *types; i++)
        for (uint32_t metric = BLITZDB_METRIC_L2; metric <= BLITZDB_METRIC_COSINE; metric++)
            for (size_t count = 1; count <= 100; count++)
                expect_of_type(types[i], metric, count);
}

static uint16_t stored(enum bzd_component type, double number) {
    uint16_t bits;
    bzd_component_store(type, &bits, 0, number);
    return bits;
}

Test(component, has_the_standard_encodings) {
    cr_assert_eq(stored(BZD_FLOAT16, -2), 0xC000);
    cr_assert_eq(stored(BZD_FLOAT16, 65504), 0x7BFF);
    cr_assert_eq(stored(BZD_FLOAT16, 65520), 0x7C00);
    cr_assert_eq(stored(BZD_FLOAT16, 0x1p-24), 1);
    cr_assert_eq(stored(BZD_FLOAT16, 1e-300), 0);
    cr_assert_eq(stored(BZD_BFLOAT16, 3.140625), 0x4049);
    cr_assert_eq(stored(BZD_BFLOAT16, -1e300), 0xFF80);
}

/* Every finite 16-bit number survives a round trip, and the numbers between two of them go to the nearer. */
Test(component, rounds_to_the_nearest) {
    for (size_t i = 0; i < 2; i++)
        for (uint16_t pair[2] = {0, 1}; isfinite(bzd_component_load(types[i], pair, 1));
             pair[0] = pair[1]++) {
            const double low = bzd_component_load(types[i], pair, 0);
            const double middle = (low + bzd_component_load(types[i], pair, 1)) / 2;
            if (stored(types[i], -low) != (pair[0] | 0x8000) || stored(types[i], middle) != (pair[1] & ~1) ||
                stored(types[i], nextafter(middle, 0)) != pair[0] ||
                stored(types[i], nextafter(middle, INFINITY)) != pair[1])
                cr_assert_fail("type %d, bits %x", types[i], pair[0]);
        }
}
