/* Checks the rotation, and the bounds that each kernel computes from the codes. */
#include <criterion/criterion.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "rng.h"
#include "vector/code_block.h"
#include "vector/metric.h"
#include "vector/rotation.h"
#include "vector/simd.h"

/* The last width needs more rows than a kernel can add up at once. */
static const size_t widths[] = {192, 208, 784, 4112};
enum { WIDTH_MAX = 4112, WIDTH_COUNT = sizeof widths / sizeof *widths };

/** Draws a rotated point. Only its first few dimensions are used before the rotation, which is the hardest
 * case for that. */
static void draw_point(struct rng *rng, size_t width, float *point_out) {
    static float spare[WIDTH_MAX];
    for (size_t i = 0; i < width; i++)
        point_out[i] = i < 24 ? (float)rng_below(rng, 2001) / 1000 - 1 : 0;
    bzd_point_rotate(point_out, spare, width);
}

Test(rotation, keeps_lengths_and_angles) {
    static float a[WIDTH_MAX], b[WIDTH_MAX], spare[WIDTH_MAX];
    for (size_t i = 0; i < WIDTH_COUNT; i++) {
        const size_t width = widths[i];
        for (size_t j = 0; j < width; j++) {
            a[j] = 1;
            b[j] = j == i ? 3 : 0;
        }

        bzd_point_rotate(a, spare, width);
        bzd_point_rotate(b, spare, width);

        cr_assert(fabsf(bzd_metric_of_floats(a, a, width, true) / (float)width - 1) < 1e-4F);
        cr_assert(fabsf(bzd_metric_of_floats(b, b, width, true) - 9) < 1e-3F);
        cr_assert(fabsf(bzd_metric_of_floats(a, b, width, true) - 3) < 1e-3F);
    }
}

static void check_bounds(size_t width, bool is_inner) {
    static float centre[WIDTH_MAX], query[WIDTH_MAX], point[WIDTH_MAX];
    static uint8_t tables[4 * WIDTH_MAX];
    struct rng rng = {width};
    struct bzd_code_block *block = malloc(bzd_code_block_size(width));
    float exact[BZD_CODE_SLOTS], portable[BZD_CODE_SLOTS], bounds[BZD_CODE_SLOTS];
    const float sign = is_inner ? -1 : 1;
    cr_assert(block != NULL);
    draw_point(&rng, width, centre);
    draw_point(&rng, width, query);
    for (unsigned slot = 0; slot < BZD_CODE_SLOTS; slot++) {
        draw_point(&rng, width, point);
        bzd_code_block_encode(block, slot, point, centre, width);
        exact[slot] = sign * bzd_metric_of_floats(query, point, width, is_inner);
    }
    struct bzd_estimator estimator = {query, width, tables, BZD_SIMD_PORTABLE, is_inner, .margin = 5};
    bzd_estimator_prepare(&estimator, centre, sign * bzd_metric_of_floats(query, centre, width, is_inner));
    (void)bzd_estimator_bound(&estimator, block, 0, portable);
    for (; estimator.simd <= bzd_simd_best(); estimator.simd++) {
        const uint64_t slots = bzd_estimator_bound(&estimator, block, portable[0], bounds);
        for (unsigned slot = 0; slot < BZD_CODE_SLOTS; slot++) {
            const float margin = estimator.error * block->lengths[slot];
            cr_assert(fabsf(bounds[slot] - portable[slot]) < 1e-4F, "kernel %u, slot %u", estimator.simd,
                      slot);
            cr_assert(bounds[slot] <= exact[slot] && exact[slot] <= bounds[slot] + 2 * margin);
            cr_assert((slots >> slot & 1) == (bounds[slot] <= portable[0]));
        }
    }
    free(block);
}

/* Every estimate is within five standard deviations of the distance, and all kernels agree on it. */
Test(code_block, bounds_the_distances) {
    for (size_t i = 0; i < WIDTH_COUNT; i++) {
        check_bounds(widths[i], false);
        check_bounds(widths[i], true);
    }
}
