/**
 * @file
 * @brief The steps that are shared by the calls that lock the whole database.
 */
#ifndef BZD_DB_KEYSPACE_H
#define BZD_DB_KEYSPACE_H

#include "write/core.h"

/** Checks that the handle allows a call on whole keyspaces. After BLITZDB_OK, every shard is locked. */
blitzdb_status bzd_lock_all(const blitzdb *db);
/** Logs and applies an ATTACH record, which sets a named metadata value (store/attachment.h). */
blitzdb_status bzd_attach(const blitzdb *db, const struct bzd_record *record, uint64_t *position_out);
/**
 * Ends a call that bzd_lock_all() began, and returns its status. Outside a section, it unlocks every shard.
 * If `status` is OK and `position` is not 0, it waits until the log up to `position` is as durable as the
 * handle requires.
 */
blitzdb_status bzd_unlock_all(const blitzdb *db, blitzdb_status status, uint64_t position);

#endif
