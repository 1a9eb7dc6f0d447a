#include "net/admission.h"

#include <errno.h>
#include <string.h>
#include <sys/epoll.h>

#include "net/balance.h"
#include "session/address.h"
#include "session/shared/shared.h"

enum {
    ACCEPTS_MAX = 16,                   /* The most connections accepted from one socket in one iteration. */
    LISTEN_AGAIN_MS = 100,              /* The pause after the descriptors have run out. */
    EXHAUSTION_LOG_INTERVAL_MS = 10000, /* The least time between two warnings about that. */
};

static const char too_many[] = "-ERR max number of clients reached\r\n";
static const char too_many_unauthenticated[] =
    "-ERR max number of clients that have not logged in reached\r\n";
static const char protected_mode[] =
    "-DENIED The server is running in protected mode: no password is set, so connections are only accepted "
    "from the loopback interface. To connect from other hosts set 'requirepass', or, if the network is "
    "trusted, restart the server with 'protected-mode no'.\r\n";

/* ---- Listening ---- */

bool bzs_admission_begin(struct bzs_loop *loop) {
    struct bzs_listener *listener = &loop->acceptor->listener;
    loop->listen_again_ms = 0;
    for (size_t i = 0; i < listener->count; i++) {
        struct bzs_socket *socket = &listener->sockets[i];
        if (!bzs_loop_watch(loop, socket->fd, EPOLLIN | EPOLLEXCLUSIVE, socket) && errno != EEXIST)
            return false;
    }
    return true;
}

void bzs_admission_end(struct bzs_loop *loop) {
    struct bzs_listener *listener = &loop->acceptor->listener;
    loop->listen_again_ms = 0;
    for (size_t i = 0; i < listener->count; i++)
        epoll_ctl(loop->epoll_fd, EPOLL_CTL_DEL, listener->sockets[i].fd, NULL);
}

/** Stops listening for a short time. The warning in the log is rate-limited. */
static void rest(struct bzs_loop *loop) {
    int64_t tick_ms = loop->worker.tick_ms;
    if (loop->exhaustion_logged_ms == 0 ||
        tick_ms - loop->exhaustion_logged_ms > EXHAUSTION_LOG_INTERVAL_MS) {
        bzs_say(loop->worker.server->messages, BZS_WARNING,
                "cannot accept a connection: out of file descriptors");
        loop->exhaustion_logged_ms = tick_ms;
    }
    bzs_admission_end(loop);
    loop->listen_again_ms = tick_ms + LISTEN_AGAIN_MS;
}

void bzs_admission_retry(struct bzs_loop *loop) {
    int64_t tick_ms = loop->worker.tick_ms;
    if (loop->listen_again_ms != 0 && tick_ms >= loop->listen_again_ms && !bzs_admission_begin(loop))
        loop->listen_again_ms = tick_ms + LISTEN_AGAIN_MS;
}

/* ---- Admission ---- */

/** Refuses a client that has no session yet. The socket is new, so the text fits into its send buffer. */
static void refuse(struct bzs_server *server, struct bzs_stream *stream, const char *text) {
    const struct iovec part = {(char *)text, strlen(text)};
    /*
     * A TLS client gets no reply, because that would need the handshake that the limits are meant to avoid.
     */
    if (stream->is_handshaking) {
        char why[sizeof(protected_mode)];
        snprintf(why, sizeof(why), "%.*s", (int)strcspn(text + 1, "\r"), text + 1);
        bzs_stream_note_failure(stream, &server->tls, why);
    } else {
        (void)stream->transport->send(stream, &part, 1); /* If this fails, the client still sees the close. */
    }
    stream->transport->close(stream);
    atomic_fetch_add(&server->connections_rejected, 1);
}

static bool is_local(int fd) {
    char address[BZS_ADDRESS_SIZE];
    bzs_stream_describe(fd, true, address, sizeof(address));
    return bzs_address_is_local(address);
}

/**
 * Unauthenticated clients may use half of `maxclients`, so that a client with the password can still connect.
 * At least `FEW` of them are allowed.
 */
static unsigned unauthenticated_max(const struct bzs_server *server) {
    enum { FEW = 16 };
    return server->clients_max / 2 > FEW ? server->clients_max / 2 : FEW;
}

void bzs_admission_admit(const struct bzs_loop *loop, struct bzs_stream *stream, int address_fd) {
    struct bzs_server *server = loop->worker.server;
    struct bzs_config *config = server->config;
    if (config->protected_mode && server->access.is_open && !is_local(address_fd)) {
        refuse(server, stream, protected_mode);
        return;
    }
    if (stream->is_handshaking && server->tls.handshaking > unauthenticated_max(server)) {
        refuse(server, stream, too_many_unauthenticated);
        return;
    }
    /* The client is counted before the check, so that two threads cannot both take the last place. */
    if (atomic_fetch_add(&server->client_count, 1) >= server->clients_max) {
        atomic_fetch_sub(&server->client_count, 1);
        refuse(server, stream, too_many);
        return;
    }
    if ((stream->is_sentinel || !server->access.is_open) &&
        server->unauthenticated[stream->is_sentinel] >= unauthenticated_max(server)) {
        atomic_fetch_sub(&server->client_count, 1);
        refuse(server, stream, too_many_unauthenticated);
        return;
    }
    atomic_fetch_add(&server->connections_total, 1);
    if (!bzs_balance_add(loop->acceptor, *stream, address_fd))
        atomic_fetch_sub(&server->client_count, 1);
}

/**
 * Returns true if new connections must stay in the backlog for the next process, because this one would soon
 * close them. Sentinel clients are served to the end, because they must learn of the leadership transfer.
 */
static bool leaves_in_backlog(const struct bzs_server *server, const struct bzs_socket *socket) {
    const bool prepares_stop = server->raft_status != NULL && server->raft_status->prepares_stop;
    return socket->is_inherited && (server->stopping || (prepares_stop && !socket->is_sentinel));
}

void bzs_admission_accept(struct bzs_loop *loop, const struct bzs_socket *socket) {
    enum bzs_accept_result result = BZS_ACCEPT_DONE;
    for (int i = 0; i < ACCEPTS_MAX && result == BZS_ACCEPT_DONE; i++) {
        struct bzs_stream stream;
        if (leaves_in_backlog(loop->worker.server, socket)) {
            epoll_ctl(loop->epoll_fd, EPOLL_CTL_DEL, socket->fd, NULL);
            return;
        }
        result = bzs_listener_accept(socket, loop->worker.server->config, &stream);
        if (result == BZS_ACCEPT_DONE && socket->speaks_tls &&
            !bzs_stream_accept_tls(&stream, &loop->worker.server->tls))
            stream.transport->close(&stream);
        else if (result == BZS_ACCEPT_DONE)
            bzs_admission_admit(loop, &stream, stream.fd);
        else if (result == BZS_ACCEPT_EXHAUSTED)
            rest(loop);
    }
}
