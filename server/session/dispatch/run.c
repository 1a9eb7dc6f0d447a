#include "session/dispatch/run.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "blocking/wake.h"
#include "catalog/lookup.h"
#include "session/background.h"
#include "session/dispatch/accounting.h"
#include "session/dispatch/login.h"
#include "session/dispatch/modes.h"
#include "session/dispatch/offload.h"
#include "session/dispatch/sentinel_port.h"
#include "session/dispatch/transaction.h"
#include "session/dispatch/write_stop.h"
#include "session/dispatch/wrong_protocol.h"
#include "session/read_position.h"
#include "session/rights.h"
#include "session/routing.h"
#include "session/session.h"
#include "session/shared/server.h"
#include "session/shared/worker.h"
#include "session/users_wait.h"

/**
 * Returns true for the words that a browser sends if it is tricked into using this port. Redis also closes
 * such a connection at once.
 */
static bool is_http(struct bzs_slice name) {
    return bzs_slice_is(name, "post") || bzs_slice_is(name, "host:");
}

static int at_most(size_t size, size_t limit) {
    return (int)(size < limit ? size : limit);
}

static void reply_unknown_command(struct bzs_call *call) {
    enum { SHOWN_MAX = 128 };
    char shown[SHOWN_MAX + 8] = "";
    size_t used = 0;
    for (size_t i = 1; i < call->argc && used < SHOWN_MAX; i++) {
        struct bzs_slice argument = call->argv[i];
        snprintf(shown + used, sizeof(shown) - used, "'%.*s' ", at_most(argument.size, SHOWN_MAX - used),
                 argument.data);
        used += strlen(shown + used);
    }
    bzs_reply_error(call->reply, "ERR unknown command '%.*s', with args beginning with: %s",
                    at_most(call->argv[0].size, SHOWN_MAX), call->argv[0].data, shown);
}

static void reply_unknown_subcommand(struct bzs_call *call, const struct bzs_command *parent) {
    char name[BZS_NAME_SHOWN_SIZE];
    bzs_command_upper_name(parent, name);
    bzs_reply_error(call->reply, "ERR unknown subcommand '%.*s'. Try %s HELP.", bzs_shown_size(call->argv[1]),
                    call->argv[1].data, name);
}

/** Returns the command or subcommand of a call, or NULL after an error reply. */
static const struct bzs_command *look_up(struct bzs_call *call) {
    const struct bzs_command *command = bzs_command_find(call->argv[0]);
    if (command == NULL) {
        if (is_http(call->argv[0]))
            bzs_wrong_protocol_refuse(call->session, "HTTP");
        else
            reply_unknown_command(call);
        return NULL;
    }
    if (command->subcommands == NULL || call->argc == 1)
        return command;
    const struct bzs_command *child = bzs_command_find_child(command, call->argv[1]);
    if (child == NULL)
        reply_unknown_subcommand(call, command);
    return child;
}

/**
 * Checks authentication and ACL permissions, and refuses the command if either is missing. This function is
 * not inlined, because its buffer would add a stack protector to every command.
 */
__attribute__((noinline)) static bool is_permitted(struct bzs_call *call) {
    struct bzs_session *session = call->session;
    char error[BZS_DENIAL_SIZE];
    bzs_session_renew_user(session);
    if (!session->authenticated && (call->command->flags & BZS_NOAUTH) == 0) {
        bzs_transaction_refuse(call, "NOAUTH Authentication required.");
        return false;
    }
    if (bzs_check_call(session->user, call->command, call->argv, call->argc).denied == BZS_DENIED_NOTHING)
        return true;
    if (bzs_routing_awaits_rights(call))
        return false;
    (void)bzs_rights_deny(session, call, BZS_FROM_CLIENT, error);
    bzs_transaction_refuse(call, "%s", error);
    return false;
}

/** Runs all checks before a command. Returns false if the command was refused or postponed. */
static bool may_run(struct bzs_call *call) {
    call->command = look_up(call);
    atomic_store_explicit(&call->session->command, call->command, memory_order_relaxed);
    if (call->command == NULL)
        return false;
    if (!bzs_command_fits_arity(call->command, call->argc)) {
        bzs_transaction_refuse(call, "ERR wrong number of arguments for '%s' command", call->command->name);
        return false;
    }
    if (call->session->is_sentinel)
        return bzs_sentinel_port_admit(call) && bzs_modes_admit(call);
    if (!bzs_rights_are_all(call->session) && !is_permitted(call))
        return false;
    if (bzs_write_stop_refuses(call))
        return false;
    if (call->session->worker->loading && (call->command->flags & BZS_LOADING) == 0) {
        bzs_reply_error(call->reply, "LOADING BlitzDB is loading the dataset in memory");
        return false;
    }
    return !bzs_modes_matter(call) || bzs_modes_admit(call);
}

/** Runs the handler and adds it to the statistics. accounting.h explains how commands are timed. */
static inline void execute(struct bzs_call *call, uint64_t errors, uint64_t output) {
    struct bzs_session *session = call->session;
    struct bzs_timing_batch *batch = &session->worker->account->batch;
    bool is_quick = bzs_timing_batch_accepts(batch, call);
    if (!is_quick)
        bzs_account_close(session);
    if (bzs_modes_matter(call))
        bzs_modes_handle(call, bzs_offload_or_run_in_mode);
    else
        bzs_offload_or_run(call);
    if (session->background != NULL) /* conclude_background() does the rest. */
        return;
    bzs_session_note_write(session, (call->command->flags & BZS_WRITE) != 0);
    if (!session->in_exec)
        bzs_wake_after_command(call->server, call->command, call->argv, call->argc);
    if (call->reply->errors != errors)
        bzs_account_failed(call, output);
    bzs_timing_batch_add(batch, call, 1);
    if (!is_quick || bzs_reply_stream_end(call->reply) - output >= BZS_LARGE_SIZE)
        bzs_account_close(session);
}

void bzs_command_execute(struct bzs_call *call) {
    bzs_account_close(call->session);
    execute(call, call->reply->errors, bzs_reply_stream_end(call->reply));
    bzs_account_close(call->session);
}

static void run(struct bzs_call *call) {
    uint64_t errors = call->reply->errors;
    uint64_t output = bzs_reply_stream_end(call->reply);
    bool may = may_run(call);
    if (may && !bzs_transaction_takes(call)) {
        execute(call, errors, output);
    } else if (call->reply->errors != errors) {
        bzs_transaction_spoil(call->session);
        bzs_account_rejected(call, output);
    }
    if (bzs_modes_matter(call)) {
        if (may)
            bzs_read_position_note_call(call);
        bzs_modes_conclude(call, output);
    }
    if (call->command != NULL)
        bzs_command_wipe(call->command, call->argv, call->argc);
}

void bzs_session_run(struct bzs_session *session, const struct bzs_slice *argv, size_t argc) {
    struct bzs_call call = {.server = session->worker->server,
                            .session = session,
                            .db = session->db,
                            .argc = argc,
                            .argv = argv,
                            .reply = session->reply};
    if (!session->has_tunnel || !(bzs_modes_pause_forwarded(&call) || bzs_routing_forward(&call)))
        run(&call);
}

static void account_for_background(const struct bzs_call *call, const struct bzs_background *background) {
    struct bzs_worker *worker = call->session->worker;
    bzs_counter_add(&worker->counters.hits, background->hits);
    bzs_counter_add(&worker->counters.misses, background->misses);
    bzs_account_begin(call->session);
    bzs_account_book_tally(call->session, &background->tally);
    worker->account->batch.begin_ns -= background->taken_ns;
    bzs_timing_batch_add(&worker->account->batch, call, 1);
    bzs_account_close(call->session);
}

static struct bzs_call call_of(struct bzs_session *session, const struct bzs_queued *queued) {
    return (struct bzs_call){.server = session->worker->server,
                             .session = session,
                             .command = queued->command,
                             .argc = queued->argc,
                             .argv = queued->argv,
                             .reply = session->reply};
}

static void continue_login(struct bzs_call *call, uint8_t stage) {
    call->session->suspension.login_stage = stage;
    call->command->handler(call);
    call->session->suspension.login_stage = BZS_LOGIN_NEW;
}

/** Resumes a delayed login. Unlike a postponed command, it has already been admitted and counted. */
static void conclude_delayed_login(struct bzs_session *session, const struct bzs_queued *queued) {
    struct bzs_call call = call_of(session, queued);
    uint64_t output = bzs_reply_stream_end(session->reply);
    continue_login(&call, BZS_LOGIN_DELAYED);
    bzs_account_failed(&call, output);
    bzs_modes_conclude(&call, output);
}

/** Finishes a background command as if it had just run in this thread. */
static void conclude_background(struct bzs_session *session) {
    struct bzs_background *background = session->background;
    struct bzs_reply invalidations = background->invalidations;
    (void)bzs_background_append_parts(background, session->reply);
    session->close_when_sent |= background->closes_connection;
    uint64_t output = bzs_reply_stream_end(session->reply);
    struct bzs_call call = call_of(session, background->queued);
    bool changes_users = (call.command->traits & BZS_CHANGES_USERS) != 0;
    session->background = NULL;
    session->worker->role_epoch.saw_data |= session->is_on_data;
    session->worker->role_epoch.whole_log_commands += session->is_on_data;
    bzs_reply_init(&background->invalidations);
    bzs_session_note_write(session, background->wrote || (call.command->flags & BZS_WRITE) != 0);
    bzs_session_select(session, background->keyspace);
    bzs_modes_track(&call);
    account_for_background(&call, background);
    if (background->login_stage != BZS_LOGIN_NEW)
        continue_login(&call, background->login_stage);
    bzs_background_append_reply(background, session->reply);
    bzs_account_failed(&call, output);
    bzs_modes_conclude(&call, output);
    bzs_reply_take(session->reply, &invalidations);
    if (changes_users) { /* The session has kept its old user until now, so that it gets the reply. */
        bzs_rights_disconnect_deleted_users(&call);
        bzs_server_refresh_sessions(call.server);
    }
}

/**
 * Dispatches a suspended command again. If the command was blocked before, its timeout argument is replaced
 * with the time that is left, so that the deadline also holds on a new leader to which it is forwarded.
 */
static void dispatch_again(struct bzs_session *session, struct bzs_queued *queued) {
    const struct bzs_timeout timeout = queued->timeout;
    char text[sizeof("9223372036854775807e-3")];
    if (timeout.until_ms != 0 && timeout.until_ms != INT64_MAX) {
        const int64_t left_ms = timeout.until_ms - session->worker->tick_ms;
        /* At least a millisecond is left, because a timeout of 0 would never end. */
        snprintf(text, sizeof(text), "%lld%s", left_ms > 0 ? (long long)left_ms : 1,
                 timeout.is_in_ms ? "" : "e-3");
        queued->argv[timeout.index] = bzs_slice_of(text);
    }
    bzs_session_run(session, queued->argv, queued->argc);
    if (session->suspension.queued != NULL)
        session->suspension.queued->timeout = timeout;
}

void bzs_session_resume(struct bzs_session *session) {
    assert(bzs_session_is_woken(session));
    enum bzs_resumption resumption = session->suspension.reason->resumption;
    struct bzs_queued *queued = session->suspension.queued;
    session->has_awaited_users = bzs_users_wait_is_reason(session->suspension.reason);
    session->suspension.reason = NULL; /* The command may suspend the session again. */
    session->suspension.queued = NULL;
    if (resumption == BZS_RESUME_BACKGROUND) {
        conclude_background(session);
        return;
    }
    bzs_account_begin(session); /* The wait does not count as the command's time. */
    if (resumption == BZS_RESUME_LOGIN)
        conclude_delayed_login(session, queued);
    else
        dispatch_again(session, queued);
    session->has_awaited_users = false;
    bzs_account_close(session);
    bzs_queued_destroy(queued);
}
