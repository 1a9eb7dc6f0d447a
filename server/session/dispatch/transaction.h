/**
 * @file
 * @brief Queues or refuses the commands of a session that is in a transaction; see session/multi.h.
 */
#ifndef BLITZDB_SERVER_TRANSACTION_H
#define BLITZDB_SERVER_TRANSACTION_H

#include "session/call.h"
#include "session/multi.h"

/** Returns the session's transaction, which is created if necessary, or NULL if memory runs out. */
struct bzs_multi *bzs_transaction_of(struct bzs_session *session);

/** Marks the open transaction, if any, so that EXEC fails. It is called when a command is refused. */
void bzs_transaction_spoil(struct bzs_session *session);

/** Queues or refuses a checked command after MULTI. Returns false if the command has to run at once. */
bool bzs_transaction_queue(struct bzs_call *call);

/** Like bzs_transaction_queue(), with a fast path for sessions without a transaction. */
static inline bool bzs_transaction_takes(struct bzs_call *call) {
    return call->session->multi != NULL && bzs_transaction_queue(call);
}

/**
 * Replies with an error of at most 511 bytes, including its code. If the command is EXEC, the transaction is
 * discarded.
 */
void bzs_transaction_refuse(struct bzs_call *call, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/** Watches a key, unless the session already does. Returns false if memory ran out. */
bool bzs_transaction_watch(struct bzs_session *session, struct bzs_slice name);

/** Replies with the reason why the section of an EXEC could not begin. */
void bzs_transaction_reply_refused(struct bzs_call *call, blitzdb_status status);

#endif
