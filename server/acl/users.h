/**
 * @file
 * @brief A list of users sorted by name, which holds a reference to each. A zeroed list is empty. It has no
 * lock.
 */
#ifndef BLITZDB_SERVER_USERS_H
#define BLITZDB_SERVER_USERS_H

#include "acl/user.h"

struct bzs_users {
    struct bzs_user **items;
    size_t count, capacity;
};

void bzs_users_deinit(struct bzs_users *users);

/** Returns the user with this name without adding a reference, or NULL. */
struct bzs_user *bzs_users_find(const struct bzs_users *users, struct bzs_slice name);

/** Adds a user, replacing any user of the same name. Returns false if memory ran out. */
bool bzs_users_put(struct bzs_users *users, struct bzs_user *user);

/** Removes a user, which must be in the list. */
void bzs_users_remove(struct bzs_users *users, struct bzs_user *user);

#endif
