/**
 * @file
 * @brief Makes a command on a follower wait for the latest changes of the group's users.
 *
 * A follower learns of a change about one heartbeat after the leader has acknowledged it
 * (shared/group_users.h). A client that has just made the change would otherwise see the old users.
 */
#ifndef BLITZDB_SERVER_USERS_WAIT_H
#define BLITZDB_SERVER_USERS_WAIT_H

#include "session/call.h"

/**
 * Suspends a login until this member has every change that the leader has acknowledged so far, or for an
 * election timeout. Returns false without waiting if this is not a follower, or its users are not current.
 */
bool bzs_users_wait_for_login(const struct bzs_call *call);

/** Notes that this member is forwarding a change of the users to the leader. */
void bzs_users_wait_note_forwarded(const struct bzs_call *call);

/**
 * Suspends a command with ::BZS_SHOWS_USERS as bzs_users_wait_for_login() does, and returns true then. A
 * command that saves the users always waits. The others wait only after this member has forwarded a change,
 * so that a tool that reads many users is not slowed down.
 */
bool bzs_users_wait_for_reader(const struct bzs_call *call);

/** Returns true if this member may have forwarded a change of this user that is not in force here yet. */
bool bzs_users_wait_is_changing(const struct bzs_call *call, struct bzs_slice name);

/**
 * Suspends a command that the session's user may not run, and returns true then. The command waits if this
 * member has just forwarded a change of that user. The first denied command that would open a tunnel also
 * waits, because a load balancer may have sent the change to another member. Other denials are not delayed.
 */
bool bzs_users_wait_for_rights(const struct bzs_call *call, bool opens_tunnel);

/** Returns true if `reason` is the one with which this module suspends commands other than logins. */
bool bzs_users_wait_is_reason(const struct bzs_suspend_reason *reason);

#endif
