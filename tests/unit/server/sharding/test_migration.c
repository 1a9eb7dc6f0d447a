/**
 * @file
 * @brief Tests slot maps, cluster messages, and a migration between two shards in one thread, with a fault
 * injected at every step.
 */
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

/** Advances the simulated clock instead of sleeping. A simulated lack of memory ends meanwhile. */
void __wrap_bzs_cluster_sleep(struct bzs_cluster *cluster, int64_t time_ms);
void __wrap_bzs_cluster_sleep(struct bzs_cluster *cluster, int64_t time_ms) {
    (void)cluster;
    allocations_left = allocations_left != 0 ? allocations_left : -1;
    skipped_ms += time_ms;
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
    static char all_bytes[32 << 20];
    sent[sent_count].bytes =
        sent_count > 0 ? sent[sent_count - 1].bytes + sent[sent_count - 1].size : all_bytes;
    cr_assert_leq(message.size, (size_t)(all_bytes + sizeof(all_bytes) - sent[sent_count].bytes));
    largest_message = message.size > largest_message ? message.size : largest_message;
    memcpy(sent[sent_count].bytes, message.data, message.size);
    sent[sent_count++].size = message.size;
    pass_step();
    if (!drops_message)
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
    sent_count = 0;
}

static void exchange_gossip(void) {
    tick(&target);
    source.leader->gossip_due_ms = 0;
    tick(&source);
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

static void run_migration(void (*what)(void), int step) {
    fault = what;
    steps_left = step;
    while (source.leader->map.migration.stage == BZS_MIGRATION_MIGRATING &&
           !bzs_migration_run(source.leader)) {
        allocations_left = -1;
        tick(&source);
    }
}

static void sweep(void (*what)(void)) {
    steps_left = -1;
    for (int step = 0; steps_left < 0; step++) {
        set_up();
        run_migration(what, step);
        cr_assert_eq(check_outcome(), &target, "moment %d: %s", step, source.cluster->migration_error);
        tear_down();
    }
}

static void depose_source(void) {
    source.raft_status.role_epoch++;
}

static void depose_target(void) {
    target.raft_status.role_epoch++;
}

static void lose_message(void) {
    drops_message = true;
}

static void repeat_message(size_t index) {
    bzs_cluster_receive(sent[index].to->cluster, (struct bzs_slice){sent[index].bytes, sent[index].size});
}

static void repeat_messages(void) {
    for (size_t i = 0; i < sent_count; i++)
        repeat_message(i);
}

static void flush_target(void) {
    if (bzs_router_is_foreign_key(target.cluster, bzs_slice_of("b")) &&
        admit(&target, &flush, "") == BZS_ROUTER_ADMITTED)
        cr_assert_eq(blitzdb_flush_all(target.db), BLITZDB_OK);
}

static void remove_c(void) {
    cr_assert_eq(blitzdb_del(source.db, "c", 1), BLITZDB_OK);
    has_c = false;
}

/** Deleting one key represents the effect of a flush. */
static void flush_source(void) {
    if (!bzs_router_is_foreign_key(source.cluster, bzs_slice_of("c")) &&
        admit(&source, &flush, "") == BZS_ROUTER_ADMITTED)
        remove_c();
}

static void evict(void) {
    if (admit(&source, &write_key, "b") != BZS_ROUTER_ADMITTED)
        return;
    bzs_router_key_evicted(source.cluster, bzs_slice_of("c"));
    remove_c();
}

Test(migration, survives_a_new_leader_of_the_source) {
    sweep(depose_source);
}

Test(migration, survives_a_new_leader_of_the_target) {
    sweep(depose_target);
}

Test(migration, survives_a_lost_message) {
    sweep(lose_message);
}

Test(migration, survives_repeated_messages) {
    sweep(repeat_messages);
}

Test(migration, survives_a_flush_of_the_target) {
    sweep(flush_target);
}

Test(migration, brings_back_nothing_that_was_flushed) {
    sweep(flush_source);
}

Test(migration, brings_back_nothing_that_was_evicted) {
    sweep(evict);
}

Test(migration, survives_any_fault_within_a_large_key) {
    void (*const faults[])(void) = {depose_source, depose_target, lose_message, repeat_messages,
                                    flush_target};
    last_byte_of_b = 600000;
    for (size_t i = 0; i < sizeof(faults) / sizeof(*faults); i++)
        sweep(faults[i]);
    cr_assert_lt(largest_message, 300000);
}

/* Each round reads a large string in several steps, so it cannot catch up while the string is written. */
static unsigned steps_with_one_slot_paused;

static void count_pauses(void) {
    steps_left = 0;
    if (source.leader->map.migration.stage != BZS_MIGRATION_MIGRATING ||
        !source.cluster->is_slot_paused[bzs_slot_of(bzs_slice_of("b"))])
        return;
    cr_assert_eq(admit(&source, &write_key, "b"), BZS_ROUTER_WAIT);
    if (admit(&source, &write_key, "c") == BZS_ROUTER_ADMITTED)
        steps_with_one_slot_paused++;
}

Test(migration, pauses_only_the_slot_of_a_busy_large_key) {
    last_byte_of_b = 5000000;
    set_up();
    run_migration(count_pauses, 0);
    cr_assert_eq(check_outcome(), &target);
    cr_assert_gt(steps_with_one_slot_paused, 0);
    cr_assert_lt((size_t)(sent[sent_count - 1].bytes - sent[0].bytes), last_byte_of_b * 11 / 10);
    tear_down();
}

static const char busy_keys[] = "fgjk"; /* Each is in a slot of its own, and all are migrated. */

/**
 * Keeps rewriting the first large string whose slot is not paused, so that three switches are called off. The
 * last string is evicted during the final switch, after the first of its pieces has been sent.
 */
static void evict_between_pieces(void) {
    static char value[600000];
    const char *key = busy_keys;
    steps_left = 0;
    while (source.cluster->is_slot_paused[bzs_slot_of((struct bzs_slice){key, 1})] && key[1] != '\0')
        key++;
    if (admit(&source, &write_key, (char[]){*key, '\0'}) == BZS_ROUTER_ADMITTED) {
        memset(value, value[0] + 1, sizeof(value));
        cr_assert_eq(blitzdb_set(source.db, key, 1, value, sizeof(value)), BLITZDB_OK);
    } else if (key[1] == '\0' && source.cluster->fence == BZS_FENCE_PAUSE_BLOCKED &&
               sent[sent_count - 1].size > BZS_PIECE_BYTES / 2 &&
               blitzdb_del(source.db, key, 1) == BLITZDB_OK) {
        bzs_router_key_evicted(source.cluster, bzs_slice_of(key));
    }
}

Test(migration, keeps_no_part_of_an_evicted_string, .init = set_up, .fini = tear_down) {
    run_migration(evict_between_pieces, 0);

    cr_assert_eq(blitzdb_exists(target.db, "j", 1), BLITZDB_OK);
    cr_assert_eq(blitzdb_exists(target.db, "k", 1), BLITZDB_NOT_FOUND);
}

/* The target's log can hold only whole values, as in a group that has a member of version 0.1.1. */
Test(migration, sends_a_string_whole_if_the_target_needs_that) {
    const blitzdb_options options = {sizeof(options), .flags = BLITZDB_OPEN_CONSENSUS};
    last_byte_of_b = 600000;
    target_options = &options;
    set_up();
    run_migration(lose_message, -1);
    cr_assert_eq(check_outcome(), &target);
    cr_assert_gt(largest_message, last_byte_of_b);
    tear_down();
}

/** Lets the source handle a MEET, and returns the kind of its response. */
static uint64_t meet_source(const struct bzs_slot_map *map) {
    const struct bzs_cluster_message request = {.kind = BZS_REQUEST_MEET};
    struct bzs_rdb_payload bytes = bzs_cluster_message_encode(&request, map);
    size_t response = sent_count;
    bzs_cluster_receive(source.cluster, (struct bzs_slice){bytes.data, bytes.size});
    free(bytes.data);
    tick(&source);
    return bzs_cluster_message_peek_kind((struct bzs_slice){sent[response].bytes, sent[response].size});
}

Test(migration, keeps_its_fence_at_a_meet_from_another_cluster, .init = set_up, .fini = tear_down) {
    static struct bzs_slot_map other;
    bzs_slot_map_copy(&other, &target.leader->map);
    other.cluster_id++;
    source.leader->map.shards[1].is_forgotten = true;
    cr_assert(bzs_leader_commit_map(source.leader));
    cr_assert(bzs_leader_set_fence(source.leader, BZS_FENCE_TRACK_WRITES, lower));

    cr_assert_eq(meet_source(&other), BZS_RESPONSE_REFUSED);

    cr_assert_eq(source.cluster->fence, BZS_FENCE_TRACK_WRITES);
}

static bool has_key_in_database_1;

static void write_to_database_1(void) {
    char error[BZS_ROUTER_ERROR_SIZE];
    const struct bzs_slice argv[] = {{"", 0}, {"a", 1}};
    struct bzs_router_call call = {&write_key, argv, 2, 1, BZS_NO_SLOT, error, false};
    blitzdb *db;
    has_key_in_database_1 = bzs_router_admit(source.cluster, &call) == BZS_ROUTER_ADMITTED;
    cr_assert_eq(blitzdb_keyspace(source.db, 1, &db), BLITZDB_OK);
    if (has_key_in_database_1)
        cr_assert_eq(blitzdb_set(db, "a", 1, "", 0), BLITZDB_OK);
}

Test(meet, refuses_either_a_write_to_database_1_or_the_other_shard) {
    steps_left = -1;
    for (int step = 0; steps_left < 0; step++) {
        open_shard(&source, 1);
        open_shard(&target, 2);
        bzs_leader_bootstrap(source.leader);
        cr_assert(bzs_leader_commit_map(source.leader));
        has_key_in_database_1 = false;
        has_clients = false;
        fault = write_to_database_1;
        steps_left = step;

        cr_assert(bzs_gossip_request(source.leader, address_of(&target), BZS_REQUEST_MEET, bzs_slice_of("")));

        fault = NULL;
        cr_assert_neq(bzs_router_is_sharded(source.cluster), has_key_in_database_1, "moment %d", step);
        cr_assert_eq(source.cluster->fence, BZS_FENCE_NONE);
        tear_down();
    }
}

/* The source has returned to its state before the MEET, but the target has received slots since then. */
Test(meet, gives_up_lost_slots_despite_keys_in_database_1, .init = set_up, .fini = tear_down) {
    run_migration(lose_message, -1);
    fault = NULL;
    close_shard(&source);
    open_shard(&source, 1);
    bzs_leader_bootstrap(source.leader);
    cr_assert(bzs_leader_commit_map(source.leader));
    write_to_database_1();
    target.leader->gossip_due_ms = 0;

    exchange_gossip();

    cr_assert(has_key_in_database_1);
    cr_assert_eq(admit(&source, &write_key, "b"), BZS_ROUTER_REFUSED);
}

Test(slot_map, keeps_its_serial_from_wrapping, .init = set_up, .fini = tear_down) {
    static struct bzs_slot_map damaged;
    bzs_slot_map_copy(&damaged, &target.leader->map);
    damaged.shards[1].members_version = UINT64_MAX;
    const uint64_t serial = source.leader->map.serial;

    cr_assert_eq(meet_source(&damaged), BZS_RESPONSE_REFUSED);

    cr_assert_geq(source.leader->map.serial, serial);
}

Test(migration, ends_one_way_or_the_other_without_memory) {
    for (int granted = 0, left = 0; left <= 0; granted++) {
        set_up();
        allocations_left = granted;
        run_migration(lose_message, -1);
        left = allocations_left;
        allocations_left = -1;
        (void)check_outcome();
        tear_down();
    }
}

/*
 * A command that never ends makes the source give up, and the target deletes the keys that it has received.
 */
static void take_ticket(void) {
    (void)bzs_router_take_ticket(source.cluster, &write_key);
}

Test(migration, waits_for_long_commands, .init = set_up, .fini = tear_down) {
    run_migration(take_ticket, 8);
    cr_assert_eq(check_outcome(), &source);
    cr_assert_not_null(strstr(source.cluster->migration_error, "too long"));
}

/* A prepared target neither serves the keys nor deletes them, however long the source is silent. */
static void fall_silent(void) {
    if (source.leader->map.migration.stage == BZS_MIGRATION_MIGRATING) {
        steps_left = 0;
        return;
    }
    cr_assert_eq(admit(&target, &write_key, "b"), BZS_ROUTER_WAIT);
    skipped_ms += 3600000;
    tick(&target);
    cr_assert_eq(admit(&target, &write_key, "b"), BZS_ROUTER_REFUSED);
    cr_assert_eq(admit(&target, &flush, ""), BZS_ROUTER_REFUSED);
}

Test(migration, awaits_the_decision, .init = set_up, .fini = tear_down) {
    run_migration(fall_silent, 0);
    cr_assert_lt(steps_left, 0);
    cr_assert_eq(check_outcome(), &target);
}

Test(migration, is_not_undone_by_old_messages, .init = set_up, .fini = tear_down) {
    run_migration(depose_source, 14);
    for (size_t i = 0, count = sent_count; i < count; i++) {
        repeat_message(i);
        cr_assert_eq(check_outcome(), &target);
    }
}

/* The second shard has passed some slots to a third one, which the first shard does not know. */
Test(slot_map, merges_by_version, .init = set_up, .fini = tear_down) {
    struct bzs_slot_map *first = &source.leader->map, *second = &target.leader->map;
    bzs_slot_map_assign(first, lower, 1);
    cr_assert(bzs_slot_map_merge(second, first));
    second->shards[second->count++] = (struct bzs_shard){3, 1, .is_forgotten = true};
    cr_assert_not(bzs_slot_map_is_active(second, 2));
    bzs_slot_map_assign(second, (struct bzs_slot_range){5, 9}, 2);

    cr_assert_not(bzs_slot_map_merge(second, first));
    cr_assert(bzs_slot_map_merge(first, second));

    cr_assert(bzs_slot_map_owns(first, 2, (struct bzs_slot_range){5, 9}) && bzs_slot_map_is_active(first, 2));
    cr_assert(bzs_slot_map_owns(first, 1, (struct bzs_slot_range){10, lower.last}));
}

/*
 * No truncated message decodes. If a message with a flipped bit decodes, its map can be merged and committed.
 */
Test(cluster_message, survives_bad_bytes, .init = set_up, .fini = tear_down) {
    struct bzs_slot_map *read = &target.leader->received_map, *own = &target.leader->map;
    struct bzs_cluster_message message = {.kind = BZS_REQUEST_PREPARE};
    struct bzs_rdb_payload bytes = bzs_cluster_message_encode(&message, &source.leader->map);
    for (size_t size = 0; size <= bytes.size; size++)
        cr_assert_eq(bzs_cluster_message_decode((struct bzs_slice){bytes.data, size}, &message, read),
                     size == bytes.size);
    for (size_t bit = 0; bit < 8 * bytes.size; bit++) {
        ((uint8_t *)bytes.data)[bit / 8] ^= (uint8_t)(1U << bit % 8);
        if (bzs_cluster_message_decode((struct bzs_slice){bytes.data, bytes.size}, &message, read)) {
            (void)bzs_slot_map_merge(own, read);
            cr_assert(bzs_leader_commit_map(target.leader));
        }
        ((uint8_t *)bytes.data)[bit / 8] ^= (uint8_t)(1U << bit % 8);
    }
    free(bytes.data);
}
