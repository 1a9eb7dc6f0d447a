#include "net/connection.h"

#include <stdlib.h>
#include <string.h>

#include "net/tunnel.h"
#include "session/address.h"
#include "session/background.h"
#include "session/multi.h"
#include "session/shared/shared.h"
#include "session/shared/worker.h"
#include "session/suspend.h"

/* A connection with held replies pauses when it has more output than this. */
enum { HELD_OUTPUT_MAX = 1024 * 1024 };
/*
 * A client that does not read its replies pauses when it has more output than this, unless
 * client-output-buffer-limit allows more. A single reply may be larger.
 */
enum { PENDING_OUTPUT_MAX = 256 * 1024 };

static const struct bzs_held nothing_held = {UINT64_MAX, 0};

/** Allocates a connection with exactly the space that its addresses need, because there may be many. */
static struct bzs_connection *allocate(const char *remote, const char *local) {
    size_t remote_size = strlen(remote) + 1;
    size_t local_size = strlen(local) + 1;
    size_t size = offsetof(struct bzs_connection, addresses) + remote_size + local_size;
    struct bzs_connection *connection = calloc(1, size > sizeof(*connection) ? size : sizeof(*connection));
    if (connection == NULL)
        return NULL;
    memcpy(connection->addresses, remote, remote_size);
    memcpy(connection->addresses + remote_size, local, local_size);
    return connection;
}

struct bzs_connection *bzs_connection_create(struct bzs_worker *worker, struct bzs_stream stream) {
    return bzs_connection_create_as(worker, stream, stream.fd);
}

struct bzs_connection *bzs_connection_create_as(struct bzs_worker *worker, struct bzs_stream stream,
                                                int address_fd) {
    char remote[BZS_ADDRESS_SIZE];
    char local[BZS_ADDRESS_SIZE];
    bzs_stream_describe(address_fd, true, remote, sizeof(remote));
    bzs_stream_describe(address_fd, false, local, sizeof(local));
    return bzs_connection_create_named(worker, stream, remote, local);
}

struct bzs_connection *bzs_connection_create_named(struct bzs_worker *worker, struct bzs_stream stream,
                                                   const char *remote, const char *local) {
    struct bzs_connection *connection = allocate(remote, local);
    if (connection == NULL)
        return NULL;
    connection->stream = stream;
    connection->held_first = nothing_held;
    connection->held_last = nothing_held;
    bzs_resp_init(&connection->parser);
    bzs_reply_init(&connection->reply);
    bzs_link_init(&connection->active);
    bzs_link_init(&connection->held);
    bzs_session_init(&connection->session, worker, &connection->reply, connection->addresses);
    connection->session.fd = stream.fd;
    if (stream.is_sentinel)
        bzs_session_init_sentinel(&connection->session);
    connection->session.speaks_tls = stream.is_handshaking;
    return connection;
}

void bzs_connection_destroy(struct bzs_connection *connection) {
    if (connection == NULL)
        return;
    const bool is_embedded = connection->session.worker->server->is_embedded;
    bzs_session_cancel_suspension(&connection->session);
    bzs_session_deinit(&connection->session);
    if (is_embedded) /* A child of the host program would otherwise keep the connection open. */
        connection->stream.transport->finish(&connection->stream);
    connection->stream.transport->close(&connection->stream);
    bzs_tunnel_destroy(connection->tunnel);
    bzs_link_remove(&connection->active);
    bzs_link_remove(&connection->held);
    bzs_resp_deinit(&connection->parser);
    bzs_reply_deinit(&connection->reply);
    bzs_input_deinit(&connection->input);
    bzs_large_value_destroy(connection->large_value);
    free(connection);
}

size_t bzs_connection_sendable(const struct bzs_connection *connection) {
    const struct bzs_reply *reply = &connection->reply;
    uint64_t end = bzs_reply_stream_end(reply);
    uint64_t limit = connection->held_first.output_begin < end ? connection->held_first.output_begin : end;
    return (size_t)(limit - reply->discarded - reply->sent);
}

bool bzs_connection_is_held(const struct bzs_connection *connection) {
    return connection->held_first.output_begin != UINT64_MAX;
}

/** Returns true if client-output-buffer-limit is set and the output has not exceeded it yet. */
static bool may_run_into_limit(const struct bzs_connection *connection, size_t pending) {
    const struct bzs_output_limit *limit =
        &connection->session.worker->server->config->output_limits[BZS_OUTPUT_NORMAL];
    int64_t most = limit->hard > limit->soft ? limit->hard : limit->soft;
    return (int64_t)pending <= most;
}

static bool waits_for_tunnel(const struct bzs_connection *connection) {
    return connection->session.has_tunnel && bzs_tunnel_is_full(connection->tunnel);
}

/**
 * Returns true if the connection will close once the leader has replied to its commands. The connection runs
 * no more commands. It is still read, because the end of its input has to cancel a command that blocks on the
 * leader.
 */
static bool closes_after_tunnel(const struct bzs_connection *connection) {
    return connection->session.has_tunnel && connection->tunnel->closes_at_pause;
}

bool bzs_connection_is_paused(const struct bzs_connection *connection) {
    size_t pending = bzs_reply_pending(&connection->reply);
    if (bzs_session_is_waiting(&connection->session) || waits_for_tunnel(connection) ||
        closes_after_tunnel(connection))
        return true;
    if (bzs_connection_is_held(connection))
        return pending > HELD_OUTPUT_MAX;
    return pending > PENDING_OUTPUT_MAX && !may_run_into_limit(connection, pending);
}

bool bzs_connection_wants_input(const struct bzs_connection *connection) {
    return !connection->stream.has_ended && !connection->session.close_when_sent &&
           !connection->session.close_now && !bzs_session_awaits_hash(&connection->session) &&
           !waits_for_tunnel(connection) &&
           !(bzs_connection_is_held(connection) && bzs_connection_is_paused(connection));
}

/** Returns true if a local command awaits the leader's replies to earlier commands, which may be blocked. */
static bool awaits_leaders_replies(const struct bzs_connection *connection) {
    return connection->session.has_tunnel && connection->tunnel->phase == BZS_TUNNEL_IS_PAUSING;
}

/**
 * Returns true if more input should be read while a search runs. The end of the input cancels the search, but
 * TCP reports that end only after all earlier bytes. By default, up to 16 MiB are read ahead.
 */
static bool reads_ahead_of_search(const struct bzs_connection *connection) {
    enum { INPUT_LIMIT_DIVISOR = 64 };
    const struct bzs_session *session = &connection->session;
    const size_t limit = (size_t)session->worker->server->config->query_buffer_max / INPUT_LIMIT_DIVISOR;
    return session->background != NULL &&
           (session->background->queued->command->traits & BZS_ON_INDEX) != 0 &&
           bzs_input_size(&connection->input) < limit;
}

bool bzs_connection_has_backlog(const struct bzs_connection *connection) {
    enum { READ_AHEAD_SIZE = 256 * 1024 };
    /* A client that does not read its replies may be waiting to send the rest of its pipeline. */
    if (bzs_input_size(&connection->input) < READ_AHEAD_SIZE || bzs_connection_sendable(connection) > 0 ||
        connection->stream.has_unsent)
        return false;
    /* The end of the input cancels an open-ended wait, so the input must be read meanwhile. */
    if (bzs_session_is_waiting(&connection->session))
        return !bzs_session_wait_is_open_ended(&connection->session) && !awaits_leaders_replies(connection) &&
               !reads_ahead_of_search(connection);
    return connection->commands_left && !bzs_connection_is_paused(connection);
}

void bzs_connection_hold(struct bzs_connection *connection, uint64_t log_position) {
    if (!bzs_connection_is_held(connection)) {
        connection->held_first = (struct bzs_held){connection->iteration_begin, log_position};
        return;
    }
    if (connection->held_last.output_begin == UINT64_MAX)
        connection->held_last.output_begin = connection->iteration_begin;
    /* A read may need a lower position than the replies before it. */
    if (log_position > connection->held_last.log_position)
        connection->held_last.log_position = log_position;
}

bool bzs_connection_release(struct bzs_connection *connection, uint64_t durable_position) {
    while (bzs_connection_is_held(connection) && connection->held_first.log_position <= durable_position) {
        connection->held_first = connection->held_last;
        connection->held_last = nothing_held;
    }
    return !bzs_connection_is_held(connection);
}

void bzs_connection_discard_replies(struct bzs_connection *connection) {
    bool held = bzs_connection_is_held(connection);
    bzs_reply_truncate(&connection->reply,
                       held ? connection->held_first.output_begin : connection->iteration_begin);
    connection->held_first = nothing_held;
    connection->held_last = nothing_held;
    bzs_session_cancel_suspension(&connection->session);
    connection->commands_left = false;
    connection->session.close_when_sent = true;
}

void bzs_connection_note_reset(struct bzs_connection *connection) {
    connection->is_broken = connection->tunnel != NULL && !connection->session.is_forwarded;
    connection->session.close_now |= !connection->is_broken;
}

/** Stores a size for other threads to read. */
static void show(_Atomic uint32_t *shown, size_t size) {
    atomic_store_explicit(shown, size < UINT32_MAX ? (uint32_t)size : UINT32_MAX, memory_order_relaxed);
}

void bzs_connection_update_output_stats(struct bzs_connection *connection) {
    const struct bzs_reply *reply = &connection->reply;
    show(&connection->session.output_bytes, bzs_reply_pending(reply));
    /* Values that are not copied count for each connection that keeps them in memory. */
    show(&connection->session.output_room,
         reply->capacity + (reply->values != NULL ? reply->values->pending : 0));
}

void bzs_connection_update_stats(struct bzs_connection *connection) {
    struct bzs_session *session = &connection->session;
    bool queues = bzs_multi_is_open(session->multi);
    const struct bzs_large_value *value = connection->large_value;
    const size_t received = bzs_large_value_received(value);
    show(&session->input_bytes, bzs_input_size(&connection->input) + received);
    show(&session->input_room, connection->input.capacity + received + bzs_large_value_missing(value));
    bzs_connection_update_output_stats(connection);
    show(&session->multi_bytes, queues ? session->multi->memory_bytes : 0);
    const size_t watch_count = session->multi != NULL ? session->multi->watch_count : 0;
    bzs_count_change(&session->worker->watcher_count, session->watch_count > 0, watch_count > 0);
    show(&session->watch_count, watch_count);
    atomic_store_explicit(&session->multi_commands, queues ? (int)session->multi->command_count : -1,
                          memory_order_relaxed);
}
