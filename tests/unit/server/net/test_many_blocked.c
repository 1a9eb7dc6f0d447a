/* Tests that the work for one command does not grow with the blocked clients that it cannot serve. */
#include <stdio.h>

#include "blocking/queues/ready_streams.h"
#include "blocking/wake.h"
#include "net/durability.h"
#include "net/suspended.h"
#include "server_fixture.h"
#include "session/suspend.h"

enum { GROUP_COUNT = 40, CLIENT_COUNT = 2 * GROUP_COUNT };

static struct bzs_connection *clients[CLIENT_COUNT], *writer;
static unsigned checks, comparisons, polls;

bool __real_bzs_stream_is_ready(blitzdb *db, const struct bzs_key_queue_entry *entry);
bool __wrap_bzs_stream_is_ready(blitzdb *db, const struct bzs_key_queue_entry *entry);
bool __wrap_bzs_stream_is_ready(blitzdb *db, const struct bzs_key_queue_entry *entry) {
    checks++;
    return __real_bzs_stream_is_ready(db, entry);
}

bool __real_bzs_stream_waits_are_equal(const struct bzs_key_queue_entry *a,
                                       const struct bzs_key_queue_entry *b);
bool __wrap_bzs_stream_waits_are_equal(const struct bzs_key_queue_entry *a,
                                       const struct bzs_key_queue_entry *b);
bool __wrap_bzs_stream_waits_are_equal(const struct bzs_key_queue_entry *a,
                                       const struct bzs_key_queue_entry *b) {
    comparisons++;
    return __real_bzs_stream_waits_are_equal(a, b);
}

bool __real_bzs_session_poll(struct bzs_session *session, const struct bzs_wait_state *state);
bool __wrap_bzs_session_poll(struct bzs_session *session, const struct bzs_wait_state *state);
bool __wrap_bzs_session_poll(struct bzs_session *session, const struct bzs_wait_state *state) {
    polls++;
    return __real_bzs_session_poll(session, state);
}

static void block(struct bzs_connection *client, const char *commands) {
    ask(client, commands);
    cr_assert(bzs_session_is_waiting(&client->session));
    bzs_durability_note_wait(loop, &client->session);
}

/** Blocks two consumers of each group on one stream. */
static void open_server(void) {
    char text[] = "bind 127.0.0.1\nport 0\nthreads 1\nloglevel warning\n ";
    char commands[128];
    create_server_with(text);
    writer = connect_client();
    for (int i = 0; i < CLIENT_COUNT; i++) {
        (void)snprintf(commands, sizeof commands,
                       "XGROUP CREATE s %d $ MKSTREAM\r\nXREADGROUP GROUP %d c BLOCK 0 STREAMS s >\r\n",
                       i / 2, i / 2);
        clients[i] = connect_client();
        block(clients[i], commands);
    }
    checks = 0;
}

static void close_server(void) {
    for (int i = 0; i < CLIENT_COUNT; i++)
        bzs_connection_destroy(clients[i]);
    bzs_connection_destroy(writer);
    destroy_server();
}

TestSuite(many_blocked, .init = open_server, .fini = close_server);

/* A new entry goes to the first consumer of each group, and each consumer is examined once. */
Test(many_blocked, examines_each_consumer_once) {
    ask(writer, "XADD s 1 f v\r\n");
    bzs_suspended_collect(loop);

    cr_assert_eq(checks, CLIENT_COUNT);
    for (int i = 0; i < CLIENT_COUNT; i++)
        cr_assert_eq(bzs_session_is_woken(&clients[i]->session), i % 2 == 0);
    ask(writer, "XADD s 2 f v\r\n");
    cr_assert_eq(loop->worker.blocked_count, 0);
}

/* When all consumers of a stream are in one group, the first that finds nothing ends the scan. */
Test(many_blocked, examines_two_consumers_of_a_single_group) {
    struct bzs_connection *consumers[10];
    ask(writer, "XGROUP CREATE t g $ MKSTREAM\r\n");
    for (int i = 0; i < 10; i++) {
        consumers[i] = connect_client();
        block(consumers[i], "XREADGROUP GROUP g c BLOCK 0 STREAMS t >\r\n");
    }
    checks = comparisons = 0;

    ask(writer, "XADD t 1 f v\r\n");

    cr_assert_eq(checks + comparisons, 2);
    cr_assert_eq(loop->worker.blocked_count, CLIENT_COUNT + 9);
    for (int i = 0; i < 10; i++)
        bzs_connection_destroy(consumers[i]);
}

Test(many_blocked, a_value_of_another_type_ends_the_scan) {
    struct bzs_connection *first = connect_client(), *second = connect_client();
    block(first, "BLPOP t 0\r\n");
    block(second, "BLPOP t 0\r\n");
    const struct bzs_key_queue *queue = first->session.background->client.entries->queue;

    ask(writer, "ZADD t 1 v\r\n");

    cr_assert_eq(queue->examined, &queue->entries);
    ask(writer, "DEL t\r\nRPUSH t v w\r\n");
    cr_assert_eq(loop->worker.blocked_count, CLIENT_COUNT);
    bzs_connection_destroy(first);
    bzs_connection_destroy(second);
}

Test(many_blocked, serves_a_list_client_behind_a_stream_reader) {
    struct bzs_connection *reader = connect_client(), *popper = connect_client();
    block(reader, "XREAD BLOCK 0 STREAMS t 0\r\n");
    block(popper, "BLPOP t 0\r\n");

    ask(writer, "RPUSH t v\r\n");

    cr_assert_eq(loop->worker.blocked_count, CLIENT_COUNT + 1);
    bzs_connection_destroy(reader);
    bzs_connection_destroy(popper);
}

/* The commands with which consumers process their entries examine no other consumer. */
Test(many_blocked, examines_nobody_without_new_entries) {
    ask(writer,
        "XACK s 0 1\r\nXREADGROUP GROUP 0 c STREAMS s >\r\nXCLAIM s 0 c 0 1\r\nXAUTOCLAIM s 0 c 0 0\r\n"
        "XDEL s 1\r\nXDELEX s IDS 1 1\r\nXACKDEL s 0 IDS 1 1\r\nXTRIM s MAXLEN 0\r\n"
        "XGROUP CREATECONSUMER s 0 d\r\nXGROUP DELCONSUMER s 0 d\r\nPERSIST s\r\n");

    cr_assert_eq(checks, 0);
}

Test(many_blocked, examines_nobody_after_unrelated_keyless_writes) {
    ask(writer, "FT.ALIASDEL a\r\nSELECT 1\r\nFLUSHDB\r\n");
    cr_assert_eq(checks, 0);

    ask(writer, "SELECT 0\r\nFLUSHDB\r\n");
    cr_assert_eq(loop->worker.blocked_count, 0);
}

#if BZS_HAS_LUA
/* A script examines the same clients as its commands would. */
Test(many_blocked, a_script_examines_only_the_clients_that_it_may_serve) {
    ask(writer, "EVAL \"redis.call('XACK', 's', 0, 1)\" 0\r\n");
    cr_assert_eq(checks, 0);

    ask(writer, "XADD t 1 f v\r\nEVAL \"redis.call('COPY', 't', 's', 'REPLACE')\" 0\r\n");
    cr_assert_eq(loop->worker.blocked_count, 0);
}
#endif

/* The scan goes on correctly after a client that is in the same queue twice. */
Test(many_blocked, serves_a_client_that_names_a_stream_twice) {
    struct bzs_connection *reader = connect_client();
    block(reader, "XREAD BLOCK 0 STREAMS s s 9 0\r\n");

    ask(writer, "XADD s 1 f v\r\n");

    cr_assert_eq(loop->worker.blocked_count, GROUP_COUNT);
    bzs_connection_destroy(reader);
}

/* Neither a sync nor the timeout of one client polls the other blocked clients. */
Test(many_blocked, polls_only_the_client_that_is_due) {
    block(writer, "BLPOP k 1\r\n");

    bzs_suspended_poll(loop, 1, false);
    loop->worker.tick_ms = writer->session.suspension.until_ms;
    bzs_durability_update(loop, true);

    cr_assert(bzs_session_is_woken(&writer->session));
    cr_assert_eq(polls, 1);
}

/* A sync polls only the first client of those that wait for the same number of replicas. */
Test(many_blocked, polls_one_client_for_each_kind_of_wait) {
    struct bzs_connection *waiters[CLIENT_COUNT];
    for (int i = 0; i < CLIENT_COUNT; i++) {
        waiters[i] = connect_client();
        block(waiters[i], i % 2 == 0 ? "WAIT 1 0\r\n" : "WAIT 2 0\r\n");
    }
    block(writer, "WAIT 1 1000\r\n");

    bzs_suspended_poll(loop, 1, false);
    cr_assert_eq(polls, 2);

    loop->worker.tick_ms = writer->session.suspension.until_ms;
    bzs_durability_update(loop, true);
    cr_assert_not(bzs_session_is_waiting(&writer->session));
    for (int i = 0; i < CLIENT_COUNT; i++)
        bzs_connection_destroy(waiters[i]);
}

static bool is_replicated(const struct bzs_suspension *wait, const struct bzs_wait_state *state) {
    return state->durable >= wait->value + wait->replicas;
}

/* No wait is overlooked, whatever the order of the positions, and even if there are more kinds than queues.
 */
Test(many_blocked, wakes_each_wait_at_its_position) {
    static const struct bzs_suspend_reason reason = {.resumption = BZS_RESUME_DISPATCH,
                                                     .is_over = is_replicated};
    struct bzs_connection *waiters[CLIENT_COUNT];
    for (unsigned i = 0; i < CLIENT_COUNT; i++) {
        waiters[i] = connect_client();
        struct bzs_suspension *wait = &waiters[i]->session.suspension;
        *wait = (struct bzs_suspension){&reason, INT64_MAX, (7 * i + 20) % 31,
                                        (uint8_t)(1 + i % (BZS_REPLICA_QUEUES + 2)), .is_waiting = true};
        bzs_link_init(&wait->link);
        bzs_durability_note_wait(loop, &waiters[i]->session);
    }

    for (uint64_t position = 0; position < 40; position++) {
        bzs_suspended_poll(loop, position, false);
        for (int i = 0; i < CLIENT_COUNT; i++) {
            const struct bzs_suspension *wait = &waiters[i]->session.suspension;
            cr_assert_eq(wait->is_waiting, position < wait->value + wait->replicas);
        }
    }
    for (int i = 0; i < CLIENT_COUNT; i++)
        bzs_connection_destroy(waiters[i]);
}

/* The periodic check examines no consumer while the stream exists, and wakes them all once it is gone. */
Test(many_blocked, checks_each_stream_once_in_a_period) {
    bzs_wake_if_streams_are_gone(server, 1);
    cr_assert_eq(blitzdb_del(server->db, "s", 1), BLITZDB_OK);
    bzs_wake_if_streams_are_gone(server, 1);
    cr_assert_eq(checks, 0);

    bzs_wake_if_streams_are_gone(server, 2);

    cr_assert_eq(loop->worker.blocked_count, 0);
}
