/**
 * @file
 * @brief Blocked commands: they wait in the queues of their keys, and who writes a key serves its queue.
 *
 *     BLPOP k 0    joins the queue of k, then looks at k         under the mutex of
 * blocking/queues/blocked_clients.h RPUSH k v    writes k, then looks whether k has a queue    and runs the
 * BLPOP, as a background command
 *
 * One of the two sees the other, so no wake-up is lost. The writer serves before its next command, and so
 * cannot take back what a waiter is due. Which keys were written the declaration tells: handlers do nothing
 * for it. What a blocking handler does stands in commands/blocking.h.
 */
#ifndef BLITZDB_SERVER_WAKE_H
#define BLITZDB_SERVER_WAKE_H

#include "session/call.h"
#include "session/shared/shared.h"

/** What a command waits for. */
struct bzs_wake_condition {
    size_t first, count; /**< the arguments that are its keys */
    uint32_t type;       /**< the ::blitzdb_type that one of them has to hold */
    int64_t until_ms;
    blitzdb_stream_id *after; /**< for each stream: it has to have entries behind this one */
    size_t group; /**< unless 0, the argument that names a group: it has to have new entries, or be gone */
};

/** Lets the session wait; false: no memory. */
bool bzs_wake_when_ready(struct bzs_call *call, const struct bzs_wake_condition *condition);

/** Returns true if the session is waiting in a blocking command. */
bool bzs_wake_is_blocked_on_keys(const struct bzs_session *session);

/**
 * Wakes a blocked client so that its command is dispatched again. Returns false if the session is not blocked
 * on keys, or if its command has already run.
 */
bool bzs_wake_to_retry(struct bzs_session *session);

/** Ends the wait of a consumer whose stream went without a command: it expired, or was evicted. For the
 * session's worker. */
void bzs_wake_if_stream_is_gone(struct bzs_session *session);

/** Serves who waits for what a host has written; see blocking/queues/key_watcher.h. */
void bzs_wake_after_host_writes(struct bzs_server *server);

/** The part of bzs_wake_after_command() for when somebody waits. */
void bzs_wake_for_keys(struct bzs_blocked_clients *clients, const struct bzs_command *command,
                       const struct bzs_slice *argv, size_t argc);

/** Serves who waits for what a command has written. From any thread that holds no lock. */
static inline void bzs_wake_after_command(struct bzs_server *server, const struct bzs_command *command,
                                          const struct bzs_slice *argv, size_t argc) {
    if ((command->flags & BZS_WRITE) != 0 && bzs_blocked_clients_exist(&server->blocked_clients))
        bzs_wake_for_keys(&server->blocked_clients, command, argv, argc);
}

#endif
