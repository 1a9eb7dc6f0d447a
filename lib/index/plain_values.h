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
 * Decompresses the values that a declaration covers. It may return NO_MEMORY. If `db` is NULL, the caller has
 * locked every shard. Otherwise each shard is locked only briefly, and the memory limit of `db` applies. The
 * caller must then hold compression back until the index has been added.
 */
blitzdb_status bzd_index_decompress(struct bzd_core *core, const struct bzd_declaration *declaration,
                                    const blitzdb *db);

#endif
