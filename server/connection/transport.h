/**
 * @file
 * @brief How the bytes of a connection travel: a small table of functions for each way.
 *
 * A new way is a file like transport_plain.c, and a line where the listener says which sockets speak it.
 * Every call returns at once, as those of a socket that does not block do, and answers in their words.
 */
#ifndef BLITZDB_SERVER_TRANSPORT_H
#define BLITZDB_SERVER_TRANSPORT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>
#include <sys/uio.h>

struct bzs_transport;

/** One stream of bytes in each direction. */
struct bzs_stream {
    const struct bzs_transport *transport;
    int fd;            /**< -1 in tests without a socket */
    uint16_t interest; /**< the events that the loop waits for, as epoll(7) names them */
    bool has_ended;    /**< the peer sends no more */
    bool sends_much;   /**< what was received last did not fit the room for short input */
};

/** One way. */
struct bzs_transport {
    /** As recv(2): 0 at the end of the stream; -1 with EAGAIN if nothing is there. */
    ssize_t (*receive)(struct bzs_stream *stream, void *room, size_t size);
    /** As writev(2): how much was taken; -1 with EAGAIN if there is no room. */
    ssize_t (*send)(struct bzs_stream *stream, const struct iovec *parts, size_t count);
    /** Tells the peer that nothing more will be sent; receiving goes on. */
    void (*finish)(struct bzs_stream *stream);
    /** Closes the stream and releases what the way needed. */
    void (*close)(struct bzs_stream *stream);
};

/** Writes the address of the peer, or of the own side, of a socket; see session/address.h. */
void bzs_stream_describe(int fd, bool peer, char *text_out, size_t size);

/** The bytes as they are, over TCP or a socket in the file system. */
extern const struct bzs_transport bzs_transport_plain;

#endif
