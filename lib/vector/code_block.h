/**
 * @file
 * @brief A block holds the *codes* of 64 points, and estimates their distances from a query all at once.
 *
 * A *point* is a rotated vector (rotation.h). Its code has one bit for each dimension: the sign of the
 * point's *residual*, which is its difference from the centre of its cell. With two numbers for each point,
 * the signs give an unbiased estimate of an inner product, whose error is known (J. Gao and C. Long,
 * "RaBitQ", 2024). The codes are stored transposed, so that one shuffle instruction looks up four bits of
 * many codes in a table that is made from the query (F. André and others, "Cache locality is not enough",
 * 2015).
 */
#ifndef BZD_CODE_BLOCK_H
#define BZD_CODE_BLOCK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { BZD_CODE_SLOTS = 64 };

struct bzd_code_block {
    const uint8_t *entries[BZD_CODE_SLOTS]; /**< the entry of the key that each point belongs to */
    float lengths[BZD_CODE_SLOTS];          /**< the length of each residual */
    float factors[BZD_CODE_SLOTS];  /**< the square of that length, divided by the residual's L1 norm */
    uint8_t rows[][BZD_CODE_SLOTS]; /**< each row has the signs of 8 dimensions */
};

static inline size_t bzd_code_block_size(size_t width) {
    return sizeof(struct bzd_code_block) + width / 8 * BZD_CODE_SLOTS;
}

/** Stores the code of a point in a slot. */
void bzd_code_block_encode(struct bzd_code_block *block, unsigned slot, const float *point,
                           const float *centre, size_t width);
/** Copies a slot, with its entry. */
void bzd_code_block_copy(struct bzd_code_block *to, unsigned to_slot, const struct bzd_code_block *from,
                         unsigned from_slot, size_t width);

/** A query, prepared for the blocks of one cell. The caller sets the first six members. */
struct bzd_estimator {
    const float *point;
    size_t width;
    uint8_t *tables; /**< room for 4 * `width` bytes */
    unsigned simd;   /**< ::bzd_simd */
    bool is_inner;   /**< the distance is the negated inner product, and not the squared L2 distance */
    float margin;    /**< the number of standard deviations between the estimate and the bound */
    float base;      /**< the distance from the query to the cell's centre */
    float step;      /**< the scale that converts a sum of table values to a distance */
    float error;     /**< the safety margin, as a distance, for a residual of length 1 */
};

/** Prepares the estimator for a cell. `distance` is the distance between the query and the centre. */
void bzd_estimator_prepare(struct bzd_estimator *estimator, const float *centre, float distance);

/** Computes a probable lower bound of the distance for each slot. Returns a bit for each slot whose bound is
 * at most `limit`. The results for unused slots mean nothing. */
uint64_t bzd_estimator_bound(const struct bzd_estimator *estimator, const struct bzd_code_block *block,
                             float limit, float bounds_out[BZD_CODE_SLOTS]);

#endif
