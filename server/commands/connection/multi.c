/**
 * @file
 * @brief MULTI, EXEC, DISCARD, WATCH and UNWATCH; see multi.h.
 */
#include "blocking/wake.h"
#include "commands/command.h"
#include "session/dispatch/accounting.h"
#include "session/dispatch/execution_offload.h"
#include "session/dispatch/execution_retry.h"
#include "session/dispatch/run.h"
#include "session/dispatch/scope.h"
#include "session/dispatch/transaction.h"
#include "session/rights.h"
#include "session/shared/worker.h"

static void run_multi(struct bzs_call *call) {
    if (bzs_multi_is_open(call->session->multi)) {
        bzs_reply_error(call->reply, "ERR MULTI calls can not be nested");
    } else if (bzs_transaction_of(call->session) == NULL) {
        bzs_reply_status(call, BLITZDB_NO_MEMORY);
    } else {
        call->session->multi->open = true;
        bzs_reply_simple(call->reply, "OK");
    }
}

/** Takes the transaction out of the client, whose commands run again from now on. */
static struct bzs_multi *take_out(struct bzs_session *session) {
    struct bzs_multi *multi = session->multi;
    session->multi = NULL;
    return multi;
}

static void run_discard(struct bzs_call *call) {
    if (!bzs_multi_is_open(call->session->multi)) {
        bzs_reply_error(call->reply, "ERR DISCARD without MULTI");
        return;
    }
    bzs_multi_destroy(take_out(call->session));
    bzs_reply_simple(call->reply, "OK");
}

static void run_watch(struct bzs_call *call) {
    if (bzs_multi_is_open(call->session->multi)) {
        bzs_reply_error(call->reply, "ERR WATCH inside MULTI is not allowed");
        return;
    }
    if (call->session->worker->loading) { /* there are no keys yet that could change */
        bzs_reply_error(call->reply, "LOADING BlitzDB is loading the dataset in memory");
        return;
    }
    for (size_t i = 1; i < call->argc; i++)
        if (!bzs_transaction_watch(call->session, call->argv[i])) {
            bzs_reply_status(call, BLITZDB_NO_MEMORY);
            return;
        }
    bzs_reply_simple(call->reply, "OK");
}

/** In a transaction nothing is watched any more. */
static void run_unwatch(struct bzs_call *call) {
    if (!bzs_multi_is_open(call->session->multi))
        bzs_multi_destroy(take_out(call->session));
    bzs_reply_simple(call->reply, "OK");
}

/* ---- Running it ---- */

static bool has_scripts(const struct bzs_multi *multi) {
    return (multi->traits & BZS_RUNS_SCRIPT) != 0;
}

/**
 * Begins a section. A transaction that only reads gets write locks if it may cache a result, because it would
 * otherwise compute that result every time. It keeps read locks if it needs all keys, or if the database
 * refuses writes.
 */
static blitzdb_status lock_keys(struct bzs_call *call, const struct bzs_multi *multi,
                                blitzdb_section_options options, blitzdb_section **section_out) {
    if (options.kind == BLITZDB_SECTION_READS && multi->may_cache && !options.whole) {
        options.kind = BLITZDB_SECTION_WRITES;
        if (blitzdb_section_begin(call->db, &options, section_out) == BLITZDB_OK)
            return BLITZDB_OK;
        options.kind = BLITZDB_SECTION_READS;
    }
    return blitzdb_section_begin(call->db, &options, section_out);
}

/** Begins the section, if one is needed; OK and NULL: it is not. */
static blitzdb_status begin_section(struct bzs_call *call, const struct bzs_multi *multi,
                                    blitzdb_section **section_out) {
    struct bzs_scope scope;
    bzs_scope_of_queue(&scope, multi, call->session);
    scope.whole |= has_scripts(multi);
    blitzdb_status status = BLITZDB_OK;
    if (scope.whole || scope.count > 0 || multi->watch_count > 0)
        status = lock_keys(call, multi, bzs_scope_options(&scope, multi), section_out);
    bzs_scope_deinit(&scope);
    return status;
}

/** Runs one command of the queue, in the section if there is one. */
static void run_queued(struct bzs_call *exec, const struct bzs_queued *queued, blitzdb_section *section) {
    struct bzs_session *session = exec->session;
    struct bzs_call call = *exec;
    unsigned keyspace = atomic_load_explicit(&session->keyspace, memory_order_relaxed);
    call.command = queued->command;
    call.argc = queued->argc;
    call.argv = queued->argv;
    call.db = session->db;
    if (section != NULL && blitzdb_section_handle(section, keyspace, &call.db) != BLITZDB_OK)
        call.db = session->db;
    uint64_t output = bzs_reply_stream_end(call.reply);
    if (bzs_rights_refuse(session, &call, BZS_FROM_QUEUE))
        bzs_account_rejected(&call, output);
    else
        bzs_command_execute(&call);
    /* Only the transaction's own commands may change its permissions midway. */
    if ((call.command->flags & BZS_ADMIN) != 0)
        bzs_session_renew_user(session);
}

/** Runs the queue and answers with the answers of its commands, or with why there are none. */
static void execute(struct bzs_call *call, struct bzs_multi *multi) {
    blitzdb_section *section = NULL;
    uint64_t reply_start = bzs_reply_stream_end(call->reply);
    blitzdb_status status = begin_section(call, multi, &section);
    if (status != BLITZDB_OK) {
        bzs_transaction_reply_refused(call, status);
        return;
    }
    bzs_scope_lift_limit(call->server, multi, section);
    multi->section = section;
    call->session->in_exec = true;
    bzs_reply_array(call->reply, multi->command_count);
    for (size_t i = 0; i < multi->command_count; i++)
        run_queued(call, multi->commands[i], section);
    bzs_counter_add(&call->session->worker->counters.commands, multi->command_count);
    call->session->in_exec = false;
    if (section != NULL)
        status = blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT);
    if (status != BLITZDB_OK) { /* the log has failed on the way */
        bzs_reply_truncate(call->reply, reply_start);
        bzs_reply_status(call, status);
    }
    for (size_t i = 0; i < multi->command_count; i++) {
        const struct bzs_queued *queued = multi->commands[i];
        bzs_wake_after_command(call->server, queued->command, queued->argv, queued->argc);
    }
    if (has_scripts(multi))
        bzs_execution_serve_all_blocked(call->server);
    bzs_session_save_flush(call->session);
}

static void dispatch(struct bzs_call *call, struct bzs_multi *multi) {
    if (has_scripts(multi) && !multi->runs_once)
        bzs_execution_dispatch(call);
    else
        execute(call, multi);
}

static bool has_long_write(const struct bzs_call *exec, const struct bzs_multi *multi) {
    struct bzs_call call = *exec;
    for (size_t i = 0; i < multi->command_count; i++) {
        call.command = multi->commands[i]->command;
        call.argv = multi->commands[i]->argv;
        call.argc = multi->commands[i]->argc;
        if (call.command->is_long != NULL && (call.command->flags & BZS_WRITE) != 0 &&
            call.command->is_long(&call))
            return true;
    }
    return false;
}

/** Returns true if the transaction should run in the job pool, where it can be replicated in pieces. */
static bool is_large_in_group(const struct bzs_call *call, const struct bzs_multi *multi) {
    return call->server->group != NULL && multi->may_write && !multi->runs_once &&
           bzs_call_may_suspend(call) &&
           (multi->memory_bytes >= BLITZDB_LARGE_CHANGE_BYTES || has_long_write(call, multi));
}

/** The commands still see themselves in a transaction: CLIENT LIST shows it, UNWATCH does nothing. */
static void run_exec(struct bzs_call *call) {
    struct bzs_multi *multi = call->session->multi;
    if (!bzs_multi_is_open(multi)) {
        bzs_reply_error(call->reply, "ERR EXEC without MULTI");
        return;
    }
    if (multi->spoiled)
        bzs_reply_error(call->reply, "EXECABORT Transaction discarded because of previous errors.");
    else if (multi->has_lost_watch)
        bzs_reply_null_array(call->reply);
    else if (!is_large_in_group(call, multi) || !bzs_execution_offload(call))
        dispatch(call, multi);
    bzs_multi_destroy(take_out(call->session));
}

/** What all of them are in Redis. */
#define COMMON (BZS_NOSCRIPT | BZS_LOADING | BZS_STALE | BZS_ALLOW_BUSY)

const struct bzs_command bzs_commands_multi[] = {
    {.name = "multi",
     .handler = run_multi,
     .arity = 1,
     .flags = COMMON | BZS_FAST,
     .traits = BZS_NOT_QUEUED,
     .family = BZS_FAMILY_TRANSACTIONS,
     .since = "1.2.0",
     .summary = "Begins a transaction: the commands that follow are queued."},
    {.name = "exec",
     .handler = run_exec,
     .arity = 1,
     .flags = BZS_NOSCRIPT | BZS_LOADING | BZS_STALE | BZS_SKIP_SLOWLOG,
     .traits = BZS_RUNS_QUEUE | BZS_NOT_QUEUED,
     .family = BZS_FAMILY_TRANSACTIONS,
     .since = "1.2.0",
     .summary = "Runs the queued commands as one step, unless a watched key has changed.",
     .complexity = "the sum of the queued commands"},
    {.name = "discard",
     .handler = run_discard,
     .arity = 1,
     .flags = COMMON | BZS_FAST,
     .traits = BZS_NOT_QUEUED,
     .family = BZS_FAMILY_TRANSACTIONS,
     .since = "2.0.0",
     .summary = "Drops the queued commands and stops watching keys.",
     .complexity = "O(N) for N queued commands"},
    {.name = "watch",
     .handler = run_watch,
     .arity = -2,
     .flags = COMMON | BZS_FAST,
     .traits = BZS_NOT_QUEUED | BZS_SEES_DATA,
     .keys = {{BZS_RO, .first = 1, .last = -1}},
     .family = BZS_FAMILY_TRANSACTIONS,
     .since = "2.2.0",
     .summary = "Watches keys: the next EXEC does nothing if one of them has changed.",
     .complexity = "O(N) for N keys",
     .arguments = "*key:key"},
    {.name = "unwatch",
     .handler = run_unwatch,
     .arity = 1,
     .flags = COMMON | BZS_FAST,
     .family = BZS_FAMILY_TRANSACTIONS,
     .since = "2.2.0",
     .summary = "Stops watching all keys."},
    {.name = NULL},
};
