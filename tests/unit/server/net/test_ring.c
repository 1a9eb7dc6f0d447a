/* Many transfers in one call: each ends as it would alone, with a ring and without. */
#include <criterion/criterion.h>
#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

#include "net/ring.h"

enum { COUNT = BZS_TRANSFERS_MAX, STALLED = 1, CLOSED = 2 };

static struct bzs_stream streams[COUNT];
static struct bzs_transfer transfers[COUNT];
static int peers[COUNT];
static char bytes[COUNT];

static void connect_all(void) {
    for (size_t i = 0; i < COUNT; i++) {
        int pair[2];
        cr_assert_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair), 0);
        streams[i] = (struct bzs_stream){.transport = &bzs_transport_plain, .fd = pair[0]};
        transfers[i] = (struct bzs_transfer){&streams[i], {&bytes[i], 1}, 99};
        peers[i] = pair[1];
    }
    close(peers[CLOSED]);
}

TestSuite(ring, .init = connect_all, .timeout = 60);

static void receive_and_answer(struct bzs_ring *ring) {
    for (size_t i = 0; i < COUNT; i++)
        if (i != STALLED && i != CLOSED)
            cr_assert_eq(write(peers[i], &(char){(char)i}, 1), 1);
    while (write(streams[STALLED].fd, bytes, sizeof bytes) > 0)
        continue;

    bzs_ring_transfer(ring, BZS_RECEIVE, transfers, COUNT);
    for (size_t i = 0; i < COUNT; i++)
        cr_assert_eq(transfers[i].result, i == STALLED ? -EAGAIN : i == CLOSED ? 0 : 1);
    bzs_ring_transfer(ring, BZS_SEND, transfers, COUNT);

    for (size_t i = 0; i < COUNT; i++) {
        char echo;
        cr_assert_eq(transfers[i].result, i == STALLED ? -EAGAIN : i == CLOSED ? -EPIPE : 1);
        cr_assert(transfers[i].result < 0 || (read(peers[i], &echo, 1) == 1 && echo == (char)i));
    }
    bzs_ring_destroy(ring);
}

/* A peer that neither sends nor reads holds nobody up, and one that has gone raises no signal. */
Test(ring, waits_for_no_socket) {
    receive_and_answer(bzs_ring_create());
}

/* The kernel has none to offer. */
Test(ring, does_the_same_without_one) {
    receive_and_answer(NULL);
}

/* Its descriptor, the lowest free one, is closed behind its back: the kernel refuses every submission. */
Test(ring, does_the_same_when_it_fails) {
    struct bzs_ring *ring = bzs_ring_create();
    close(peers[CLOSED]);

    receive_and_answer(ring);
}
