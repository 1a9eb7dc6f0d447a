/**
 * @file
 * @brief Removes an index's declaration together with its aliases (alias.h), when the index is dropped.
 */
#ifndef BZD_DB_INDEX_ALIAS_H
#define BZD_DB_INDEX_ALIAS_H

#include "index/declaration.h"
#include "write/core.h"

/**
 * Removes the attachments of an index, which are its declaration and its aliases. The removals are logged as
 * one batch, so a failure changes nothing. The caller has locked every shard.
 */
blitzdb_status bzd_index_detach(const blitzdb *db, const struct bzd_declaration *declaration,
                                uint64_t *position_out);

#endif
