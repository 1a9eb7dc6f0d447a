/**
 * @file
 * @brief Whether a user may make a call, by nothing but the declaration of its command.
 */
#ifndef BLITZDB_SERVER_CHECK_H
#define BLITZDB_SERVER_CHECK_H

#include <blitzdb/index.h>

#include "acl/user.h"

/** What stands in the way. */
enum bzs_denied {
    BZS_DENIED_NOTHING,
    BZS_DENIED_COMMAND,
    BZS_DENIED_KEY,
    BZS_DENIED_CHANNEL,
    BZS_DENIED_LOGIN,
    BZS_DENIED_CERTIFICATE,
    BZS_DENIED_KINDS
};

/** How a check went; of several selectors, with the one that came furthest. */
struct bzs_decision {
    enum bzs_denied denied;
    size_t argument; /**< the key or channel */
};

/** Checks a call that has as many arguments as its command needs, or its name alone. */
struct bzs_decision bzs_check_call(const struct bzs_user *user, const struct bzs_command *command,
                                   const struct bzs_slice *argv, size_t argc);

/** True if a selector allows the call and to read every key: for keys whose names the data will tell. */
bool bzs_check_unknown_keys(const struct bzs_user *user, const struct bzs_command *command,
                            const struct bzs_slice *argv, size_t argc);

/** The same for every key that may be in an index, and to write them too if the command writes. */
bool bzs_check_index(const struct bzs_user *user, const struct bzs_command *command,
                     const struct bzs_slice *argv, size_t argc, const blitzdb_index *index);

/** True if a subscription may go on. */
bool bzs_check_subscription(const struct bzs_user *user, struct bzs_slice name, bool is_pattern);

#endif
