/**
 * @file
 * @brief Decompresses the values that a new index will cover, because an index reads values in place.
 *
 * Once the index has been added, the guard keeps these values plain (store/compression.h).
 */
#ifndef BZD_PLAIN_VALUES_H
#define BZD_PLAIN_VALUES_H

#include "index/declaration.h"
#include "write/core.h"

/**
 * Decompresses the values that a declaration covers. The caller holds every shard lock. If `db` is not NULL,
 * its memory limit applies, and the shards are temporarily unlocked unless `db` is in a section. It can
 * return NO_MEMORY or MEMORY_LIMIT.
 */
blitzdb_status bzd_index_decompress(struct bzd_core *core, const struct bzd_declaration *declaration,
                                    const blitzdb *db);

#endif
