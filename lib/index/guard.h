/**
 * @file
 * @brief The hooks through which the store and the transactions keep the indexes up to date (see
 * store/hooks.h).
 */
#ifndef BZD_GUARD_H
#define BZD_GUARD_H

#include "index/index.h"

/** Installs the hook functions in the guard of the indexes. */
void bzd_guard_init(struct bzd_indexes *all);
/**
 * Frees the dropped indexes that have no users, and makes writes to the keys of the remaining indexes call
 * the hooks. The caller has locked every shard for writing.
 */
void bzd_guard_update(struct bzd_indexes *all);
/** Finishes building the indexes that have unique fields, as far as memory allows. The caller holds all shard
 * locks or none. */
void bzd_guard_build_unique(struct bzd_indexes *all, bool has_shards);

#endif
