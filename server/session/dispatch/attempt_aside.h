/**
 * @file
 * @brief Where an attempt (attempt.h) is made: on the worker, and if it takes long in a side thread.
 */
#ifndef BLITZDB_SERVER_ATTEMPT_ASIDE_H
#define BLITZDB_SERVER_ATTEMPT_ASIDE_H

#include "session/call.h"

/** Runs and answers a script, or an EXEC all of whose commands can be repeated; the session may wait then. */
void bzs_attempt_handle(struct bzs_call *call);

#endif
