/* Tests how much output one iteration sends, with a transport that only counts the bytes. */
#include <sys/eventfd.h>

#include "net/send.h"
#include "server_fixture.h"

enum { KIB = 1024, PART_SIZE = 2 * KIB, OUTPUT_SIZE = 4096 * KIB, EXTRA_SIZE = 2048 * KIB };

static struct bzs_transport transport;
static size_t call_size_max = SIZE_MAX; /* The transport accepts at most this many bytes in one call. */

static ssize_t count_bytes(struct bzs_stream *, const struct iovec *parts, size_t count) {
    size_t size = 0;
    for (size_t i = 0; i < count; i++)
        size += parts[i].iov_len;
    return (ssize_t)(size < call_size_max ? size : call_size_max);
}

static struct iovec never_encode(struct bzs_stream *, const struct iovec *parts, size_t) {
    cr_assert_fail("Output with uncopied values is not sent in a batch.");
    return *parts;
}

static void open_server(void) {
    char settings[] = "port 0\nthreads 1\nloglevel warning\n ";
    create_server_with(settings);
    transport = bzs_transport_plain;
    transport.send = count_bytes;
}

TestSuite(send, .init = open_server, .fini = destroy_server);

static void release_nothing(void *) {
}

/** Adds a client whose output has far more parts than one system call takes. */
static struct bzs_connection *add_client(void) {
    static const char part[PART_SIZE];
    const struct bzs_stream stream = {.transport = &transport, .fd = eventfd(0, 0)};
    cr_assert(bzs_loop_add(loop, stream, -1, true));
    struct bzs_connection *client =
        bzs_connection_of(BZS_LINK_OWNER(loop->worker.sessions.previous, struct bzs_session, all));
    while (bzs_reply_pending(&client->reply) < OUTPUT_SIZE)
        bzs_reply_raw_kept(&client->reply, part, PART_SIZE, release_nothing, NULL);
    bzs_link_append(&loop->active, &client->active);
    return client;
}

static void expect_sent(size_t to_first, size_t to_second) {
    const struct bzs_connection *first = add_client(), *second = add_client();
    bzs_send_replies(loop);
    cr_assert_eq(OUTPUT_SIZE - bzs_reply_pending(&first->reply), to_first);
    cr_assert_eq(OUTPUT_SIZE - bzs_reply_pending(&second->reply), to_second);
}

/* Otherwise a few publishers of shared messages would outrun a subscriber, however fast it reads. */
Test(send, many_parts_use_the_whole_allowance) {
    expect_sent((size_t)512 * KIB + EXTRA_SIZE, (size_t)512 * KIB);
}

Test(send, a_full_socket_ends_the_sending) {
    call_size_max = 1000;
    expect_sent(1000, 1000);
}

Test(send, tls_has_a_smaller_allowance_and_sends_it_in_steps) {
    transport.encode = never_encode;
    call_size_max = (size_t)16 * KIB;
    expect_sent((size_t)64 * KIB + EXTRA_SIZE, (size_t)64 * KIB);
}
