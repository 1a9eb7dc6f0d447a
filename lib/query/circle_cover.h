/**
 * @file
 * @brief Finds the candidates of a radius query. It covers the circle with a few squares of the grid of
 * index/field.h, each of which is one range of the field's tree.
 */
#ifndef BZD_CIRCLE_COVER_H
#define BZD_CIRCLE_COVER_H

#include "index/field.h"

enum { BZD_COVER_SQUARES_MAX = 16 };

struct bzd_circle_cover {
    struct {
        uint64_t rank, count;
    } ranges[BZD_COVER_SQUARES_MAX]; /**< They do not overlap, and the unused ones are empty. */
};

/** Fills a zeroed cover, and returns the number of index pairs (index/pairs.h) in its ranges. */
uint64_t bzd_circle_cover_init(struct bzd_circle_cover *cover, const struct bzd_pairs *tree,
                               const double center[2], double radius_m);

#endif
