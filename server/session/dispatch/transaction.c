#include "session/dispatch/transaction.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "session/shared/shared.h"
#include "session/status.h"

/* Arguments that are smaller in total are copied while they are still in the processor's cache. */
enum { BORROWED_SIZE_MIN = 1024 * 1024 };

struct bzs_multi *bzs_transaction_of(struct bzs_session *session) {
    if (session->multi == NULL)
        session->multi = calloc(1, sizeof(*session->multi));
    return session->multi;
}

void bzs_transaction_spoil(struct bzs_session *session) {
    if (bzs_multi_is_open(session->multi))
        session->multi->spoiled = true;
}

/** Drops a client whose transaction needs more memory than client-query-buffer-limit allows. */
static void drop_if_too_large(struct bzs_session *session) {
    const struct bzs_server *server = session->worker->server;
    int64_t limit = atomic_load_explicit(&server->config->query_buffer_max, memory_order_relaxed);
    if (session->multi->memory_bytes <= (uint64_t)limit)
        return;
    bzs_say(server->messages, BZS_WARNING,
            "client %llu at %s dropped: its transaction needs more than %lld MiB",
            (unsigned long long)session->id, session->address, (long long)(limit >> 20));
    session->worker->server->input_limit_disconnections++;
    session->close_now = true;
}

bool bzs_transaction_watch(struct bzs_session *session, struct bzs_slice name) {
    struct bzs_multi *multi = bzs_transaction_of(session);
    struct bzs_multi_key key = {
        .db = session->db,
        .keyspace = atomic_load_explicit(&session->keyspace, memory_order_relaxed),
        .name = name,
        .hash = bzs_hash(&session->worker->server->hash_key, name.data, name.size),
    };
    if (multi == NULL)
        return false;
    bool is_watched = bzs_multi_watch(multi, &key);
    drop_if_too_large(session);
    return is_watched;
}

/**
 * Returns true if the queue should take over the connection's input buffer instead of copying the arguments.
 * They must fill seven eighths of it, because the queue also keeps their headers and the earlier commands.
 * Private arguments are always copied, because they are wiped from the input when the call returns.
 */
static bool should_take_input(const struct bzs_call *call) {
    const struct bzs_worker *worker = call->session->worker;
    if (worker->input_size < BORROWED_SIZE_MIN || (call->command->traits & BZS_PRIVATE) != 0)
        return false;
    size_t size = 0;
    for (size_t i = 0; i < call->argc; i++)
        size += call->argv[i].size;
    return size >= BORROWED_SIZE_MIN && size >= (worker->input_begin + worker->input_size) / 8 * 7;
}

static bool add_to_queue(struct bzs_multi *multi, const struct bzs_call *call) {
    if (should_take_input(call))
        return bzs_multi_add_borrowed(multi, call->command, call->argv, call->argc);
    return bzs_multi_add(multi, call->command, call->argv, call->argc, &call->session->worker->large_value);
}

bool bzs_transaction_queue(struct bzs_call *call) {
    struct bzs_multi *multi = call->session->multi;
    if (!bzs_multi_is_open(multi))
        return false;
    if ((call->command->flags & BZS_NO_MULTI) != 0) {
        bzs_reply_error(call->reply, "ERR Command not allowed inside a transaction");
        return true;
    }
    if ((call->command->traits & BZS_NOT_QUEUED) != 0)
        return false;
    /* A spoiled queue never runs. */
    if (!multi->spoiled && !add_to_queue(multi, call))
        bzs_reply_error(call->reply, "OOM the system has no memory left for this command");
    else
        bzs_reply_simple(call->reply, "QUEUED");
    drop_if_too_large(call->session);
    return true;
}

void bzs_transaction_refuse(struct bzs_call *call, const char *format, ...) {
    char reason[512];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(reason, sizeof(reason), format, arguments);
    va_end(arguments);
    if ((call->command->traits & BZS_RUNS_QUEUE) == 0) {
        bzs_reply_error(call->reply, "%s", reason);
        return;
    }
    bzs_reply_error(call->reply, "EXECABORT Transaction discarded because of: %s",
                    reason + (strncmp(reason, "ERR ", 4) == 0 ? 4 : 0));
    bzs_multi_destroy(call->session->multi);
    call->session->multi = NULL;
}

void bzs_transaction_reply_refused(struct bzs_call *call, blitzdb_status status) {
    static const char prefix[] = "EXECABORT Transaction discarded because of: ";
    uint64_t start = bzs_reply_stream_end(call->reply);
    struct bzs_reply reason;
    if (status == BLITZDB_CONDITION_FAILED) {
        bzs_reply_null_array(call->reply);
        return;
    }
    bzs_reply_init(&reason);
    struct bzs_call told = *call;
    told.reply = &reason;
    bzs_reply_status(&told, status);
    if (bzs_reply_pending(&reason) > 3) /* The "-" and the line end are left out. */
        bzs_reply_error(call->reply, "%s%.*s", prefix, (int)(bzs_reply_pending(&reason) - 3),
                        reason.data + 1);
    call->reply->failed |= bzs_reply_stream_end(call->reply) == start;
    bzs_reply_deinit(&reason);
}
