#include "bzt_socket.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/clock.h"

enum { TLS_ALERT = 21 }; /* The first byte of a TLS alert record. No reply begins with it. */

enum bzt_wait bzt_socket_wait(int fd, short events, int interrupt_fd, int64_t timeout_ms) {
    int64_t end_ms = bzs_clock_ms(CLOCK_MONOTONIC) + timeout_ms;
    for (;;) {
        struct pollfd polled[] = {{.fd = fd, .events = events}, {.fd = interrupt_fd, .events = POLLIN}};
        int64_t left_ms = timeout_ms < 0 ? -1 : end_ms - bzs_clock_ms(CLOCK_MONOTONIC);
        if (timeout_ms >= 0 && left_ms < 0)
            left_ms = 0;
        int count = poll(polled, interrupt_fd >= 0 ? 2 : 1, left_ms > INT32_MAX ? INT32_MAX : (int)left_ms);
        if (count < 0 && errno != EINTR)
            return BZT_WAIT_FAILED;
        if (count > 0 && polled[1].revents != 0)
            return BZT_WAIT_INTERRUPTED;
        if (count > 0)
            return BZT_WAIT_READY;
        if (count == 0 && left_ms >= 0 && left_ms <= INT32_MAX)
            return BZT_WAIT_TIMEOUT;
    }
}

/** Says why there is no connection, and what may help. */
static void describe(const struct bzt_endpoint *endpoint, int reason, struct bzt_error *error) {
    char name[BZT_ENDPOINT_NAME_SIZE];
    const char *advice = "";
    bzt_endpoint_name(endpoint, name);
    bool is_import_source = endpoint->tls.prefix != NULL && strcmp(endpoint->tls.prefix, "--from-") == 0;
    if (reason == ECONNREFUSED || reason == ENOENT)
        advice = is_import_source
                     ? "; is a server running there? --from says where the source is"
                     : "; is a server running there? -h and -p say where, -s names a Unix socket";
    else if (reason == EADDRNOTAVAIL)
        advice = "; no local port is free: use fewer connections or a Unix socket (-s)";
    else if (reason == ETIMEDOUT || reason == EHOSTUNREACH || reason == ENETUNREACH)
        advice = "; is the address right, and does a firewall let it through?";
    else if (reason == EACCES || reason == EPERM)
        advice = "; the owner of the socket can give you the right (unixsocketperm)";
    if (reason == ECANCELED)
        bzt_error_set(error, "interrupted while connecting to %s", name);
    else
        bzt_error_set(error, "cannot connect to %s: %s%s", name, strerror(reason), advice);
}

/** Waits for the end of a connect; 0, or what is wrong. */
static int finish_connect(const struct bzt_endpoint *endpoint, int fd) {
    int64_t timeout_ms = endpoint->connect_timeout_ms > 0 ? (int64_t)endpoint->connect_timeout_ms : -1;
    enum bzt_wait waited = bzt_socket_wait(fd, POLLOUT, endpoint->interrupt_fd, timeout_ms);
    int reason = 0;
    socklen_t size = sizeof reason;
    if (waited == BZT_WAIT_TIMEOUT)
        return ETIMEDOUT;
    if (waited == BZT_WAIT_INTERRUPTED)
        return ECANCELED;
    if (waited == BZT_WAIT_FAILED || getsockopt(fd, SOL_SOCKET, SO_ERROR, &reason, &size) != 0)
        return errno;
    return reason;
}

/** A connected descriptor, or -1 and the reason. */
static int connect_to(const struct bzt_endpoint *endpoint, const struct sockaddr *address, socklen_t size,
                      int *reason_out) {
    int fd = socket(address->sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0) {
        *reason_out = errno;
        return -1;
    }
    int reason = connect(fd, address, size) == 0 ? 0 : errno;
    if (reason == EINPROGRESS)
        reason = finish_connect(endpoint, fd);
    if (reason == 0)
        return fd;
    close(fd);
    *reason_out = reason;
    return -1;
}

static int open_local(const struct bzt_endpoint *endpoint, struct bzt_error *error) {
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    size_t size = strlen(endpoint->socket);
    if (size == 0 || size >= sizeof address.sun_path) {
        bzt_error_set(error, "the path of a Unix socket has 1 to %zu bytes", sizeof address.sun_path - 1);
        return -1;
    }
    memcpy(address.sun_path, endpoint->socket, size + 1);
    int reason;
    int fd = connect_to(endpoint, (const struct sockaddr *)&address, sizeof address, &reason);
    if (fd < 0)
        describe(endpoint, reason, error);
    return fd;
}

static int open_tcp(const struct bzt_endpoint *endpoint, struct bzt_error *error) {
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct addrinfo *found;
    int result = getaddrinfo(endpoint->host, endpoint->port, &hints, &found);
    if (result != 0) {
        bzt_error_set(error, "cannot find the host %s: %s", endpoint->host, gai_strerror(result));
        return -1;
    }
    int fd = -1;
    int reason = 0;
    for (const struct addrinfo *at = found; at != NULL && fd < 0 && reason != ECANCELED; at = at->ai_next)
        fd = connect_to(endpoint, at->ai_addr, at->ai_addrlen, &reason);
    freeaddrinfo(found);
    int one = 1;
    if (fd >= 0)
        setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
    else
        describe(endpoint, reason, error);
    return fd;
}

/** Runs the TLS handshake, which as a whole gets the same timeout as the connect. */
static bool handshake(const struct bzt_endpoint *endpoint, struct bzt_socket *socket,
                      struct bzt_error *error) {
    int64_t end_ms = bzs_clock_ms(CLOCK_MONOTONIC) + endpoint->connect_timeout_ms;
    short events;
    while ((events = bzt_tls_handshake(socket->tls, error)) > 0) {
        int64_t left_ms = end_ms - bzs_clock_ms(CLOCK_MONOTONIC);
        left_ms = endpoint->connect_timeout_ms == 0 ? -1 : left_ms > 0 ? left_ms : 0;
        enum bzt_wait waited = bzt_socket_wait(socket->fd, events, endpoint->interrupt_fd, left_ms);
        if (waited == BZT_WAIT_TIMEOUT)
            return bzt_error_set(error, "no answer within --connect-timeout" BZT_TLS_PORT_ADVICE);
        if (waited != BZT_WAIT_READY)
            return bzt_error_set(error, "%s", waited == BZT_WAIT_FAILED ? strerror(errno) : "interrupted");
    }
    return events == 0;
}

static bool begin_tls(const struct bzt_endpoint *endpoint, struct bzt_socket *socket,
                      struct bzt_error *error) {
    struct bzt_error reason;
    socket->tls = bzt_tls_create(endpoint->tls_context, endpoint->host, socket->fd, &reason);
    if (socket->tls != NULL && handshake(endpoint, socket, &reason))
        return true;
    char name[BZT_ENDPOINT_NAME_SIZE];
    bzt_endpoint_name(endpoint, name);
    bzt_socket_close(socket);
    return bzt_error_set(error, "cannot speak TLS with %s: %s", name, reason.text);
}

bool bzt_socket_open(const struct bzt_endpoint *endpoint, struct bzt_socket *socket_out,
                     struct bzt_error *error) {
    bool is_local = endpoint->socket != NULL;
    int fd = is_local ? open_local(endpoint, error) : open_tcp(endpoint, error);
    *socket_out = (struct bzt_socket){.fd = fd, .is_local = is_local, .tls_prefix = endpoint->tls.prefix};
    return fd >= 0 && (!endpoint->tls.is_on || begin_tls(endpoint, socket_out, error));
}

void bzt_socket_close(struct bzt_socket *socket) {
    if (socket->tls != NULL)
        bzt_tls_end_sending(socket->tls);
    bzt_tls_destroy(socket->tls);
    close(socket->fd);
}

ssize_t bzt_socket_send(struct bzt_socket *socket, const void *data, size_t size) {
    return socket->tls != NULL ? bzt_tls_send(socket->tls, data, size)
                               : send(socket->fd, data, size, MSG_NOSIGNAL);
}

ssize_t bzt_socket_receive(struct bzt_socket *socket, void *data, size_t size) {
    ssize_t received =
        socket->tls != NULL ? bzt_tls_receive(socket->tls, data, size) : recv(socket->fd, data, size, 0);
    if (received <= 0 || socket->has_answered)
        return received;
    /* A TLS port rejects a plain client with an alert or an error. Neither counts as a reply. */
    char first = *(const char *)data;
    if (first == TLS_ALERT)
        return 0;
    socket->has_answered = first != '-' || memmem(data, (size_t)received, "TLS", 3) == NULL;
    return received;
}

void bzt_socket_end_sending(struct bzt_socket *socket) {
    if (socket->tls != NULL)
        bzt_tls_end_sending(socket->tls);
    (void)shutdown(socket->fd, SHUT_WR);
}

bool bzt_socket_advise(const struct bzt_socket *socket, struct bzt_error *error) {
    if (socket->has_answered)
        return false;
    if (socket->tls != NULL) /* In TLS 1.3 a client learns only after its handshake that it was refused. */
        bzt_tls_advise(socket->tls, error);
    else if (!socket->is_local && socket->tls_prefix != NULL)
        bzt_error_add(error, "; if this is its tls-port, use %stls or rediss://", socket->tls_prefix);
    return false;
}
