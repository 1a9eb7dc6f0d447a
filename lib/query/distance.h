/**
 * @file
 * @brief Computes the distance between two points on the earth.
 */
#ifndef BZD_DISTANCE_H
#define BZD_DISTANCE_H

/** The length of a degree of latitude, rounded down. A point within r metres is therefore at most r /
 * BZD_METRES_PER_DEGREE degrees north or south. */
enum { BZD_METRES_PER_DEGREE = 111226 };

/**
 * Returns the distance in metres between two points, on the sphere that GEODIST uses. A point is a longitude
 * and a latitude in degrees. The result is NaN if a longitude is beyond 180 degrees or a latitude beyond 90.
 */
double bzd_distance_m(const double from[2], const double to[2]);

#endif
