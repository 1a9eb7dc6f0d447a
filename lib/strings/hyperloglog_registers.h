/**
 * @file
 * @brief Operations on the registers of a HyperLogLog, unpacked to one byte each: merging, packing them into
 * 6 bits, and computing the estimate.
 *
 * Source: the improved raw estimator of O. Ertl, "New cardinality estimation algorithms for HyperLogLog
 * sketches" (2017).
 */
#ifndef BZD_HYPERLOGLOG_REGISTERS_H
#define BZD_HYPERLOGLOG_REGISTERS_H

#include <blitzdb/hyperloglog.h>

/**
 * The low bits of an element's hash choose a register, which records the largest number of trailing zeros in
 * the remaining bits, plus 1.
 */
enum { BZD_HLL_INDEX_BITS = 14, BZD_HLL_REST_BITS = 64 - BZD_HLL_INDEX_BITS };

/**
 * Sets each register to the maximum of itself and the corresponding register in `packed`, which has the dense
 * encoding. The four bytes before `packed` must be readable.
 */
void bzd_hll_registers_merge(uint8_t *registers, const uint8_t *packed);

/** Writes the registers in the dense encoding. Each register must be below 64. */
void bzd_hll_registers_pack(const uint8_t *registers, uint8_t *packed);

/** Returns the estimate, which is not negative. */
int64_t bzd_hll_registers_estimate(const uint8_t *registers);

/** Returns the same estimate from the number of registers that have each value. */
int64_t bzd_hll_histogram_estimate(const unsigned counts[64]);

#endif
