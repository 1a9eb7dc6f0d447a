/**
 * @file
 * @brief Script execution: runs a script atomically without blocking other clients, whatever its language.
 *
 * A script first runs on its worker, in an optimistic transaction (blitzdb/optimistic.h) that adds the keys
 * of each command that the script calls. Whatever other clients could observe, such as a published message,
 * is deferred until the commit. After a conflict, the run is rolled back and repeated. A script that takes
 * too long is rolled back and offloaded to the job pool. There it pauses its transaction frequently, so it
 * blocks neither a worker nor the users of its locks.
 *
 * On a Raft leader, large writes and transactions run in the same way, because a paused transaction can be
 * replicated in pieces (blitzdb/large_change.h).
 *
 * The handler of a command with the trait ::BZS_RUNS_SCRIPT may therefore run several times and on any
 * thread, and only the reply of the last run is sent. The handler must do nothing that cannot be repeated,
 * and must not use its session. It looks up its script, calls bzs_execution_begin(), runs the script and
 * replies. While the script computes, the handler calls bzs_execution_tick().
 */
#ifndef BLITZDB_SERVER_EXECUTION_H
#define BLITZDB_SERVER_EXECUTION_H

#include "session/dispatch/execution_section.h"

/**
 * Begins a script, which ends when the handler returns. The command's declaration gives the keys and says
 * whether the script may write. If this returns NULL, the handler must return at once, and need not reply.
 */
struct bzs_execution *bzs_execution_begin(struct bzs_call *call, unsigned flags);

/**
 * Moves a script that has just begun to the job pool, unless it is part of an EXEC or cannot be offloaded. If
 * this returns true, the handler must return at once. Unless `conflict_key` is 0, the script then waits for
 * the older scripts with that key (session/shared/offloaded_scripts.h).
 */
static inline bool bzs_execution_offload_at_once(struct bzs_execution *execution, uint64_t conflict_key) {
    if (!execution->may_offload || execution->queue != NULL)
        return false;
    execution->script.conflict_key = conflict_key;
    return bzs_execution_roll_back(execution, BZS_RUN_OFFLOAD);
}

/**
 * Runs a command for the script. `argc` is at least 1.
 * @param[out] reply_out With ::BZS_SCRIPT_CONTINUE, one complete RESP reply, which may be an error. It is
 * valid until the next call.
 */
enum bzs_script_action bzs_execution_call(struct bzs_execution *execution, const struct bzs_slice *argv,
                                          size_t argc, struct bzs_slice *reply_out);

/** Selects RESP2 or RESP3 for the replies of bzs_execution_call(). A script begins with RESP2. */
void bzs_execution_set_protocol(struct bzs_execution *execution, int protocol);

/** Writes a line to the server log if this run commits. `level` is a level of telemetry/messages.h. */
void bzs_execution_log(struct bzs_execution *execution, int level, struct bzs_slice text);

/** Performs SCRIPT KILL or FUNCTION KILL, and replies. */
void bzs_execution_kill(struct bzs_call *call, bool is_function);

/** Replies with `running_script` of FUNCTION STATS: the function that has run longest, or null. */
void bzs_execution_reply_running(struct bzs_call *call);

/* The following functions are for execution_retry.c. */

/** Runs the handler of a script. The call belongs to the execution's proxy session. */
void bzs_execution_run_script(struct bzs_execution *execution, struct bzs_call *call);
/** Runs a write other than a script in a transaction of its own. The caller's session counts the command. */
void bzs_execution_run_large_write(struct bzs_execution *execution, struct bzs_call *call);
/** Runs any command in the execution's proxy session, and records its statistics. */
void bzs_execution_run_command(struct bzs_execution *execution, struct bzs_call *call);

#endif
