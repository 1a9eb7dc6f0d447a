/* Tests that the receivers of a large message send it from the same memory. */
#include <stdio.h>
#include <sys/uio.h>

#include "net/delivery.h"
#include "pubsub/peer.h"
#include "pubsub/pubsub.h"
#include "refuse_allocations.h"
#include "server_fixture.h"

enum { PAYLOAD_SIZE = 10000 };

static char payload[PAYLOAD_SIZE + 1];
static struct bzs_connection *resp2, *resp3;

static void open_clients(void) {
    char settings[] = "port 0\nthreads 1\nloglevel warning\n ";
    create_server_with(settings);
    server->loading = false;
    for (size_t i = 0; i < PAYLOAD_SIZE; i++)
        payload[i] = (char)('a' + i % 23);
    resp2 = connect_client();
    resp3 = connect_client();
    run(resp2, "SUBSCRIBE news\r\n");
    run(resp3, "HELLO 3\r\nSUBSCRIBE news\r\n");
}

static void close_clients(void) {
    allocations_left = -1;
    bzs_connection_destroy(resp2);
    bzs_connection_destroy(resp3);
    destroy_server();
}

TestSuite(delivery, .init = open_clients, .fini = close_clients);

static void publish(void) {
    cr_assert_eq(bzs_publish(&server->hub, bzs_slice_of("news"), bzs_slice_of(payload)), 2);
}

/** Checks that a client's output is `head`, the payload and a line end. Returns its uncopied part. */
static const void *expect_output(const struct bzs_connection *client, const char *head) {
    static char expected[2 * PAYLOAD_SIZE];
    struct iovec parts[4];
    const struct bzs_reply *reply = &client->reply;
    cr_assert_eq(bzs_reply_pending(reply), (size_t)sprintf(expected, "%s%s\r\n", head, payload));
    cr_assert_eq(bzs_reply_parts(reply, bzs_reply_stream_end(reply), parts, 4), 3);
    for (size_t i = 0, offset = 0; i < 3; offset += parts[i++].iov_len)
        cr_assert_arr_eq(parts[i].iov_base, expected + offset, parts[i].iov_len);
    cr_assert_gt(parts[1].iov_len, PAYLOAD_SIZE);
    return parts[1].iov_base;
}

/* The message stays valid until its last receiver has sent it. */
Test(delivery, subscribers_share_a_message) {
    publish();
    bzs_delivery_take_mail(loop);
    const void *shared = expect_output(resp2, "*3\r\n$7\r\nmessage\r\n$4\r\nnews\r\n$10000\r\n");
    bzs_reply_consume(&resp2->reply, bzs_reply_pending(&resp2->reply));
    cr_assert_eq(expect_output(resp3, ">3\r\n$7\r\nmessage\r\n$4\r\nnews\r\n$10000\r\n"), shared);
}

Test(delivery, medium_messages_are_shared_only_in_a_large_burst) {
    payload[1000] = '\0';
    publish();
    bzs_delivery_take_mail(loop);
    cr_assert_null(resp2->reply.values);
    for (int i = 0; i < 2000; i++)
        publish();
    bzs_delivery_take_mail(loop);
    cr_assert_eq(resp2->reply.values->end, 2000);
}

Test(delivery, an_invalidation_is_not_copied) {
    const struct bzs_slice key = bzs_slice_of(payload);
    struct bzs_message *message = bzs_message_of_bulks(BZS_MESSAGE_INVALIDATE, &key, 1);
    bzs_peer_invalidate(resp3->session.peer, message);
    bzs_delivery_take_mail(loop);
    cr_assert_eq(expect_output(resp3, ">2\r\n$10\r\ninvalidate\r\n*1\r\n$10000\r\n"), message->bytes + 1);
    cr_assert_eq(message->holders, 2);
    bzs_message_release(message);
}

Test(delivery, a_shared_message_counts_as_memory_and_toward_the_output_limit) {
    server->config->output_limits[BZS_OUTPUT_PUBSUB].hard = PAYLOAD_SIZE * 3 / 2;
    for (int count = 1; count <= 2; count++) {
        publish();
        bzs_delivery_take_mail(loop);
        cr_assert_eq(resp2->session.close_now, count == 2);
        bzs_connection_update_stats(resp2);
        cr_assert_gt(resp2->session.output_room, (uint32_t)(count * PAYLOAD_SIZE));
    }
}

/* The list of a client's shared messages takes two allocations. */
Test(delivery, a_subscriber_is_dropped_if_memory_runs_out) {
    publish();
    allocations_left = 1;
    bzs_delivery_take_mail(loop);
    cr_assert(resp2->session.close_now && resp3->session.close_now);
}
