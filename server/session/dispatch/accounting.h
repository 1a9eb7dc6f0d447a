/**
 * @file
 * @brief Accounting: how often each command ran, how long it took, and how often it failed; one account for
 *        each loop.
 *
 * A clock read costs as much as a tenth of a GET, so quick commands that follow each other in a pipeline are
 * timed together, as a group:
 *
 *     bzs_account_begin --- GET GET SET GET --- bzs_account_close        one clock read at each end
 *                           '---- runs ----'    time / 4 for each of them
 *
 * A group ends with a batch of the input, which has up to 64 commands, or before and after a command whose
 * work depends on its arguments; such a one is timed by itself. So the time of a quick command is the mean of
 * its group, and the sums are exact: nothing that the loop did for commands between its reads is missing, or
 * counted twice. If the settings ask for commands quicker than a millisecond (slowlog-log-slower-than), each
 * one is timed by itself.
 *
 * Time begins when the bytes of a command are in memory and ends when its reply is written there: parsing,
 * loading of the keys' memory and execution, but neither system calls for the socket nor the wait for a sync.
 *
 * Only the loop's thread writes. Others may read at any time and see every number whole; those of an account
 * whose generation is not that of the telemetry are from before a reset, and count as zero.
 */
#ifndef BLITZDB_SERVER_ACCOUNTING_H
#define BLITZDB_SERVER_ACCOUNTING_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/clock.h"
#include "protocol/reply.h"
#include "session/call.h"
#include "telemetry/histogram.h"

struct bzs_session;
struct bzs_telemetry;

/** Changes from one command to another in a group, and the size from which on an argument or reply counts. */
enum { BZS_TIMING_RUNS_MAX = 16, BZS_LARGE_SIZE = 16 * 1024 };

/** The numbers of one command. */
struct bzs_command_account {
    _Atomic uint64_t calls, nanoseconds;
    _Atomic uint64_t rejected;                 /**< not run: wrong number of arguments, no login, ... */
    _Atomic uint64_t failed;                   /**< run, and answered by an error */
    _Atomic(struct bzs_histogram *) histogram; /**< made with the first call; NULL: none */
};

/** Commands being timed together. */
struct bzs_timing_batch {
    int64_t begin_ns;
    unsigned quick_trait; /**< BZS_QUICK, or 0: every command by itself */
    unsigned runs;
    struct bzs_run {
        const struct bzs_command *command;
        size_t count;
    } run[BZS_TIMING_RUNS_MAX];
    const struct bzs_slice *first_argv; /**< of the first command; valid until the group is closed */
    size_t first_argc;
    /** All commands of the batch write only the key `first_argv[1]`, so their time counts for hot_key.h. */
    bool writes_one_key;
};

/** One loop's account. */
struct bzs_account {
    struct bzs_timing_batch batch; /**< only for the loop's thread */
    _Atomic uint64_t generation;
    size_t command_count;
    struct bzs_command_account commands[]; /**< by bzs_command_id() */
};

/** Sums over all loops for one command. */
struct bzs_command_sum {
    uint64_t calls, nanoseconds, rejected, failed;
};

/** Creates zeroed statistics for every command. Returns NULL if memory ran out. */
struct bzs_account *bzs_account_create(void);
/** Releases it; NULL is allowed. */
void bzs_account_destroy(struct bzs_account *account);

/** Begins a group: bytes of a client are about to be run. */
void bzs_account_begin(struct bzs_session *session);
/** Ends the group and begins the next one; before the arguments of its commands go. */
void bzs_account_close(const struct bzs_session *session);

/** Counts the error answered since this point of the stream of replies; failed or not even run. */
void bzs_account_failed(const struct bzs_call *call, uint64_t output);
/** The same for a command that was not run. */
void bzs_account_rejected(const struct bzs_call *call, uint64_t output);
/** The same for an error that belongs to no command; false if what was answered is none. */
bool bzs_account_error(const struct bzs_session *session, uint64_t output);
/** Returns the error that begins at this offset of a reply, with its minus sign, or else an empty slice. */
struct bzs_slice bzs_account_error_at(const struct bzs_reply *reply, uint64_t output);
/** Counts a result of bzs_account_error_at() by its code, in any thread. Returns false if it is empty. */
bool bzs_account_count_error(struct bzs_server *server, struct bzs_slice error);

/**
 * Adds a script's call to a tally, which holds the statistics of one run and is discarded if the script is
 * restarted (execution.h). If the call was slow, it also defers an entry in the slow log. Any thread may call
 * it.
 */
void bzs_account_tally(struct bzs_reply *tally, const struct bzs_call *call,
                       const struct bzs_command_sum *sum);
/** Adds a tally to the account of the session's event loop. */
void bzs_account_book_tally(const struct bzs_session *session, const struct bzs_reply *tally);

/** Whether a command is timed together with its neighbours: its work depends on nothing, and nothing is
 * large. */
static inline bool bzs_timing_batch_accepts(const struct bzs_timing_batch *batch,
                                            const struct bzs_call *call) {
    return (call->command->traits & batch->quick_trait) != 0 &&
           call->argv[call->argc - 1].size < BZS_LARGE_SIZE && batch->runs < BZS_TIMING_RUNS_MAX;
}

/**
 * Returns true if a call writes the key in its argument 1, and uses no other key. Commands with variable
 * flags do not count, because their options would have to be parsed.
 */
static inline bool bzs_call_writes_one_key(const struct bzs_call *call) {
    return (call->command->flags & BZS_WRITE) != 0 && call->command->has_one_key &&
           (call->command->keys->flags & BZS_VARIABLE) == 0;
}

/** Adds commands that have run, of which this is the first. There is room: a full group takes nobody, so it
 * was closed before. */
static inline void bzs_timing_batch_add(struct bzs_timing_batch *batch, const struct bzs_call *call,
                                        size_t count) {
    struct bzs_run *run = &batch->run[batch->runs];
    if (batch->runs == 0) {
        batch->first_argv = call->argv;
        batch->first_argc = call->argc;
        batch->writes_one_key = bzs_call_writes_one_key(call);
    } else {
        if (batch->writes_one_key)
            batch->writes_one_key =
                bzs_call_writes_one_key(call) && bzs_slice_equals(call->argv[1], batch->first_argv[1]);
        if (run[-1].command == call->command) {
            run[-1].count += count;
            return;
        }
    }
    run->command = call->command;
    run->count = count;
    batch->runs++;
}

/** Adds up one command over all loops. */
struct bzs_command_sum bzs_account_sum(const struct bzs_server *server, const struct bzs_command *command);
/** Adds up a command's histograms over all loops. Returns false, and no sum, if it was never called. */
bool bzs_account_histogram(const struct bzs_server *server, const struct bzs_command *command,
                           struct bzs_histogram_sum *sum_out);

#endif
