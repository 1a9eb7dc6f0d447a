/* Compares distances with their definitions in doubles and libm, with and without SIMD. */
#include <criterion/criterion.h>
#include <float.h>
#include <stdlib.h>

#include "query/distance.h"

/* The same source file is compiled again in its portable form. */
bool portable_init(struct bzd_origin *origin, uint32_t metric, const void *vector, size_t size);
double portable_distance(const struct bzd_origin *origin, const void *vector, const void *ahead);
double portable_distance_m(const double from[2], const double to[2]);
#define BZD_DISTANCE_PORTABLE
#define bzd_origin_init portable_init
#define bzd_distance portable_distance
#define bzd_distance_m portable_distance_m
#include "query/distance.c"
#undef bzd_origin_init
#undef bzd_distance
#undef bzd_distance_m

static const double degree = BZD_DEGREE, earth_radius_m = BZD_EARTH_RADIUS_M;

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

/** Checks both forms, with vectors at odd addresses that end where their allocation ends. */
static void expect(uint32_t metric, const float *a, const float *b, size_t count, double wanted,
                   double error) {
    const size_t size = count * sizeof *a;
    uint8_t *first = malloc(size + 1), *second = malloc(size + 3);
    cr_assert(first != NULL && second != NULL);
    memcpy(first + 1, a, size);
    memcpy(second + 3, b, size);
    struct bzd_origin origin, portable;
    cr_assert(bzd_origin_init(&origin, metric, first + 1, size));
    cr_assert(portable_init(&portable, metric, first + 1, size));
    const void *vector = second + 3;
    const double got[] = {bzd_distance(&origin, vector, vector),
                          portable_distance(&portable, vector, vector)};
    for (size_t i = 0; i < 2; i++) {
        cr_assert(isnan(wanted) ? isnan(got[i]) : fabs(got[i] - wanted) <= error,
                  "metric %u, %zu numbers, form %zu: %.17g, not %.17g", metric, count, i, got[i], wanted);
        cr_assert(metric != BLITZDB_METRIC_COSINE || !(got[i] < 0 || got[i] > 2));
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
            cr_assert_not(bzd_origin_init(&origin, metric, b, sizeof b));
            expect(metric, a, b, COUNT, NAN, 0);
            expect(metric, zero, b, COUNT, NAN, 0);
        }
    }
}

/* The distances range from millimetres to the antipodes. No point is nearer than its latitude allows. */
Test(distance_m, is_the_haversine) {
    uint64_t seed = 1;
    for (int i = 0; i < 5000; i++) {
        const double share = pow(10, -(i % 10));
        double a[2], b[2];
        for (int j = 0; j < 2; j++) {
            a[j] = draw(&seed) * 180 / (j + 1);
            b[j] = a[j] + (draw(&seed) * 180 / (j + 1) - a[j]) * share;
        }
        const double east = sin((b[0] - a[0]) * degree / 2), north = sin((b[1] - a[1]) * degree / 2);
        const double haversine = north * north + cos(a[1] * degree) * cos(b[1] * degree) * east * east;

        const double got = bzd_distance_m(a, b);

        cr_assert(fabs(got - 2 * earth_radius_m * asin(sqrt(haversine))) <= got * 1e-11, "pair %d", i);
        cr_assert(fabs(got - portable_distance_m(a, b)) <= got * 1e-14);
        cr_assert(got >= fabs(b[1] - a[1]) * BZD_METRES_PER_DEGREE);
    }
}

static double metres(double east, double north, double to_east, double to_north) {
    return bzd_distance_m((double[]){east, north}, (double[]){to_east, to_north});
}

/* Palermo and Catania come from GEOPOS and GEODIST. The others are the date line, the poles and the
 * antipodes. */
Test(distance_m, known_places) {
    cr_assert(fabs(metres(13.361389338970184, 38.1155563954963, 15.087267458438873, 37.50266842333162) -
                   166274.1516) < 1e-4);
    cr_assert(metres(13, 38, 13, 38) == 0);
    cr_assert(metres(-180, 10, 180, 10) < 1e-6);
    cr_assert(metres(-70, 90, 20, 90) == 0);
    for (int north = -90; north <= 90; north++)
        cr_assert(fabs(metres(-80, north, 100, -north) - 180 * degree * earth_radius_m) < 1);
}

/* The power series never get an argument for which they would not converge. */
Test(distance_m, is_nan_off_the_earth) {
    const double bad[] = {180.001, -180.001, 1e300, INFINITY, NAN};
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        cr_assert(isnan(metres(bad[i], 0, 0, 0)));
        cr_assert(isnan(metres(0, 0, 0, bad[i] / 2)));
    }
}
