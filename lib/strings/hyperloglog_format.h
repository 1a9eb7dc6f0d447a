/**
 * @file
 * @brief Reads and changes a HyperLogLog in the format of Redis.
 *
 *     offset  size
 *     0       4     "HYLL"
 *     4       1     the encoding: 0 is dense, 1 is sparse
 *     5       3     unused
 *     8       8     the cached estimate, little endian; it is stale if the highest bit is set
 *     16            the 16384 registers
 *
 * The dense encoding has 6 bits for each register, lowest bits first. The sparse encoding has runs:
 *
 *     00llllll            l + 1 zeros
 *     01llllll llllllll   l + 1 zeros
 *     1vvvvvll            l + 1 registers of the value v + 1
 *
 * Elements are hashed with A. Appleby's MurmurHash64A.
 */
#ifndef BZD_HYPERLOGLOG_FORMAT_H
#define BZD_HYPERLOGLOG_FORMAT_H

#include "base/bytes.h"
#include "strings/hyperloglog_registers.h"
#include "strings/hyperloglog_runs.h"
#include "types/string_blob.h"

enum { BZD_HLL_HEAD_SIZE = 16 };

/** A valid HyperLogLog. Its bytes are borrowed until the first change, which copies them to `own`. */
struct bzd_hll {
    const uint8_t *bytes;
    size_t size;
    size_t sparse_size_max; /**< the HyperLogLog becomes dense instead of growing beyond this size */
    /**
     * The byte offset of the first run that has changed since decoding, or SIZE_MAX if none has. Converting
     * to the dense encoding changes all runs.
     */
    size_t changed_at;
    struct bzd_hll_position search_from; /**< where the next bzd_hll_add() begins to look for its register */
    uint8_t own[BZD_HLL_HEAD_SIZE + 2 * BLITZDB_HYPERLOGLOG_REGISTERS];
};

/** The union of several HyperLogLogs. It starts with all bytes zero. */
struct bzd_hll_union {
    uint8_t registers[BLITZDB_HYPERLOGLOG_REGISTERS];
    bool has_dense; /**< at least one of the inputs was dense */
};

/** Validates untrusted bytes as a HyperLogLog. Returns OK, NOT_A_HYPERLOGLOG or DAMAGED_VALUE. */
blitzdb_status bzd_hll_check(const uint8_t *bytes, size_t size);
/**
 * Returns the cached estimate, which is negative if it is stale. It reads only the first ::BZD_HLL_HEAD_SIZE
 * bytes, which need not be valid.
 */
int64_t bzd_hll_cached(const uint8_t *bytes);

/* The following functions read bytes that bzd_hll_check() has accepted. */

bool bzd_hll_is_sparse(const uint8_t *bytes);
/** Computes the estimate from the registers. */
int64_t bzd_hll_estimate(const uint8_t *bytes, size_t size);
void bzd_hll_show_runs(const uint8_t *bytes, blitzdb_hyperloglog_run_fn see, void *user);
void bzd_hll_union_add(struct bzd_hll_union *all, const uint8_t *bytes);
/**
 * Computes the patches that add an element to a dense HyperLogLog, and returns their number. They are in
 * ascending order, and their bytes are in `room`.
 */
size_t bzd_hll_patches_of_add(const uint8_t *bytes, struct bzd_slice element, uint8_t room[4],
                              struct bzd_patch patches_out[2]);

/** Makes an empty HyperLogLog. */
void bzd_hll_init(struct bzd_hll *hll, size_t sparse_size_max);
/**
 * Works like bzd_hll_check(), and borrows the bytes if they are valid. If `next_element` is not NULL, the
 * next change must be bzd_hll_add() of that element, which then need not scan the runs a second time.
 */
blitzdb_status bzd_hll_decode(struct bzd_hll *hll, const uint8_t *bytes, size_t size,
                              const struct bzd_slice *next_element);
/** Adds an element. Returns true if that has changed a register. */
bool bzd_hll_add(struct bzd_hll *hll, struct bzd_slice element);
/** Adds the HyperLogLog to the union, and then copies the registers of the union into the HyperLogLog. */
void bzd_hll_merge(struct bzd_hll *hll, struct bzd_hll_union *all);
void bzd_hll_make_dense(struct bzd_hll *hll);
void bzd_hll_cache(struct bzd_hll *hll, int64_t estimate);

#endif
