/**
 * @file
 * @brief The hard state: the term and vote that Raft must persist (Ongaro's thesis, section 3.8). Its file
 * also says which segments make up the Raft log.
 *
 * The file holds two copies, which are overwritten and synced one after the other. So an update needs no new
 * disk space, a crash leaves one copy intact, and damage to one copy never brings back an older vote.
 */
#ifndef BLITZDB_SERVER_HARD_STATE_H
#define BLITZDB_SERVER_HARD_STATE_H

#include <stdbool.h>

#include <blitzdb/env.h>

/** The name of the file. */
#define BZS_HARD_STATE_NAME "ballot"

/**
 * The identity of a member, its current term, and the id of the member that it voted for. All fields are 0 in
 * a new directory.
 */
struct bzs_hard_state {
    uint64_t id, group_id;
    uint64_t term, vote;
};

/** The open file, and the contents that the next bzs_hard_state_store() writes. */
struct bzs_hard_state_file {
    blitzdb_file *file;
    unsigned older_copy; /**< The number of the copy that may be stale or damaged, and so is written first. */
    struct bzs_hard_state hard_state;
    uint64_t salt;  /**< Seeds the record checksums, so that no stored value can be mistaken for a record. */
    uint64_t first; /**< The index of the first entry of the log. */
    /**
     * `begin` is the LSN (log sequence number; see raft_log_state.h) of the oldest segment, and `limit` is
     * the LSN of the newest segment plus 1. They are equal if there is no segment.
     */
    uint64_t begin, limit;
    /**
     * See bzs_raft_log_promise_ms(). It is stored in a trailer after each copy, which version 0.1.1 ignores.
     */
    uint32_t promise_ms;
    bool is_format_upgraded; /**< See bzs_raft_log_is_format_upgraded(). */
};

/** Reads the file, or returns ENOENT if there is none. The caller closes `file`, even after a failure. */
int bzs_hard_state_open(struct bzs_hard_state_file *state_file, const blitzdb_env *env, const char *dir,
                        int mode);
/** Creates the file in a new directory. The caller closes `file`, even after a failure. */
int bzs_hard_state_create(struct bzs_hard_state_file *state_file, const blitzdb_env *env, const char *dir);
/** Makes all fields durable, atomically. */
int bzs_hard_state_store(struct bzs_hard_state_file *state_file, const blitzdb_env *env);

#endif
