/**
 * @file
 * @brief Holds a session to the rights of its user, and tells it and ACL LOG what it may not do.
 *
 * A change counts from the next command on, in whichever thread. A script or a long command that has begun
 * ends with the rights that it began with.
 */
#ifndef BLITZDB_SERVER_RIGHTS_H
#define BLITZDB_SERVER_RIGHTS_H

#include "acl/check.h"
#include "session/call.h"

/** True if the session is logged in and may do everything: all that its commands pay for access control. */
static inline bool bzs_rights_are_all(const struct bzs_session *session) {
    return __builtin_expect(atomic_load_explicit(&session->user->is_unrestricted, memory_order_relaxed), 1);
}

/** Ends the sessions of deleted users; that of the call once it has its answer. */
void bzs_rights_disconnect_deleted_users(const struct bzs_call *call);

/** Where a call comes from. */
enum bzs_origin { BZS_FROM_CLIENT, BZS_FROM_QUEUE, BZS_FROM_SCRIPT };

/** Room for the error of a denial. */
enum { BZS_DENIAL_SIZE = 320 };

/** True if the user of `caller` may not make a call; it is noted for ACL LOG then. */
bool bzs_rights_deny(const struct bzs_session *caller, const struct bzs_call *call, enum bzs_origin origin,
                     char error_out[BZS_DENIAL_SIZE]);

/** The same, and the error is answered. */
bool bzs_rights_answer_denial(const struct bzs_session *caller, const struct bzs_call *call,
                              enum bzs_origin origin);

/** The same, without a call for who may do everything. */
static inline bool bzs_rights_refuse(const struct bzs_session *caller, const struct bzs_call *call,
                                     enum bzs_origin origin) {
    return !bzs_rights_are_all(caller) && bzs_rights_answer_denial(caller, call, origin);
}

/** The same for the keys of an index, which only the handler knows. */
bool bzs_rights_refuse_index(const struct bzs_call *call, const blitzdb_index *index);

/** Notes for ACL LOG that a login under this name has failed. */
void bzs_rights_note_login(const struct bzs_session *session, struct bzs_slice name);

/** Notes for ACL LOG that the client's certificate has this name, which no enabled user has. */
void bzs_rights_note_certificate(const struct bzs_session *session, struct bzs_slice name);

#endif
