/**
 * @file
 * @brief Writes a user as the rules that recreate it, for clients and for files.
 *
 * A password is shown as its SHA-256 digest if it was given that way, and otherwise as a slow salted hash.
 * The functions are slow if bzs_user_is_slow_to_show() is true.
 */
#ifndef BLITZDB_SERVER_USER_TEXT_H
#define BLITZDB_SERVER_USER_TEXT_H

#include "acl/user.h"

/** Appends the line that defines this user in a file. Without `quotes`, the caller has to quote the words. */
void bzs_user_write_line(const struct bzs_user *user, bool quotes, struct bzs_reply *text);

/** Replies with the user's line of ACL LIST. */
void bzs_user_reply_line(const struct bzs_user *user, struct bzs_reply *reply);

/** Writes the reply of ACL GETUSER. */
void bzs_user_reply_fields(const struct bzs_user *user, struct bzs_reply *reply);

#endif
