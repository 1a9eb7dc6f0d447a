/**
 * @file
 * @brief The distances of keys from a vector or a point.
 */
#ifndef BZD_FIELD_DISTANCE_H
#define BZD_FIELD_DISTANCE_H

#include "query/distance.h"
#include "query/key_batch.h"

/** What distances in a field are taken from. */
struct bzd_field_distance {
    const struct bzd_field *field;
    struct bzd_origin origin;
    double point[2];
};

/** NULL: the query has failed. */
const struct bzd_field_distance *bzd_field_distance_create(struct bzd_execution *execution,
                                                           const struct bzd_field *field, blitzdb_bytes from);
/** NaN: the bytes of the field have none. */
double bzd_field_distance_of(const struct bzd_field_distance *measure, struct bzd_slice bytes);

/** Of some keys; returns those that have one. */
uint64_t bzd_field_distance_of_keys(const struct bzd_field_distance *measure, struct bzd_key_batch *batch,
                                    uint64_t keys, double distances_out[]);

#endif
