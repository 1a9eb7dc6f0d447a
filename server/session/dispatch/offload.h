/**
 * @file
 * @brief Offloads long commands. A call that its declaration considers long runs in the job pool as a
 *        background command, while the worker serves its other sessions.
 */
#ifndef BLITZDB_SERVER_OFFLOAD_H
#define BLITZDB_SERVER_OFFLOAD_H

#include "session/call.h"
#include "session/dispatch/execution_offload.h"

/** Offloads the command if it is long, and suspends the session. Returns false if the caller must run it. */
bool bzs_offload_if_long(struct bzs_call *call);

/**
 * Offloads a command whose handler has found out that it is long. The handler must leave no reply, and
 * bzs_call_may_suspend() must be true. Returns false if the caller must run the command.
 */
bool bzs_offload(struct bzs_call *call);

/** Runs the handler of a command, either in this thread or in the job pool. */
static inline void bzs_offload_or_run(struct bzs_call *call) {
    if (__builtin_expect((call->command->traits & BZS_RUNS_SCRIPT) != 0, 0))
        bzs_execution_dispatch(call);
    else if (call->command->is_long == NULL || call->command->defers_is_long || !bzs_offload_if_long(call))
        call->command->handler(call);
}

/**
 * Works like bzs_offload_or_run() when bzs_modes_matter(). A member of a Raft group also offloads writes with
 * large arguments or results, so that their changes can be replicated in pieces.
 */
void bzs_offload_or_run_in_mode(struct bzs_call *call);

#endif
