/**
 * @file
 * @brief The transport of a connection: a table of functions that sends and receives its bytes, plain or over
 * TLS.
 *
 * A new transport needs a file like transport_plain.c, and one line where connections are accepted. No call
 * blocks, and results follow the conventions of a non-blocking socket.
 */
#ifndef BLITZDB_SERVER_TRANSPORT_H
#define BLITZDB_SERVER_TRANSPORT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>
#include <sys/uio.h>

#include "transport/tls/peer_names.h"

struct bzs_tls;
struct bzs_transport;

/** The smallest buffer that may be passed to `receive` while a stream holds undecoded input. */
#define BZS_STREAM_ROOM_MIN ((size_t)32 * 1024)

/** A bidirectional stream of bytes. */
struct bzs_stream {
    const struct bzs_transport *transport;
    int fd;                  /**< It is -1 in tests without a socket. */
    uint16_t interest;       /**< The epoll(7) events that the event loop waits for. */
    bool has_ended : 1;      /**< The peer will send no more. */
    bool sends_much : 1;     /**< The last input did not fit into the buffer for short input. */
    bool is_handshaking : 1; /**< The TLS handshake is not complete. */
    bool has_fragment : 1;   /**< The transport holds input that it cannot decode yet. */
    bool has_unsent : 1;     /**< The transport has buffered output, so call `send` even without data. */
    bool is_sentinel : 1;    /**< The stream was accepted on `sentinel-port`. */
    /** The handshake has just ended, so `tls-auth-clients-user` may now log the client in. */
    bool needs_login : 1;
};

/** The functions of one transport. */
struct bzs_transport {
    /** Works like recv(2). Returns 0 at the end of the stream, and -1 with EAGAIN if there is no input. */
    ssize_t (*receive)(struct bzs_stream *stream, void *buffer, size_t size);
    /**
     * Works like writev(2). Returns the number of bytes accepted, or -1 with EAGAIN if the socket is full.
     * The caller must pass the remaining bytes again.
     */
    ssize_t (*send)(struct bzs_stream *stream, const struct iovec *parts, size_t count);
    /** Tells the peer that nothing more will be sent. Receiving continues. */
    void (*finish)(struct bzs_stream *stream);
    /** Closes the stream and frees the transport's state. */
    void (*close)(struct bzs_stream *stream);

    /*
     * These functions are for callers that do the socket I/O themselves. They are NULL for the plain
     * transport. An error is returned as a negative errno.
     */
    /**
     * Decodes received bytes in place and returns the decoded size. The stream's `has_fragment` must be
     * false.
     */
    ssize_t (*decode)(struct bzs_stream *stream, char *bytes, size_t size);
    /** Encodes the given buffers, and returns the bytes to write to the socket. */
    struct iovec (*encode)(struct bzs_stream *stream, const struct iovec *parts, size_t count);
    /**
     * Reports that `size` encoded bytes were written. Returns how many bytes of the parts now count as sent.
     */
    ssize_t (*note_sent)(struct bzs_stream *stream, size_t size);
};

/** Formats the peer's address or the local address of a socket; see session/address.h. */
void bzs_stream_describe(int fd, bool peer, char *text_out, size_t size);

/** The unencrypted transport, over TCP or a Unix socket. */
extern const struct bzs_transport bzs_transport_plain;

/** Turns a new plain stream into the server side of a TLS connection. Returns false if memory ran out. */
bool bzs_stream_accept_tls(struct bzs_stream *stream, struct bzs_tls *tls);

/**
 * Starts TLS between two members, which both present certificates. The client side has output to send at
 * once.
 */
bool bzs_stream_start_member_tls(struct bzs_stream *stream, struct bzs_tls *tls, bool is_client);

/** Calls bzs_peer_names_visit() for a stream that has `needs_login` set. */
bool bzs_stream_visit_names(const struct bzs_stream *stream, bzs_name_visitor *visit, void *user);

/** Calls bzs_tls_note_failure() with the address of the stream's peer. */
void bzs_stream_note_failure(const struct bzs_stream *stream, struct bzs_tls *tls, const char *why);

#endif
