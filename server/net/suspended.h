/**
 * @file
 * @brief The event loop's side of session/suspend.h: it wakes suspended sessions and schedules their
 *        connections, whose next run resumes them.
 *
 * Most waits depend on the WAL or on Raft, so their sessions are polled whenever those advance. Sessions that
 * are blocked on keys can be many, and a writer of the key wakes them. Those sessions are kept in a separate
 * heap, ordered by deadline.
 *
 * Sessions in WAIT or WAITAOF can be many too, for example while a member is down. Those with the same
 * arguments share a queue that is sorted by log position, so a poll can stop at the first session that must
 * keep waiting.
 *
 * Threads: these functions are for the loop's own thread.
 */
#ifndef BLITZDB_SERVER_SUSPENDED_H
#define BLITZDB_SERVER_SUSPENDED_H

#include "net/loop.h"

/** Adds a waiting session to `loop->blocked`, to one of `loop->replica_waits`, or to the worker's list. */
void bzs_suspended_add(struct bzs_loop *loop, struct bzs_session *session);

/** Returns true if the loop has waiting sessions of the kinds that bzs_suspended_poll() polls. */
bool bzs_suspended_has_polled(const struct bzs_loop *loop);

/** Polls the sessions that are blocked on keys and whose deadlines are at most `until_ms`. */
void bzs_suspended_poll_blocked(struct bzs_loop *loop, int64_t until_ms);

/** Makes the next poll wake a session that CLIENT UNBLOCK has unblocked. */
void bzs_suspended_note_unblocked(struct bzs_loop *loop, struct bzs_session *session);

/** Polls the waiting sessions that are not blocked on keys, and wakes those whose wait is over. */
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

/** Calls bzs_suspended_drain() for all sessions of the loop that are blocked on keys. */
void bzs_suspended_drain_all(struct bzs_loop *loop);

#endif
