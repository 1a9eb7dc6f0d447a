#include "query/distance.h"

#include <math.h> /* only for macros, because the library is not linked with libm */
#include <stdbool.h>

#include "base/sphere.h"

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

/** A degree of longitude is shortest at the latitude where the circle comes closest to a pole. */
void bzd_distance_reach(const double center[2], double radius_m, double degrees_out[2]) {
    constexpr int METRES_PER_DEGREE = 111226; /* the length of a degree of latitude, rounded down */
    /* The extra millimetre covers rounding errors. */
    const double degrees = ((radius_m > 0 ? radius_m : 0) + 0.001) / METRES_PER_DEGREE;
    const double latitude = fabs(center[1]) + degrees, cosine = latitude < 90 ? cosine_of(latitude) : 0;
    degrees_out[0] = degrees < 180 * cosine ? degrees / cosine : 180;
    degrees_out[1] = degrees < 180 ? degrees : 180;
}
