/**
 * @file
 * @brief Checks logins. A login can be suspended for four reasons, and its handler runs again after each.
 *
 * - If its address has failed too often, it waits for a second, unless it can take the fast path of
 *   acl/login_limit.h.
 * - If the password is stored as a slow hash (settings/password.h), it waits for a job that computes the
 *   hash.
 * - If no permit for such a job is free, it waits for a moment and tries again.
 * - If it fails on a follower with replicated users, it waits until the follower has all changes of users
 * that were acknowledged before, and then tries once more.
 *
 * Only one hash is computed at a time, so guessing costs at most one processor. When a connection pool logs
 * in, only its first connection pays for the hash.
 */
#ifndef BLITZDB_SERVER_LOGIN_H
#define BLITZDB_SERVER_LOGIN_H

#include "session/call.h"

/** The stage of a login when its handler runs. The last two are the results of the slow hash. */
enum bzs_login_stage { BZS_LOGIN_NEW, BZS_LOGIN_DELAYED, BZS_LOGIN_VERIFIED, BZS_LOGIN_REJECTED };

/**
 * Logs the session in with the password in an argument. Returns false after an error reply, or if the session
 * has been suspended.
 */
bool bzs_login(struct bzs_call *call, struct bzs_slice name, size_t password_at);

/**
 * Suspends a login that is about to fail, and returns true, if the leader may have acknowledged a change of
 * users that this follower lacks. A login waits only once, and for at most an election timeout.
 */
bool bzs_login_awaits_users(struct bzs_call *call);

#endif
