/**
 * @file
 * @brief Unique fields: whether a key that has not expired has a word or number of another one.
 *
 * The lock of the indexes is held, and their `unique_mutex` or every shard.
 */
#ifndef BZD_UNIQUE_H
#define BZD_UNIQUE_H

#include "index/index.h"
#include "write/txn.h"

/** The unique field in which a covered entry meets another one of the index; NULL: there is none. */
const struct bzd_field *bzd_unique_find_clash(const struct bzd_index *index, const uint8_t *entry,
                                              int64_t now_ms);
/** Checks the state that a transaction leads to. DUPLICATE. NO_MEMORY, also if the index has lost its trees.
 */
blitzdb_status bzd_unique_check(const struct bzd_index *index, struct bzd_txn *txn);

#endif
