/**
 * @file
 * @brief Splits LMOVE and RPOPLPUSH across slots into a push and a pop.
 *
 * The command does not name the element that it moves, and asking the target would cost a round trip and a
 * commit for every move. So the first move fetches its source list into a local copy, the *mirror*, which
 * later commands keep up to date.
 *
 * A failure is reported as described in batch_writer.h.
 */
#ifndef BLITZDB_TRANSFER_FOLLOW_LIST_MIRROR_H
#define BLITZDB_TRANSFER_FOLLOW_LIST_MIRROR_H

#include "follow/cross_slot.h"

/** Returns true for LMOVE or RPOPLPUSH if the two lists are in different slots, or if either has a mirror. */
bool bzx_list_mirror_takes(const struct bzx_applier *applier, struct bzx_aof_command command,
                           bool crosses_slots);
/** Applies such a move to the target and to the mirrors. */
bool bzx_list_mirror_move(struct bzx_applier *applier, struct bzx_aof_command command);

/** Applies any other command to the mirrors that it changes, or drops those mirrors. */
bool bzx_list_mirror_update(struct bzx_applier *applier, struct bzx_aof_command command,
                            const struct bzx_command_keys *keys);
/** Drops the mirror of a key, if the key has one. */
bool bzx_list_mirror_drop(struct bzx_applier *applier, struct bzs_slice key);
/** Drops all mirrors. */
void bzx_list_mirror_clear(struct bzx_applier *applier);

#endif
