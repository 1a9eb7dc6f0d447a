/**
 * @file
 * @brief A HyperLogLog in the bytes that Redis keeps it in: estimates how many different elements it has
 * seen.
 *
 * The hash of an element picks one of 16384 registers, which remembers the longest row of zeros in the rest
 * of it.
 *
 *     offset  size
 *     0       4     "HYLL"
 *     4       1     0: dense, 1: sparse
 *     5       3     unused
 *     8       8     the last estimate, little endian; with the highest bit set it is out of date
 *     16            dense: 6 bits a register, lowest bits first. Sparse: runs of equal registers, 16384 in
 * all: 00llllll            l + 1 zeros 01llllll llllllll   l + 1 zeros 1vvvvvll            l + 1 times v + 1
 *
 * Source: the improved raw estimator of O. Ertl, "New cardinality estimation algorithms for HyperLogLog
 * sketches" (2017). The hash is A. Appleby's MurmurHash64A.
 */
#ifndef BLITZDB_SERVER_HYPERLOGLOG_FORMAT_H
#define BLITZDB_SERVER_HYPERLOGLOG_FORMAT_H

#include <stdint.h>

#include "base/slice.h"

enum { BZS_HLL_REGISTERS = 16384, BZS_HLL_HEAD_SIZE = 16 };

/** A valid HyperLogLog. Its bytes are borrowed until the first change. */
struct bzs_hll {
    const uint8_t *bytes;
    size_t size;
    size_t sparse_size_max; /**< rather than grow beyond this, it becomes dense */
    uint8_t own[BZS_HLL_HEAD_SIZE + 2 * BZS_HLL_REGISTERS];
};

/** The union of some HyperLogLogs; all zero at first. */
struct bzs_hll_union {
    uint8_t registers[BZS_HLL_REGISTERS];
    bool has_dense; /**< one of them was dense */
};

/** Equal registers of the sparse form. */
struct bzs_hll_run {
    unsigned value, length;
    unsigned size; /**< bytes that say so */
};

enum bzs_hll_verdict { BZS_HLL_VALID, BZS_HLL_FOREIGN, BZS_HLL_DAMAGED };

/** Makes an empty one. */
void bzs_hll_init(struct bzs_hll *hll, size_t sparse_size_max);
/** Checks any bytes, and borrows them if they are valid. */
enum bzs_hll_verdict bzs_hll_decode(struct bzs_hll *hll, const uint8_t *bytes, size_t size);
/** Ends the borrowing. */
void bzs_hll_detach(struct bzs_hll *hll);

bool bzs_hll_is_sparse(const struct bzs_hll *hll);
/** Reads the run that begins at this byte. */
struct bzs_hll_run bzs_hll_run_at(const uint8_t *at);
void bzs_hll_make_dense(struct bzs_hll *hll);

/** True if the element has changed a register. */
bool bzs_hll_add(struct bzs_hll *hll, struct bzs_slice element);
/** Adds all that a union has seen. */
void bzs_hll_add_union(struct bzs_hll *hll, const struct bzs_hll_union *all);

void bzs_hll_union_add(struct bzs_hll_union *all, const struct bzs_hll *hll);
int64_t bzs_hll_union_estimate(const struct bzs_hll_union *all);

/** The estimate that stands in the bytes; negative if it is out of date. */
int64_t bzs_hll_recall(const struct bzs_hll *hll);
void bzs_hll_remember(struct bzs_hll *hll, int64_t estimate);
/** Works the estimate out from the registers. */
int64_t bzs_hll_estimate(const struct bzs_hll *hll);

#endif
