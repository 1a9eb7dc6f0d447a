/**
 * @file
 * @brief A user as rules again: for clients, who are shown no hashes, and for files.
 */
#ifndef BLITZDB_SERVER_USER_TEXT_H
#define BLITZDB_SERVER_USER_TEXT_H

#include "access/user.h"

/** Appends the line of a file that makes this user. Slow unless its passwords are hardened. */
void bzs_user_write_line(const struct bzs_user *user, struct bzs_reply *text);

/** Answers with its line of ACL LIST. */
void bzs_user_reply_line(const struct bzs_user *user, struct bzs_reply *reply);

/** Answers ACL GETUSER. */
void bzs_user_reply_fields(const struct bzs_user *user, struct bzs_reply *reply);

#endif
