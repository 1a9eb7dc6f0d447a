/* Tests that each transfer of a batch has the result that it would have alone, with and without a ring. */
#include <criterion/criterion.h>
#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

#include "net/ring.h"

enum { COUNT = BZS_TRANSFERS_MAX, STALLED = 1, CLOSED = 2 };

static struct bzs_stream streams[COUNT];
static struct bzs_transfer transfers[COUNT];
static int clients[COUNT];
static char bytes[COUNT];

static void connect_all(void) {
    for (size_t i = 0; i < COUNT; i++) {
        int pair[2];
        cr_assert_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair), 0);
        streams[i] = (struct bzs_stream){.transport = &bzs_transport_plain, .fd = pair[0]};
        transfers[i] = (struct bzs_transfer){&streams[i], {&bytes[i], 1}, 99};
        clients[i] = pair[1];
    }
    close(clients[CLOSED]);
}

TestSuite(ring, .init = connect_all, .timeout = 60);

static void receive_and_answer(struct bzs_ring *ring) {
    for (size_t i = 0; i < COUNT; i++)
        if (i != STALLED && i != CLOSED)
            cr_assert_eq(write(clients[i], &(char){(char)i}, 1), 1);
    while (write(streams[STALLED].fd, bytes, sizeof bytes) > 0)
        continue;

    bzs_ring_transfer(ring, BZS_RECEIVE, transfers, COUNT);
    for (size_t i = 0; i < COUNT; i++)
        cr_assert_eq(transfers[i].result, i == STALLED ? -EAGAIN : i == CLOSED ? 0 : 1);
    bzs_ring_transfer(ring, BZS_SEND, transfers, COUNT);

    for (size_t i = 0; i < COUNT; i++) {
        char echo;
        cr_assert_eq(transfers[i].result, i == STALLED ? -EAGAIN : i == CLOSED ? -EPIPE : 1);
        cr_assert(transfers[i].result < 0 || (read(clients[i], &echo, 1) == 1 && echo == (char)i));
    }
    bzs_ring_destroy(ring);
}

/* A client that neither sends nor reads delays no other client, and a closed one raises no signal. */
Test(ring, waits_for_no_socket) {
    receive_and_answer(bzs_ring_create());
}

/* This is the case of a kernel without io_uring. */
Test(ring, does_the_same_without_one) {
    receive_and_answer(NULL);
}

/* The test closes the ring's descriptor, which was the lowest free one, so every submission fails. */
Test(ring, does_the_same_when_it_fails) {
    struct bzs_ring *ring = bzs_ring_create();
    close(clients[CLOSED]);

    receive_and_answer(ring);
}
