/**
 * @file
 * @brief The log of user changes that a Raft group keeps in attachments, and the rule for when a change may
 * take effect.
 *
 * Each entry of the log is a text with a serial number. The first entry describes all users, and each later
 * entry describes one change, so a change costs only its own size. Once the changes together are larger than
 * the first entry, the leader appends all users again, which removes the older entries. docs/file-formats.md
 * has the format.
 *
 * A leader's data contains uncommitted changes, and the data of a member that is neither leader nor follower
 * yet may be incomplete. A member therefore reads an update first, and applies it only once
 * bzs_user_log_verdict() allows that.
 *
 * This module does not interpret the texts, and uses no threads or sockets, so that the simulation can run
 * it.
 */
#ifndef BLITZDB_SERVER_USER_LOG_H
#define BLITZDB_SERVER_USER_LOG_H

#include <blitzdb/blitzdb.h>

#include "base/slice.h"
#include "raft/consensus/raft_status.h"

/** The entries that a member has not applied yet. */
struct bzs_user_update {
    uint64_t role_epoch; /**< The role epoch (raft/consensus/raft_status.h) in which the log was read. */
    uint64_t position;   /**< The database position that has to be committed first, or 0. */
    uint64_t serial;     /**< The serial number of the last entry, or 0 if the group has no log yet. */
    bool leads;
    bool is_whole; /**< The text describes all users, and not only changes. */
    bool is_long;  /**< The log has grown long, so the leader should append all users again to shorten it. */
    char *text;    /**< The concatenated entries, or NULL if there are none. The caller frees the text. */
    size_t size;
};

/**
 * Reads the entries after the serial number `applied`. Returns ::BLITZDB_BUSY if the member's data cannot be
 * read now. The update has no text after a failure.
 */
blitzdb_status bzs_user_log_read(blitzdb *db, struct bzs_raft_status *raft_status, uint64_t applied,
                                 struct bzs_user_update *update_out);

/** Says whether an update may take effect. */
enum bzs_user_verdict {
    BZS_USERS_COMMITTED,
    BZS_USERS_PENDING, /**< The update waits for its commit. */
    BZS_USERS_VOID,    /**< The role epoch has ended, so the log has to be read again. */
};

enum bzs_user_verdict bzs_user_log_verdict(struct bzs_raft_status *raft_status,
                                           const struct bzs_user_update *update);

/**
 * Appends an entry, which must not be empty, on the leader. Returns ::BLITZDB_CONDITION_FAILED unless the
 * last entry has the serial number `after`.
 */
blitzdb_status bzs_user_log_append(blitzdb *db, uint64_t after, struct bzs_slice text, bool is_whole);

#endif
