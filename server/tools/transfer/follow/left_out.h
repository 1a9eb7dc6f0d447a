/**
 * @file
 * @brief Tracks the keys that the target cannot reproduce, so that none of them is imported with an
 * incomplete value.
 *
 * A key is left out if its type or a command that wrote it is not supported, or if it was computed from such
 * a key. It is deleted in the target, and later commands on it are dropped until the source deletes or
 * overwrites it. A failure is reported as described in batch_writer.h.
 */
#ifndef BLITZDB_TRANSFER_FOLLOW_LEFT_OUT_H
#define BLITZDB_TRANSFER_FOLLOW_LEFT_OUT_H

#include "follow/applier.h"

bool bzx_left_out_add(struct bzx_applier *applier, unsigned keyspace, struct bzs_slice key);

/** Leaves out the keys that a command writes, because the target cannot run it. */
bool bzx_left_out_spread(struct bzx_applier *applier, unsigned keyspace, struct bzx_aof_command command);

/** Returns true if the result of a command depends on a key that is left out. */
bool bzx_left_out_affects(struct bzx_applier *applier, unsigned keyspace, struct bzx_aof_command command);

/**
 * Forgets the left-out keys that a command deletes, overwrites or flushes, and updates their keyspaces for
 * SWAPDB. Call it only if bzx_left_out_affects() is false.
 */
bool bzx_left_out_note(struct bzx_applier *applier, unsigned keyspace, struct bzx_aof_command command);

/** Forgets the keys of one master in one keyspace, or in all if `keyspace` is negative. */
bool bzx_left_out_forget(struct bzx_applier *applier, size_t shard, int keyspace);

/** Prints the left-out keys on standard error, and counts them in the tally. */
bool bzx_left_out_report(struct bzx_applier *applier);

#endif
