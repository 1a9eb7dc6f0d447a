/**
 * @file
 * @brief Turns a vector into a *point*: an array of floats in a randomly rotated space, in which the cells of
 * the approximate search work.
 *
 * A rotation keeps all distances, and spreads each vector evenly over the dimensions, so that one bit for
 * each dimension describes it well. Short vectors are padded with zeros first, which gives them more bits.
 * For the cosine metric a vector is scaled to the length 1, where the L2 distance gives the same order.
 */
#ifndef BZD_ROTATION_H
#define BZD_ROTATION_H

#include <stdbool.h>

#include "vector/component.h"

/** Returns the number of floats in the points of a vector field. It is a multiple of 16. */
static inline size_t bzd_point_width(const blitzdb_field *field) {
    enum { WIDTH_MIN = 192 };
    const size_t count = bzd_component_count(field);
    return count < WIDTH_MIN ? WIDTH_MIN : (count + 15) / 16 * 16;
}

/**
 * Converts a vector to a point that is not rotated yet. Returns false if the vector is *irregular*: it is not
 * finite, or it is so long or so short that a float cannot hold the square of its length.
 */
bool bzd_point_load(const blitzdb_field *field, const void *vector, float *point_out);

/** Rotates a point in place. `spare` has the same width, and is overwritten. */
void bzd_point_rotate(float *point, float *spare, size_t width);

#endif
