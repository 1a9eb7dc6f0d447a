/**
 * @file
 * @brief Starts a script execution (execution.h) on the worker, and offloads it if it takes too long.
 */
#ifndef BLITZDB_SERVER_EXECUTION_OFFLOAD_H
#define BLITZDB_SERVER_EXECUTION_OFFLOAD_H

#include "session/call.h"

/** Runs a script, or an EXEC whose commands can all be repeated. It replies or suspends the session. */
void bzs_execution_dispatch(struct bzs_call *call);

/**
 * Starts a large write in the job pool at once, and suspends the session. The write is a script, an EXEC, or
 * any command that a script could call. Returns false if the write must run on the calling thread instead.
 */
bool bzs_execution_offload(struct bzs_call *call);

#endif
