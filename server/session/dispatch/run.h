/**
 * @file
 * @brief The way of a command from its arguments to a reply.
 *
 *     look-up -> arity, rights, write stop, loading    -> modes.h -> multi.h: queued? -> handler
 *                                                                    accounting.h: timed and counted
 *
 * Who has a session, with or without a connection, runs commands in it here.
 */
#ifndef BLITZDB_SERVER_RUN_H
#define BLITZDB_SERVER_RUN_H

#include "session/call.h"

/** Runs one command in a session; exactly one answer goes to its writer. */
void bzs_session_run(struct bzs_session *session, const struct bzs_slice *argv, size_t argc);

/** Goes on after a wait: answers the background command that is back, or runs the command that CLIENT PAUSE
 * has put off.
 */
void bzs_session_resume(struct bzs_session *session);

/**
 * Runs a command that was looked up and checked, and accounts for it: what was queued goes this way, too. The
 * arguments are needed for the call only.
 */
void bzs_command_execute(struct bzs_call *call);

#endif
