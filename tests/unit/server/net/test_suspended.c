/* Tests how the event loop wakes suspended sessions. The test takes the loop's steps, and sets the time. */
#include "net/durability.h"
#include "net/suspended.h"
#include "refuse_allocations.h"
#include "server_fixture.h"
#include "session/dispatch/run.h"
#include "session/suspend.h"

static struct bzs_connection *client, *other;

static void open_server(void) {
    char text[] = "bind 127.0.0.1\nport 0\nthreads 1\nloglevel warning\n ";
    create_server_with(text);
    client = connect_client();
    other = connect_client();
}

static void close_server(void) {
    bzs_connection_destroy(client);
    bzs_connection_destroy(other);
    cr_assert_eq(loop->worker.blocked_count, 0);
    destroy_server();
}

TestSuite(suspended, .init = open_server, .fini = close_server);

static void expect_reply(struct bzs_connection *to, const char *commands, const char *text) {
    struct bzs_slice sent = ask(to, commands);
    cr_assert(sent.size == strlen(text) && memcmp(sent.data, text, sent.size) == 0, "%.*s", (int)sent.size,
              sent.data);
}

static void suspend(struct bzs_connection *connection, const char *commands) {
    expect_reply(connection, commands, "");
    cr_assert(bzs_session_is_waiting(&connection->session));
    bzs_durability_note_wait(loop, &connection->session);
}

static void poll_at(int64_t tick_ms) {
    loop->worker.tick_ms = tick_ms;
    bzs_durability_update(loop, true);
}

/* A blocked client times out exactly at its deadline, and then runs the rest of its pipeline. */
Test(suspended, wakes_at_the_deadline) {
    suspend(client, "BLPOP k 100\r\nPING\r\n");
    int64_t until_ms = client->session.suspension.until_ms;

    poll_at(until_ms - 1);
    cr_assert_eq(loop->blocked.earliest_ms, until_ms);
    expect_reply(client, "", "");
    poll_at(until_ms);

    cr_assert_eq(loop->runnable.next, &client->active);
    expect_reply(client, "", "*-1\r\n+PONG\r\n");
}

/* A command is retried when the leader changes. */
Test(suspended, a_retried_read_gets_the_entries_added_meanwhile) {
    expect_reply(other, "XADD s 1-1 f old\r\n", "$3\r\n1-1\r\n");
    suspend(client, "XREAD BLOCK 0 STREAMS $ s 5 $\r\n");

    cr_assert(bzs_suspended_retry(loop, &client->session));
    expect_reply(other, "XADD s 1-2 f v\r\n", "$3\r\n1-2\r\n");

    expect_reply(client, "", "*1\r\n*2\r\n$1\r\ns\r\n*1\r\n*2\r\n$3\r\n1-2\r\n*2\r\n$1\r\nf\r\n$1\r\nv\r\n");
}

/* A client that was served just before its deadline gets the element, which would otherwise be lost. */
Test(suspended, keeps_an_element_popped_at_the_last_moment) {
    suspend(client, "BLPOP k 100\r\n");
    expect_reply(other, "RPUSH k v\r\n", ":1\r\n");

    poll_at(client->session.suspension.until_ms);
    cr_assert(bzs_session_is_waiting(&client->session));
    bzs_suspended_collect(loop);

    expect_reply(client, "", "*2\r\n$1\r\nk\r\n$1\r\nv\r\n");
}

/* A shutdown answers WAIT, but closes a blocked client without a reply, because its time is not up. */
Test(suspended, ends_waits_at_shutdown) {
    suspend(client, "BLPOP k 0\r\n");
    suspend(other, "WAIT 1 0\r\n");

    loop->stop_by_ms = INT64_MAX;
    poll_at(loop->worker.tick_ms);

    expect_reply(other, "", ":0\r\n");
    expect_reply(client, "", "");
    cr_assert(client->session.close_when_sent);
    cr_assert_not(bzs_blocked_clients_exist(&server->blocked_clients));
}

/* A retried command blocks again if its key is still empty. Without memory its connection is closed. */
Test(suspended, retries_a_blocked_command) {
    suspend(client, "BLPOP k 0\r\n");
    cr_assert(bzs_suspended_retry(loop, &client->session));
    cr_assert_not(bzs_suspended_retry(loop, &client->session));
    suspend(client, "");

    allocations_left = 0;
    cr_assert(bzs_suspended_retry(loop, &client->session));
    allocations_left = -1;

    expect_reply(client, "", "");
    cr_assert(client->session.close_when_sent);
}

static void pause_clients(int64_t until_ms) {
    server->hub.pause_all = true;
    server->hub.pause_until_ms = until_ms;
    server->hub.watching |= BZS_WATCHING_PAUSE;
}

/* A retried command waits only for the rest of its timeout, even if it is postponed on the way. */
Test(suspended, a_retried_command_keeps_its_deadline) {
    const char *const commands[] = {
        "BLPOP a b 1000\r\n", "BLMPOP 1000 1 a LEFT\r\n", "BLMOVE a b LEFT LEFT 1000\r\n",
        "BZPOPMIN a 1e3\r\n", "BZMPOP 1000 1 a MIN\r\n",  "XREAD BLOCK 5 BLOCK 1000000 STREAMS a $\r\n"};
    for (size_t i = 0; i < sizeof(commands) / sizeof(*commands); i++) {
        suspend(client, commands[i]);
        const int64_t until_ms = client->session.suspension.until_ms;
        pause_clients(INT64_MAX);
        cr_assert(bzs_suspended_retry(loop, &client->session));
        suspend(client, "");
        pause_clients(0);
        bzs_suspended_wake(loop, &client->session);

        /* The deadline moves closer instead of the clock, which the handler reads by itself. */
        client->session.suspension.queued->timeout.until_ms -= 900000;
        suspend(client, "");

        const int64_t error_ms = client->session.suspension.until_ms - (until_ms - 900000);
        cr_assert(error_ms >= 0 && error_ms < 50000, "%s: %lld", commands[i], (long long)error_ms);
        bzs_session_cancel_suspension(&client->session);
    }
}

/* A command that cannot be copied for later closes its connection, and never runs. */
Test(suspended, closes_the_connection_without_memory) {
    const struct bzs_slice argv[] = {{"GET", 3}, {"k", 1}};
    expect_reply(other, "CLIENT PAUSE 100 ALL\r\n", "+OK\r\n");

    allocations_left = 0;
    bzs_session_run(&client->session, argv, 2);
    allocations_left = -1;

    cr_assert(client->session.close_now);
    cr_assert_null(client->session.suspension.reason);
}
