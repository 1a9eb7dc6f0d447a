/**
 * @file
 * @brief Computes the distance between two points on the earth.
 */
#ifndef BZD_DISTANCE_H
#define BZD_DISTANCE_H

/**
 * Returns the distance in metres between two points, on the sphere that GEODIST uses. A point is a longitude
 * and a latitude in degrees. The result is NaN if a longitude is beyond 180 degrees or a latitude beyond 90.
 */
double bzd_distance_m(const double from[2], const double to[2]);

/** Computes how many degrees of longitude and latitude a circle reaches from its center, at most 180 each. */
void bzd_distance_reach(const double center[2], double radius_m, double degrees_out[2]);

#endif
