#include "net/ring.h"

#include <errno.h>
#include <stdlib.h>

#ifdef BZS_HAS_URING
#include <liburing.h>

enum { TRANSFERS_MIN = 3 }; /* Fewer transfers are cheaper one by one. */

struct bzs_ring {
    struct io_uring queues;
    bool has_failed; /**< The ring contains requests that must never be submitted. */
};

struct bzs_ring *bzs_ring_create(void) {
    struct bzs_ring *ring = calloc(1, sizeof *ring);
    if (ring != NULL && io_uring_queue_init(BZS_TRANSFERS_MAX, &ring->queues, IORING_SETUP_SUBMIT_ALL) == 0)
        return ring;
    free(ring);
    return NULL;
}

void bzs_ring_destroy(struct bzs_ring *ring) {
    if (ring != NULL)
        io_uring_queue_exit(&ring->queues);
    free(ring);
}

/**
 * Fills in an io_uring request for a transfer. MSG_DONTWAIT makes a request fail with EAGAIN instead of
 * waiting for the socket.
 */
static void prepare(struct io_uring_sqe *request, enum bzs_direction direction,
                    struct bzs_transfer *transfer) {
    int fd = transfer->stream->fd;
    struct iovec bytes = transfer->bytes;
    if (direction == BZS_SEND && transfer->stream->transport->encode != NULL)
        bytes = transfer->stream->transport->encode(transfer->stream, &transfer->bytes, 1);
    if (direction == BZS_RECEIVE)
        io_uring_prep_recv(request, fd, bytes.iov_base, bytes.iov_len, MSG_DONTWAIT);
    else
        io_uring_prep_send(request, fd, bytes.iov_base, bytes.iov_len, MSG_DONTWAIT | MSG_NOSIGNAL);
    io_uring_sqe_set_data(request, transfer);
}

static void complete(struct bzs_transfer *transfer, enum bzs_direction direction, ssize_t result) {
    const struct bzs_transport *transport = transfer->stream->transport;
    if (direction == BZS_RECEIVE && transport->decode != NULL && result > 0)
        result = transport->decode(transfer->stream, transfer->bytes.iov_base, (size_t)result);
    else if (direction == BZS_SEND && transport->note_sent != NULL && result >= 0)
        result = transport->note_sent(transfer->stream, (size_t)result);
    transfer->result = result;
}

/** Performs transfers through the ring, starting with the first. Returns how many it has performed. */
static size_t submit_batch(struct bzs_ring *ring, enum bzs_direction direction,
                           struct bzs_transfer *transfers, size_t count) {
    if (ring == NULL || ring->has_failed || count < TRANSFERS_MIN)
        return 0;
    for (size_t i = 0; i < count; i++)
        prepare(io_uring_get_sqe(&ring->queues), direction, &transfers[i]);
    int submitted = io_uring_submit(&ring->queues);
    ring->has_failed = submitted != (int)count;
    for (int i = 0; i < submitted; i++) {
        struct io_uring_cqe *completion;
        while (io_uring_wait_cqe(&ring->queues, &completion) != 0)
            continue; /* The kernel may use the buffer until the request has completed. */
        complete(io_uring_cqe_get_data(completion), direction, completion->res);
        io_uring_cqe_seen(&ring->queues, completion);
    }
    return submitted > 0 ? (size_t)submitted : 0;
}

#else

struct bzs_ring *bzs_ring_create(void) {
    return NULL;
}

void bzs_ring_destroy(struct bzs_ring *ring) {
    (void)ring;
}

#define submit_batch(ring, direction, transfers, count) ((void)(ring), (size_t)0)

#endif

void bzs_ring_transfer(struct bzs_ring *ring, enum bzs_direction direction, struct bzs_transfer *transfers,
                       size_t count) {
    for (size_t i = submit_batch(ring, direction, transfers, count); i < count; i++) {
        struct bzs_stream *stream = transfers[i].stream;
        const struct iovec *bytes = &transfers[i].bytes;
        ssize_t size = direction == BZS_RECEIVE
                           ? stream->transport->receive(stream, bytes->iov_base, bytes->iov_len)
                           : stream->transport->send(stream, bytes, 1);
        transfers[i].result = size >= 0 ? size : -errno;
    }
}
