/* Tests that a subscriber moves to another event loop only when its old loop has no message left for it. */
#include <sys/eventfd.h>

#include "net/balance.h"
#include "net/delivery.h"
#include "pubsub/pubsub.h"
#include "server_fixture.h"

static void publish(void) {
    cr_assert_eq(bzs_publish(&server->hub, bzs_slice_of("news"), bzs_slice_of("x")), 1);
}

Test(moving_subscriber, waits_for_its_messages) {
    char settings[] = "port 0\nthreads 2\nloglevel warning\n ";
    create_server_with(settings);
    server->loading = false;
    struct bzs_loop *target = loop + 1;
    const struct bzs_stream stream = {.transport = &bzs_transport_plain, .fd = eventfd(0, 0)};
    cr_assert(bzs_loop_add(loop, stream, -1, true));
    struct bzs_connection *subscriber =
        bzs_connection_of(BZS_LINK_OWNER(loop->worker.sessions.next, struct bzs_session, all));
    run(subscriber, "SUBSCRIBE news\r\n");
    loop->balance.next_loop = 1;

    publish();
    cr_assert_not(bzs_balance_before_serving(loop, subscriber), "The message is in the mailbox.");
    bzs_delivery_take_mail(loop);
    cr_assert_not(bzs_balance_before_serving(loop, subscriber), "Both loops would send the message.");
    bzs_delivery_finish_too(loop);
    bzs_link_remove(&subscriber->active);
    cr_assert(bzs_balance_before_serving(loop, subscriber));

    publish();
    cr_assert_eq(target->worker.mailbox.count, 1);
    cr_assert(target->worker.mailbox.envelopes->holds_peer);
    destroy_server();
}
