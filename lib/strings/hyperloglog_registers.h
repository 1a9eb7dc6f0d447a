/**
 * @file
 * @brief The registers of a HyperLogLog, one in each byte: merged, packed into 6 bits, and turned into an
 * estimate.
 *
 * Source: the improved raw estimator of O. Ertl, "New cardinality estimation algorithms for HyperLogLog
 * sketches" (2017).
 */
#ifndef BZD_HYPERLOGLOG_REGISTERS_H
#define BZD_HYPERLOGLOG_REGISTERS_H

#include <blitzdb/hyperloglog.h>

/** The low bits of an element's hash choose a register, which counts the zeros at the low end of the rest. */
enum { BZD_HLL_INDEX_BITS = 14, BZD_HLL_REST_BITS = 64 - BZD_HLL_INDEX_BITS };

/** Raises each register to its value in the dense encoding. The four bytes before `packed` must be readable.
 */
void bzd_hll_registers_merge(uint8_t *registers, const uint8_t *packed);

/** Writes the registers in the dense encoding. */
void bzd_hll_registers_pack(const uint8_t *registers, uint8_t *packed);

/** Returns the estimate, which is not negative. */
int64_t bzd_hll_registers_estimate(const uint8_t *registers);

#endif
