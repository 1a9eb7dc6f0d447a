#include "net/send.h"

#include <errno.h>
#include <sys/epoll.h>

#include "net/admission.h"
#include "net/balance.h"
#include "net/delivery.h"
#include "net/tunnel_follower.h"
#include "net/tunnel_leader.h"
#include "session/background.h"
#include "session/shared/shared.h"

enum {
    SEND_SIZE = 512 * 1024,    /* Each client may be sent this many bytes in one iteration. */
    TLS_SEND_SIZE = 64 * 1024, /* Encrypted bytes cost more, so a TLS client gets fewer. */
    /* The clients of one batch share an allowance of this many further bytes. */
    SEND_EXTRA_SIZE = 2 * 1024 * 1024,
    BATCHED_TLS_SIZE = 4 * 1024,       /* The maximum size of TLS output that is sent in a batch. */
    SENT_PARTS_MAX = 256,              /* The maximum number of parts of the output in one system call. */
    LINGER_READS_MAX = 16,             /* The most reads that discard input before a close. */
    UNAUTHENTICATED_OUTPUT_MAX = 1024, /* The most bytes that an unauthenticated client may leave unread. */
};

static bool encrypts(const struct bzs_connection *connection) {
    return connection->stream.transport->encode != NULL;
}

/** Processes the result of a send, which is a number of bytes or a negated errno. */
static void note_sent(struct bzs_worker *worker, struct bzs_connection *connection, ssize_t sent) {
    struct bzs_session *session = &connection->session;
    if (sent > 0) {
        bzs_reply_consume(&connection->reply, (size_t)sent);
        bzs_counter_add(&worker->counters.output_bytes, (uint64_t)sent);
        bzs_counter_add(&worker->counters.writes, 1);
        atomic_store_explicit(&session->last_ms, worker->tick_ms, memory_order_relaxed);
    } else if (sent == -EPIPE || sent == -ECONNRESET) {
        bzs_connection_note_reset(connection);
    } else if (sent < 0 && sent != -EAGAIN && sent != -EINTR) {
        session->close_now = true;
    }
    if (!session->authenticated && bzs_reply_pending(&connection->reply) > UNAUTHENTICATED_OUTPUT_MAX) {
        bzs_say(session->worker->server->messages, BZS_VERBOSE,
                "client %llu at %s dropped: too much unread output before login",
                (unsigned long long)session->id, session->address);
        session->close_now = true;
    }
}

/**
 * Makes one attempt to send up to `*allowance` bytes, including the values that the output buffer only refers
 * to, and deducts the bytes that were sent. Returns true if the socket may have room for more.
 */
static bool send_parts(struct bzs_worker *worker, struct bzs_connection *connection, size_t *allowance) {
    const struct bzs_reply *reply = &connection->reply;
    const uint64_t end = reply->discarded + reply->sent + bzs_connection_sendable(connection);
    struct iovec parts[SENT_PARTS_MAX];
    const size_t count = bzs_reply_parts(reply, end, parts, SENT_PARTS_MAX);
    size_t offered = 0;
    for (size_t i = 0; i < count; offered += parts[i++].iov_len)
        if (parts[i].iov_len > *allowance - offered)
            parts[i].iov_len = *allowance - offered;
    const ssize_t sent = connection->stream.transport->send(&connection->stream, parts, count);
    note_sent(worker, connection, sent >= 0 ? sent : -errno);
    if (sent <= 0)
        return false;
    *allowance -= (size_t)sent < *allowance ? (size_t)sent : *allowance;
    /* TLS takes a limited amount at a time, and reports a full socket as an error. */
    return (size_t)sent == offered || encrypts(connection);
}

/**
 * Sends the output of one connection until its socket is full or its allowance for this iteration is used up.
 * Without a limit, a fast reader of a huge reply would keep the loop from serving others. The allowance
 * includes `*extra_size`, which all connections of a batch share, so the bytes that this connection takes
 * from it are deducted.
 */
static void send_alone(struct bzs_worker *worker, struct bzs_connection *connection, size_t *extra_size) {
    size_t allowance = (encrypts(connection) ? TLS_SEND_SIZE : SEND_SIZE) + *extra_size;
    while (send_parts(worker, connection, &allowance) && allowance > 0 &&
           bzs_connection_sendable(connection) > 0)
        continue;
    if (allowance < *extra_size)
        *extra_size = allowance;
}

/**
 * Returns true if a connection's output should be sent together with that of others. A batch keeps the
 * encrypted output of all its connections in memory at once, whereas single sends reuse one buffer.
 */
static bool can_send_in_batch(const struct bzs_connection *connection, size_t sendable) {
    return connection->reply.values == NULL && !connection->session.is_forwarded && sendable > 0 &&
           sendable <= (encrypts(connection) ? BATCHED_TLS_SIZE : SEND_SIZE);
}

/** Sends the output that is not held, in one batch as far as possible. */
static void send_output(struct bzs_loop *loop, struct bzs_connection *const *connections, size_t count) {
    struct bzs_transfer transfers[BZS_TRANSFERS_MAX];
    size_t together = 0, extra_size = SEND_EXTRA_SIZE;
    for (size_t i = 0; i < count; i++) {
        struct bzs_connection *connection = connections[i];
        const struct bzs_reply *reply = &connection->reply;
        /* This precedes the send, so that CLIENT LIST is current when the client has its reply. */
        bzs_connection_update_stats(connection);
        size_t sendable = bzs_connection_sendable(connection);
        if ((sendable == 0 && !connection->stream.has_unsent) || connection->session.close_now ||
            connection->is_broken)
            continue;
        if (can_send_in_batch(connection, sendable))
            transfers[together++] =
                (struct bzs_transfer){&connection->stream, {reply->data + reply->sent, sendable}, 0};
        else
            send_alone(&loop->worker, connection, &extra_size);
    }
    bzs_ring_transfer(loop->ring, BZS_SEND, transfers, together);
    for (size_t i = 0; i < together; i++)
        note_sent(&loop->worker, BZS_LINK_OWNER(transfers[i].stream, struct bzs_connection, stream),
                  transfers[i].result);
}

/**
 * Shuts down the sending side and discards the input that has arrived. Closing a socket with unread input
 * would reset the connection, and the client could lose the last reply.
 */
static void linger(const struct bzs_loop *loop, struct bzs_stream *stream, bool is_kept) {
    if (!is_kept)
        stream->transport->finish(stream);
    for (int i = 0; i < LINGER_READS_MAX; i++)
        if (stream->transport->receive(stream, loop->read_buffer, BZS_READ_SIZE) <= 0)
            return;
}

/**
 * Closes and frees a connection. The client count is lowered before the socket closes, so a client that
 * reconnects at once is admitted.
 */
static void close_connection(struct bzs_loop *loop, struct bzs_connection *connection) {
    struct bzs_worker *worker = &loop->worker;
    bool is_kept = connection->session.ends_server && loop->acceptor->keeps_shutdown_sockets;
    /* This removes the client from the count of unauthenticated clients. */
    bzs_session_set_authenticated(&connection->session, true);
    atomic_fetch_sub(&worker->server->client_count, 1);
    if (connection->session.has_tunnel)
        worker->server->forwarding.clients_out--;
    if (connection->session.is_forwarded)
        worker->server->forwarding.clients_in--;
    pthread_mutex_lock(&worker->sessions_mutex);
    bzs_sessions_remove(worker, &connection->session);
    pthread_mutex_unlock(&worker->sessions_mutex);
    if (!connection->session.close_now)
        linger(loop, &connection->stream, is_kept);
    /*
     * Closing does not remove a socket from the epoll set if the socket is kept open, or if a child of the
     * host program has a copy of it.
     */
    if ((is_kept || worker->server->is_embedded) && connection->stream.fd >= 0)
        epoll_ctl(loop->epoll_fd, EPOLL_CTL_DEL, connection->stream.fd, NULL);
    /*
     * The socket of a client that sent SHUTDOWN stays open until the process ends. A script that sees the
     * socket close can then open the directory at once.
     */
    if (is_kept)
        connection->stream.fd = -1;
    bzs_connection_destroy(connection);
    atomic_fetch_sub(&worker->session_count, 1);
}

static void update_interest(struct bzs_loop *loop, struct bzs_connection *connection) {
    bool has_output = bzs_connection_sendable(connection) > 0 || connection->stream.has_unsent;
    bool reads = bzs_connection_wants_input(connection) && !bzs_connection_has_backlog(connection);
    uint32_t interest = (reads ? BZS_INPUT_EVENTS : 0u) | (has_output ? EPOLLOUT : 0u);
    if (interest == connection->stream.interest)
        return;
    /* Epoll reports a reset even without any interest, and would otherwise repeat that in every iteration. */
    struct epoll_event event = {.events = interest != 0 ? interest : EPOLLONESHOT, .data.ptr = connection};
    if (epoll_ctl(loop->epoll_fd, EPOLL_CTL_MOD, connection->stream.fd, &event) != 0) {
        connection->session.close_now = true;
        return;
    }
    connection->stream.interest = (uint16_t)interest;
}

/**
 * Drops the output of a broken connection. If a background command such as a backup is running, the
 * connection is closed, because no client is left to receive the result.
 */
static void drop_output(struct bzs_connection *connection) {
    (void)bzs_connection_release(connection, UINT64_MAX);
    bzs_reply_consume(&connection->reply, bzs_reply_pending(&connection->reply));
    connection->stream.has_unsent = false;
    connection->session.close_now |= connection->session.background != NULL;
}

/** Closes a connection that is done, or else decides which events it waits for next. */
static void conclude(struct bzs_loop *loop, struct bzs_connection *connection) {
    struct bzs_session *session = &connection->session;
    bzs_link_remove(&connection->active);
    if (connection->is_broken)
        drop_output(connection);
    if (bzs_reply_pending(&connection->reply) > 0)
        bzs_delivery_drop_if_over(connection);
    bzs_reply_give_back(&connection->reply, &loop->buffers);
    if (connection->stream.has_ended && session->background != NULL)
        session->background->has_input_ended = true;
    bool is_done = !connection->commands_left && !bzs_session_is_waiting(session);
    session->close_when_sent |= connection->stream.has_ended && !session->has_tunnel &&
                                (is_done || bzs_session_wait_is_open_ended(session));
    if (!session->close_now && connection->tunnel != NULL)
        (session->is_forwarded ? bzs_tunnel_leader_finish : bzs_tunnel_follower_finish)(connection->tunnel);
    if (!session->close_now && !session->is_forwarded)
        update_interest(loop, connection);
    if (session->close_now || (session->close_when_sent && bzs_reply_pending(&connection->reply) == 0)) {
        close_connection(loop, connection);
        return;
    }
    session->wrote = false;
    bzs_connection_update_output_stats(connection);
    if (connection->commands_left && !bzs_connection_is_paused(connection))
        bzs_link_append(&loop->runnable, &connection->active);
    bzs_balance_after_serving(loop, connection);
}

void bzs_send_replies(struct bzs_loop *loop) {
    while (!bzs_link_is_alone(&loop->active)) {
        struct bzs_connection *connections[BZS_TRANSFERS_MAX];
        size_t count = 0;
        for (struct bzs_link *link = loop->active.next; link != &loop->active && count < BZS_TRANSFERS_MAX;
             link = link->next)
            connections[count++] = BZS_LINK_OWNER(link, struct bzs_connection, active);
        send_output(loop, connections, count);
        for (size_t i = 0; i < count; i++)
            conclude(loop, connections[i]);
    }
}
