/**
 * @file
 * @brief The commands that change users, on the leader of a group that replicates its users
 * (session/shared/group_users.h).
 *
 * These commands are offloaded, because they compute slow hashes and wait for a commit. The functions return
 * true once the change is committed and in force. Otherwise they have written an error reply, except where a
 * function's comment says that the caller must.
 */
#ifndef BLITZDB_SERVER_ACL_GROUP_H
#define BLITZDB_SERVER_ACL_GROUP_H

#include "acl/access.h"
#include "session/call.h"

/** Applies rules to a user. If a rule is refused, it sets `is_refused_out` and leaves the reply to the
 * caller. */
bool bzs_acl_group_change(struct bzs_call *call, struct bzs_slice name, struct bzs_user_change *change,
                          bool *is_refused_out);

/** Makes `password` the only password of the default user. NULL means that the user needs no password. */
bool bzs_acl_group_set_password(struct bzs_call *call, const struct bzs_password *password);

/** Deletes the users that ACL DELUSER names, and counts those that existed. */
bool bzs_acl_group_delete(struct bzs_call *call, int64_t *count_out);

/** Replaces all users by those of `loaded`. */
bool bzs_acl_group_replace(struct bzs_call *call, struct bzs_access *loaded);

#endif
