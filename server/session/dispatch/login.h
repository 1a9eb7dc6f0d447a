/**
 * @file
 * @brief Where a login is checked. It may have to wait, and its handler is run again after each wait:
 *
 *     its address has failed too often   for a second, unless it takes the fast path of acl/login_limit.h
 *     the password is sealed             for the thread that hashes slowly, see settings/password.h
 *     that thread has no place for it    for a moment, again and again
 *
 * That thread is one, so guesses cost one processor at most, and of a pool that connects only the first pays.
 */
#ifndef BLITZDB_SERVER_LOGIN_H
#define BLITZDB_SERVER_LOGIN_H

#include "session/call.h"

/** How far a login has come when its handler runs. */
enum bzs_login_stage { BZS_LOGIN_NEW, BZS_LOGIN_DELAYED, BZS_LOGIN_VERIFIED, BZS_LOGIN_REJECTED };

/** Logs the session in, by the password in an argument; false: the error is answered, or the session waits.
 */
bool bzs_login(struct bzs_call *call, struct bzs_slice name, size_t password_at);

#endif
