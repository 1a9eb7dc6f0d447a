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

/** Places at which memory is read at once; they share the loads of the origin. */
enum { BZD_STREAMS = 4 };

/** Vectors v that are summed side by side with the origin o, while those ahead, at any address, are loaded.
 */
struct bzd_front {
    const uint8_t *vectors[BZD_STREAMS], *ahead[BZD_STREAMS];
};

/** False if one of the numbers is infinite or NaN. */
bool bzd_origin_init(struct bzd_origin *origin, uint32_t metric, const void *vector, size_t size);

/**
 * The distances of vectors of the origin's size; NaN where a number is infinite or NaN. By cosine they are
 * from 0 to 2, and 1 if either vector is zero. A vector has the same distance in any company.
 */
void bzd_distances(const struct bzd_origin *origin, const struct bzd_front *front,
                   double distances_out[BZD_STREAMS]);
double bzd_distance(const struct bzd_origin *origin, const void *vector);

/**
 * Metres between two points, each longitude and latitude in degrees, on the sphere that GEODIST has. NaN if
 * a longitude is not within 180 degrees of 0, or a latitude not within 90.
 */
double bzd_distance_m(const double from[2], const double to[2]);

#endif
