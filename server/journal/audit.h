/**
 * @file
 * @brief Looks at the files of a member that does not run, for the tools. Changes nothing.
 */
#ifndef BLITZDB_SERVER_AUDIT_H
#define BLITZDB_SERVER_AUDIT_H

#include "journal/raft_log.h"

/** What they hold. */
struct bzs_audit {
    struct bzs_hard_state hard_state;
    uint64_t entries;               /**< in the journal */
    uint64_t last_index, last_term; /**< of the newest entry, in journal or image */
    uint64_t snapshot_bytes;
};

/** Whether the directory of a server is that of a member. */
bool bzs_audit_applies(const blitzdb_env *env, const char *server_dir);

/** Compares every byte that counts with its checksum. False: see `error`. */
bool bzs_audit(const blitzdb_env *env, const char *server_dir, struct bzs_audit *audit_out,
               blitzdb_error *error);

#endif
