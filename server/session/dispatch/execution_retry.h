/**
 * @file
 * @brief The runs of an execution (execution.h), in one thread, until one counts.
 */
#ifndef BLITZDB_SERVER_EXECUTION_RETRY_H
#define BLITZDB_SERVER_EXECUTION_RETRY_H

#include "session/dispatch/execution_section.h"

/** Runs until the call is answered; false: it has to go on in a side thread. */
bool bzs_execution_run_with_retries(struct bzs_execution *execution);

/** Serves blocked clients behind scripts whose keys are not known. Without locks. */
void bzs_execution_serve_all_blocked(struct bzs_server *server);

#endif
