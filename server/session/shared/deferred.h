/**
 * @file
 * @brief Defers what a command makes visible to others until the command can no longer be undone.
 *
 * Besides changing data, a command may publish a message, invalidate a client's cache or add a line to a log.
 * Each of these is an *action*, which is passed to bzs_defer(). An action runs at once unless it has to wait
 * for one or both of these commits:
 *
 *     bzs_defer() --> queue of the running script --> commit queue of the server --> run
 *                     (dropped on a rollback)         (dropped if the changes are never committed)
 *
 * - While a thread runs a script, all its actions go to the script's own queue.
 * - On a Raft leader, an action with `after_commit` goes to the server's commit queue. A command adds it
 *   while it holds the locks of its keys, so actions about one key keep the order of its changes. The record
 *   of the command may not be in the log yet, so the action gets its log position in a second step.
 *
 * Replies are not actions. They are held in the output buffer of their connection (net/connection.h).
 */
#ifndef BLITZDB_SERVER_DEFERRED_H
#define BLITZDB_SERVER_DEFERRED_H

#include <stdbool.h>
#include <stdint.h>

#include "base/link.h"
#include "base/slice.h"
#include "session/shared/shared.h"

/** A function and its arguments. The parts are copied if the action has to wait. */
struct bzs_action {
    void (*run)(struct bzs_server *server, const struct bzs_action *action);
    int64_t numbers[2];
    const struct bzs_slice *parts;
    size_t part_count;
    bool after_unlock;  /**< The action must not run while a script holds the locks of keys. */
    bool after_commit;  /**< On a Raft leader, the action waits until the changes before it are committed. */
    bool is_diagnostic; /**< The action only informs an operator, so a long queue may drop it. */
};

/** Runs an action now or queues it. Returns false if the action is lost because memory ran out. */
bool bzs_defer(struct bzs_server *server, const struct bzs_action *action);

/** Drops the newest actions until the queue has the given size, which it had earlier. 0 empties the queue. */
void bzs_deferred_truncate(struct bzs_deferred_queue *queue, size_t size_bytes);

/* ---- The queue of a script ---- */

/** Adds all further actions of this thread to `queue`. NULL ends the capture. */
void bzs_deferred_capture(struct bzs_deferred_queue *queue);

/** Returns true while the actions of this thread are captured. */
bool bzs_deferred_is_capturing(void);

/** Returns true if a queue has an action for subscribers, which is one with `after_commit`. */
bool bzs_deferred_has_messages(const struct bzs_deferred_queue *queue);
/** Passes the actions with this value of `after_unlock` to bzs_defer() again, after the capture has ended. */
void bzs_deferred_release(struct bzs_server *server, const struct bzs_deferred_queue *queue,
                          bool after_unlock);

/* ---- The commit queue ---- */

/** Sets the leader's role epoch in which this thread runs commands, or 0 for none. Returns the old value. */
uint64_t bzs_deferred_set_epoch(uint64_t role_epoch);

/**
 * Assigns the current log position to the actions that this thread has queued. The thread's changes must be
 * in the log by now.
 */
void bzs_deferred_assign_position(struct bzs_server *server);

/** Runs the actions whose log position is committed, and drops those whose position never will be. */
void bzs_deferred_release_committed(struct bzs_server *server);

#endif
