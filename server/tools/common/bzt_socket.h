/**
 * @file
 * @brief Opens a non-blocking socket to a server, with or without TLS, and waits for it to become ready.
 */
#ifndef BLITZDB_TOOLS_SOCKET_H
#define BLITZDB_TOOLS_SOCKET_H

#include <stdint.h>

#include "bzt_endpoint.h"

/** A connection. The structure may be moved. */
struct bzt_socket {
    int fd;
    bool has_answered;
    bool is_local;          /**< a Unix socket */
    struct bzt_tls *tls;    /**< NULL without TLS */
    const char *tls_prefix; /**< see bzt_tls_settings */
};

/** The result of waiting for a socket. */
enum bzt_wait {
    BZT_WAIT_READY,
    BZT_WAIT_TIMEOUT,
    BZT_WAIT_INTERRUPTED, /**< the interrupt descriptor is readable */
    BZT_WAIT_FAILED,      /**< errno says why */
};

/**
 * Waits until one of the poll() events occurs.
 * @param interrupt_fd may be -1
 * @param timeout_ms negative: no limit
 */
enum bzt_wait bzt_socket_wait(int fd, short events, int interrupt_fd, int64_t timeout_ms);

/** Connects, and runs the TLS handshake if the endpoint uses TLS. Returns false with an error. */
bool bzt_socket_open(const struct bzt_endpoint *endpoint, struct bzt_socket *socket_out,
                     struct bzt_error *error);
void bzt_socket_close(struct bzt_socket *socket);

/** Works like send(), without SIGPIPE. After EAGAIN the next call must begin with the same bytes. */
ssize_t bzt_socket_send(struct bzt_socket *socket, const void *data, size_t size);
/** Works like recv(). A caller that polls the descriptor afterwards must provide room for at least 16 KiB. */
ssize_t bzt_socket_receive(struct bzt_socket *socket, void *data, size_t size);
/** Tells the server that no more will be sent. */
void bzt_socket_end_sending(struct bzt_socket *socket);

/** Appends advice to the error about a connection that the server has closed. Always returns false. */
bool bzt_socket_advise(const struct bzt_socket *socket, struct bzt_error *error);

#endif
