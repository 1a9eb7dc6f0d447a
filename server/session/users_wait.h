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
 * Suspends a command of ::BZS_SHOWS_USERS in the same way, and returns true then. A command that saves the
 * users always waits. The others wait only after this member has forwarded a change, so that a tool that
 * reads many users is not slowed down.
 */
bool bzs_users_wait_for_reader(const struct bzs_call *call);

#endif
