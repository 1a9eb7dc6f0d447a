#include "session/dispatch/execution.h"

#include <string.h>
#include <sys/uio.h>

#include "blocking/wake.h"
#include "catalog/lookup.h"
#include "session/dispatch/accounting.h"
#include "session/dispatch/modes.h"
#include "session/dispatch/monitor.h"
#include "session/dispatch/write_stop.h"
#include "session/rights.h"
#include "session/routing.h"
#include "session/shared/deferred.h"
#include "session/shared/offloaded_scripts.h"
#include "session/status.h"

enum { WRITE_BYTES = 64 }; /* the memory charged for a write, in addition to its arguments */

/* ---- Running a script ---- */

static struct bzs_slice last_error_of(const struct bzs_execution_script *script) {
    return (struct bzs_slice){script->last_error, script->last_error_size};
}

/**
 * Counts the command errors that a script has caught, as Redis does. An error that the script passes on is
 * counted only once, as the script's reply. `replied` is the number of errors in that reply. Those inside an
 * array are assumed to have been passed on from commands.
 */
static void count_caught_errors(const struct bzs_execution_script *script, const struct bzs_call *call,
                                uint64_t output, uint64_t replied) {
    const struct bzs_slice last = last_error_of(script), own = bzs_account_error_at(call->reply, output);
    const bool passes_last = own.size >= last.size && memcmp(own.data, last.data, last.size) == 0;
    const uint64_t passed_on = own.size > 0 ? passes_last : replied;
    if (!passes_last)
        bzs_account_count_error(call->server, last);
    /* The connection adds the increase of `reply->errors` to `total_error_replies`. */
    if (script->error_count > passed_on)
        call->reply->errors += script->error_count - passed_on;
}

void bzs_execution_run_script(struct bzs_execution *execution, struct bzs_call *call) {
    struct bzs_execution_script *script = &execution->script;
    struct bzs_session *session = &execution->session;
    uint64_t output = bzs_reply_stream_end(call->reply);
    uint64_t errors = call->reply->errors;
    unsigned keyspace = session->keyspace;
    *script = (struct bzs_execution_script){.argv = call->argv, .argc = call->argc, .runs = true};
    if (bzs_modes_matter(call))
        bzs_monitor_show_always(call);
    session->address = "lua\0"; /* The second, empty string is the local address. */
    call->command->handler(call);
    session->address = execution->call->session->address;
    if (session->keyspace != keyspace)
        bzs_session_select(session, keyspace);
    if (script->error_count > 0 && execution->run.outcome == BZS_RUN_VALID)
        count_caught_errors(script, call, output, call->reply->errors - errors);
    if (script->is_aborted) {
        bzs_reply_truncate(call->reply, output);
        bzs_reply_error(call->reply, "ERR Script stopped: it kept everybody waiting beyond lua-time-limit");
    }
    script->runs = script->is_aborted = false;
}

/** Checks a script that has declared that it writes. Returns false after replying with an error. */
static bool may_write(const struct bzs_call *call) {
    static const struct bzs_command any_write = {.flags = BZS_WRITE};
    struct bzs_call write = *call;
    write.command = &any_write;
    if ((call->command->flags & BZS_READONLY) == 0)
        return !bzs_write_stop_refuses(&write);
    bzs_reply_error(call->reply, "ERR Can not execute a script with write flag using *_ro command.");
    return false;
}

/** Records which script an offloaded execution runs, for FUNCTION STATS and the kill commands. */
static void register_script(const struct bzs_execution *execution, struct bzs_offloaded_script *entry) {
    pthread_mutex_t *mutex = &execution->call->server->offloaded_scripts.mutex;
    pthread_mutex_lock(mutex);
    entry->is_function = (execution->script.flags & BZS_EXECUTION_FUNCTION) != 0;
    entry->argv = execution->script.argv;
    entry->argc = execution->script.argc;
    pthread_mutex_unlock(mutex);
}

/**
 * Removes all but the first declared keys from the scope, so that the first pause stays short. The keys that
 * remain are enough to lock nearly all shards in order. The script's commands add the other keys when they
 * use them.
 */
static void postpone_last_keys(struct bzs_execution_script *script, struct bzs_scope *scope) {
    enum { FIRST_KEYS_MAX = 1024 };
    while (scope->count > FIRST_KEYS_MAX)
        script->exempt_bytes += BZS_TRACKED_KEY_BYTES_MAX + scope->keys[--scope->count].size;
}

struct bzs_execution *bzs_execution_begin(struct bzs_call *call, unsigned flags) {
    struct bzs_execution *execution = BZS_LINK_OWNER(call->session, struct bzs_execution, session);
    if ((flags & (BZS_EXECUTION_DECLARED | BZS_EXECUTION_NO_WRITES)) == BZS_EXECUTION_DECLARED &&
        !may_write(call))
        return NULL;
    execution->script.flags =
        flags | ((call->command->flags & BZS_READONLY) != 0 ? BZS_EXECUTION_NO_WRITES : 0);
    execution->buffers->answer.protocol = 2;
    if (execution->offloaded != NULL)
        register_script(execution, execution->offloaded);
    if (execution->queue == NULL) {
        struct bzs_scope scope;
        bzs_scope_of_call(&scope, call);
        postpone_last_keys(&execution->script, &scope);
        bool is_open = bzs_execution_begin_section(execution, &scope, execution->script.flags);
        bzs_scope_deinit(&scope);
        if (!is_open)
            return NULL;
    }
    if ((flags & BZS_EXECUTION_ALLOW_OOM) != 0)
        blitzdb_section_lift_limit(execution->run.section);
    return execution;
}

void bzs_execution_set_protocol(struct bzs_execution *execution, int protocol) {
    execution->buffers->answer.protocol = protocol;
}

static void say(struct bzs_server *server, const struct bzs_action *action) {
    bzs_say(server->messages, (enum bzs_message_level)action->numbers[0], "%.*s", (int)action->parts->size,
            action->parts->data);
}

void bzs_execution_log(struct bzs_execution *execution, int level, struct bzs_slice text) {
    struct bzs_server *server = execution->call->server;
    if (level >= server->messages->level)
        bzs_defer(server,
                  &(struct bzs_action){say, {level}, &text, 1, .after_unlock = true, .is_diagnostic = true});
}

/* ---- Running a command of a script, or of the EXEC that contains it ---- */

static void serve(struct bzs_server *server, const struct bzs_action *action) {
    static const struct bzs_command one_write = {.flags = BZS_WRITE, .keys = {{BZS_RW, .first = 1}}};
    const struct bzs_slice argv[] = {{NULL, 0}, action->parts[0]};
    /* During a shutdown, an element that is popped for a blocked client could no longer be delivered. */
    if (!bzs_job_pool_is_stopping(&server->jobs, BZS_JOB_SCRIPT))
        bzs_wake_after_command(server, &one_write, argv, 2);
}

/**
 * Returns true if the run may record more written keys for blocked clients. On a worker, the time limit
 * bounds their number. An offloaded run has no time limit, so the size of its deferred actions is bounded
 * instead.
 */
static bool may_note_keys(const struct bzs_execution *execution) {
    enum { NOTED_BYTES_MAX = 64 * 1024 };
    return execution->may_offload ||
           (execution->offloaded != NULL && execution->run.actions.size_bytes < NOTED_BYTES_MAX);
}

/**
 * Records a write. If any client is blocked, the written keys are recorded too, so that their clients are
 * served after the commit. If a key is not recorded, all blocked clients are checked instead.
 */
static void note_write(struct bzs_execution *execution, const struct bzs_command *command,
                       const struct bzs_scope *scope) {
    struct bzs_server *server = execution->call->server;
    struct bzs_execution_run *run = &execution->run;
    run->wrote = true;
    run->wrote_untracked |= (server->hub.watching & BZS_WATCHING_TRACKING) == 0;
    if (!bzs_command_may_wake(command))
        return;
    /* A command such as COPY locks all keys, but it names those that it writes. */
    const bool names_written_keys = !scope->whole || (command->traits & BZS_MORE_KEYS) != 0;
    run->wrote_unnoted |= !names_written_keys || !bzs_blocked_clients_exist(&server->blocked_clients);
    for (size_t i = 0; i < scope->count && !run->wrote_unnoted; i++) {
        struct bzs_slice key = {scope->keys[i].data, scope->keys[i].size};
        run->wrote_unnoted = !may_note_keys(execution);
        if (run->wrote_unnoted)
            return;
        bzs_defer(server, &(struct bzs_action){serve, .parts = &key, .part_count = 1, .after_unlock = true});
    }
}

/** Adds the command's keys to the transaction. Returns false, with an error reply, if that fails. */
static bool prepare(struct bzs_execution *execution, struct bzs_call *call) {
    bool writes = (call->command->flags & BZS_WRITE) != 0;
    struct bzs_scope scope;
    bzs_scope_of_call(&scope, call);
    blitzdb_status status = bzs_execution_add_keys(execution, &scope, writes);
    if (status == BLITZDB_OK)
        status = blitzdb_section_handle(execution->run.section, execution->session.keyspace, &call->db);
    if (status != BLITZDB_OK)
        bzs_reply_status(call, status);
    else if (writes)
        note_write(execution, call->command, &scope);
    bzs_scope_deinit(&scope);
    return status == BLITZDB_OK;
}

/**
 * Runs a long command that may release the locks while it computes. Its keys are then added to the
 * transaction again, because that reports a conflict that occurred meanwhile.
 */
static void handle_with_pauses(struct bzs_execution *execution, struct bzs_call *call) {
    struct bzs_scope scope;
    execution->run.is_long = true;
    blitzdb_section_allow_pauses(execution->run.section, true);
    call->command->handler(call);
    blitzdb_section_allow_pauses(execution->run.section, false);
    bzs_scope_of_call(&scope, call);
    if (bzs_execution_add_keys(execution, &scope, false) == BLITZDB_NO_MEMORY) {
        execution->run.status = BLITZDB_NO_MEMORY;
        bzs_execution_roll_back(execution, BZS_RUN_REFUSED);
    }
    bzs_scope_deinit(&scope);
}

static void handle(struct bzs_execution *execution, struct bzs_call *call) {
    const struct bzs_command *command = call->command;
    if ((command->traits & BZS_RUNS_SCRIPT) != 0) {
        bzs_execution_run_script(execution, call);
        return;
    }
    const bool is_long = command->is_long != NULL &&
                         (execution->may_offload || execution->offloaded != NULL) && command->is_long(call);
    if (is_long && execution->may_offload && bzs_execution_roll_back(execution, BZS_RUN_OFFLOAD))
        return;
    if (is_long && execution->offloaded != NULL && execution->conflicts < BZS_EXECUTION_FREE_RETRIES)
        handle_with_pauses(execution, call);
    else
        command->handler(call);
    if (bzs_modes_matter(call)) {
        bzs_modes_track(call);
        if (execution->run.actions.size_bytes > 0)
            bzs_modes_track_at_commit(call);
        bzs_monitor_show(call);
    }
}

static bool note_error(struct bzs_execution *execution, const struct bzs_call *call, uint64_t output) {
    struct bzs_execution_script *script = &execution->script;
    const struct bzs_slice error = bzs_account_error_at(call->reply, output);
    if (!script->runs || error.size == 0)
        return bzs_account_count_error(call->server, error);
    bzs_account_count_error(call->server, last_error_of(script));
    script->error_count++;
    script->last_error_size =
        error.size < sizeof(script->last_error) ? error.size : sizeof(script->last_error);
    memcpy(script->last_error, error.data, script->last_error_size);
    return true;
}

/** The clock is read once per command, so a command's time includes the script's work since the last tick. */
void bzs_execution_run_command(struct bzs_execution *execution, struct bzs_call *call) {
    uint64_t output = bzs_reply_stream_end(call->reply);
    uint64_t errors = call->reply->errors;
    bool is_prepared = prepare(execution, call);
    int64_t begin_ns = execution->run.now_ns;
    if (is_prepared)
        handle(execution, call);
    execution->run.now_ns = bzs_cycle_clock_read(bzs_execution_clock(execution));
    struct bzs_command_sum sum = {.calls = 1, .nanoseconds = (uint64_t)(execution->run.now_ns - begin_ns)};
    sum.failed = call->reply->errors != errors && note_error(execution, call, output);
    bzs_account_tally(&execution->buffers->tally, call, &sum);
}

void bzs_execution_run_large_write(struct bzs_execution *execution, struct bzs_call *call) {
    struct bzs_scope scope;
    bzs_scope_of_call(&scope, call);
    const bool is_open = bzs_execution_begin_section(execution, &scope, 0);
    bzs_scope_deinit(&scope);
    if (is_open && prepare(execution, call))
        call->command->handler(call);
}

/* ---- What a script may call ---- */

/** Returns the error for a call that no script may make, or NULL. */
static const char *find_call_error(const struct bzs_call *call) {
    const struct bzs_command *command = call->command;
    if (command == NULL)
        return "ERR Unknown Redis command called from script";
    if (!bzs_command_fits_arity(command, call->argc))
        return "ERR Wrong number of args calling Redis command from script";
    if ((command->flags & BZS_NOSCRIPT) != 0)
        return "ERR This Redis command is not allowed from script";
    return NULL;
}

/**
 * Enforces `script-memory-limit` on the memory that is kept until the run ends. Returns NULL if the run is
 * within the limit. Otherwise it rolls the run back, if possible, and returns the error text.
 */
static const char *charge(struct bzs_execution *execution, const struct bzs_call *call) {
    struct bzs_execution_run *run = &execution->run;
    size_t limit = (size_t)call->server->config->script_memory_max;
    if ((call->command->flags & BZS_WRITE) != 0) {
        run->written_bytes += WRITE_BYTES;
        for (size_t i = 1; i < call->argc; i++)
            run->written_bytes += call->argv[i].size;
    }
    if (run->written_bytes + execution->run.actions.size_bytes <= limit &&
        blitzdb_section_overhead(run->section) / 2 <= limit + execution->script.exempt_bytes / 2)
        return NULL;
    run->error = "OOM the script has read, written or published more than script-memory-limit allows";
    bzs_execution_roll_back(execution, BZS_RUN_REFUSED);
    return run->error;
}

/** Checks whether this script may make the call. Returns false after replying with an error. */
static bool admit(struct bzs_execution *execution, struct bzs_call *call) {
    const char *error = find_call_error(call);
    if (error == NULL && bzs_rights_refuse(execution->call->session, call, BZS_FROM_SCRIPT))
        return false;
    if (error == NULL && call->server->cluster != NULL && !bzs_routing_admit_nested(call, true))
        return false;
    if (error == NULL && (execution->script.flags & BZS_EXECUTION_NO_WRITES) != 0 &&
        ((call->command->flags & BZS_WRITE) != 0 || (call->command->traits & BZS_PUBLISHES) != 0))
        error = "ERR Write commands are not allowed from read-only scripts.";
    if (error == NULL)
        error = charge(execution, call);
    if (error != NULL) {
        bzs_reply_error(call->reply, "%s", error);
        return false;
    }
    if ((call->command->flags & BZS_WRITE) == 0 || execution->script.wrote)
        return true;
    if (execution->run.log_status == BLITZDB_OK)
        return !bzs_write_stop_refuses(call);
    /* The rollback ends the script, so that pcall() cannot turn the refusal into a result. */
    if (execution->run.log_status == BLITZDB_UNSUPPORTED && call->server->raft_status != NULL)
        bzs_execution_roll_back(execution, BZS_RUN_NEEDS_LEADER);
    bzs_reply_status(call, execution->run.log_status);
    return false;
}

/**
 * Records that the script has written. As in Redis, neither SCRIPT KILL nor `maxmemory` stops a script once
 * it has written.
 */
static void note_first_write(struct bzs_execution *execution) {
    execution->script.wrote = true;
    if (execution->offloaded != NULL)
        execution->offloaded->wrote = true;
    blitzdb_section_lift_limit(execution->run.section);
}

/** Copies the values that a reply only refers to, so that the reply is contiguous. */
static void flatten(struct bzs_reply *answer) {
    struct bzs_reply whole = {.protocol = answer->protocol, .failed = answer->failed};
    struct iovec part;
    while (!whole.failed && bzs_reply_parts(answer, bzs_reply_stream_end(answer), &part, 1) > 0) {
        bzs_reply_raw(&whole, part.iov_base, part.iov_len);
        bzs_reply_consume(answer, part.iov_len);
    }
    bzs_reply_deinit(answer);
    *answer = whole;
}

static struct bzs_slice take_reply(struct bzs_reply *answer) {
    static const char no_room[] = "-OOM the system has no memory left for the reply of this command\r\n";
    if (answer->values != NULL)
        flatten(answer);
    struct bzs_slice taken = {answer->data, answer->size};
    if (answer->failed)
        taken = (struct bzs_slice){no_room, sizeof(no_room) - 1};
    answer->failed = false;
    answer->size = 0;
    return taken;
}

enum bzs_script_action bzs_execution_call(struct bzs_execution *execution, const struct bzs_slice *argv,
                                          size_t argc, struct bzs_slice *reply_out) {
    struct bzs_call call = {.server = execution->call->server,
                            .session = &execution->session,
                            .command = bzs_command_of_call(argv, argc),
                            .argc = argc,
                            .argv = argv,
                            .reply = &execution->buffers->answer};
    enum bzs_script_action verdict = bzs_execution_yield_if_due(execution);
    if (verdict != BZS_SCRIPT_CONTINUE)
        return verdict;
    execution->session.in_script = true;
    if (admit(execution, &call))
        bzs_execution_run_command(execution, &call);
    else if (note_error(execution, &call, 0))
        bzs_account_tally(&execution->buffers->tally, &call, &(struct bzs_command_sum){.rejected = 1});
    execution->session.in_script = false;
    *reply_out = take_reply(call.reply);
    verdict = bzs_execution_action(execution);
    if (verdict == BZS_SCRIPT_CONTINUE && !execution->script.wrote && reply_out->data[0] != '-' &&
        (call.command->flags & BZS_WRITE) != 0)
        note_first_write(execution);
    return verdict;
}

/* ---- Commands about offloaded scripts ---- */

void bzs_execution_kill(struct bzs_call *call, bool is_function) {
    const char *error = bzs_offloaded_scripts_kill(call->server, is_function);
    if (error != NULL)
        bzs_reply_error(call->reply, "%s", error);
    else
        bzs_reply_simple(call->reply, "OK");
}

static void reply_function(struct bzs_reply *reply, const struct bzs_offloaded_script *script) {
    bzs_reply_map(reply, 3);
    bzs_reply_text(reply, "name");
    bzs_reply_bulk(reply, script->argv[1].data, script->argv[1].size);
    bzs_reply_text(reply, "command");
    bzs_reply_array(reply, script->argc);
    for (size_t i = 0; i < script->argc; i++)
        bzs_reply_bulk(reply, script->argv[i].data, script->argv[i].size);
    bzs_reply_text(reply, "duration_ms");
    bzs_reply_integer(reply, bzs_clock_ms(CLOCK_MONOTONIC) - script->since_ms);
}

void bzs_execution_reply_running(struct bzs_call *call) {
    struct bzs_offloaded_scripts *scripts = &call->server->offloaded_scripts;
    const struct bzs_offloaded_script *oldest = NULL;
    pthread_mutex_lock(&scripts->mutex);
    for (struct bzs_link *link = scripts->all.previous; link != &scripts->all; link = link->previous) {
        const struct bzs_offloaded_script *script = BZS_LINK_OWNER(link, struct bzs_offloaded_script, link);
        if (script->is_function && script->argv != NULL)
            oldest = script;
    }
    if (oldest != NULL)
        reply_function(call->reply, oldest);
    else
        bzs_reply_null(call->reply);
    pthread_mutex_unlock(&scripts->mutex);
}
