/**
 * @file
 * @brief From records back to data: what recovery, salvage and copies do with each. No clock, no chance, no
 * log.
 */
#ifndef BZD_APPLY_H
#define BZD_APPLY_H

#include "store/store.h"

/** Applies a record as it was logged, taking the locks it needs. Those that are not about one key alone come
 * from one thread at a time, in their order. Fails with NO_MEMORY, or with CORRUPT where its map cannot be.
 */
blitzdb_status bzd_store_apply(struct bzd_store *store, const struct bzd_record *record);
/** The same while the caller has locked every shard for writing; the caller frees what the heap has dropped
 * and what a flush has detached. */
blitzdb_status bzd_store_apply_locked(struct bzd_store *store, const struct bzd_record *record);
/** Applies a record about one key alone to its shard, which is locked for writing by the caller and has room
 * for an insert. The table is not resized: bzd_shard_maintain() follows. */
blitzdb_status bzd_store_apply_to_shard(struct bzd_shard *shard, uint64_t hash,
                                        const struct bzd_record *record);

#endif
