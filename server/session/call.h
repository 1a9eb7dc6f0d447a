/**
 * @file
 * @brief The arguments and the context that a command's handler receives.
 */
#ifndef BLITZDB_SERVER_CALL_H
#define BLITZDB_SERVER_CALL_H

#include <blitzdb/blitzdb.h>

#include "catalog/declaration.h"
#include "protocol/reply.h"
#include "session/multi.h"
#include "session/session.h"
#include "session/shared/worker.h"

/** One invocation of a command. It is valid only while the handler runs. */
struct bzs_call {
    struct bzs_server *server;
    struct bzs_session *session;
    const struct bzs_command *command;
    blitzdb *db;                  /**< the handle of the session's keyspace */
    size_t argc;                  /**< the number of arguments, including the command's name */
    const struct bzs_slice *argv; /**< the arguments, borrowed from the input or a queue */
    struct bzs_reply *reply;      /**< the buffer to which the handler writes its reply */
};

/** Returns the Unix time in milliseconds. The clock is read once per batch of commands. */
static inline int64_t bzs_call_now_ms(const struct bzs_call *call) {
    return call->session->worker->now_ms;
}

/** Counts a read that found its key (`keyspace_hits` of INFO). */
static inline void bzs_call_hit(const struct bzs_call *call) {
    bzs_counter_add(&call->session->worker->counters.hits, 1);
}

/** Counts a read that did not find its key (`keyspace_misses` of INFO). */
static inline void bzs_call_miss(const struct bzs_call *call) {
    bzs_counter_add(&call->session->worker->counters.misses, 1);
}

/** Returns false if the command must be answered at once: inside a transaction, or without an event loop. */
static inline bool bzs_call_may_suspend(const struct bzs_call *call) {
    return !call->session->in_exec && call->session->worker->owner->has_gone != NULL;
}

#endif
