/**
 * @file
 * @brief Two shards in one thread, with a simulated clock, network and client, and a hook for faults.
 */
#ifndef BLITZDB_TESTS_TWO_SHARDS_H
#define BLITZDB_TESTS_TWO_SHARDS_H

#include <criterion/criterion.h>
#include <stdio.h>

#include "refuse_allocations.h"
#include "settings/config.h"
#include "sharding/cluster.h"
#include "sharding/gossip.h"
#include "sharding/large_keys.h"
#include "sharding/migration.h"
#include "sharding/router.h"
#include "telemetry/messages.h"

enum { SENT_MAX = 256 };

/** A shard with one member, which commits every write at once. */
static struct shard {
    struct bzs_raft_status raft_status;
    struct bzs_cluster *cluster;
    struct bzs_leader *leader;
    blitzdb *db;
} source, target;

static struct {
    struct shard *to;
    char *bytes;
    size_t size;
    int64_t arrival_ms; /**< This is 0 unless the message travels over the simulated link. */
} sent[SENT_MAX];
static size_t sent_count, largest_message;

static const struct bzs_slot_range lower = {0, 8191}; /* It contains the keys "b" and "c", but not "a". */
static const struct bzs_command write_key = {.flags = BZS_WRITE, .keys = {{BZS_RW, .first = 1}}};
static const struct bzs_command flush = {.flags = BZS_WRITE};

static const blitzdb_options *target_options; /* NULL, or options for consensus mode */
static void (*fault)(void);
static int steps_left;
static bool drops_message, has_c, has_clients = true;
static uint8_t value_of_b;
static int64_t skipped_ms;
static uint64_t awaited_commits, most_uncommitted_bytes; /* These count only if a test makes commits lag. */
/** If this is not 0, "b" is a large string whose last byte counts the writes, as its first byte does. */
static size_t last_byte_of_b;

static const char *address_of(const struct shard *shard) {
    return shard->raft_status.view.peers[0].address;
}

static enum bzs_router_verdict admit(struct shard *shard, const struct bzs_command *command,
                                     const char *key) {
    char error[BZS_ROUTER_ERROR_SIZE];
    const struct bzs_slice argv[] = {{"", 0}, bzs_slice_of(key)};
    return bzs_router_admit(shard->cluster,
                            &(struct bzs_router_call){command, argv, 2, 0, BZS_NO_SLOT, error, false});
}

/** If the shard admits a write, a client checks that it reads its last value, and writes the next one. */
static void work_at(struct shard *shard) {
    uint8_t value = 0;
    size_t size;
    if (!has_clients || admit(shard, &write_key, "b") != BZS_ROUTER_ADMITTED)
        return;
    const uint8_t expected = value_of_b++;
    for (size_t offset = 0; offset <= last_byte_of_b; offset += last_byte_of_b + (last_byte_of_b == 0)) {
        cr_assert_eq(blitzdb_get_range(shard->db, "b", 1, offset, &value, 1, &size), BLITZDB_OK);
        cr_assert(size == 1 && value == expected);
        cr_assert_eq(blitzdb_set_range(shard->db, "b", 1, offset, &value_of_b, 1, NULL), BLITZDB_OK);
    }
    cr_assert_eq(blitzdb_exists(shard->db, "c", 1) == BLITZDB_OK, has_c);
}

/** Lets clients work, and injects the fault if its step has come. It also ends a simulated lack of memory. */
static void pass_step(void) {
    if (fault == NULL)
        return;
    int left = allocations_left;
    allocations_left = -1;
    work_at(&source);
    work_at(&target);
    allocations_left = left != 0 ? left : -1;
    if (steps_left-- == 0)
        fault();
}

static void tick(struct shard *shard) {
    if (shard->leader == NULL || !bzs_leader_is_current(shard->leader)) {
        free(shard->leader);
        bzs_cluster_refresh(shard->cluster);
        shard->leader = bzs_leader_create(shard->cluster);
    }
    bzs_gossip_tick(shard->leader);
    while (shard->leader->map.has_orphans && bzs_leader_delete_orphans(shard->leader))
        continue;
}

void __wrap_bzs_group_propose(struct bzs_group_thread *group, unsigned clients);
void __wrap_bzs_group_propose(struct bzs_group_thread *group, unsigned clients) {
    (void)clients;
    (void)group;
    pass_step();
}

/** A simulated link to the target. If `bytes_per_ms` is 0, messages arrive immediately. */
static struct {
    int64_t bytes_per_ms, delay_ms, busy_until_ms;
    size_t delivered_count, most_in_flight;
} network;

static void transmit(size_t index) {
    if (network.busy_until_ms < skipped_ms)
        network.busy_until_ms = skipped_ms;
    network.busy_until_ms += (int64_t)sent[index].size / network.bytes_per_ms;
    sent[index].arrival_ms = network.busy_until_ms + network.delay_ms;
    size_t batches = 0;
    for (size_t i = network.delivered_count; i <= index; i++)
        batches += sent[i].size > BZS_PIECE_BYTES / 2;
    network.most_in_flight = batches > network.most_in_flight ? batches : network.most_in_flight;
}

static void deliver_arrivals(void) {
    while (network.delivered_count < sent_count && sent[network.delivered_count].arrival_ms <= skipped_ms) {
        const size_t index = network.delivered_count++;
        if (sent[index].arrival_ms == 0)
            continue;
        bzs_cluster_receive(target.cluster, (struct bzs_slice){sent[index].bytes, sent[index].size});
        tick(&target);
    }
}

/** Advances the simulated clock instead of sleeping. A simulated lack of memory ends meanwhile. */
void __wrap_bzs_cluster_sleep(struct bzs_cluster *cluster, int64_t time_ms);
void __wrap_bzs_cluster_sleep(struct bzs_cluster *cluster, int64_t time_ms) {
    allocations_left = allocations_left != 0 ? allocations_left : -1;
    if (cluster == target.cluster && cluster->awaits_commit) {
        const uint64_t bytes = blitzdb_log_position(target.db) - target.raft_status.committed;
        most_uncommitted_bytes = bytes > most_uncommitted_bytes ? bytes : most_uncommitted_bytes;
        target.raft_status.committed += bytes;
        awaited_commits++;
        return;
    }
    skipped_ms += time_ms;
    if (cluster == source.cluster)
        deliver_arrivals();
}

void __wrap_bzs_group_send_bus(struct bzs_group_thread *group, const char *address, enum bzs_bus_kind kind,
                               struct bzs_slice message);
void __wrap_bzs_group_send_bus(struct bzs_group_thread *group, const char *address, enum bzs_bus_kind kind,
                               struct bzs_slice message) {
    struct shard *to = strcmp(address, address_of(&source)) == 0 ? &source : &target;
    (void)group;
    (void)kind;
    cr_assert_lt(sent_count, SENT_MAX);
    sent[sent_count].to = to;
    sent[sent_count].arrival_ms = 0;
    static char all_bytes[32 << 20];
    sent[sent_count].bytes =
        sent_count > 0 ? sent[sent_count - 1].bytes + sent[sent_count - 1].size : all_bytes;
    cr_assert_leq(message.size, (size_t)(all_bytes + sizeof(all_bytes) - sent[sent_count].bytes));
    largest_message = message.size > largest_message ? message.size : largest_message;
    memcpy(sent[sent_count].bytes, message.data, message.size);
    sent[sent_count++].size = message.size;
    pass_step();
    if (!drops_message && to == &target && network.bytes_per_ms > 0)
        transmit(sent_count - 1);
    else if (!drops_message)
        bzs_cluster_receive(to->cluster, message);
    drops_message = false;
    if (to == &target)
        tick(to);
}

int __wrap_clock_gettime(clockid_t clock, struct timespec *now);
int __wrap_clock_gettime(clockid_t clock, struct timespec *now) {
    (void)clock;
    *now = (struct timespec){1000 + skipped_ms / 1000, skipped_ms % 1000 * 1000000};
    return 0;
}

static void on_routing_changed(void *user, bool has_lost_slots) {
    (void)user;
    (void)has_lost_slots;
}

static bool worker_barrier(void *user, bool begins) {
    (void)user;
    pass_step();
    return begins;
}

static void open_shard(struct shard *shard, uint64_t id) {
    static struct bzs_config config = {.group.election_ms = 500};
    static struct bzs_messages messages = {.level = BZS_WARNING + 1};
    struct bzs_group_view *view = &shard->raft_status.view;
    *shard = (struct shard){.db = NULL};
    bzs_raft_status_init(&shard->raft_status);
    shard->raft_status.role = BZS_ROLE_LEADER;
    *view = (struct bzs_group_view){id, id, id, .count = 1, .peers = {{id, .votes = true}}};
    snprintf(view->peers[0].address, BZS_MEMBER_ADDRESS_SIZE, "127.0.0.1:%d@9", (int)id);
    const blitzdb_options *options = shard == &target ? target_options : NULL;
    cr_assert_eq(blitzdb_open(NULL, options, &shard->db), BLITZDB_OK);
    if (options != NULL) {
        cr_assert_eq(blitzdb_consensus_lead(shard->db), BLITZDB_OK);
        shard->raft_status.leader_epoch = shard->raft_status.role_epoch;
        shard->raft_status.committed = UINT64_MAX;
    }
    shard->cluster =
        bzs_cluster_create(&(struct bzs_cluster_host){&config, &messages, &shard->raft_status, shard->db,
                                                      on_routing_changed, .worker_barrier = worker_barrier});
    tick(shard);
}

static void close_shard(struct shard *shard) {
    free(shard->leader);
    bzs_cluster_destroy(shard->cluster);
    bzs_raft_status_deinit(&shard->raft_status);
    cr_assert_eq(blitzdb_close(shard->db), BLITZDB_OK);
}

static void set_up(void) {
    open_shard(&source, 1);
    open_shard(&target, 2);
    for (const char *key = "abc"; *key != '\0'; key++)
        cr_assert_eq(blitzdb_set(source.db, key, 1, &value_of_b, 1), BLITZDB_OK);
    cr_assert_eq(blitzdb_set_range(source.db, "b", 1, last_byte_of_b, &value_of_b, 1, NULL), BLITZDB_OK);
    has_c = true;
    bzs_leader_bootstrap(source.leader);
    cr_assert(bzs_leader_commit_map(source.leader));
    cr_assert(bzs_gossip_request(source.leader, address_of(&target), BZS_REQUEST_MEET, bzs_slice_of("")));
    source.leader->map.migration = (struct bzs_migration){BZS_MIGRATION_MIGRATING, 1, lower, 0};
    cr_assert(bzs_leader_commit_map(source.leader));
}

static void tear_down(void) {
    close_shard(&source);
    close_shard(&target);
    sent_count = network.delivered_count = 0;
}

static void exchange_gossip(void) {
    tick(&target);
    source.leader->gossip_due_ms = 0;
    tick(&source);
    if (network.bytes_per_ms > 0)
        __wrap_bzs_cluster_sleep(source.cluster, 2 * network.delay_ms);
}

static uint64_t count_of(const struct shard *shard) {
    uint64_t count = 0;
    cr_assert_eq(blitzdb_count(shard->db, &count, NULL), BLITZDB_OK);
    return count;
}

/** Checks that exactly one shard owns the slots and has their keys, and returns that shard. */
static struct shard *check_outcome(void) {
    fault = NULL;
    drops_message = false;
    exchange_gossip();
    bool has_migrated = admit(&source, &write_key, "b") != BZS_ROUTER_ADMITTED;
    cr_assert_eq(admit(&target, &write_key, "b"), has_migrated ? BZS_ROUTER_ADMITTED : BZS_ROUTER_REFUSED);
    cr_assert_eq(count_of(&target), has_migrated ? 1U + has_c : 0);
    cr_assert_eq(count_of(&source) + count_of(&target), 2U + has_c);
    cr_assert_eq(target.leader->map.migration.stage, BZS_MIGRATION_NONE);
    work_at(has_migrated ? &target : &source);
    return has_migrated ? &target : &source;
}

#endif
