/**
 * @file
 * @brief Blocked commands: they wait in the queues of their keys, and who writes a key serves its queue.
 *
 *     BLPOP k 0    joins the queue of k, then looks at k         under the mutex of blocking/waiters.h
 *     RPUSH k v    writes k, then looks whether k has a queue    and runs the BLPOP, as an errand
 *
 * One of the two sees the other, so no wake-up is lost. The writer serves before its next command, and so
 * cannot take back what a waiter is due. Which keys were written the declaration tells: handlers do nothing
 * for it. What a blocking handler does stands in commands/blocking.h.
 */
#ifndef BLITZDB_SERVER_SERVING_H
#define BLITZDB_SERVER_SERVING_H

#include "session/call.h"
#include "session/shared/shared.h"

/** What a command waits for. */
struct bzs_wish {
    size_t first, count; /**< the arguments that are its keys */
    uint32_t type;       /**< the ::blitzdb_type that one of them has to hold */
    int64_t until_ms;
    blitzdb_stream_id *after; /**< for each stream: it has to have entries behind this one */
    size_t group; /**< unless 0, the argument that names a group: it has to have new entries, or be gone */
};

/** Lets the session wait; false: no memory. */
bool bzs_serving_await(struct bzs_call *call, const struct bzs_wish *wish);

/** Ends the wait of a consumer whose stream went without a command: it expired, or was evicted. For the
 * session's worker. */
void bzs_serving_review(struct bzs_session *session);

/** Serves who waits for what a host has written; see blocking/lookout.h. */
void bzs_serving_follow_host(struct bzs_server *server);

/** The part of bzs_serving_follow() for when somebody waits. */
void bzs_serving_offer(struct bzs_waiters *waiters, const struct bzs_command *command,
                       const struct bzs_slice *argv, size_t argc);

/** Serves who waits for what a command has written. From any thread that holds no lock. */
static inline void bzs_serving_follow(struct bzs_server *server, const struct bzs_command *command,
                                      const struct bzs_slice *argv, size_t argc) {
    if ((command->flags & BZS_WRITE) != 0 && bzs_waiters_exist(&server->waiters))
        bzs_serving_offer(&server->waiters, command, argv, argc);
}

#endif
