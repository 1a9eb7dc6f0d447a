/**
 * @file
 * @brief How the bytes of a connection travel: a small table of functions for each way.
 *
 * A new way is a file like transport_plain.c, and a line where a connection is admitted.
 * Every call returns at once, as those of a socket that does not block do, and answers in their words.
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

/** The least room to receive into while a stream has a fragment. */
#define BZS_STREAM_ROOM_MIN ((size_t)32 * 1024)

/** One stream of bytes in each direction. */
struct bzs_stream {
    const struct bzs_transport *transport;
    int fd;                  /**< -1 in tests without a socket */
    uint16_t interest;       /**< the events that the loop waits for, as epoll(7) names them */
    bool has_ended : 1;      /**< the peer sends no more */
    bool sends_much : 1;     /**< what was received last did not fit the room for short input */
    bool is_handshaking : 1; /**< the handshake is not over */
    bool has_fragment : 1;   /**< the way keeps input that it cannot decode yet */
    bool has_unsent : 1;     /**< the way has bytes of its own: send, be it nothing */
    bool needs_login : 1;    /**< the handshake has just ended, and `tls-auth-clients-user` is on */
};

/** One way. */
struct bzs_transport {
    /** As recv(2): 0 at the end of the stream; -1 with EAGAIN if nothing is there. */
    ssize_t (*receive)(struct bzs_stream *stream, void *buffer, size_t size);
    /** As writev(2): how much was taken; -1 with EAGAIN if there is no room. The rest has to be offered
     * again. */
    ssize_t (*send)(struct bzs_stream *stream, const struct iovec *parts, size_t count);
    /** Tells the peer that nothing more will be sent; receiving goes on. */
    void (*finish)(struct bzs_stream *stream);
    /** Closes the stream and releases what the way needed. */
    void (*close)(struct bzs_stream *stream);

    /* For who calls the socket itself; NULL where the bytes travel as they are. An errno is returned below 0.
     */
    /** Decodes in place what a stream without a fragment has received; how much that gave. */
    ssize_t (*decode)(struct bzs_stream *stream, char *bytes, size_t size);
    /** What the socket is to get for these parts. */
    struct iovec (*encode)(struct bzs_stream *stream, const struct iovec *parts, size_t count);
    /** The socket took so much of that; how much of the parts is taken by it. */
    ssize_t (*note_sent)(struct bzs_stream *stream, size_t size);
};

/** Writes the address of the peer, or of the own side, of a socket; see session/address.h. */
void bzs_stream_describe(int fd, bool peer, char *text_out, size_t size);

/** The bytes as they are, over TCP or a socket in the file system. */
extern const struct bzs_transport bzs_transport_plain;

/** Makes a new plain stream the server's side of TLS; false if memory ran out. */
bool bzs_stream_accept_tls(struct bzs_stream *stream, struct bzs_tls *tls);

/** The same between members, of which both show certificates. The caller's side has something to send. */
bool bzs_stream_start_member_tls(struct bzs_stream *stream, struct bzs_tls *tls, bool is_client);

/** Calls bzs_peer_names_visit() for a stream that has `needs_login` set. */
bool bzs_stream_visit_names(const struct bzs_stream *stream, bzs_name_visitor *visit, void *user);

/** bzs_tls_note_failure() for the peer of a stream. */
void bzs_stream_note_failure(const struct bzs_stream *stream, struct bzs_tls *tls, const char *why);

#endif
