/**
 * @file
 * @brief Where an execution (execution.h) is made: on the worker, and if it takes long in a side thread.
 */
#ifndef BLITZDB_SERVER_EXECUTION_OFFLOAD_H
#define BLITZDB_SERVER_EXECUTION_OFFLOAD_H

#include "session/call.h"

/** Runs and answers a script, or an EXEC all of whose commands can be repeated; the session may wait then. */
void bzs_execution_dispatch(struct bzs_call *call);

#endif
