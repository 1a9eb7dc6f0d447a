/**
 * @file
 * @brief Commands of a session in a transaction: queued instead of run, or refused; see multi.h.
 */
#ifndef BLITZDB_SERVER_TRANSACTION_H
#define BLITZDB_SERVER_TRANSACTION_H

#include "session/call.h"
#include "session/multi.h"

/** What a session has queued and watches, made if there is nothing; NULL: memory ran out. */
struct bzs_multi *bzs_transaction_of(struct bzs_session *session);

/** Notes that a command was refused before it could be queued. */
void bzs_transaction_spoil(struct bzs_session *session);

/** Answers a checked command of a session that has called MULTI: by queueing or by refusing it; false: it
 * runs at once. */
bool bzs_transaction_queue(struct bzs_call *call);

/** The same for every session. */
static inline bool bzs_transaction_takes(struct bzs_call *call) {
    return call->session->multi != NULL && bzs_transaction_queue(call);
}

/** Answers why a command may not run, code and text of at most 511 bytes; the transaction of an EXEC ends. */
void bzs_transaction_refuse(struct bzs_call *call, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/** Begins to watch a key, unless it does; false: memory ran out. */
bool bzs_transaction_watch(struct bzs_session *session, struct bzs_slice name);

/** Answers why the section of an EXEC did not begin. */
void bzs_transaction_reply_refused(struct bzs_call *call, blitzdb_status status);

#endif
