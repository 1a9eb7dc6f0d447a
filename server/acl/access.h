/**
 * @file
 * @brief The active ACL users of one server.
 *
 * Checking a command does not use this module. A session holds a reference to its user, and fetches the
 * current version only after that user was marked as outdated. Any thread may call these functions. No other
 * lock is taken and no password is hashed under the mutex.
 */
#ifndef BLITZDB_SERVER_ACCESS_H
#define BLITZDB_SERVER_ACCESS_H

#include "acl/denials.h"
#include "acl/users.h"

/** The access control of a server. */
struct bzs_access {
    /** A user without permissions, for sessions that are not logged in. The field never changes. */
    struct bzs_user *nobody;
    /**
     * If true, core dumps and access by other processes are disabled as soon as any user has a password
     * (bzs_password_protect()). The field never changes.
     */
    bool protects_memory;
    _Atomic bool is_open;     /**< The default user is enabled and needs no password. */
    _Atomic bool was_changed; /**< The `user` lines of the configuration are out of date. */
    struct bzs_denials denials;
    pthread_mutex_t mutex; /**< Guards the fields below. */
    struct bzs_users users;
    uint64_t last_id;
};

/**
 * Initializes the access control with no users. Returns false if memory ran out; bzs_access_deinit() is
 * needed even then.
 */
bool bzs_access_init(struct bzs_access *access, bool protects_memory);
void bzs_access_deinit(struct bzs_access *access);

/** Returns a new reference to the user with this name, or NULL if there is none. */
struct bzs_user *bzs_access_find(struct bzs_access *access, struct bzs_slice name);

/** Returns a new reference to the current version of a user, or to `nobody` if the user was deleted. */
struct bzs_user *bzs_access_current_version(struct bzs_access *access, const struct bzs_user *user);

/**
 * Fills an empty list with all users. Returns false if memory ran out; the list must be released even then.
 */
bool bzs_access_list(struct bzs_access *access, struct bzs_users *users_out);

/**
 * Changes or creates a user. Either all rules are applied or none, and on failure `change` has the reason.
 */
bool bzs_access_change(struct bzs_access *access, struct bzs_slice name, struct bzs_user_change *change);

/** Applies bzs_user_set_password() to the default user. */
bool bzs_access_set_requirepass(struct bzs_access *access, const struct bzs_password *password);

/** Activates a new user in place of any user of the same name. Returns false if memory ran out. */
bool bzs_access_put(struct bzs_access *access, struct bzs_user *user);

/** Deletes a user, which must not be the default user. Returns false if there is no such user. */
bool bzs_access_delete(struct bzs_access *access, struct bzs_slice name);

/**
 * Replaces all users by those in the list, which must include the default user. The list holds the previous
 * users afterwards.
 */
void bzs_access_replace_users(struct bzs_access *access, struct bzs_users *users);

#endif
