/**
 * @file
 * @brief Unique constraints: no two unexpired keys may have the same word or number in a unique field.
 *
 * The caller holds the index lock, and either `unique_mutex` or every shard lock.
 */
#ifndef BZD_UNIQUE_H
#define BZD_UNIQUE_H

#include "index/index.h"
#include "write/txn.h"

/** Returns the unique field in which a covered entry duplicates another entry of the index, or NULL. */
const struct bzd_field *bzd_unique_find_duplicate(const struct bzd_index *index, const uint8_t *entry,
                                                  int64_t now_ms);
/**
 * Checks the state that a transaction would produce, and returns DUPLICATE for a violation. Returns NO_MEMORY
 * if an allocation fails, or if the index was emptied for lack of memory and is not yet rebuilt.
 */
blitzdb_status bzd_unique_check(const struct bzd_index *index, struct bzd_txn *txn);

#endif
