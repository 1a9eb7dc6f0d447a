/**
 * @file
 * @brief The event loop's side of session/suspend.h: it wakes suspended sessions and schedules their
 *        connections, whose next run resumes them.
 *
 * Threads: these functions are for the loop's own thread.
 */
#ifndef BLITZDB_SERVER_SUSPENDED_H
#define BLITZDB_SERVER_SUSPENDED_H

#include "net/loop.h"

/** Wakes the sessions whose wait is over, and notes the earliest deadline of the others. */
void bzs_suspended_poll(struct bzs_loop *loop, uint64_t durable, bool failed);

/** Wakes the sessions whose background commands are complete. */
void bzs_suspended_collect(struct bzs_loop *loop);

/**
 * Wakes a session that is blocked on keys, so that its command is dispatched again. Returns false if it is
 * not blocked on keys, or if its command has already run.
 */
bool bzs_suspended_retry(struct bzs_loop *loop, struct bzs_session *session);

/** Ends the wait of a session whose command will be dispatched again, and schedules its connection. */
void bzs_suspended_wake(struct bzs_loop *loop, struct bzs_session *session);

/** Dispatches the command of a blocked consumer again, so that a drain postpones it (session/drain.h). */
void bzs_suspended_drain(struct bzs_loop *loop, struct bzs_session *session);

/** Calls bzs_suspended_drain() for all waiting sessions of the loop. */
void bzs_suspended_drain_all(struct bzs_loop *loop);

#endif
