/**
 * @file
 * @brief Applies a command whose keys are in different slots to a sharded target, which would refuse it.
 *
 * DEL, MSET and SMOVE are split, and list_mirror.h splits LMOVE. For any other command the keys are fetched
 * from the target, the command runs in this process, and the results are written back. That costs round trips
 * and time in proportion to the values. The result of a SORT that reads keys through a pattern is left out.
 */
#ifndef BLITZDB_TRANSFER_FOLLOW_CROSS_SLOT_H
#define BLITZDB_TRANSFER_FOLLOW_CROSS_SLOT_H

#include "follow/applier.h"

/** The keys of a command. */
struct bzx_command_keys {
    struct bzs_replay_keys ranges[BZS_REPLAY_RANGES_MAX];
    size_t count;
};

bool bzx_cross_slot_is_needed(struct bzx_aof_command command, const struct bzx_command_keys *keys);

/** Applies the command in database 0. A failure is reported as described in batch_writer.h. */
bool bzx_cross_slot_apply(struct bzx_applier *applier, struct bzx_aof_command command,
                          const struct bzx_command_keys *keys);

/** Copies a key of the target into a database of this process, if the key exists. */
bool bzx_cross_slot_fetch(struct bzx_applier *applier, struct bzs_replay *replay, struct bzs_slice key);
/** Runs a command in a database of this process. An error ends the import. */
bool bzx_cross_slot_run(struct bzx_applier *applier, struct bzs_replay *replay,
                        const struct bzs_slice words[], size_t count);

#endif
