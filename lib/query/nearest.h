/**
 * @file
 * @brief Finds the matching keys that are nearest to a vector or a point.
 *
 * The exact search computes the distance of every key that matches the filter. The approximate search gets
 * candidates from the field's IVF cells (vector/ivf_probe.h), and computes distances only for those that
 * match. Both return exact distances.
 */
#ifndef BZD_NEAREST_H
#define BZD_NEAREST_H

#include "query/index_scan.h"

/**
 * Works like bzd_index_scan(), but passes only the k nearest keys to the callback, in the order of their
 * distance. The query's `nearest` is k.
 */
void bzd_nearest_scan(const struct bzd_index_scan *outer, const struct bzd_field_distance *measure);

#endif
