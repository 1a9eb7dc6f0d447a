/**
 * @file
 * @brief Receives from or sends to many sockets in one system call, with io_uring(7).
 *
 * No transfer waits for its socket, and all transfers are complete when the call returns. An event loop
 * therefore behaves the same with and without a ring. Only one thread at a time may use a ring.
 */
#ifndef BLITZDB_SERVER_RING_H
#define BLITZDB_SERVER_RING_H

#include "transport/transport.h"

/** The most transfers in one call. */
enum { BZS_TRANSFERS_MAX = 64 };

enum bzs_direction { BZS_RECEIVE, BZS_SEND };

/** One recv(2) or send(2). */
struct bzs_transfer {
    struct bzs_stream *stream;
    struct iovec bytes;
    ssize_t result; /**< The number of bytes transferred, or a negated errno. */
};

struct bzs_ring;

/** Creates a ring. Returns NULL without liburing, on a kernel older than 5.18, or if the kernel refuses. */
struct bzs_ring *bzs_ring_create(void);
void bzs_ring_destroy(struct bzs_ring *ring);

/**
 * Performs all transfers. They are done one by one if there are few, or if the ring is NULL or has failed. A
 * stream with `has_fragment` must not be part of a batch that receives.
 */
void bzs_ring_transfer(struct bzs_ring *ring, enum bzs_direction direction, struct bzs_transfer *transfers,
                       size_t count);

#endif
