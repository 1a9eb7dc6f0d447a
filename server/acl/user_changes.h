/**
 * @file
 * @brief The text in which a Raft group stores its users (user_log.h), and how a member puts it in force.
 *
 * The text consists of lines that end with a line feed. `user NAME RULE...` defines a user from scratch, as
 * in an ACL file, and `delete NAME` deletes one. Passwords appear only as hashes.
 */
#ifndef BLITZDB_SERVER_USER_CHANGES_H
#define BLITZDB_SERVER_USER_CHANGES_H

#include "acl/access.h"
#include "protocol/reply.h"
#include "telemetry/messages.h"

/** Appends the lines that define all users. It may have to compute slow hashes. */
void bzs_user_changes_write_all(struct bzs_access *access, struct bzs_reply *text);

/** Appends the line that deletes a user. */
void bzs_user_changes_write_deletion(struct bzs_slice name, struct bzs_reply *text);

/** A text to put in force. An incomplete last line is ignored. */
struct bzs_user_changes {
    struct bzs_slice text;
    bool is_whole; /**< Users that the text does not define are deleted. */
    /**
     * The active users may be out of date, so clients may have logged in with revoked passwords. The logins
     * of a user end unless everything that was accepted for that user is still accepted.
     */
    bool reviews_logins;
};

/**
 * Puts changes in force. A user whose rules this version cannot read is disabled, with a warning. Returns
 * false if memory ran out; the call may then be repeated. Nothing else may change the users meanwhile.
 */
bool bzs_user_changes_apply(struct bzs_access *access, const struct bzs_user_changes *changes,
                            const struct bzs_messages *messages);

/**
 * Returns the first user of a list that is not active with the same rules and the same number of passwords,
 * or NULL. The passwords themselves cannot be compared, because their salts differ.
 */
const struct bzs_user *bzs_user_changes_find_different(struct bzs_access *access,
                                                       const struct bzs_users *users);

#endif
