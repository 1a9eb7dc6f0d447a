/* Compares distances on the earth with their definition in libm. */
#include <criterion/criterion.h>
#include <math.h>

#include "query/distance.h"

/* The same source file is compiled again in its portable form. */
double portable_distance_m(const double from[2], const double to[2]);
void portable_reach(const double center[2], double radius_m, double degrees_out[2]);
#define BZD_DISTANCE_PORTABLE
#define bzd_distance_m portable_distance_m
#define bzd_distance_reach portable_reach
#include "query/distance.c"
#undef bzd_distance_m
#undef bzd_distance_reach

static const double degree = BZD_DEGREE, earth_radius_m = BZD_EARTH_RADIUS_M;

/** Returns a random number from -1 to 1. */
static double draw(uint64_t *seed) {
    *seed = *seed * 6364136223846793005U + 1442695040888963407U;
    return (double)(*seed >> 11) * 0x1p-52 - 1;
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
        double reach[2];
        bzd_distance_reach(a, got, reach);
        cr_assert(fabs(b[1] - a[1]) <= reach[1] && fabs(remainder(b[0] - a[0], 360)) <= reach[0]);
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
