/**
 * @file
 * @brief Suspends a session whose command cannot be answered at once. The session runs none of its later
 *        commands until it is resumed, while its worker goes on with the other sessions.
 *
 *              bzs_session_suspend()           bzs_session_wake()         bzs_session_resume()
 *     running ----------------------> waiting --------------------> woken --------------------> running
 *
 * The code that suspends a session defines a ::bzs_suspend_reason, which says when the wait is over and what
 * happens then. The event loop wakes and schedules sessions in net/suspended.h, and session/dispatch/run.h
 * resumes them. bzs_session_cancel_suspension() ends a waiting or woken suspension without a reply.
 *
 * Threads: these functions are for the thread of the session's worker, unless they say otherwise.
 */
#ifndef BLITZDB_SERVER_SUSPEND_H
#define BLITZDB_SERVER_SUSPEND_H

#include "session/background.h"

/** The session waits until another thread has completed its background command. Nothing else wakes it. */
extern const struct bzs_suspend_reason bzs_suspend_for_background;

/**
 * Suspends the session of a call. For ::BZS_RESUME_BACKGROUND the session's `background` must be set. If
 * there is no memory for a copy of the command, the session is marked to be closed instead.
 */
void bzs_session_suspend(const struct bzs_call *call, struct bzs_suspension suspension);

/** Ends the wait of a session, which can then be resumed. Returns the previous value of its `blocked`. */
enum bzs_session_blocked bzs_session_wake(struct bzs_session *session);

/**
 * Wakes a waiting session if its reason, its deadline, CLIENT UNBLOCK or a shutdown has ended the wait, and
 * returns true then. A session that has nothing to resume is running again afterwards.
 */
bool bzs_session_poll(struct bzs_session *session, const struct bzs_wait_state *state);

/** Ends the suspension, if there is one, and discards its command without a reply. */
void bzs_session_cancel_suspension(struct bzs_session *session);

/**
 * Stops showing and counting a session as blocked, and returns the previous value of its `blocked`. The
 * thread that serves a blocked client may call it, too.
 */
enum bzs_session_blocked bzs_session_unblock(struct bzs_session *session);

/**
 * Submits a background command to the job pool, and suspends the session until the command is complete. If
 * the pool has no thread, it destroys the command and returns false.
 */
bool bzs_session_submit_background(const struct bzs_call *call, struct bzs_background *background,
                                   enum bzs_job_class job_class);

/** Suspends the session of the call until another thread has completed its background command. */
void bzs_session_await_background(const struct bzs_call *call, struct bzs_background *background);

/**
 * Takes the worker's completed commands and wakes their sessions. Returns the commands, linked by `next`.
 * Those whose session has been canceled are destroyed instead.
 */
struct bzs_background *bzs_session_collect_background(struct bzs_worker *worker);

#endif
