/**
 * @file
 * @brief Attempts: how a script runs, in whatever language.
 *
 *     on its worker -- lost: again          in a tentative section (blitzdb/optimistic.h) that reaches for
 *          | too long                       the keys of each command; what others would see is kept back
 *     in a side thread -- lost: again       pauses all the time, and so holds neither locks nor a worker
 *
 * The handler of a command with the trait ::BZS_RUNS_SCRIPT is run as often as it takes, in any thread, and
 * only the answer of the last run counts. So it does nothing that could not be done twice, and asks nothing
 * of its session. It finds its script, calls bzs_execution_begin(), runs the script and answers.
 * While the script computes it calls bzs_execution_tick().
 */
#ifndef BLITZDB_SERVER_EXECUTION_H
#define BLITZDB_SERVER_EXECUTION_H

#include "session/dispatch/execution_section.h"

/**
 * Begins a script, which ends with the handler. Its keys, and whether the command may write, the declaration
 * tells. NULL: the handler returns; what has to be answered has been.
 */
struct bzs_execution *bzs_execution_begin(struct bzs_call *call, unsigned flags);

/**
 * Runs a command for the script; `argc` is at least 1.
 * @param[out] answer_out with ::BZS_SCRIPT_CONTINUE one whole reply in RESP, maybe an error; valid until the
 * next call
 */
enum bzs_script_action bzs_execution_call(struct bzs_execution *execution, const struct bzs_slice *argv,
                                          size_t argc, struct bzs_slice *reply_out);

/** Chooses protocol 2 or 3 for those answers; a script begins with 2. */
void bzs_execution_set_protocol(struct bzs_execution *execution, int protocol);

/** Writes a line to the server's messages, at a level of telemetry/messages.h, if this run counts. */
void bzs_execution_log(struct bzs_execution *execution, int level, struct bzs_slice text);

/** Does and answers SCRIPT KILL, or FUNCTION KILL. */
void bzs_execution_kill(struct bzs_call *call, bool is_function);

/** Answers `running_script` of FUNCTION STATS: the function that has run for the longest time, or null. */
void bzs_execution_reply_running(struct bzs_call *call);

/* For execution_retry.c */

/** Runs the handler of a script, for a call in the stand-in session. */
void bzs_execution_run_script(struct bzs_execution *execution, struct bzs_call *call);
/** Runs such a call of any command, and accounts for it. */
void bzs_execution_run_command(struct bzs_execution *execution, struct bzs_call *call);

#endif
