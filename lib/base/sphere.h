/**
 * @file
 * @brief Distances on the earth, and the functions of libm that they need. The library does not link libm.
 *
 * The sine, cosine and arcsine are computed with a few extra bits and then rounded. They return the same
 * double as glibc for more than 99 % of arguments, and a neighbouring one for the others.
 */
#ifndef BZD_SPHERE_H
#define BZD_SPHERE_H

#include <blitzdb/geo.h>

/* A test defines BZD_DISTANCE_PORTABLE to check the code for other processors. */
#if !defined(BZD_DISTANCE_PORTABLE) && defined(__x86_64__)
#include <emmintrin.h>
#elif !defined(BZD_DISTANCE_PORTABLE) && defined(__aarch64__)
#include <arm_neon.h>
#endif

/** The radius of the sphere that Redis uses. */
#define BZD_EARTH_RADIUS_M 6372797.560856
/** One degree in radians. */
#define BZD_DEGREE (3.14159265358979323846 / 180)

/** Returns the square root of a number that is not negative. */
static inline double bzd_sqrt(double square) {
#if !defined(BZD_DISTANCE_PORTABLE) && defined(__x86_64__)
    return _mm_cvtsd_f64(_mm_sqrt_pd(_mm_set_sd(square)));
#elif !defined(BZD_DISTANCE_PORTABLE) && defined(__aarch64__)
    return vget_lane_f64(vsqrt_f64(vdup_n_f64(square)), 0);
#else
    /* This is Heron's method. Halving the exponent gives a first guess within 7 %. */
    union {
        double real;
        uint64_t bits;
    } root = {square};
    root.bits = (root.bits >> 1) + (UINT64_C(1023) << 51);
    for (int i = 0; i < 4; i++)
        root.real = (root.real + square / root.real) / 2;
    return square > 0 ? root.real : 0;
#endif
}

/** Returns the sine of an angle from -pi to pi. */
double bzd_sin(double angle);
/** Returns the cosine of an angle from -pi to pi. */
double bzd_cos(double angle);
/** Returns the arcsine of a number from 0 to 1. */
double bzd_asin(double sine);

/** An initializer for blitzdb_geo_math with these three functions. */
#define BZD_OWN_MATH                                                                                         \
    { bzd_sin, bzd_cos, bzd_asin }

/**
 * Returns the great-circle distance of two points by the haversine formula. `north` and `east` are the
 * differences of their coordinates in radians, and the other arguments are the cosines of their latitudes.
 */
static inline double bzd_haversine_m(const blitzdb_geo_math *math, double north, double east,
                                     double from_cosine, double to_cosine) {
    const double north_sine = math->sine(north / 2), east_sine = math->sine(east / 2);
    const double haversine = north_sine * north_sine + from_cosine * to_cosine * east_sine * east_sine;
    return 2 * BZD_EARTH_RADIUS_M * math->arcsine(bzd_sqrt(haversine < 1 ? haversine : 1));
}

#endif
