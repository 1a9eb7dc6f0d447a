/**
 * @file
 * @brief Computes the exact distance between two vectors.
 *
 * Sums are computed in floats, with the best vector instructions of the processor, so their last bits differ
 * between processors. Vectors of doubles, and sums that are out of the range of floats, are computed in
 * doubles. An undefined distance is NaN.
 */
#ifndef BZD_METRIC_H
#define BZD_METRIC_H

#include <stdbool.h>

#include "vector/component.h"

/** The vector from which distances are measured. */
struct bzd_origin {
    const void *vector; /**< borrowed */
    size_t count;       /**< the number of components, which is not 0 */
    enum bzd_component type;
    uint32_t metric; /**< ::blitzdb_metric */
    unsigned simd;   /**< ::bzd_simd */
    double square;   /**< the square of the vector's length */
};

/** Initializes an origin for a vector field. Returns false if a component is infinite or NaN. */
bool bzd_origin_init(struct bzd_origin *origin, const blitzdb_field *field, const void *vector);

/**
 * Returns the distance between the origin and a vector of the same type and size, or NaN if a component is
 * infinite or NaN. A cosine distance is between 0 and 2, and is 1 if either vector is zero. The call also
 * prefetches a vector of the same size at `ahead`, which may be any address.
 */
double bzd_distance(const struct bzd_origin *origin, const void *vector, const void *ahead);

/** Returns the squared L2 distance between two arrays of floats, or with `is_inner` their inner product.
 * `count` is a multiple of 16. The sum must be in the range of floats. */
float bzd_metric_of_floats(const float *a, const float *b, size_t count, bool is_inner);

#endif
