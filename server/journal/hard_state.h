/**
 * @file
 * @brief The ballot file: what a member has promised, and which segments its journal consists of.
 *
 * It holds two copies, which are overwritten and synced one after the other. So a change needs no new space,
 * a crash leaves one copy whole, and damage to one never brings back an older vote.
 */
#ifndef BLITZDB_SERVER_HARD_STATE_H
#define BLITZDB_SERVER_HARD_STATE_H

#include <stdbool.h>

#include <blitzdb/env.h>

/** Its name. */
#define BZS_HARD_STATE_NAME "ballot"

/** Who a member is, and what it has promised. All zero in a new directory. */
struct bzs_hard_state {
    uint64_t id, group_id;
    uint64_t term, vote;
};

/** The file, and what it is to say. */
struct bzs_hard_state_file {
    blitzdb_file *file;
    unsigned older_copy; /**< is written first */
    struct bzs_hard_state hard_state;
    uint64_t salt;  /**< of the checksums of records, so that no stored value passes for one */
    uint64_t first; /**< index of the first entry */
    uint64_t begin,
        limit; /**< place of the oldest segment, and one more than that of the newest; equal: none */
    /** See bzs_raft_log_promise_ms(). It follows each copy as a trailer, which version 0.1.1 does not read.
     */
    uint32_t promise_ms;
    bool is_raised; /**< see bzs_raft_log_is_raised() */
};

/** Reads it; ENOENT if there is none. The caller closes `file`, also after a failure. */
int bzs_hard_state_open(struct bzs_hard_state_file *state_file, const blitzdb_env *env, const char *dir,
                        int mode);
/** Makes that of a new directory; likewise. */
int bzs_hard_state_create(struct bzs_hard_state_file *state_file, const blitzdb_env *env, const char *dir);
/** Makes the fields durable, all or none. */
int bzs_hard_state_store(struct bzs_hard_state_file *state_file, const blitzdb_env *env);

#endif
