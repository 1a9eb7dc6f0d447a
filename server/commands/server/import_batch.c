#include "commands/server/import_batch.h"

#include <stdio.h>

#include "base/clock.h"
#include "commands/command.h"
#include "protocol/resp.h"
#include "protocol/resp_batch.h"
#include "session/rights.h"
#include "session/routing.h"

/* The worker's clock settings, which are saved during a replay. A replay sets the clock to the start of 1970,
 * so that the handlers treat no key as expired. */
struct saved_time {
    int64_t now_ms, replay_ms;
    bool has_fixed_time;
};

static struct saved_time begin_replay(struct bzs_session *session) {
    struct bzs_worker *worker = session->worker;
    const struct saved_time saved = {worker->now_ms, worker->replay_ms, worker->has_fixed_time};
    worker->now_ms = 1;
    worker->replay_ms = bzs_clock_ms(CLOCK_REALTIME);
    worker->has_fixed_time = true;
    worker->replay_clamps = 0;
    session->in_exec = true;
    return saved;
}

static void end_replay(struct bzs_session *session, struct saved_time saved) {
    session->worker->now_ms = saved.now_ms;
    session->worker->replay_ms = saved.replay_ms;
    session->worker->has_fixed_time = saved.has_fixed_time;
    session->in_exec = false;
}

/* Returns true if IMPORT may run this command, which must be an ordinary command on keys. A batch may also
 * contain read-only commands, because PFCOUNT is declared read-only but changes its key. */
static bool is_allowed(const struct bzs_command *command, bool may_write) {
    if ((command->flags & (BZS_ADMIN | BZS_NOSCRIPT | BZS_NO_MULTI)) != 0 ||
        (command->traits & (BZS_RUNS_SCRIPT | BZS_ON_INDEX)) != 0)
        return false;
    return (command->flags & BZS_READONLY) != 0 ||
           (may_write && ((command->flags & BZS_WRITE) != 0 || (command->traits & BZS_SELECTS) != 0));
}

/* Runs the command in the arguments of the call, and writes one reply. */
static void run(struct bzs_call *call, blitzdb_section *section, bool may_write) {
    struct bzs_session *session = call->session;
    call->command = bzs_command_of_call(call->argv, call->argc);
    if (call->command == NULL || !is_allowed(call->command, may_write) ||
        !bzs_command_fits_arity(call->command, call->argc)) {
        bzs_reply_error(call->reply, "ERR IMPORT cannot run this command with this number of arguments");
        return;
    }
    unsigned keyspace = atomic_load_explicit(&session->keyspace, memory_order_relaxed);
    blitzdb_status status = blitzdb_section_handle(section, keyspace, &call->db);
    if (status != BLITZDB_OK)
        bzs_reply_status(call, status);
    else if (!bzs_rights_refuse(session, call, BZS_FROM_QUEUE) && bzs_routing_admit_nested(call, false))
        call->command->handler(call);
}

struct batch {
    struct bzs_call call; /* The reply of this call is a scratch buffer. */
    blitzdb_section *section;
    char *error;
};

static int shown_size(struct bzs_slice word, size_t size_max) {
    return (int)(word.size < size_max ? word.size : size_max);
}

static bool run_one(struct batch *batch, const struct bzs_slice *argv, size_t argc) {
    struct bzs_reply *reply = batch->call.reply;
    uint64_t start = bzs_reply_stream_end(reply);
    batch->call.argv = argv;
    batch->call.argc = argc;
    run(&batch->call, batch->section, true);
    if (reply->errors == 0 && !reply->failed) {
        bzs_reply_truncate(reply, start);
        return true;
    }
    struct bzs_slice key = argc > 1 ? argv[1] : bzs_slice_of("");
    struct bzs_slice reason =
        reply->failed ? bzs_slice_of("OOM") : (struct bzs_slice){reply->data + 1, reply->size - 3};
    (void)snprintf(batch->error, BZS_IMPORT_ERROR_SIZE, "command %.*s %.*s failed: %.*s",
                   shown_size(argv[0], 24), argv[0].data, shown_size(key, 100), key.data,
                   shown_size(reason, 160), reason.data);
    return false;
}

/* Parses and runs one command that the fast parser bzs_resp_batch_read() rejects, because the command has
 * many arguments or is malformed. */
static bool run_unusual(struct batch *batch, struct bzs_slice commands, size_t *size_out) {
    const struct bzs_resp_limits limits = {commands.size, true};
    struct bzs_resp parser;
    bzs_resp_init(&parser);
    /* Casting away const is safe, because the parser modifies its input only for inline commands, which are
     * refused here. */
    char *data = (char *)(uintptr_t)commands.data; /* NOLINT(performance-no-int-to-ptr) */
    bool is_parsed = commands.data[0] == '*' &&
                     bzs_resp_next(&parser, data, commands.size, &limits, size_out) == BZS_RESP_COMMAND &&
                     parser.argc > 0;
    if (!is_parsed)
        (void)snprintf(batch->error, BZS_IMPORT_ERROR_SIZE, "a batch does not consist of whole commands");
    bool is_done = is_parsed && run_one(batch, parser.argv, parser.argc);
    bzs_resp_deinit(&parser);
    return is_done;
}

static void prefetch(const struct batch *batch, const struct bzs_resp_batch *plain) {
    const void *keys[BZS_BATCH_COMMANDS_MAX];
    size_t sizes[BZS_BATCH_COMMANDS_MAX], count = 0;
    blitzdb *db = NULL;
    for (const struct bzs_batch_command *at = plain->commands; at < plain->commands + plain->count; at++)
        if (at->argc > 1) {
            keys[count] = at->argv[1].data;
            sizes[count++] = at->argv[1].size;
        }
    if (count > 1 && blitzdb_section_handle(batch->section, batch->call.session->keyspace, &db) == BLITZDB_OK)
        blitzdb_prefetch(db, count, keys, sizes);
}

static bool run_all(struct batch *batch, struct bzs_slice commands) {
    struct bzs_resp_batch plain;
    for (size_t size = 0; commands.size > 0; commands = bzs_slice_from(commands, size)) {
        bzs_resp_batch_read(&plain, commands.data, commands.size, commands.size);
        if (plain.count == 0 && !run_unusual(batch, commands, &size))
            return false;
        prefetch(batch, &plain);
        for (size_t i = 0; i < plain.count; i++) {
            if (!run_one(batch, plain.commands[i].argv, plain.commands[i].argc))
                return false;
            size = plain.commands[i].end;
        }
    }
    return true;
}

bool bzs_import_batch_run(struct bzs_call *call, blitzdb_section *section, struct bzs_slice commands,
                          uint64_t *clamped_out, char error_out[BZS_IMPORT_ERROR_SIZE]) {
    struct bzs_reply scratch;
    struct batch batch = {*call, section, error_out};
    error_out[0] = '\0';
    bzs_reply_init(&scratch);
    batch.call.reply = &scratch;
    const struct saved_time saved = begin_replay(call->session);
    bool is_done = run_all(&batch, commands);
    *clamped_out = call->session->worker->replay_clamps;
    end_replay(call->session, saved);
    bzs_reply_deinit(&scratch);
    return is_done;
}

void bzs_import_batch_read(struct bzs_call *call, blitzdb_section *section, size_t first) {
    struct bzs_call inner = *call;
    inner.argv += first;
    inner.argc -= first;
    const struct saved_time saved = begin_replay(call->session);
    run(&inner, section, false);
    end_replay(call->session, saved);
}
