/**
 * @file
 * @brief Parses the input of a connection and runs its commands.
 */
#include "base/buffer_heap.h"
#include "net/connection.h"
#include "net/tunnel_follower.h"
#include "session/background.h"
#include "session/dispatch/accounting.h"
#include "session/dispatch/element_prefetch.h"
#include "session/dispatch/get_run.h"
#include "session/dispatch/run.h"
#include "session/dispatch/sentinel_port.h"
#include "session/dispatch/wrong_protocol.h"
#include "session/multi.h"
#include "session/shared/shared.h"
#include "session/shared/worker.h"

/* The limits for one connection in one iteration, so that a deep pipeline does not starve other clients. */
enum { ITERATION_COMMANDS_MAX = 2000, ITERATION_OUTPUT_MAX = 256 * 1024 };
/* The input limit of an unauthenticated client: one argument of the largest allowed size, and its header. */
enum { UNAUTHENTICATED_INPUT_MAX = 16 * 1024 + 256 };

/*
 * A value that lacks at least DIRECT_MIN bytes is received directly into the connection's input buffer, up to
 * DIRECT_MAX bytes at a time.
 */
enum { DIRECT_MIN = 16 * 1024, DIRECT_MAX = 256 * 1024 };

/**
 * Returns true if the connection has reached the limits of this iteration, is paused, or must first give its
 * input buffer to its transaction.
 */
static bool must_yield(const struct bzs_connection *connection, unsigned commands) {
    return commands >= ITERATION_COMMANDS_MAX || bzs_connection_is_paused(connection) ||
           bzs_multi_wants_input(connection->session.multi) ||
           bzs_reply_stream_end(&connection->reply) - connection->iteration_begin > ITERATION_OUTPUT_MAX;
}

/**
 * Parses the complete RESP arrays at the beginning of `data` as a batch and runs them. Returns the number of
 * bytes consumed. The batch is parsed with the limits of an authenticated client, so the commands after a
 * RESET, which logs the client out, are left to be parsed again.
 */
static size_t run_batch(struct bzs_connection *connection, struct bzs_resp_batch *batch, const char *data,
                        size_t size, unsigned *commands) {
    struct bzs_session *session = &connection->session;
    size_t used = 0;
    batch->count = 0;
    if (session->authenticated && connection->parser.missing == 0) /* No partly parsed command is pending. */
        bzs_resp_batch_read(batch, data, size, (size_t)session->worker->server->config->bulk_size_max);
    if (batch->count >= BZS_PREFETCHED_ELEMENTS_MIN && !session->has_tunnel)
        bzs_prefetch_elements(session, batch);
    for (size_t i = 0; i < batch->count && !bzs_session_is_over(session) && session->authenticated &&
                       !must_yield(connection, *commands);) {
        size_t ran = batch->count > 1 && !session->has_tunnel ? bzs_get_run(session, batch, i) : 0;
        if (ran == 0) {
            bzs_session_run(session, batch->commands[i].argv, batch->commands[i].argc);
            ran = 1;
        }
        i += ran;
        used = batch->commands[i - 1].end;
        *commands += (unsigned)ran;
    }
    bzs_account_close(session); /* The arguments are valid only until the next batch. */
    return used;
}

static void reply_malformed(struct bzs_connection *connection) {
    uint64_t output = bzs_reply_stream_end(&connection->reply);
    char text[BZS_RESP_ERROR_SIZE];
    bzs_resp_error_text(&connection->parser, text);
    if (connection->session.has_tunnel) {
        bzs_tunnel_follower_end(connection->tunnel, text);
        return;
    }
    bzs_reply_error(&connection->reply, "ERR %s", text);
    bzs_account_error(&connection->session, output);
    connection->session.close_when_sent = true;
}

static void drop_large_value(struct bzs_connection *connection) {
    bzs_large_value_destroy(connection->large_value);
    connection->large_value = NULL;
}

/**
 * Runs the parsed command with its large values. A transaction may take them over, but a background command
 * must copy its arguments.
 */
static void run_with_large_values(struct bzs_connection *connection) {
    struct bzs_session *session = &connection->session;
    struct bzs_worker *worker = session->worker;
    struct bzs_resp *parser = &connection->parser;
    for (const struct bzs_large_value *value = connection->large_value; value != NULL; value = value->earlier)
        parser->argv[value->index] = (struct bzs_slice){value->data, value->size};
    worker->input_size = 0;
    worker->large_value = connection->large_value;
    bzs_session_run(session, parser->argv, parser->argc);
    connection->large_value = worker->large_value;
    worker->large_value = NULL;
}

/** Runs one command of any form. Returns the bytes consumed, or 0 if it is incomplete or malformed. */
static size_t run_single(struct bzs_connection *connection, char *data, size_t size, unsigned *commands) {
    struct bzs_session *session = &connection->session;
    struct bzs_resp *parser = &connection->parser;
    /* A Sentinel client may subscribe to many channels at once without a login. input_max() still applies. */
    struct bzs_resp_limits limits = {(size_t)session->worker->server->config->bulk_size_max,
                                     session->authenticated || bzs_sentinel_port_is_open(session)};
    size_t consumed;
    if (bzs_wrong_protocol_is_tls(data, size) && parser->missing == 0) {
        bzs_wrong_protocol_refuse(session, "TLS");
        return 0;
    }
    enum bzs_resp_result result = bzs_resp_next(parser, data, size, &limits, &consumed);
    if (result == BZS_RESP_MALFORMED) {
        reply_malformed(connection);
    } else if (result == BZS_RESP_NO_MEMORY) {
        session->close_now = true;
    } else if (result == BZS_RESP_COMMAND && parser->argc > 0) {
        if (connection->large_value != NULL)
            run_with_large_values(connection);
        else
            bzs_session_run(session, parser->argv, parser->argc);
        bzs_account_close(session); /* The arguments are valid only until the next command. */
        drop_large_value(connection);
        (*commands)++;
    }
    return consumed;
}

/** Runs the commands at the beginning of `data`. Returns the number of bytes consumed. */
static size_t run_commands(struct bzs_connection *connection, struct bzs_resp_batch *batch, char *data,
                           size_t size) {
    size_t used = 0;
    unsigned commands = 0;
    connection->commands_left = false;
    bzs_account_begin(&connection->session);
    while (used < size && !bzs_session_is_over(&connection->session)) {
        if (must_yield(connection, commands)) {
            connection->commands_left = true;
            break;
        }
        /* If every command of a pipeline waits, parsing a whole batch for each one would be wasted. */
        const bool expects_pause = commands == 0 && connection->paused_at_once;
        size_t taken = expects_pause ? 0 : run_batch(connection, batch, data + used, size - used, &commands);
        if (taken == 0)
            taken = run_single(connection, data + used, size - used, &commands);
        if (taken == 0)
            break;
        used += taken;
    }
    if (commands > 0)
        connection->paused_at_once = commands == 1 && connection->commands_left;
    bzs_counter_add(&connection->session.worker->counters.commands, commands);
    bzs_resp_shrink(&connection->parser);
    return used;
}

/** Returns the most bytes of input that the connection may buffer. */
static size_t input_max(const struct bzs_session *session) {
    return session->authenticated || bzs_session_awaits_hash(session)
               ? (size_t)session->worker->server->config->query_buffer_max
               : UNAUTHENTICATED_INPUT_MAX;
}

/**
 * Drops a client whose input cannot be buffered. For an unauthenticated client this is not logged as a
 * warning, because there may be many such clients.
 */
static void drop_for_input(struct bzs_session *session) {
    bzs_say(session->worker->server->messages, session->authenticated ? BZS_WARNING : BZS_VERBOSE,
            "client %llu at %s dropped: its buffered commands need more than %zu KiB, or memory ran out",
            (unsigned long long)session->id, session->address, input_max(session) >> 10);
    session->worker->server->input_limit_disconnections++;
    session->close_now = true;
}

/** Buffers input that cannot run yet. Drops the client if the buffer would exceed its limit. */
static void keep_input(struct bzs_connection *connection, const char *data, size_t size) {
    size_t limit = input_max(&connection->session);
    size_t waiting = bzs_input_size(&connection->input) + bzs_large_value_received(connection->large_value);
    if (waiting > limit || size > limit - waiting || !bzs_input_append(&connection->input, data, size))
        drop_for_input(&connection->session);
}

/**
 * Takes the input buffer from the connection and returns it. The caller must free it. The connection
 * continues with a copy of the bytes after the first `used` ones.
 */
static char *detach_input(struct bzs_connection *connection, size_t used) {
    struct bzs_input given = connection->input;
    connection->input = (struct bzs_input){0};
    keep_input(connection, given.data + given.begin + used, bzs_input_size(&given) - used);
    bzs_buffer_truncate(given.data, given.begin + used);
    return given.data;
}

/** Runs the commands in the connection's input buffer. */
static void run_buffered(struct bzs_connection *connection, struct bzs_resp_batch *batch) {
    struct bzs_input *input = &connection->input;
    struct bzs_session *session = &connection->session;
    session->worker->input_size = bzs_input_size(input);
    session->worker->input_begin = input->begin;
    size_t used = run_commands(connection, batch, input->data + input->begin, bzs_input_size(input));
    session->worker->input_size = 0;
    if (session->background != NULL && session->background->wants_input) {
        session->background->queued->input = detach_input(connection, used);
        session->background->wants_input = false;
    } else if (bzs_multi_wants_input(session->multi)) {
        bzs_multi_take_input(session->multi, detach_input(connection, used));
    } else if (used > 0) { /* An incomplete command keeps the space that was reserved for it. */
        bzs_input_consume(input, used);
    }
}

/**
 * Moves an incomplete value into a buffer of the library, if that is likely to save a copy. A
 * loading server does not do this, because its placeholder database may be closed at any time. Neither does a
 * member of a Raft group, which may have to forward its input unchanged.
 */
static void separate_large_value(struct bzs_connection *connection) {
    const struct bzs_session *session = &connection->session;
    const struct bzs_server *server = session->worker->server;
    const struct bzs_resp *parser = &connection->parser;
    const size_t size =
        bzs_large_value_received(connection->large_value) + parser->parsed + parser->bulk_size;
    if (session->authenticated && !server->loading && server->group == NULL &&
        size + DIRECT_MAX <= input_max(session))
        bzs_large_value_add(&connection->large_value, server->db, &connection->input, &connection->parser,
                            bzs_multi_is_open(session->multi));
}

/**
 * Returns where the next part of a large value is received. Returns NULL near the end of the value, so that
 * one read gets its last bytes together with the input that follows.
 */
static char *large_value_space(const struct bzs_large_value *value, size_t *size_out) {
    size_t missing = bzs_large_value_missing(value);
    *size_out = missing < DIRECT_MAX ? missing : DIRECT_MAX;
    return missing >= BZS_INPUT_TAIL ? value->data + value->received : NULL;
}

void bzs_connection_received(struct bzs_connection *connection, size_t size) {
    if (bzs_large_value_missing(connection->large_value) > 0)
        connection->large_value->received += size;
    else
        bzs_input_received(&connection->input, size);
}

char *bzs_connection_input_space(struct bzs_connection *connection, size_t *size_out) {
    if (bzs_large_value_missing(connection->large_value) > 0)
        return large_value_space(connection->large_value, size_out);
    size_t waiting = bzs_input_size(&connection->input);
    size_t missing = bzs_resp_missing(&connection->parser, waiting);
    bool has_room = missing > 0 && bzs_input_free_size(&connection->input) >= BZS_INPUT_TAIL;
    bool is_long = missing >= DIRECT_MIN || has_room;
    if (!is_long || waiting + bzs_large_value_received(connection->large_value) + DIRECT_MAX >
                        input_max(&connection->session))
        return NULL;
    return bzs_input_room(&connection->input, missing, DIRECT_MAX, size_out);
}

void bzs_connection_input(struct bzs_connection *connection, struct bzs_resp_batch *batch, char *data,
                          size_t size) {
    struct bzs_session *session = &connection->session;
    uint64_t errors = connection->reply.errors;
    if (bzs_session_is_woken(session) && !bzs_session_is_over(session))
        bzs_session_resume(session);
    if (connection->large_value != NULL && size > 0) {
        size_t taken = bzs_large_value_append(connection->large_value, data, size);
        data += taken;
        size -= taken;
    }
    if (bzs_input_size(&connection->input) > 0) {
        keep_input(connection, data, size);
        if (!session->close_now)
            run_buffered(connection, batch);
    } else {
        size_t used = run_commands(connection, batch, data, size);
        if (used < size && !bzs_session_is_over(session))
            keep_input(connection, data + used, size - used);
    }
    if (bzs_session_is_over(session)) {
        bzs_input_deinit(&connection->input);
        drop_large_value(connection);
    } else if (connection->parser.in_bulk) {
        separate_large_value(connection);
    }
    if (connection->reply.failed) {
        bzs_say(session->worker->server->messages, BZS_WARNING,
                "client %llu at %s dropped: its replies need more than %zu MiB, or memory ran out",
                (unsigned long long)session->id, session->address, BZS_REPLY_SIZE_MAX >> 20);
        session->close_now = true;
    }
    bzs_counter_add(&session->worker->counters.errors, connection->reply.errors - errors);
}
