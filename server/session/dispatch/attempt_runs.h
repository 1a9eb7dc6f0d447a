/**
 * @file
 * @brief The runs of an attempt (attempt.h), in one thread, until one counts.
 */
#ifndef BLITZDB_SERVER_ATTEMPT_RUNS_H
#define BLITZDB_SERVER_ATTEMPT_RUNS_H

#include "session/dispatch/attempt_pace.h"

/** Runs until the call is answered; false: it has to go on in a side thread. */
bool bzs_attempt_make(struct bzs_attempt *attempt);

/** Serves blocked clients behind scripts whose keys are not known. Without locks. */
void bzs_attempt_serve_all(struct bzs_server *server);

#endif
