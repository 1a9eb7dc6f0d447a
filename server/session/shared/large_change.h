/**
 * @file
 * @brief Handles the library's events about large changes (blitzdb/large_change.h).
 *
 * Only a command in the job pool may wait. Its change is logged in pieces, and between two pieces it asks the
 * Raft group to commit those so far. If another client changes one of its keys while it computes, it claims
 * its keys as a script does (offloaded_scripts.h), so that the writers of those keys wait without blocking
 * their workers.
 */
#ifndef BLITZDB_SERVER_LARGE_CHANGE_H
#define BLITZDB_SERVER_LARGE_CHANGE_H

#include "session/shared/offloaded_scripts.h"

/** A command in the job pool that may make a large change. It is zeroed except for the first three fields. */
struct bzs_large_change {
    struct bzs_server *server;
    const blitzdb_key *keys; /**< the keys that the command may claim; borrowed */
    size_t key_count;
    /** This entry is in the list of offloaded scripts if `claim.is_command` is set. */
    struct bzs_offloaded_script claim;
};

/** Records that the calling thread runs this command, so that the library's events are handled for it. */
void bzs_large_change_begin(struct bzs_large_change *change);
/** Undoes bzs_large_change_begin(), and releases the command's claim if it has made one. */
void bzs_large_change_end(struct bzs_large_change *change);

/** The server's ::blitzdb_large_change_fn. It ignores `user`. */
int bzs_large_change_answer(void *user, uint32_t event);

#endif
