/* What a member answers when its standing changes at the worst moment. The test is its group. */
#include <blitzdb/agreed.h>

#include "cluster/cluster.h"
#include "engine/bulletins.h"
#include "engine/membership.h"
#include "net/settle.h"
#include "refuse_allocations.h"
#include "server_fixture.h"

static struct bzs_connection *client;

static void tell(void) {
    bzs_membership_stir(server);
    bzs_settle(loop, true);
    bzs_worker_take_mail(&loop->worker);
}

static void change_reign(enum bzs_duty duty) {
    struct bzs_standing *standing = server->standing;
    standing->reign++;
    standing->duty = (int)duty;
    standing->fresh_until_ms = duty != BZS_DUTY_NONE ? INT64_MAX : 0;
    if (duty == BZS_DUTY_LEADS)
        standing->led_reign = standing->reign;
}

static void agree(void) {
    server->standing->agreed = blitzdb_log_position(server->db);
}

static void ignore_stir(void *user, bool has_lost_slots) {
    (void)user;
    (void)has_lost_slots;
}

static void open_leader(void) {
    char text[] = "bind 127.0.0.1\nport 0\nthreads 1\nloglevel warning\ngroup-address 127.0.0.1:1\n ";
    const blitzdb_options options = {
        .struct_size = sizeof(options), .flags = BLITZDB_OPEN_AGREED, .durability = BLITZDB_DURABILITY_NONE};
    create_server_with(text);
    cr_assert_eq(blitzdb_open(NULL, &options, &server->loader.db), BLITZDB_OK);
    server->db = server->loader.db;
    server->cluster = bzs_cluster_create(
        &(struct bzs_cluster_place){&config, &messages, server->standing, server->db, .stir = ignore_stir});
    cr_assert_eq(blitzdb_agreed_lead(server->db), BLITZDB_OK);
    change_reign(BZS_DUTY_LEADS);
    tell();
    client = connect_client();
}

static void close_leader(void) {
    bzs_connection_destroy(client);
    destroy_server();
}

TestSuite(reign, .init = open_leader, .fini = close_leader);

/** The first step of consensus/standing.h. */
static void begin(const char *commands) {
    char bytes[256];
    memcpy(bytes, commands, strlen(commands));
    client->turn_begin = bzs_reply_stream_end(&client->reply);
    bzs_connection_input(client, &loop->batch, bytes, strlen(commands));
}

/** The others. */
static void end(void) {
    bzs_settle_note_writes(loop, client, 0);
    bzs_settle_note_wait(loop, &client->session);
    tell();
}

static void expect_sent(struct bzs_connection *to, const char *text) {
    struct bzs_slice sent = ask(to, "");
    cr_assert(sent.size == strlen(text) && memcmp(sent.data, text, sent.size) == 0, "%.*s", (int)sent.size,
              sent.data);
}

static void expect_closed_after(const char *text) {
    expect_sent(client, text);
    cr_assert(client->session.close_when_sent);
    cr_assert_eq(bzs_reply_pending(&client->reply), 0);
}

#define GET "*2\r\n$3\r\nGET\r\n$1\r\nk\r\n"

static void read_beyond_lease(void) {
    begin(GET GET GET);
    server->standing->fresh_until_ms = 0;
    end();
    expect_sent(client, "");
}

Test(reign, a_late_read_waits_for_the_next_lease) {
    read_beyond_lease();
    server->standing->fresh_until_ms = INT64_MAX;
    tell();
    expect_sent(client, "$-1\r\n$-1\r\n$-1\r\n");
}

Test(reign, a_late_read_is_never_answered_without_one) {
    read_beyond_lease();
    change_reign(BZS_DUTY_NONE);
    tell();
    expect_closed_after("");
}

Test(reign, a_follower_keeps_what_it_read_while_its_data_went) {
    change_reign(BZS_DUTY_FOLLOWS);
    tell();
    begin("READONLY\r\n" GET);
    change_reign(BZS_DUTY_NONE);
    end();
    expect_closed_after("");
}

Test(reign, what_was_agreed_on_is_answered_after_the_end) {
    begin("INCR k\r\n");
    end();
    agree();
    begin(GET);
    change_reign(BZS_DUTY_NONE);
    end();
    expect_closed_after(":1\r\n");
}

Test(reign, positions_of_a_later_reign_do_not_count) {
    begin("INCR k\r\n");
    end();
    change_reign(BZS_DUTY_LEADS);
    agree();
    tell();
    expect_closed_after("");
}

Test(reign, commands_wait_while_it_yields_but_not_for_ever) {
    server->standing->duty = BZS_DUTY_YIELDS;
    begin("INCR k\r\nINCR k\r\n");
    bzs_settle_note_wait(loop, &client->session);
    expect_sent(client, "");
    loop->worker.tick_ms += 3 * config.group.election_ms;
    bzs_settle(loop, true);
    expect_sent(client, "-CLUSTERDOWN The cluster is down\r\n-CLUSTERDOWN The cluster is down\r\n");
    cr_assert_eq(blitzdb_log_position(server->db), 0);
}

Test(reign, a_message_is_dropped_with_the_reign_of_its_command) {
    struct bzs_connection *listener = connect_client();
    run(listener, "SUBSCRIBE c\r\n");
    begin("PUBLISH c m\r\n");
    change_reign(BZS_DUTY_NONE);
    end();
    expect_sent(listener, "");
    cr_assert_eq(server->bulletins.size_bytes, 0);
    bzs_connection_destroy(listener);
}

Test(reign, broken_notes_and_those_without_memory_reach_nobody) {
    static const char note[] = "\0\1\0\0\0cm";
    run(client, "SUBSCRIBE c\r\n");
    for (size_t size = 0; size <= 5; size++)
        bzs_bulletins_take_note(server, (struct bzs_slice){note, size});
    allocations_left = 0;
    size_t count = bzs_bulletins_post(server, BZS_BULLETIN_MESSAGE, (struct bzs_slice){"c", 1},
                                      (struct bzs_slice){"x", 1});
    allocations_left = -1;
    cr_assert_eq(count, 0);
    bzs_bulletins_take_note(server, (struct bzs_slice){note, sizeof(note) - 1});
    tell();
    expect_sent(client, "*3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$1\r\nm\r\n");
}
