/**
 * @file
 * @brief Builds an index by adding the entries that existed before it. The caller holds the index lock.
 */
#ifndef BZD_BUILD_H
#define BZD_BUILD_H

#include "index/index.h"

/**
 * Does one step of the build. If `has_shards` is set, the caller holds every shard lock. Otherwise it holds
 * no shard lock, and the call temporarily unlocks the index lock. It can return NO_MEMORY. For an index that
 * is not yet declared, it returns DUPLICATE if two keys violate a unique field.
 */
blitzdb_status bzd_build_step(struct bzd_index *index, bool has_shards, blitzdb_error *error);
/** Builds all indexes, which must be empty, with one pass over the keys. An index for which there is not
 * enough memory stays empty. No other thread may use the database. */
void bzd_build_by_sorting(struct bzd_indexes *all);

#endif
