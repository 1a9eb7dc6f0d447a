/**
 * @file
 * @brief The state of an execution (execution.h) and the section of its run: reaching, pausing, giving up.
 */
#ifndef BLITZDB_SERVER_EXECUTION_SECTION_H
#define BLITZDB_SERVER_EXECUTION_SECTION_H

#include <blitzdb/optimistic.h>

#include "session/dispatch/scope.h"
#include "session/shared/deferred.h"
#include "session/shared/offloaded_scripts.h"

/** What is known of a script before it runs. */
enum bzs_execution_flags {
    BZS_EXECUTION_DECLARED = 1,  /**< it has declared flags, be it none: `#!lua`, and every function */
    BZS_EXECUTION_NO_WRITES = 2, /**< its flag no-writes */
    BZS_EXECUTION_ALLOW_OOM = 4, /**< its flag allow-oom */
    BZS_EXECUTION_FUNCTION = 8,  /**< FUNCTION KILL ends it, not SCRIPT KILL */
};

/** Whether a script goes on. Any answer but the first is final: the script must not be able to catch it. */
enum bzs_script_action {
    BZS_SCRIPT_CONTINUE = 0,
    BZS_SCRIPT_RESTART, /**< this run does not count, whatever the handler answers */
    BZS_SCRIPT_KILLED,  /**< the handler answers that */
};

/** Losses that are put down to chance. Then a short script locks everything, and a long one claims. */
enum { BZS_EXECUTION_FREE_RETRIES = 3 };

/** What has become of a run. All but the first have been taken back. */
enum bzs_run_outcome {
    BZS_RUN_VALID,
    BZS_RUN_CONFLICT,
    BZS_RUN_OFFLOAD, /**< for a side thread */
    BZS_RUN_KILLED,
    BZS_RUN_REFUSED, /**< with `error`, or else `status` */
};

/** One execution; on the stack of the thread that makes it. */
struct bzs_execution {
    /* Stand-ins, which are all that handlers see */
    struct bzs_worker worker;
    struct bzs_session session;

    const struct bzs_call *call;            /**< of the script, or EXEC; its session is the caller */
    const struct bzs_multi *queue;          /**< of that EXEC, else NULL */
    blitzdb_section *borrowed;              /**< of an EXEC around it that is no execution, else NULL */
    struct bzs_offloaded_script *offloaded; /**< NULL: it runs on the worker */
    struct bzs_script_buffers *buffers;
    bool may_offload;
    unsigned conflicts;

    struct bzs_execution_run {
        blitzdb_section *section;
        struct bzs_deferred_queue actions; /**< These wait for the commit of the section. */
        enum bzs_run_outcome outcome;
        const char *error;
        blitzdb_status status;
        blitzdb_status log_status; /**< why nothing can be written */
        int64_t begin_ns, now_ns;  /**< the first and the last reading of the clock */
        int64_t due_ns;            /**< when others have waited long enough */
        int64_t pausing_ns;        /**< what the last pause took to put its changes aside */
        size_t written_bytes;      /**< about what the library keeps for the writes of its scripts */
        bool is_paused, is_long, wrote;
        bool wrote_unnoted;   /**< keys that were not noted for blocked clients */
        bool wrote_untracked; /**< while nobody wanted invalidations */
    } run;

    struct bzs_execution_script {
        const struct bzs_slice *argv;
        size_t argc;
        unsigned flags; /**< ::bzs_execution_flags */
        bool runs, wrote;
        bool is_aborted;               /**< ends here, but cannot be taken back */
        size_t error_begin, error_end; /**< among the actions: the count of the error of its last call */
    } script;
};

static inline enum bzs_script_action bzs_execution_action(const struct bzs_execution *execution) {
    if (execution->run.outcome == BZS_RUN_VALID && !execution->script.is_aborted)
        return BZS_SCRIPT_CONTINUE;
    return execution->run.outcome == BZS_RUN_KILLED ? BZS_SCRIPT_KILLED : BZS_SCRIPT_RESTART;
}

/** To be called after every few microseconds of computing; reads the clock. */
enum bzs_script_action bzs_execution_tick(struct bzs_execution *execution);

/** To be called before work that may take a millisecond without a tick: leaves the worker and the locks. */
enum bzs_script_action bzs_execution_yield(struct bzs_execution *execution);

/** A tick by the last reading of the clock. */
static inline enum bzs_script_action bzs_execution_yield_if_due(struct bzs_execution *execution) {
    return execution->run.now_ns < execution->run.due_ns ? bzs_execution_action(execution)
                                                         : bzs_execution_yield(execution);
}

/** Begins the section of a run, about the keys of a scope; false: the run is refused. */
bool bzs_execution_begin_section(struct bzs_execution *execution, struct bzs_scope *scope, unsigned flags);
/** Makes keys available. CONDITION_FAILED: the run does not go on. */
blitzdb_status bzs_execution_add_keys(struct bzs_execution *execution, const struct bzs_scope *scope,
                                      bool writes);
/** Takes the run back; false: that cannot be done, and it goes on. */
bool bzs_execution_roll_back(struct bzs_execution *execution, enum bzs_run_outcome outcome);
/** Decides the outcome of a run that has come to its end; one that counts holds all its locks then. */
void bzs_execution_validate(struct bzs_execution *execution);

#endif
