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
 * Decompresses the values that a declaration covers. It may return NO_MEMORY. Every shard is locked before
 * and after the call. Unless `db` is NULL, its memory limit applies, and outside a section the locks are
 * released meanwhile.
 */
blitzdb_status bzd_index_decompress(struct bzd_core *core, const struct bzd_declaration *declaration,
                                    const blitzdb *db);

#endif
