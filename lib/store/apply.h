/**
 * @file
 * @brief Applies records to the store, for recovery, salvage and replicas. It uses no clock, randomness or
 * log.
 */
#ifndef BZD_APPLY_H
#define BZD_APPLY_H

#include "store/store.h"

/**
 * Applies a record and takes the locks that it needs. Records that depend on more than their own key must be
 * applied in order, by one thread at a time. Returns NO_MEMORY, or CORRUPT for an invalid keyspace map or a
 * JOIN.
 */
blitzdb_status bzd_store_apply(struct bzd_store *store, const struct bzd_record *record);
/**
 * Applies a record while the caller has locked every shard for writing. The caller frees the heap's dropped
 * nodes (bzd_heap_collect()) and the tables that a flush has detached (flush.h).
 */
blitzdb_status bzd_store_apply_locked(struct bzd_store *store, const struct bzd_record *record);
/**
 * Applies a record that depends only on its own key. The caller has locked the shard for writing and reserved
 * room for an insert, and calls bzd_shard_maintain() afterwards to resize the table.
 */
blitzdb_status bzd_store_apply_to_shard(struct bzd_shard *shard, uint64_t hash,
                                        const struct bzd_record *record);
/**
 * Finds the entry that a record reads (bzd_record_is_copy()), without locking. Returns 0 if that key is
 * absent, or if it is not the list that a COPY_ELEMENT expects.
 */
bzd_ref bzd_store_find_source(const struct bzd_store *store, const struct bzd_record *record,
                              struct bzd_shard **shard_out);

#endif
