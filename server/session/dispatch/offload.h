/**
 * @file
 * @brief Long commands: what its declaration calls long runs in a side thread, as a background command, while
 * the worker serves its other sessions.
 */
#ifndef BLITZDB_SERVER_OFFLOAD_H
#define BLITZDB_SERVER_OFFLOAD_H

#include "session/call.h"
#include "session/dispatch/execution_offload.h"

/** Hands the command over if it is long, and lets the session wait; false: it has to run here. */
bool bzs_offload_if_long(struct bzs_call *call);

/** The same for a handler that has found out by itself, has answered nothing, and may have a stand-in. */
bool bzs_offload(struct bzs_call *call);

/** Runs the handler of a command, here or there. */
static inline void bzs_offload_or_run(struct bzs_call *call) {
    if (__builtin_expect((call->command->traits & BZS_RUNS_SCRIPT) != 0, 0))
        bzs_execution_dispatch(call);
    else if (call->command->is_long == NULL || !bzs_offload_if_long(call))
        call->command->handler(call);
}

#endif
