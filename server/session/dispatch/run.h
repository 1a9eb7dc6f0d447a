/**
 * @file
 * @brief Takes a command from its arguments to its reply.
 *
 *     look-up -> arity, rights, write stop, loading -> modes.h -> queued by MULTI? -> handler -> accounting.h
 *
 * All commands of a session run through this module, whether or not the session has a connection.
 */
#ifndef BLITZDB_SERVER_RUN_H
#define BLITZDB_SERVER_RUN_H

#include "session/call.h"

/** Runs one command in a session. It writes exactly one reply, unless it suspends the session. */
void bzs_session_run(struct bzs_session *session, const struct bzs_slice *argv, size_t argc);

/** Resumes a session that has been woken, as the ::bzs_resumption of its reason says (session/suspend.h). */
void bzs_session_resume(struct bzs_session *session);

/**
 * Runs a command that has already been looked up and checked, such as a queued one, and adds it to the
 * statistics. The arguments need to be valid only during the call.
 */
void bzs_command_execute(struct bzs_call *call);

#endif
