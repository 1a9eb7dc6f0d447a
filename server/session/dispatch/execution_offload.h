/**
 * @file
 * @brief Starts a script execution (execution.h) on the worker, and offloads it if it takes too long.
 */
#ifndef BLITZDB_SERVER_EXECUTION_OFFLOAD_H
#define BLITZDB_SERVER_EXECUTION_OFFLOAD_H

#include "session/call.h"

/** Runs a script, or an EXEC whose commands can all be repeated. It replies or suspends the session. */
void bzs_execution_dispatch(struct bzs_call *call);

#endif
