/**
 * @file
 * @brief Runs an errand (session/errand.h) in whichever thread: its handler sees a stand-in for the session.
 *
 * The stand-in has the number, user, keyspace, durability and protocol of the session, and a worker with
 * nothing but a clock and counters: enough for commands about data.
 */
#ifndef BLITZDB_SERVER_STAND_IN_H
#define BLITZDB_SERVER_STAND_IN_H

#include "session/call.h"
#include "session/errand.h"

/** False if the command has to be answered at once: in a transaction, or where no loop would go on with it.
 */
static inline bool bzs_stand_in_is_possible(const struct bzs_call *call) {
    return !call->session->in_exec && call->session->worker->owner->has_gone != NULL;
}

/** Makes an errand of a call; NULL: no memory. */
struct bzs_errand *bzs_stand_in_prepare(const struct bzs_call *call);

/** Gives its job to bzs_job_pool_submit() and lets its session wait; false: there is no thread, and it is
 * gone. */
bool bzs_stand_in_hand_over(struct bzs_errand *errand, struct bzs_job_pool *side, unsigned worker_count);

/** Runs a handler for it. */
void bzs_stand_in_run_with(struct bzs_errand *errand, bzs_handler handler);

/** Runs that of its command. */
static inline void bzs_stand_in_run(struct bzs_errand *errand) {
    bzs_stand_in_run_with(errand, errand->queued->command->handler);
}

#endif
