/**
 * @file
 * @brief Keeps a member's users and scripts equal to those of its Raft group, if
 * `group-replicate-users-and-scripts` is on.
 *
 * The users in force (acl/access.h) only ever change to a committed state of the user log (acl/user_log.h),
 * so they do not revert to an older state while the data is reloaded. A job reads the log after each change
 * of the Raft status and once per heartbeat. Commands do not read the log. They only check
 * bzs_group_users_are_current().
 *
 * The leader makes one change at a time, in a pool thread:
 *
 *     bzs_group_users_begin() --> describe the change --> bzs_group_users_commit() --> bzs_group_users_end()
 *
 * Until a member has read the log for the first time, its users come from acl/saved_users.h or else from its
 * configuration. These users can log in, but cannot reach data. The first leader stores its own users as the
 * group's.
 */
#ifndef BLITZDB_SERVER_GROUP_USERS_H
#define BLITZDB_SERVER_GROUP_USERS_H

#include "acl/saved_users.h"
#include "catalog/declaration.h"
#include "session/shared/script_store.h"
#include "session/shared/shared.h"

/** The names of the users that are being changed are hashed into this many buckets. */
enum { BZS_CHANGING_BUCKETS = 128 };

/** The state of one member. */
struct bzs_group_users {
    struct bzs_server *server;
    struct bzs_job job;
    struct bzs_script_store scripts;
    /** The last role epoch in which the member has caught up with the log, or 0. */
    _Atomic uint64_t role_epoch;
    /** After this time of ::BZS_LEASE_CLOCK, the users in force may lag by more than `group-max-lag`. */
    _Atomic int64_t current_until_ms;
    _Atomic bool has_waiting_logins; /**< The workers must be woken when `current_until_ms` advances. */
    /** Until this time of the workers' `tick_ms`, a change that this member has forwarded may be missing. */
    _Atomic int64_t changing_until_ms;
    _Atomic int64_t name_changing_until_ms[BZS_CHANGING_BUCKETS]; /**< The same time, by user name. */

    _Atomic bool awaits_commit;   /**< A thread waits for `progressed`. */
    pthread_mutex_t commit_mutex; /**< Only the mutex of the Raft status is taken while it is held. */
    pthread_cond_t progressed;

    /** This mutex guards the fields below, and is taken before the library's locks. */
    pthread_mutex_t mutex;
    uint64_t serial; /**< The last entry of the log that is in force, or 0. */
    bool resets;     /**< The member has yet to replace the group's users by its own. */
    bool has_warned, has_asked_for_secret;
    struct bzs_saved_users saved;
    struct bzs_users configured; /**< The configured users, kept until they are compared with the group's. */
};

/**
 * Sets `server->group_users` if the setting is on. It is called after the database has been opened and before
 * the group starts. Returns false and fills `error` on failure.
 */
bool bzs_group_users_create(struct bzs_server *server, blitzdb_error *error);
/** Starts the job once the group runs. Returns false if it gets no thread. NULL is allowed. */
bool bzs_group_users_start(struct bzs_group_users *users);
/** Frees the state, after its job class and the group have been stopped. NULL is allowed. */
void bzs_group_users_destroy(struct bzs_group_users *users);

/** Reports a change of the Raft status, as ::bzs_member_host does. Any thread may call it. NULL is allowed.
 */
void bzs_group_users_notify(struct bzs_group_users *users, bool is_progress_only);

/**
 * Returns true if the users in force may be given access to the data of a role epoch. A leader that has
 * caught up stays current, because it makes all later changes itself.
 */
static inline bool bzs_group_users_are_current(const struct bzs_group_users *users, uint64_t role_epoch,
                                               bool leads, int64_t now_ms) {
    return users == NULL || (users->role_epoch == role_epoch && (leads || now_ms < users->current_until_ms));
}

/**
 * Returns true if the users in force include every change that the leader had acknowledged by `time_ms` of
 * ::BZS_LEASE_CLOCK. If they do not, the workers are woken when that may have changed.
 */
bool bzs_group_users_have_reached(struct bzs_group_users *users, int64_t time_ms);

/** Returns true if the call is one that changes the replicated users. It needs the leader. */
bool bzs_group_users_are_changed_by(const struct bzs_server *server, const struct bzs_command *command,
                                    const struct bzs_slice *argv, size_t argc);

/**
 * Begins a change, and waits until all earlier changes are in force. Returns ::BLITZDB_BUSY if this member is
 * not the leader. Whatever the result, the caller ends with bzs_group_users_end().
 */
blitzdb_status bzs_group_users_begin(struct bzs_group_users *users);

/**
 * Appends a text of acl/user_changes.h to the log, and waits until it is committed and in force. Returns
 * ::BLITZDB_CANCELED if the outcome is unknown.
 */
blitzdb_status bzs_group_users_commit(struct bzs_group_users *users, const struct bzs_reply *text,
                                      bool is_whole);

void bzs_group_users_end(struct bzs_group_users *users);

#endif
