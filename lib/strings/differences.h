/**
 * @file
 * @brief Collects the ranges in which new bytes differ from a stored string, so that only those are written.
 */
#ifndef BZD_DIFFERENCES_H
#define BZD_DIFFERENCES_H

#include "collections/call.h"
#include "write/patch.h"

/** Up to this many unchanged bytes take less space in the log than starting a separate range would. */
enum { BZD_DIFFERENCES_GAP = 4 };

/** Returns the string of a transaction key, which is empty if the key is absent. */
static inline struct bzd_slice bzd_txn_key_string(const struct bzd_txn_key *txn_key) {
    return txn_key->present ? txn_key->now.value : bzd_slice_of(NULL, 0);
}

/** Returns OK if a transaction key holds a string, and otherwise NOT_FOUND or WRONG_TYPE. */
static inline blitzdb_status bzd_txn_key_string_status(const struct bzd_txn_key *txn_key) {
    if (!txn_key->present)
        return BLITZDB_NOT_FOUND;
    return bzd_txn_key_is_collection(txn_key) ? BLITZDB_WRONG_TYPE : BLITZDB_OK;
}

/** Returns the first position from `at` on at which two arrays differ, or `end`. */
size_t bzd_differences_skip(const uint8_t *one, const uint8_t *other, size_t at, size_t end);

/**
 * Appends to `patches`, an array of struct bzd_patch, the parts of `wanted` that differ from `stored` or lie
 * after its end. Parts with at most `gap` equal bytes between them are joined. The patches point into
 * `wanted`. Returns NO_MEMORY if the array cannot grow.
 */
blitzdb_status bzd_differences_find(struct bzd_buffer *patches, struct bzd_slice stored,
                                    struct bzd_patch wanted, size_t gap);

/**
 * Stages the patches from bzd_differences_find() in the transaction. The patches must be in ascending order.
 * This function is called from the `run` function of a `struct bzd_call`. If a patch fails after another was
 * staged, the transaction can no longer commit.
 */
blitzdb_status bzd_differences_stage(const struct bzd_buffer *patches, const blitzdb *inside,
                                     struct bzd_txn_key *txn_key);

#endif
