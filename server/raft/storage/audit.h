/**
 * @file
 * @brief Verifies the files of a stopped member, for the tools. It changes nothing.
 */
#ifndef BLITZDB_SERVER_AUDIT_H
#define BLITZDB_SERVER_AUDIT_H

#include "raft/storage/raft_log.h"

/** A summary of a member's files. */
struct bzs_audit {
    struct bzs_hard_state hard_state;
    uint64_t entries;               /**< The number of entries in the Raft log. */
    uint64_t last_index, last_term; /**< These describe the newest entry in the log or the snapshot. */
    uint64_t snapshot_bytes;
};

/** Returns true if a server's directory belongs to a member of a Raft group. */
bool bzs_audit_applies(const blitzdb_env *env, const char *server_dir);

/** Checks all bytes in use against their checksums. Returns false and fills `error` on failure. */
bool bzs_audit(const blitzdb_env *env, const char *server_dir, struct bzs_audit *audit_out,
               blitzdb_error *error);

#endif
