/**
 * @file
 * @brief What the other calls on indexes need from the calls of alias.h.
 */
#ifndef BZD_DB_INDEX_ALIAS_H
#define BZD_DB_INDEX_ALIAS_H

#include "write/core.h"

/**
 * Removes the aliases of an index in the handle's keyspace, and logs each removal. The caller has locked
 * every shard.
 */
blitzdb_status bzd_index_alias_remove_all(const blitzdb *db, const char *index, uint64_t *position_out);

#endif
