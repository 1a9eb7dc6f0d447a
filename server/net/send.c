#include "net/send.h"

#include <errno.h>
#include <sys/epoll.h>

#include "net/admission.h"
#include "net/delivery.h"
#include "session/background.h"
#include "session/shared/shared.h"

enum {
    SEND_SIZE = 512 * 1024,            /* most that is sent to one client in one turn */
    SENT_PARTS_MAX = 16,               /* pieces of output in one call */
    LINGER_READS_MAX = 16,             /* input thrown away before a close, in reads */
    UNAUTHENTICATED_OUTPUT_MAX = 1024, /* unread replies a client may have before it has logged in */
};

/**
 * Sends so many bytes of the buffer, and the kept values among them, but not more than the share of one turn:
 * a peer that reads as fast as it is sent to would keep the loop for as long as there is something to send.
 */
static ssize_t send_parts(struct bzs_connection *connection, size_t sendable) {
    const struct bzs_reply *reply = &connection->reply;
    struct iovec parts[SENT_PARTS_MAX];
    size_t count = 1;
    size_t left = SEND_SIZE;
    if (sendable == 0) /* the transport has something of its own */
        count = 0;
    else if (reply->values == NULL)
        parts[0] = (struct iovec){reply->data + reply->sent, sendable};
    else
        count = bzs_reply_parts(reply, reply->discarded + reply->sent + sendable, parts, SENT_PARTS_MAX);
    for (size_t i = 0; i < count; i++) {
        parts[i].iov_len = parts[i].iov_len < left ? parts[i].iov_len : left;
        left -= parts[i].iov_len;
    }
    ssize_t sent = connection->stream.transport->send(&connection->stream, parts, count);
    return sent >= 0 ? sent : -errno;
}

/** Takes note of how much was sent, or of an errno below 0. */
static void note_sent(struct bzs_worker *worker, struct bzs_connection *connection, ssize_t sent) {
    struct bzs_session *session = &connection->session;
    if (sent > 0) {
        bzs_reply_consume(&connection->reply, (size_t)sent);
        bzs_counter_add(&worker->counters.output_bytes, (uint64_t)sent);
        bzs_counter_add(&worker->counters.writes, 1);
        atomic_store_explicit(&session->last_ms, worker->tick_ms, memory_order_relaxed);
    } else if (sent < 0 && sent != -EAGAIN && sent != -EINTR) {
        session->close_now = true;
    }
    if (!session->authenticated && bzs_reply_pending(&connection->reply) > UNAUTHENTICATED_OUTPUT_MAX) {
        bzs_say(session->worker->server->messages, BZS_VERBOSE,
                "client %llu at %s dropped: unread replies before login", (unsigned long long)session->id,
                session->address);
        session->close_now = true;
    }
}

/** Sends what may leave: together what is in one piece, the rest one by one. */
static void send_output(struct bzs_loop *loop, struct bzs_connection *const *connections, size_t count) {
    struct bzs_transfer transfers[BZS_TRANSFERS_MAX];
    size_t together = 0;
    for (size_t i = 0; i < count; i++) {
        struct bzs_connection *connection = connections[i];
        const struct bzs_reply *reply = &connection->reply;
        bzs_connection_update_stats(
            connection); /* who has read an answer finds what it says in CLIENT LIST */
        size_t sendable = bzs_connection_sendable(connection);
        if ((sendable == 0 && !connection->stream.has_unsent) || connection->session.close_now)
            continue;
        if (reply->values == NULL && sendable > 0 && sendable <= SEND_SIZE)
            transfers[together++] =
                (struct bzs_transfer){&connection->stream, {reply->data + reply->sent, sendable}, 0};
        else
            note_sent(&loop->worker, connection, send_parts(connection, sendable));
    }
    bzs_ring_transfer(loop->ring, BZS_SEND, transfers, together);
    for (size_t i = 0; i < together; i++)
        note_sent(&loop->worker, BZS_LINK_OWNER(transfers[i].stream, struct bzs_connection, stream),
                  transfers[i].result);
}

/**
 * A close with unread input resets the connection, and the reset would overtake the last reply on its way. So
 * the end is announced first, and what has arrived is read and thrown away.
 */
static void linger(const struct bzs_loop *loop, struct bzs_stream *stream, bool is_kept) {
    if (!is_kept)
        stream->transport->finish(stream);
    for (int i = 0; i < LINGER_READS_MAX; i++)
        if (stream->transport->receive(stream, loop->read_buffer, BZS_READ_SIZE) <= 0)
            return;
}

/** Keeps the socket of who has ended the server open: once it closes, a script may open the directory. */
static void keep_until_shutdown(const struct bzs_loop *loop, struct bzs_stream *stream) {
    epoll_ctl(loop->epoll_fd, EPOLL_CTL_DEL, stream->fd, NULL); /* the connection it would name goes now */
    stream->fd = atomic_exchange(&loop->acceptor->last_fd, stream->fd); /* of another one, or -1 */
}

/** Gives its place free before the client can see the end: who comes back at once finds it. */
static void close_connection(struct bzs_loop *loop, struct bzs_connection *connection) {
    struct bzs_worker *worker = &loop->worker;
    bool is_kept = connection->session.ends_server && loop->acceptor->keeps_last;
    bzs_session_set_authenticated(&connection->session, true); /* nobody who is out any more */
    atomic_fetch_sub(&worker->server->client_count, 1);
    pthread_mutex_lock(&worker->sessions_mutex);
    bzs_link_remove(&connection->session.all);
    pthread_mutex_unlock(&worker->sessions_mutex);
    if (!connection->session.close_now)
        linger(loop, &connection->stream, is_kept);
    if (is_kept)
        keep_until_shutdown(loop, &connection->stream);
    bzs_connection_destroy(connection);
    atomic_fetch_sub(&worker->session_count, 1);
}

static void update_interest(struct bzs_loop *loop, struct bzs_connection *connection) {
    bool has_output = bzs_connection_sendable(connection) > 0 || connection->stream.has_unsent;
    uint32_t interest =
        (bzs_connection_wants_input(connection) ? EPOLLIN : 0u) | (has_output ? EPOLLOUT : 0u);
    if (interest == connection->stream.interest)
        return;
    struct epoll_event event = {.events = interest, .data.ptr = connection};
    if (epoll_ctl(loop->epoll_fd, EPOLL_CTL_MOD, connection->stream.fd, &event) != 0) {
        connection->session.close_now = true;
        return;
    }
    connection->stream.interest = (uint16_t)interest;
}

/** Decides what a connection waits for next, or closes it. */
static void conclude(struct bzs_loop *loop, struct bzs_connection *connection) {
    struct bzs_session *session = &connection->session;
    bzs_link_remove(&connection->active);
    if (bzs_reply_pending(&connection->reply) > 0)
        bzs_delivery_drop_if_over(connection);
    bzs_reply_give_back(&connection->reply, &loop->buffers);
    if (connection->stream.has_ended && session->background != NULL)
        session->background->has_input_ended = true;
    bool is_done = !connection->commands_left && !bzs_session_is_waiting(session);
    session->close_when_sent |=
        connection->stream.has_ended && (is_done || bzs_session_wait_is_open_ended(session));
    if (!session->close_now)
        update_interest(loop, connection);
    if (session->close_now || (session->close_when_sent && bzs_reply_pending(&connection->reply) == 0)) {
        close_connection(loop, connection);
        return;
    }
    session->wrote = false;
    bzs_connection_update_output_stats(connection);
    if (connection->commands_left && !bzs_connection_is_paused(connection))
        bzs_link_append(&loop->runnable, &connection->active);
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
