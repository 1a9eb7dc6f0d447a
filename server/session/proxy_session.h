/**
 * @file
 * @brief Runs a background command (session/background.h) in whichever thread: its handler sees a stand-in
 * for the session.
 *
 * The stand-in has the number, user, keyspace, durability and protocol of the session, and a worker with
 * nothing but a clock and counters: enough for commands about data.
 */
#ifndef BLITZDB_SERVER_PROXY_SESSION_H
#define BLITZDB_SERVER_PROXY_SESSION_H

#include "session/background.h"
#include "session/call.h"

/** False if the command has to be answered at once: in a transaction, or where no loop would go on with it.
 */
static inline bool bzs_call_may_suspend(const struct bzs_call *call) {
    return !call->session->in_exec && call->session->worker->owner->has_gone != NULL;
}

/** Makes a background command of a call; NULL: no memory. */
struct bzs_background *bzs_background_of_call(const struct bzs_call *call);

/** Gives its job to bzs_job_pool_submit() and lets its session wait; false: there is no thread, and it is
 * gone. */
bool bzs_background_submit(struct bzs_background *background, enum bzs_job_class job_class);

/** Runs a handler for it. */
void bzs_proxy_session_run_with(struct bzs_background *background, bzs_handler handler);

/** Runs that of its command. */
static inline void bzs_proxy_session_run(struct bzs_background *background) {
    bzs_proxy_session_run_with(background, background->queued->command->handler);
}

#endif
