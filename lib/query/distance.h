/**
 * @file
 * @brief Computes the distance between two vectors, or between two points on the earth.
 *
 * A vector is an unaligned array of 32-bit floats in the machine's byte order. Sums are computed in floats,
 * with AVX2 and FMA if the processor has them, so their last bits differ between processors. A sum that is
 * out of the range of floats is computed in doubles. An undefined distance is NaN.
 */
#ifndef BZD_DISTANCE_H
#define BZD_DISTANCE_H

#include <stdbool.h>

#include <blitzdb/index.h>

/** The length of a degree of latitude, rounded down. A point within r metres is therefore at most r /
 * BZD_METRES_PER_DEGREE degrees north or south. */
enum { BZD_METRES_PER_DEGREE = 111226 };

/** The vector from which distances are measured. */
struct bzd_origin {
    const void *vector; /**< borrowed */
    size_t size;        /**< in bytes, a multiple of 4 and not 0 */
    uint32_t metric;    /**< ::blitzdb_metric */
    double square;      /**< the square of the vector's length */
};

/** Initializes an origin. Returns false if a component is infinite or NaN. */
bool bzd_origin_init(struct bzd_origin *origin, uint32_t metric, const void *vector, size_t size);

/**
 * Returns the distance between the origin and a vector of the same size, or NaN if a component is infinite or
 * NaN. A cosine distance is between 0 and 2, and is 1 if either vector is zero. The call also prefetches one
 * vector's size of bytes at `ahead`, which may be any address.
 */
double bzd_distance(const struct bzd_origin *origin, const void *vector, const void *ahead);

/**
 * Returns the distance in metres between two points, on the sphere that GEODIST uses. A point is a longitude
 * and a latitude in degrees. The result is NaN if a longitude is beyond 180 degrees or a latitude beyond 90.
 */
double bzd_distance_m(const double from[2], const double to[2]);

#endif
