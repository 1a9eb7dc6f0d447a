/**
 * @file
 * @brief An ACL user: a name, passwords and selectors. A call is allowed if a single selector allows all of
 * it.
 *
 * One thread builds a user. After the user has been activated (access.h) its rules never change, and a change
 * replaces it with a modified copy. Any thread that holds a reference can therefore read it without a lock.
 */
#ifndef BLITZDB_SERVER_USER_H
#define BLITZDB_SERVER_USER_H

#include "acl/selector.h"
#include "settings/password.h"

/** The name of the user that a new session starts as. */
#define BZS_DEFAULT_USER ((struct bzs_slice){"default", 7})

/** One version of a user. */
struct bzs_user {
    /** This version is current and may do everything, so no check is needed. */
    _Atomic bool is_unrestricted;
    _Atomic bool is_outdated; /**< The user was replaced or deleted. */
    bool is_on, needs_no_password;
    bool ends_logins; /**< This version gets a new id, which logs out the clients of the previous version. */
    /** The payload sanitizing flag, or NULL. It is only displayed, because RESTORE always validates. */
    const char *payload_flag;
    uint64_t id;           /**< The id stays the same across versions until the user is deleted. */
    uint64_t version;      /**< A number that is unique among all versions of all users. */
    struct bzs_slice name; /**< The name is zero-terminated. */
    struct bzs_password *passwords;
    struct bzs_selector *selectors; /**< The first selector holds the rules outside parentheses. */
    size_t password_count, selector_count;
    /** This field is last, so that updates do not invalidate the cache line that every command reads. */
    _Atomic size_t ref_count;
};

/** The rules to apply, and the error if applying them fails. */
struct bzs_user_change {
    const struct bzs_slice *rules;
    size_t count;
    bool opens_channels; /**< The setting acl-pubsub-default is `allchannels`. */
    /** The first and last index of the refused rule. A selector may span several arguments. */
    size_t first, last;
    const char *why; /**< The error. After a failure, NULL means an unclosed parenthesis. */
};

/** Returns NULL if this is a valid user name, and otherwise the error. */
const char *bzs_user_check_name(struct bzs_slice name);

/** Creates a disabled user without permissions and with one reference. Returns NULL if memory ran out. */
struct bzs_user *bzs_user_create(struct bzs_slice name, bool opens_channels);
/** Creates a copy that may be changed, with one reference. Returns NULL if memory ran out. */
struct bzs_user *bzs_user_copy(const struct bzs_user *user);
/** These functions add and drop a reference. Both accept NULL. */
struct bzs_user *bzs_user_retain(struct bzs_user *user);
void bzs_user_release(struct bzs_user *user);

/**
 * Applies rules to a user. This is slow if the rules name passwords and bzs_user_is_sealed() is true. After a
 * failure it returns false, and the user may be partly changed.
 */
bool bzs_user_apply(struct bzs_user *user, struct bzs_user_change *change);

/**
 * Makes `password` the user's only password. NULL means that the user needs no password. Returns false if
 * memory ran out.
 */
bool bzs_user_set_password(struct bzs_user *user, const struct bzs_password *password);

/**
 * Checks a login password. A password is *sealed* if only its slow hash is known, and such a password is
 * tried only if `may_be_slow` is true. If nothing matches and the user has sealed passwords, the result is
 * ::BZS_MATCH_UNKNOWN, even if those were tried.
 */
enum bzs_match bzs_user_check_password(const struct bzs_user *user, struct bzs_slice password,
                                       bool may_be_slow);

/** Returns true if a slow password hash must be computed before the user can be displayed, as by ACL LIST. */
bool bzs_user_is_slow_to_show(const struct bzs_user *user);

/** Returns true if one of the user's passwords is sealed, which means that only its slow hash is known. */
bool bzs_user_is_sealed(const struct bzs_user *user);

#endif
