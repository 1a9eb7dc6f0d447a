/**
 * @file
 * @brief The users that are in force at one server.
 *
 * No command comes here to be checked: a session holds its user, and asks for the successor once that is
 * marked as outdated. From any thread; the mutex is a leaf, and nothing is hashed under it.
 */
#ifndef BLITZDB_SERVER_ACCESS_H
#define BLITZDB_SERVER_ACCESS_H

#include "acl/denials.h"
#include "acl/users.h"

/** The access control of a server. */
struct bzs_access {
    struct bzs_user *nobody;  /**< constant: may do nothing, and stands in for who is not logged in */
    bool protects_memory;     /**< constant: passwords lead to bzs_password_protect() */
    _Atomic bool is_open;     /**< the default user is on and needs no password */
    _Atomic bool was_changed; /**< the `user` lines of the configuration are out of date */
    struct bzs_denials denials;
    pthread_mutex_t mutex; /**< guards the rest */
    struct bzs_users users;
    uint64_t last_id;
};

/** Begins without users; false: no memory, and it has to be ended. */
bool bzs_access_init(struct bzs_access *access, bool protects_memory);
void bzs_access_deinit(struct bzs_access *access);

/** The user of this name, held for the caller; NULL: there is none. */
struct bzs_user *bzs_access_find(struct bzs_access *access, struct bzs_slice name);

/** What has become of a user, held for the caller; `nobody` if it was deleted. */
struct bzs_user *bzs_access_current_version(struct bzs_access *access, const struct bzs_user *user);

/** Fills an empty list with all users; false: no memory, and it has to be released all the same. */
bool bzs_access_list(struct bzs_access *access, struct bzs_users *users_out);

/** Changes a user, or makes one, by all of the rules or by none; false: `change` tells why. */
bool bzs_access_change(struct bzs_access *access, struct bzs_slice name, struct bzs_user_change *change);

/** Does bzs_user_set_password() to the default user. */
bool bzs_access_set_requirepass(struct bzs_access *access, const struct bzs_password *password);

/** Deletes a user other than the default one; false: there is none. */
bool bzs_access_delete(struct bzs_access *access, struct bzs_slice name);

/** Puts new users, the default one among them, in the place of all; the list gets the old ones. */
void bzs_access_replace_users(struct bzs_access *access, struct bzs_users *users);

#endif
