/**
 * @file
 * @brief Repeats a script execution (execution.h) on one thread until a run ends without a conflict.
 */
#ifndef BLITZDB_SERVER_EXECUTION_RETRY_H
#define BLITZDB_SERVER_EXECUTION_RETRY_H

#include "session/dispatch/execution_section.h"

/** Returns true once the call has its reply, or false if the execution must be offloaded. */
bool bzs_execution_run_with_retries(struct bzs_execution *execution);

/** Serves all blocked clients, after a script whose written keys are unknown. No lock may be held. */
void bzs_execution_serve_all_blocked(struct bzs_server *server);

#endif
