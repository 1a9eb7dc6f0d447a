/**
 * @file
 * @brief Enforces the permissions of a session's user, and reports denials to the client and to ACL LOG.
 *
 * A change of a user takes effect with the next command, in every thread. A script or a long command that has
 * started keeps the permissions that it started with.
 */
#ifndef BLITZDB_SERVER_RIGHTS_H
#define BLITZDB_SERVER_RIGHTS_H

#include "acl/check.h"
#include "session/call.h"

/** Returns true if the session is logged in as an unrestricted user, whose commands need no other check. */
static inline bool bzs_rights_are_all(const struct bzs_session *session) {
    return __builtin_expect(atomic_load_explicit(&session->user->is_unrestricted, memory_order_relaxed), 1);
}

/** Closes the sessions of deleted users. The calling session is closed only after its reply has been sent. */
void bzs_rights_disconnect_deleted_users(const struct bzs_call *call);

/** Where a call comes from. */
enum bzs_origin { BZS_FROM_CLIENT, BZS_FROM_QUEUE, BZS_FROM_SCRIPT };

/** The size of a buffer for the error text of a denial. */
enum { BZS_DENIAL_SIZE = 320 };

/** Returns true if the user of `caller` may not make this call, and then records the denial for ACL LOG. */
bool bzs_rights_deny(const struct bzs_session *caller, const struct bzs_call *call, enum bzs_origin origin,
                     char error_out[BZS_DENIAL_SIZE]);

/** Does the same as bzs_rights_deny(), and replies with the error. */
bool bzs_rights_answer_denial(const struct bzs_session *caller, const struct bzs_call *call,
                              enum bzs_origin origin);

/** Does the same as bzs_rights_answer_denial(), with a fast path for unrestricted users. */
static inline bool bzs_rights_refuse(const struct bzs_session *caller, const struct bzs_call *call,
                                     enum bzs_origin origin) {
    return !bzs_rights_are_all(caller) && bzs_rights_answer_denial(caller, call, origin);
}

/** Checks access to the keys of an index, which only the handler knows. Returns true after an error reply. */
bool bzs_rights_refuse_index(const struct bzs_call *call, const blitzdb_index *index);

/** Records for ACL LOG that a login with this user name has failed. */
void bzs_rights_note_login(const struct bzs_session *session, struct bzs_slice name);

/** Records for ACL LOG that no enabled user has the name in the client's certificate. */
void bzs_rights_note_certificate(const struct bzs_session *session, struct bzs_slice name);

#endif
