/**
 * @file
 * @brief The distances of keys from a vector or a point.
 */
#ifndef BZD_GAUGE_H
#define BZD_GAUGE_H

#include "questions/bunch.h"
#include "questions/distance.h"

/** What distances in a field are taken from. */
struct bzd_gauge {
    const struct bzd_field *field;
    struct bzd_origin origin;
    double point[2];
};

/** NULL: the question has failed. */
const struct bzd_gauge *bzd_gauge_create(struct bzd_asking *asking, const struct bzd_field *field,
                                         blitzdb_bytes from);
/** NaN: the bytes of the field have none. */
double bzd_gauge_distance(const struct bzd_gauge *gauge, struct bzd_slice bytes);

/** Of some keys; returns those that have one. */
uint64_t bzd_gauge_distances(const struct bzd_gauge *gauge, struct bzd_bunch *bunch, uint64_t keys,
                             double distances_out[]);

#endif
