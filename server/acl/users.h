/**
 * @file
 * @brief Users in the order of their names. A list holds them; all zeros is an empty one. It does not lock.
 */
#ifndef BLITZDB_SERVER_USERS_H
#define BLITZDB_SERVER_USERS_H

#include "acl/user.h"

/** One list. */
struct bzs_users {
    struct bzs_user **items;
    size_t count, capacity;
};

void bzs_users_deinit(struct bzs_users *users);

/** The user of this name, borrowed; NULL: there is none. */
struct bzs_user *bzs_users_find(const struct bzs_users *users, struct bzs_slice name);

/** Adds a user, in the place of one of its name; false: no memory. */
bool bzs_users_put(struct bzs_users *users, struct bzs_user *user);

/** Removes one that is there. */
void bzs_users_remove(struct bzs_users *users, struct bzs_user *user);

#endif
