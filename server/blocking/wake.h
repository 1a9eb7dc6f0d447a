/**
 * @file
 * @brief Blocks clients on keys, and wakes (unblocks) them when one of the keys is ready.
 *
 * A blocked client waits in the queues of its keys (blocking/queues/blocked_clients.h). The thread that
 * writes such a key runs the client's command as a background command, and hands the reply to the client's
 * worker.
 *
 *     BLPOP k 0    joins the queue of k, and then reads k, both under the mutex of the queues
 *     RPUSH k v    writes k, then checks whether k has a queue, and if so runs the BLPOP
 *
 * Either BLPOP sees the element or RPUSH sees the queue, so no wake-up is lost. A writer serves the blocked
 * clients before its own next command, so that command cannot pop an element before they do. The command's
 * declaration says which keys it has written, so the handlers of writes need to do nothing. For the handlers
 * of blocking commands, see commands/blocking.h.
 */
#ifndef BLITZDB_SERVER_WAKE_H
#define BLITZDB_SERVER_WAKE_H

#include "session/call.h"
#include "session/shared/shared.h"

/** The condition that a blocked command waits for. */
struct bzs_wake_condition {
    size_t first, count; /**< The range of the arguments that are keys. */
    uint32_t type;       /**< The ::blitzdb_type that one of the keys must hold. */
    struct bzs_timeout timeout;
    /** For each stream, the ID after which it must have entries. It may be NULL. */
    blitzdb_stream_id *after;
    /**
     * The argument that names a consumer group, or 0. New entries for the group, or its removal, end the
     * wait.
     */
    size_t group;
};

/** Suspends the session of a call until the condition holds. Returns false if memory runs out. */
bool bzs_wake_when_ready(struct bzs_call *call, const struct bzs_wake_condition *condition);

/** Returns true if the session is waiting in a blocking command such as BLPOP. */
bool bzs_wake_is_blocked_on_keys(const struct bzs_session *session);

/**
 * Wakes a blocked client so that its command is dispatched again, with the same deadline. Returns false if
 * the session is not blocked on keys, or if its command has already run.
 */
bool bzs_wake_to_retry(struct bzs_session *session);

/**
 * Wakes the blocked consumers whose streams have expired or were evicted, which no command reports. `period`
 * numbers the current interval of time. Only the first call in each interval does the work, for all workers.
 */
void bzs_wake_if_streams_are_gone(struct bzs_server *server, int64_t period);

/** Wakes the clients whose keys the host program has written; see blocking/queues/key_watcher.h. */
void bzs_wake_after_host_writes(struct bzs_server *server);

/** Returns true if a command can make one of its keys ready for a blocked client. */
static inline bool bzs_command_may_wake(const struct bzs_command *command) {
    return (command->flags & BZS_WRITE) != 0 && (command->traits & BZS_WAKES_NO_CLIENT) == 0;
}

/** Does the work of bzs_wake_after_command() when some client is blocked. */
void bzs_wake_for_keys(struct bzs_blocked_clients *clients, const struct bzs_command *command,
                       const struct bzs_slice *argv, size_t argc);

/** Wakes the clients whose keys a command has written. Any thread that holds no lock may call it. */
static inline void bzs_wake_after_command(struct bzs_server *server, const struct bzs_command *command,
                                          const struct bzs_slice *argv, size_t argc) {
    if (bzs_command_may_wake(command) && bzs_blocked_clients_exist(&server->blocked_clients))
        bzs_wake_for_keys(&server->blocked_clients, command, argv, argc);
}

#endif
