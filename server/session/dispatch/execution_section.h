/**
 * @file
 * @brief The state of a script execution (execution.h), and the optimistic transaction of its current run.
 *
 * A *run* is one attempt to execute the script. A *section* is the library's transaction (blitzdb/section.h).
 */
#ifndef BLITZDB_SERVER_EXECUTION_SECTION_H
#define BLITZDB_SERVER_EXECUTION_SECTION_H

#include <blitzdb/optimistic.h>

#include "session/dispatch/scope.h"
#include "session/shared/deferred.h"
#include "session/shared/offloaded_scripts.h"
#include "session/shared/shared.h"

/** What is known about a script before it runs. */
enum bzs_execution_flags {
    BZS_EXECUTION_DECLARED = 1,  /**< The script declares flags, as every function and `#!lua` script does. */
    BZS_EXECUTION_NO_WRITES = 2, /**< The script has the flag no-writes. */
    BZS_EXECUTION_ALLOW_OOM = 4, /**< The script has the flag allow-oom. */
    /** The script is a function, so FUNCTION KILL ends it instead of SCRIPT KILL. */
    BZS_EXECUTION_FUNCTION = 8,
};

/** Says whether a script continues. The script must not be able to catch a restart or a kill. */
enum bzs_script_action {
    BZS_SCRIPT_CONTINUE = 0,
    BZS_SCRIPT_RESTART, /**< The run is over, and the handler's reply is discarded. */
    BZS_SCRIPT_KILLED,  /**< The handler replies that the script was killed. */
};

/**
 * After this many conflicts, a script on a worker locks all keys, and an offloaded script claims its keys.
 */
enum { BZS_EXECUTION_FREE_RETRIES = 3 };

/** The library needs at most this much memory to track a key, in addition to the key's own bytes. */
enum { BZS_TRACKED_KEY_BYTES_MAX = 256 };

/** The outcome of a run. With every outcome but the first, the run has been rolled back. */
enum bzs_run_outcome {
    BZS_RUN_VALID,
    BZS_RUN_CONFLICT,
    BZS_RUN_OFFLOAD, /**< The script must start again in the job pool. */
    BZS_RUN_KILLED,
    BZS_RUN_NEEDS_LEADER, /**< On a follower, the script has tried to write or is too slow. */
    BZS_RUN_REFUSED,      /**< The reason is `error` or, if that is NULL, `status`. */
};

/** One execution. It is on the stack of the thread that runs it. */
struct bzs_execution {
    /* Handlers see only this proxy worker and proxy session. */
    struct bzs_worker worker;
    struct bzs_session session;

    const struct bzs_call *call;   /**< the caller's script command or EXEC */
    const struct bzs_multi *queue; /**< the queue of that EXEC, or NULL */
    /**
     * If the script is part of an EXEC that cannot be rolled back, the section of that EXEC. Otherwise NULL.
     */
    blitzdb_section *borrowed;
    struct bzs_offloaded_script *offloaded; /**< NULL while the script runs on the worker */
    struct bzs_script_buffers *buffers;
    bool may_offload;
    unsigned conflicts;
    unsigned overlong_runs; /**< the runs that had a conflict after keeping their locks as long as allowed */
    int64_t locked_ns;      /**< An offloaded run keeps its locks for this long before it first pauses. */

    struct bzs_execution_run {
        blitzdb_section *section;
        struct bzs_deferred_queue actions; /**< These actions wait for the commit of the section. */
        enum bzs_run_outcome outcome;
        const char *error;
        blitzdb_status status;
        blitzdb_status log_status; /**< the WAL failure that forbids writes, or UNSUPPORTED on a follower */
        int64_t begin_ns, now_ns;  /**< the first and the latest reading of the clock */
        int64_t due_ns;            /**< when the run must next yield */
        int64_t due_cpu_ns;   /**< the thread's processor time before which the run does not yield, or 0 */
        int64_t pausing_ns;   /**< the processor time that the last pause took */
        size_t written_bytes; /**< an estimate of the memory that the writes take */
        size_t key_bytes;     /**< an upper bound of the memory for the keys of an offloaded run */
        bool is_paused, has_paused, is_long, wrote;
        bool wrote_unnoted;   /**< Some written keys were not recorded for serving blocked clients. */
        bool wrote_untracked; /**< The script wrote while no client used tracking. */
    } run;

    struct bzs_execution_script {
        const struct bzs_slice *argv;
        size_t argc;
        unsigned flags;        /**< ::bzs_execution_flags */
        uint64_t conflict_key; /**< See session/shared/offloaded_scripts.h. */
        bool runs, wrote;
        bool is_aborted;      /**< The script must end, but cannot be rolled back. */
        uint64_t error_count; /**< The number of the script's commands that failed or were rejected. */
        size_t exempt_bytes;  /**< The memory for tracking declared keys. The memory limit excludes it. */
        size_t last_error_size;
        /** The beginning of the last command error, which is not counted in `errorstats` yet. */
        char last_error[48];
    } script;
};

/** Returns the clock of the thread that runs the execution. */
static inline struct bzs_cycle_clock *bzs_execution_clock(const struct bzs_execution *execution) {
    return &execution->call->session->worker->clock;
}

static inline enum bzs_script_action bzs_execution_action(const struct bzs_execution *execution) {
    if (execution->run.outcome == BZS_RUN_VALID && !execution->script.is_aborted)
        return BZS_SCRIPT_CONTINUE;
    return execution->run.outcome == BZS_RUN_KILLED ? BZS_SCRIPT_KILLED : BZS_SCRIPT_RESTART;
}

/** Reads the clock and yields if that is due. A script calls this every few microseconds. */
enum bzs_script_action bzs_execution_tick(struct bzs_execution *execution);

/**
 * Yields now, before work that may take a millisecond without a tick. On a worker this offloads the script.
 * In the job pool it releases the locks.
 */
enum bzs_script_action bzs_execution_yield(struct bzs_execution *execution);

/** Yields if the run has used up its processor time. The caller has checked that `due_ns` has passed. */
enum bzs_script_action bzs_execution_yield_if_long(struct bzs_execution *execution);

/** Works like bzs_execution_tick(), but uses the last reading of the clock. */
static inline enum bzs_script_action bzs_execution_yield_if_due(struct bzs_execution *execution) {
    return execution->run.now_ns < execution->run.due_ns ? bzs_execution_action(execution)
                                                         : bzs_execution_yield_if_long(execution);
}

/** Begins the transaction of a run on the keys of a scope. Returns false if the run is refused. */
bool bzs_execution_begin_section(struct bzs_execution *execution, struct bzs_scope *scope, unsigned flags);
/** Adds keys to the transaction. Returns ::BLITZDB_CONDITION_FAILED if the run is over. */
blitzdb_status bzs_execution_add_keys(struct bzs_execution *execution, const struct bzs_scope *scope,
                                      bool writes);
/** Rolls the run back. Returns false if that is impossible, in which case the run continues. */
bool bzs_execution_roll_back(struct bzs_execution *execution, enum bzs_run_outcome outcome);
/** Decides the outcome of a finished run. A valid run holds all its locks afterwards. */
void bzs_execution_validate(struct bzs_execution *execution);

#endif
