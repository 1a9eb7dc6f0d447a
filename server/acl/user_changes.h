/**
 * @file
 * @brief The text format in which a Raft group stores its users (user_log.h), and how a member applies such a
 * text.
 *
 * The text consists of lines that end with a line feed. `user NAME RULE...` defines a user from scratch, as
 * in an ACL file, and `delete NAME` deletes one. Passwords appear only as hashes.
 */
#ifndef BLITZDB_SERVER_USER_CHANGES_H
#define BLITZDB_SERVER_USER_CHANGES_H

#include "acl/access.h"
#include "protocol/reply.h"
#include "telemetry/messages.h"

/** Appends the lines that define all users. This may have to compute slow hashes. */
void bzs_user_changes_write_all(struct bzs_access *access, struct bzs_reply *text);

/** Appends the line that deletes a user. */
void bzs_user_changes_write_deletion(struct bzs_slice name, struct bzs_reply *text);

/** A text of user changes to apply. An incomplete last line is ignored. */
struct bzs_user_changes {
    struct bzs_slice text;
    bool is_whole; /**< Users that the text does not define are deleted. */
    /**
     * Set this if the active users may be out of date, so that clients may have logged in with revoked
     * passwords. A user's clients are then logged out, unless the new version accepts every password that the
     * old one accepted.
     */
    bool revalidates_logins;
};

/**
 * Applies changes to the active users. A user whose rules this server version cannot parse is disabled, with
 * a warning. Returns false if memory ran out; the call may then be repeated. Nothing else may change the
 * users meanwhile.
 */
bool bzs_user_changes_apply(struct bzs_access *access, const struct bzs_user_changes *changes,
                            const struct bzs_messages *messages);

/**
 * Returns the first user in `users` that is missing from the active users, or whose active version has other
 * rules or another number of passwords. Returns NULL if there is none. The passwords themselves cannot be
 * compared, because their salts differ.
 */
const struct bzs_user *bzs_user_changes_find_different(struct bzs_access *access,
                                                       const struct bzs_users *users);

#endif
