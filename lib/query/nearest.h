/**
 * @file
 * @brief Finds the matching keys that are nearest to a vector or a point.
 *
 * The exact search measures every key that matches. The approximate search probes the cells of the field
 * (vector/ivf_probe.h), and measures only the candidates that match. Both return exact distances.
 */
#ifndef BZD_NEAREST_H
#define BZD_NEAREST_H

#include "query/index_scan.h"

/** Works like bzd_index_scan(), but passes on only the query's `nearest` keys, in the order of their
 * distance. */
void bzd_nearest_scan(const struct bzd_index_scan *outer, const struct bzd_field_distance *measure);

#endif
