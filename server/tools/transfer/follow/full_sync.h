/**
 * @file
 * @brief Replaces the keys of one master in the target by those of its RDB.
 *
 * A function that returns false reports its failure as described in batch_writer.h.
 */
#ifndef BLITZDB_TRANSFER_FOLLOW_FULL_SYNC_H
#define BLITZDB_TRANSFER_FOLLOW_FULL_SYNC_H

#include "entry.h"
#include "follow/applier.h"

/**
 * Deletes the keys of a master in one keyspace, or in all if `keyspace` is negative. Unlike a flush, this
 * keeps the indexes of the target.
 */
bool bzx_full_sync_delete(struct bzx_applier *applier, size_t shard, int keyspace);

/** Writes a key that the target does not have, even if its expiry has passed, or loads a function library. */
bool bzx_full_sync_put(struct bzx_applier *applier, const struct bzx_entry *entry);

/** Runs a FUNCTION command on every group. A library that the target refuses is reported and left out. */
bool bzx_full_sync_function(struct bzx_applier *applier, const struct bzs_slice words[], size_t count);

#endif
