/* Tests what a member replies when its Raft status changes at the worst moment. The test plays the group. */
#include <blitzdb/consensus.h>

#include "net/durability.h"
#include "refuse_allocations.h"
#include "server_fixture.h"
#include "session/shared/deferred.h"
#include "session/shared/publish.h"
#include "session/shared/replication.h"
#include "sharding/cluster.h"

static struct bzs_connection *client;

static void notify(void) {
    bzs_replication_wake_workers(server);
    bzs_durability_update(loop, true);
    bzs_worker_take_mail(&loop->worker);
}

static void begin_role_epoch(enum bzs_role role) {
    struct bzs_raft_status *raft_status = server->raft_status;
    raft_status->role_epoch++;
    raft_status->role = (int)role;
    raft_status->fresh_until_ms = role != BZS_ROLE_NONE ? INT64_MAX : 0;
    if (role == BZS_ROLE_LEADER)
        raft_status->leader_epoch = raft_status->role_epoch;
}

static void commit(void) {
    server->raft_status->committed = blitzdb_log_position(server->db);
}

static void ignore_routing_change(void *user, bool has_lost_slots) {
    (void)user;
    (void)has_lost_slots;
}

static void open_leader(void) {
    char text[] = "bind 127.0.0.1\nport 0\nthreads 1\nloglevel warning\ngroup-address 127.0.0.1:1\n ";
    const blitzdb_options options = {.struct_size = sizeof(options),
                                     .flags = BLITZDB_OPEN_CONSENSUS,
                                     .durability = BLITZDB_DURABILITY_NONE};
    create_server_with(text);
    cr_assert_eq(blitzdb_open(NULL, &options, &server->loader.db), BLITZDB_OK);
    server->db = server->loader.db;
    server->cluster = bzs_cluster_create(&(struct bzs_cluster_host){
        &config, &messages, server->raft_status, server->db, .on_routing_changed = ignore_routing_change});
    cr_assert_eq(blitzdb_consensus_lead(server->db), BLITZDB_OK);
    begin_role_epoch(BZS_ROLE_LEADER);
    notify();
    client = connect_client();
}

static void close_leader(void) {
    bzs_connection_destroy(client);
    destroy_server();
}

TestSuite(role_epoch, .init = open_leader, .fini = close_leader);

/** Runs commands, which is step 1 of raft/consensus/raft_status.h. */
static void begin(const char *commands) {
    char bytes[256];
    memcpy(bytes, commands, strlen(commands));
    client->iteration_begin = bzs_reply_stream_end(&client->reply);
    bzs_connection_input(client, &loop->batch, bytes, strlen(commands));
}

/** Takes steps 2 and 3. */
static void end(void) {
    bzs_durability_note_writes(loop, client, 0);
    bzs_durability_note_wait(loop, &client->session);
    notify();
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
    server->raft_status->fresh_until_ms = 0;
    end();
    expect_sent(client, "");
}

Test(role_epoch, a_late_read_waits_for_the_next_lease) {
    read_beyond_lease();
    server->raft_status->fresh_until_ms = INT64_MAX;
    notify();
    expect_sent(client, "$-1\r\n$-1\r\n$-1\r\n");
}

Test(role_epoch, a_late_read_is_discarded_without_a_lease) {
    read_beyond_lease();
    begin_role_epoch(BZS_ROLE_NONE);
    notify();
    expect_closed_after("");
}

Test(role_epoch, a_follower_discards_a_reply_if_its_epoch_ends) {
    begin_role_epoch(BZS_ROLE_FOLLOWER);
    notify();
    begin("READONLY\r\n" GET);
    begin_role_epoch(BZS_ROLE_NONE);
    end();
    expect_closed_after("");
}

Test(role_epoch, committed_writes_are_answered_after_the_epoch) {
    begin("INCR k\r\n");
    end();
    commit();
    begin(GET);
    begin_role_epoch(BZS_ROLE_NONE);
    end();
    expect_closed_after(":1\r\n");
}

Test(role_epoch, positions_of_a_later_epoch_do_not_count) {
    begin("INCR k\r\n");
    end();
    begin_role_epoch(BZS_ROLE_LEADER);
    commit();
    notify();
    expect_closed_after("");
}

Test(role_epoch, commands_wait_during_a_transfer_until_they_time_out) {
    server->raft_status->role = BZS_ROLE_TRANSFERRING;
    begin("INCR k\r\nINCR k\r\n");
    bzs_durability_note_wait(loop, &client->session);
    expect_sent(client, "");
    loop->worker.tick_ms += 3 * config.group.election_ms;
    bzs_durability_update(loop, true);
    expect_sent(client, "-CLUSTERDOWN The cluster is down\r\n-CLUSTERDOWN The cluster is down\r\n");
    cr_assert_eq(blitzdb_log_position(server->db), 0);
}

Test(role_epoch, a_publish_is_dropped_when_its_epoch_ends) {
    struct bzs_connection *listener = connect_client();
    run(listener, "SUBSCRIBE c\r\n");
    begin("PUBLISH c m\r\n");
    begin_role_epoch(BZS_ROLE_NONE);
    end();
    expect_sent(listener, "");
    cr_assert_eq(server->commit_queue.size_bytes, 0);
    bzs_connection_destroy(listener);
}

Test(role_epoch, malformed_or_unallocated_publishes_reach_nobody) {
    static const char encoded[] = "\0\1\0\0\0cm";
    run(client, "SUBSCRIBE c\r\n");
    for (size_t size = 0; size <= 5; size++)
        bzs_publish_receive(server, (struct bzs_slice){encoded, size});
    allocations_left = 0;
    size_t count =
        bzs_publish_post(server, BZS_PUBLISH_GLOBAL, (struct bzs_slice){"c", 1}, (struct bzs_slice){"x", 1});
    allocations_left = -1;
    cr_assert_eq(count, 0);
    bzs_publish_receive(server, (struct bzs_slice){encoded, sizeof(encoded) - 1});
    notify();
    expect_sent(client, "*3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$1\r\nm\r\n");
}

static void post(const char *payload) {
    cr_assert_eq(bzs_publish_post(server, BZS_PUBLISH_GLOBAL, (struct bzs_slice){"c", 1},
                                  (struct bzs_slice){payload, strlen(payload)}),
                 1);
}

Test(role_epoch, a_publish_of_a_script_waits_for_both_commits) {
    struct bzs_connection *listener = connect_client();
    struct bzs_deferred_queue script = {.failed = false};
    bzs_link_init(&script.entries);
    run(listener, "SUBSCRIBE c\r\n");
    begin("INCR k\r\n");
    bzs_deferred_capture(&script);
    post("m");
    size_t size_bytes = script.size_bytes;
    post("dropped");
    bzs_deferred_truncate(&script, size_bytes);
    bzs_deferred_capture(NULL);
    cr_assert_eq(server->commit_queue.size_bytes, 0);

    bzs_deferred_release(server, &script, false);
    bzs_deferred_truncate(&script, 0);
    end();
    expect_sent(listener, "");

    commit();
    notify();
    expect_sent(listener, "*3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$1\r\nm\r\n");
    bzs_connection_destroy(listener);
}
