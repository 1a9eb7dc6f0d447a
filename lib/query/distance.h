/**
 * @file
 * @brief How far two vectors are from each other, or two points on the earth.
 *
 * A vector is floats of 32 bits in the machine's order of bytes, at any address. Sums are made in floats,
 * with AVX2 and FMA where the running processor has them, so their last bits differ between processors; where
 * floats are too narrow for a sum it is made in doubles. What has no distance has NaN.
 */
#ifndef BZD_DISTANCE_H
#define BZD_DISTANCE_H

#include <stdbool.h>

#include <blitzdb/index.h>

/** Of latitude, rounded down: what is within r metres is within r / this degrees to the north or south. */
enum { BZD_METRES_PER_DEGREE = 111226 };

/** The vector from which distances are taken. */
struct bzd_origin {
    const void *vector; /**< borrowed */
    size_t size;        /**< in bytes, a multiple of 4 and not 0 */
    uint32_t metric;    /**< ::blitzdb_metric */
    double square;      /**< of its length */
};

/** False if one of the numbers is infinite or NaN. */
bool bzd_origin_init(struct bzd_origin *origin, uint32_t metric, const void *vector, size_t size);

/**
 * The distance of a vector of the origin's size; NaN if a number is infinite or NaN. By cosine it is from 0
 * to 2, and 1 if either vector is zero. Meanwhile as many bytes are loaded `ahead`, which may be any address.
 */
double bzd_distance(const struct bzd_origin *origin, const void *vector, const void *ahead);

/**
 * Metres between two points, each longitude and latitude in degrees, on the sphere that GEODIST has. NaN if
 * a longitude is not within 180 degrees of 0, or a latitude not within 90.
 */
double bzd_distance_m(const double from[2], const double to[2]);

#endif
