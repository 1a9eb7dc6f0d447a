/**
 * @file
 * @brief Measures the distance from a given vector or point to the value that each key has in a vector or
 * point field.
 */
#ifndef BZD_FIELD_DISTANCE_H
#define BZD_FIELD_DISTANCE_H

#include "query/distance.h"
#include "query/key_batch.h"
#include "vector/metric.h"

/** A field, and the vector or point from which its distances are measured. */
struct bzd_field_distance {
    const struct bzd_field *field;
    struct bzd_origin origin;
    double point[2];
    void *scratch; /**< a buffer for converting one vector of a JSON document */
};

/** Validates `from` for the field, and creates the state. Returns NULL if the query has failed. */
const struct bzd_field_distance *bzd_field_distance_create(struct bzd_execution *execution,
                                                           const struct bzd_field *field, blitzdb_bytes from);
/** Returns the distance of one field value, or NaN if the value has none. */
double bzd_field_distance_of(const struct bzd_field_distance *measure, struct bzd_slice bytes);
/** Returns the distance of the nearest vector or point of a JSON document, or NaN if it has none. */
double bzd_field_distance_of_document(const struct bzd_field_distance *measure,
                                      struct bzd_execution *execution, const uint8_t *entry);

/** Computes the distances of `keys`, and returns the keys that have a distance. */
uint64_t bzd_field_distance_of_keys(const struct bzd_field_distance *measure, struct bzd_key_batch *batch,
                                    uint64_t keys, double distances_out[]);

#endif
