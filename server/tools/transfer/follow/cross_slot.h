/**
 * @file
 * @brief Applies a command whose keys are in different slots to a sharded target, which would refuse it.
 *
 * DEL and MSET are split. For any other command the keys are fetched from the target, the command runs in
 * this process, and the results are written back. That costs round trips and time in proportion to the
 * values. The result of a SORT that reads keys through a pattern is left out.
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

/** Applies the command in database 0. It fails as the functions of batch_writer.h do. */
bool bzx_cross_slot_apply(struct bzx_applier *applier, struct bzx_aof_command command,
                          const struct bzx_command_keys *keys);

#endif
