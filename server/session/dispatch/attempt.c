#include "session/dispatch/attempt.h"

#include <sys/uio.h>

#include "catalog/lookup.h"
#include "session/dispatch/accounting.h"
#include "session/dispatch/modes.h"
#include "session/dispatch/monitor.h"
#include "session/dispatch/routing.h"
#include "session/dispatch/serving.h"
#include "session/dispatch/write_stop.h"
#include "session/rights.h"
#include "session/shared/deferred.h"
#include "session/status.h"

enum { WRITE_BYTES = 64 }; /* what a write is charged beside its arguments */

/* ---- A script ---- */

void bzs_attempt_run_script(struct bzs_attempt *attempt, struct bzs_call *call) {
    struct bzs_attempt_script *script = &attempt->script;
    struct bzs_session *session = &attempt->session;
    uint64_t output = bzs_reply_stream_end(call->reply);
    uint64_t errors = call->reply->errors;
    unsigned keyspace = session->keyspace;
    *script = (struct bzs_attempt_script){.argv = call->argv, .argc = call->argc, .runs = true};
    if (bzs_modes_matter(call))
        bzs_monitor_show_always(call);
    session->address = "lua\0"; /* and an empty one for this side */
    call->command->handler(call);
    session->address = attempt->call->session->address;
    if (session->keyspace != keyspace)
        bzs_session_select(session, keyspace);
    if (call->reply->errors != errors && script->error_end == attempt->buffers->effects.size)
        attempt->buffers->effects.size = script->error_begin; /* it is counted as that of the script */
    if (script->is_cut) {
        bzs_reply_truncate(call->reply, output);
        bzs_reply_error(call->reply, "ERR Script stopped: it kept everybody waiting beyond lua-time-limit");
    }
    script->runs = script->is_cut = false;
}

/** For a script that has declared that it writes; false: the error has been answered. */
static bool may_write(const struct bzs_call *call) {
    static const struct bzs_command any_write = {.flags = BZS_WRITE};
    struct bzs_call write = *call;
    write.command = &any_write;
    if ((call->command->flags & BZS_READONLY) == 0)
        return !bzs_write_stop_refuses(&write);
    bzs_reply_error(call->reply, "ERR Can not execute a script with write flag using *_ro command.");
    return false;
}

/** Shows others which script of a long attempt runs. */
static void show(const struct bzs_attempt *attempt, struct bzs_long_script *shown) {
    pthread_mutex_t *mutex = &attempt->call->server->long_scripts.mutex;
    pthread_mutex_lock(mutex);
    shown->is_function = (attempt->script.flags & BZS_ATTEMPT_FUNCTION) != 0;
    shown->argv = attempt->script.argv;
    shown->argc = attempt->script.argc;
    pthread_mutex_unlock(mutex);
}

struct bzs_attempt *bzs_attempt_begin(struct bzs_call *call, unsigned flags) {
    struct bzs_attempt *attempt = BZS_LINK_OWNER(call->session, struct bzs_attempt, session);
    if ((flags & (BZS_ATTEMPT_DECLARED | BZS_ATTEMPT_NO_WRITES)) == BZS_ATTEMPT_DECLARED && !may_write(call))
        return NULL;
    attempt->script.flags = flags | ((call->command->flags & BZS_READONLY) != 0 ? BZS_ATTEMPT_NO_WRITES : 0);
    attempt->buffers->answer.protocol = 2;
    if (attempt->aside != NULL)
        show(attempt, attempt->aside);
    if (attempt->queue == NULL) {
        struct bzs_scope scope;
        bzs_scope_of_call(&scope, call);
        bool is_open = bzs_attempt_open(attempt, &scope, attempt->script.flags);
        bzs_scope_deinit(&scope);
        if (!is_open)
            return NULL;
    }
    if ((flags & BZS_ATTEMPT_ALLOW_OOM) != 0)
        blitzdb_section_lift_limit(attempt->run.section);
    return attempt;
}

void bzs_attempt_set_protocol(struct bzs_attempt *attempt, int protocol) {
    attempt->buffers->answer.protocol = protocol;
}

static void say(struct bzs_server *server, const struct bzs_action *action) {
    bzs_say(server->messages, (enum bzs_message_level)action->numbers[0], "%.*s", (int)action->parts->size,
            action->parts->data);
}

void bzs_attempt_log(struct bzs_attempt *attempt, int level, struct bzs_slice text) {
    struct bzs_server *server = attempt->call->server;
    if (level >= server->messages->level)
        bzs_defer(server,
                  &(struct bzs_action){say, {level}, &text, 1, .after_unlock = true, .is_diagnostic = true});
}

/* ---- A command of a script, or of the queue around it ---- */

static void serve(struct bzs_server *server, const struct bzs_action *action) {
    static const struct bzs_command one_write = {.flags = BZS_WRITE, .keys = {{BZS_RW, .first = 1}}};
    const struct bzs_slice argv[] = {{NULL, 0}, action->parts[0]};
    bzs_serving_follow(server, &one_write, argv, 2);
}

/** Keys are noted only while somebody is blocked, and by runs that cannot write without end. */
static void note_write(struct bzs_attempt *attempt, const struct bzs_scope *scope) {
    struct bzs_server *server = attempt->call->server;
    struct bzs_attempt_run *run = &attempt->run;
    run->wrote = true;
    run->wrote_untracked |= (server->hub.watching & BZS_WATCHING_TRACKING) == 0;
    run->wrote_unnoted |= scope->whole || !attempt->may_leave || !bzs_waiters_exist(&server->waiters);
    for (size_t i = 0; i < scope->count && !run->wrote_unnoted; i++) {
        struct bzs_slice key = {scope->keys[i].data, scope->keys[i].size};
        bzs_defer(server, &(struct bzs_action){serve, .parts = &key, .part_count = 1, .after_unlock = true});
    }
}

/** False if the handler must not run: the run is over, or the error has been answered. */
static bool prepare(struct bzs_attempt *attempt, struct bzs_call *call) {
    bool writes = (call->command->flags & BZS_WRITE) != 0;
    struct bzs_scope scope;
    bzs_scope_of_call(&scope, call);
    blitzdb_status status = bzs_attempt_reach(attempt, &scope, writes);
    if (status == BLITZDB_OK)
        status = blitzdb_section_handle(attempt->run.section, attempt->session.keyspace, &call->db);
    if (status != BLITZDB_OK)
        bzs_reply_status(call, status);
    else if (writes)
        note_write(attempt, &scope);
    bzs_scope_deinit(&scope);
    return status == BLITZDB_OK;
}

static void handle(struct bzs_attempt *attempt, struct bzs_call *call) {
    const struct bzs_command *command = call->command;
    if ((command->traits & BZS_RUNS_SCRIPT) != 0) {
        bzs_attempt_run_script(attempt, call);
        return;
    }
    bool is_long = command->is_long != NULL && attempt->may_leave && command->is_long(call);
    if (is_long && bzs_attempt_give_up(attempt, BZS_RUN_LEAVES))
        return;
    command->handler(call);
    if (bzs_modes_matter(call)) {
        bzs_modes_track(call);
        bzs_monitor_show(call);
    }
}

static bool note_error(struct bzs_attempt *attempt, const struct bzs_call *call, uint64_t output) {
    attempt->script.error_begin = attempt->buffers->effects.size;
    bool is_error = bzs_account_error_in(call->server, call->reply, output);
    attempt->script.error_end = attempt->buffers->effects.size;
    return is_error;
}

/** One reading of the clock a command: its time includes what the script did since the last tick. */
void bzs_attempt_run_command(struct bzs_attempt *attempt, struct bzs_call *call) {
    uint64_t output = bzs_reply_stream_end(call->reply);
    uint64_t errors = call->reply->errors;
    bool is_prepared = prepare(attempt, call);
    int64_t begin_ns = attempt->run.now_ns;
    if (is_prepared)
        handle(attempt, call);
    attempt->run.now_ns = bzs_clock_ns(CLOCK_MONOTONIC);
    struct bzs_command_sum sum = {.calls = 1, .nanoseconds = (uint64_t)(attempt->run.now_ns - begin_ns)};
    sum.failed = call->reply->errors != errors && note_error(attempt, call, output);
    bzs_account_tally(&attempt->buffers->tally, call, &sum);
}

/* ---- What a script may call ---- */

/** Why no script may make a call, or NULL. */
static const char *objection(const struct bzs_call *call) {
    const struct bzs_command *command = call->command;
    if (command == NULL)
        return "ERR Unknown Redis command called from script";
    if (!bzs_command_fits_arity(command, call->argc))
        return "ERR Wrong number of args calling Redis command from script";
    if ((command->flags & BZS_NOSCRIPT) != 0)
        return "ERR This Redis command is not allowed from script";
    return NULL;
}

/** Bounds what is kept until a run ends. Beyond that it is taken back, or else gets this error; or NULL. */
static const char *charge(struct bzs_attempt *attempt, const struct bzs_call *call) {
    struct bzs_attempt_run *run = &attempt->run;
    size_t limit = (size_t)call->server->config->script_memory_max;
    if ((call->command->flags & BZS_WRITE) != 0) {
        run->written_bytes += WRITE_BYTES;
        for (size_t i = 1; i < call->argc; i++)
            run->written_bytes += call->argv[i].size;
    }
    if (run->written_bytes + attempt->buffers->effects.size <= limit &&
        blitzdb_section_overhead(run->section) / 2 <= limit)
        return NULL;
    run->error = "OOM the script has read, written or published more than script-memory-limit allows";
    bzs_attempt_give_up(attempt, BZS_RUN_REFUSED);
    return run->error;
}

/** False if the error has been answered. */
static bool admits(struct bzs_attempt *attempt, struct bzs_call *call) {
    const char *error = objection(call);
    if (error == NULL && bzs_rights_refuse(attempt->call->session, call, BZS_FROM_SCRIPT))
        return false;
    if (error == NULL && call->server->cluster != NULL && !bzs_routing_admit_part(call, true))
        return false;
    if (error == NULL && (attempt->script.flags & BZS_ATTEMPT_NO_WRITES) != 0 &&
        ((call->command->flags & BZS_WRITE) != 0 || (call->command->traits & BZS_PUBLISHES) != 0))
        error = "ERR Write commands are not allowed from read-only scripts.";
    if (error == NULL)
        error = charge(attempt, call);
    if (error != NULL) {
        bzs_reply_error(call->reply, "%s", error);
        return false;
    }
    if ((call->command->flags & BZS_WRITE) == 0 || attempt->script.wrote)
        return true;
    if (attempt->run.log_status == BLITZDB_OK)
        return !bzs_write_stop_refuses(call);
    bzs_reply_status(call, attempt->run.log_status);
    return false;
}

/** As in Redis, neither SCRIPT KILL nor the memory limit stops a script half-way. */
static void note_first_write(struct bzs_attempt *attempt) {
    attempt->script.wrote = true;
    if (attempt->aside != NULL)
        attempt->aside->wrote = true;
    blitzdb_section_lift_limit(attempt->run.section);
}

/** Copies the values that an answer only points to. */
static void make_whole(struct bzs_reply *answer) {
    struct bzs_reply whole = {.protocol = answer->protocol, .failed = answer->failed};
    struct iovec part;
    while (!whole.failed && bzs_reply_parts(answer, bzs_reply_stream_end(answer), &part, 1) > 0) {
        bzs_reply_raw(&whole, part.iov_base, part.iov_len);
        bzs_reply_consume(answer, part.iov_len);
    }
    bzs_reply_deinit(answer);
    *answer = whole;
}

static struct bzs_slice take_answer(struct bzs_reply *answer) {
    static const char no_room[] = "-OOM the system has no memory left for the reply of this command\r\n";
    if (answer->values != NULL)
        make_whole(answer);
    struct bzs_slice taken = {answer->data, answer->size};
    if (answer->failed)
        taken = (struct bzs_slice){no_room, sizeof(no_room) - 1};
    answer->failed = false;
    answer->size = 0;
    return taken;
}

enum bzs_verdict bzs_attempt_call(struct bzs_attempt *attempt, const struct bzs_slice *argv, size_t argc,
                                  struct bzs_slice *answer_out) {
    struct bzs_call call = {.server = attempt->call->server,
                            .session = &attempt->session,
                            .command = bzs_command_of_call(argv, argc),
                            .argc = argc,
                            .argv = argv,
                            .reply = &attempt->buffers->answer};
    enum bzs_verdict verdict = bzs_attempt_keep_pace(attempt);
    if (verdict != BZS_GO_ON)
        return verdict;
    attempt->script.error_begin = attempt->script.error_end;
    attempt->session.in_script = true;
    if (admits(attempt, &call))
        bzs_attempt_run_command(attempt, &call);
    else if (note_error(attempt, &call, 0))
        bzs_account_tally(&attempt->buffers->tally, &call, &(struct bzs_command_sum){.rejected = 1});
    attempt->session.in_script = false;
    *answer_out = take_answer(call.reply);
    verdict = bzs_attempt_verdict(attempt);
    if (verdict == BZS_GO_ON && !attempt->script.wrote && answer_out->data[0] != '-' &&
        (call.command->flags & BZS_WRITE) != 0)
        note_first_write(attempt);
    return verdict;
}

/* ---- What commands ask about long scripts ---- */

void bzs_attempt_kill(struct bzs_call *call, bool is_function) {
    const char *error = bzs_long_scripts_kill(call->server, is_function);
    if (error != NULL)
        bzs_reply_error(call->reply, "%s", error);
    else
        bzs_reply_simple(call->reply, "OK");
}

static void reply_function(struct bzs_reply *reply, const struct bzs_long_script *script) {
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

void bzs_attempt_reply_running(struct bzs_call *call) {
    struct bzs_long_scripts *scripts = &call->server->long_scripts;
    const struct bzs_long_script *oldest = NULL;
    pthread_mutex_lock(&scripts->mutex);
    for (struct bzs_link *link = scripts->all.previous; link != &scripts->all; link = link->previous) {
        const struct bzs_long_script *script = BZS_LINK_OWNER(link, struct bzs_long_script, link);
        if (script->is_function && script->argv != NULL)
            oldest = script;
    }
    if (oldest != NULL)
        reply_function(call->reply, oldest);
    else
        bzs_reply_null(call->reply);
    pthread_mutex_unlock(&scripts->mutex);
}
