/**
 * @file
 * @brief Checks whether a user may make a call, using only the declaration of the command.
 */
#ifndef BLITZDB_SERVER_CHECK_H
#define BLITZDB_SERVER_CHECK_H

#include <blitzdb/index.h>

#include "acl/user.h"

/** The reason for a denial. */
enum bzs_denied {
    BZS_DENIED_NOTHING,
    BZS_DENIED_COMMAND,
    BZS_DENIED_KEY,
    BZS_DENIED_CHANNEL,
    BZS_DENIED_LOGIN,
    BZS_DENIED_CERTIFICATE,
    BZS_DENIED_KINDS
};

/**
 * The result of a check. If several selectors deny the call, the result is the denial with the highest
 * argument index.
 */
struct bzs_decision {
    enum bzs_denied denied;
    size_t argument; /**< The index of the denied key or channel. */
};

/**
 * Checks a call. `argv` must have a valid number of arguments for the command, or hold only the command's
 * name.
 */
struct bzs_decision bzs_check_call(const struct bzs_user *user, const struct bzs_command *command,
                                   const struct bzs_slice *argv, size_t argc);

/**
 * Returns true if one selector allows both the call and reading every key. Use it for commands whose keys are
 * not all among their arguments.
 */
bool bzs_check_unknown_keys(const struct bzs_user *user, const struct bzs_command *command,
                            const struct bzs_slice *argv, size_t argc);

/**
 * Returns true if one selector allows the call and reading every key that an index may cover. A write command
 * also needs write access to those keys.
 */
bool bzs_check_index(const struct bzs_user *user, const struct bzs_command *command,
                     const struct bzs_slice *argv, size_t argc, const blitzdb_index *index);

/** Returns true if the user's permissions still allow an existing subscription to a channel or pattern. */
bool bzs_check_subscription(const struct bzs_user *user, struct bzs_slice name, bool is_pattern);

#endif
