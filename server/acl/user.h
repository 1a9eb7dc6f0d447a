/**
 * @file
 * @brief A user: a name, passwords, and selectors, of which one has to allow all of a call.
 *
 * One thread makes it. Once it is in force (access.h) its rules never change: a change makes a copy, which
 * takes its place. So whoever holds a user reads it without a lock, from any thread.
 */
#ifndef BLITZDB_SERVER_USER_H
#define BLITZDB_SERVER_USER_H

#include "acl/selector.h"
#include "settings/password.h"

/** Whom a session begins as. */
#define BZS_DEFAULT_USER ((struct bzs_slice){"default", 7})

/** One state of a user. */
struct bzs_user {
    _Atomic bool is_unrestricted; /**< it is in force and may do everything: nothing has to be checked */
    _Atomic bool is_outdated;     /**< it was replaced or deleted */
    bool is_on, needs_no_password;
    const char *payload_flag; /**< shown, nothing more: RESTORE always checks; NULL: none */
    uint64_t id;              /**< the same in all states, until the user is deleted */
    struct bzs_slice name;    /**< zero-terminated */
    struct bzs_password *passwords;
    struct bzs_selector *selectors; /**< the first is that of the rules outside of parentheses */
    size_t password_count, selector_count;
    _Atomic size_t ref_count; /**< a cache line away from what every command reads */
};

/** Rules to be applied, and what was wrong with them. */
struct bzs_user_change {
    const struct bzs_slice *rules;
    size_t count;
    bool opens_channels; /**< acl-pubsub-default */
    size_t first, last;  /**< the rule that was refused; a selector may take several */
    const char *why;     /**< NULL: its parenthesis is not closed */
};

/** NULL, or why this cannot be the name of a user. */
const char *bzs_user_check_name(struct bzs_slice name);

/** Makes a user that is off and may do nothing, held once; NULL: no memory. */
struct bzs_user *bzs_user_create(struct bzs_slice name, bool opens_channels);
/** Makes a copy that may be changed, held once; NULL: no memory. */
struct bzs_user *bzs_user_copy(const struct bzs_user *user);
/** Both allow NULL. */
struct bzs_user *bzs_user_retain(struct bzs_user *user);
void bzs_user_release(struct bzs_user *user);

/** Applies rules; slow if they name passwords and the user has sealed ones. False: it is half changed. */
bool bzs_user_apply(struct bzs_user *user, struct bzs_user_change *change);

/** Leaves it this password alone; NULL: it needs none. False: no memory. */
bool bzs_user_set_password(struct bzs_user *user, const struct bzs_password *password);

/** Whether a password logs in as this user. Unknown: it is none of those that are not sealed, and, if the
 * call may be slow, has unsealed no other. */
enum bzs_match bzs_user_check_password(const struct bzs_user *user, struct bzs_slice password,
                                       bool may_be_slow);

/** Returns true if showing the user has to compute a slow hash first. */
bool bzs_user_is_slow_to_show(const struct bzs_user *user);

/** True if one of its passwords is sealed. */
bool bzs_user_is_sealed(const struct bzs_user *user);

#endif
