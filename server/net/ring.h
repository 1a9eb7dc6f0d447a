/**
 * @file
 * @brief Receives from many sockets, or sends to them, in one system call: io_uring(7).
 *
 * Nothing stays in the ring: no transfer waits for its socket, and all are over when the call returns. So a
 * loop works the same with it and without. A ring belongs to one thread at a time.
 */
#ifndef BLITZDB_SERVER_RING_H
#define BLITZDB_SERVER_RING_H

#include "transport/transport.h"

/** Most transfers in one call. */
enum { BZS_TRANSFERS_MAX = 64 };

enum bzs_direction { BZS_RECEIVE, BZS_SEND };

/** One recv(2) or send(2). */
struct bzs_transfer {
    struct bzs_stream *stream;
    struct iovec bytes;
    ssize_t result; /**< bytes, or an errno below 0 */
};

struct bzs_ring;

/** NULL: the program was built without liburing, or the kernel is older than 5.18 or refuses. */
struct bzs_ring *bzs_ring_create(void);
void bzs_ring_destroy(struct bzs_ring *ring);

/** Makes all transfers; one by one if they are few, or if the ring is NULL or has failed. A stream with a
 * fragment receives alone. */
void bzs_ring_transfer(struct bzs_ring *ring, enum bzs_direction direction, struct bzs_transfer *transfers,
                       size_t count);

#endif
