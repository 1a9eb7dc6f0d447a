/**
 * @file
 * @brief Follows all masters of one topology, and measures the lag, until the user stops the import.
 *
 * The lag is measured with probes. A probe asks each master for its offset, and is complete when the target
 * has applied the streams up to those offsets. The import ends with the first probe that begins after the
 * signal.
 */
#ifndef BLITZDB_TRANSFER_FOLLOW_FOLLOWER_H
#define BLITZDB_TRANSFER_FOLLOW_FOLLOWER_H

#include "follow/applier.h"

/** The state that is kept when the import has to start again. */
struct bzx_follower_state {
    bool target_has_keys; /**< The target may hold keys of an unfinished import. */
    uint64_t commands;    /**< the commands that were applied after the full syncs */
};

/** From now on the first SIGINT or SIGTERM asks the follower to finish, and the second one ends the process.
 */
void bzx_follower_catch_signals(void);

/** Returns true after the first of these signals. */
bool bzx_follower_is_asked_to_finish(void);

/**
 * Returns true when the import has caught up and ended. If it returns false without a failure, the import has
 * to start again with a new topology.
 */
bool bzx_follower_run(struct bzx_applier *applier, struct bzx_follower_state *state);

#endif
