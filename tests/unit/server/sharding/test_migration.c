/**
 * @file
 * @brief Tests slot maps, cluster messages, and a migration between two shards in one thread, with a fault
 * injected at every step.
 */
#include <blitzdb/format.h>

#include "two_shards.h"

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

/** Migrates 8 MB over a link with a round trip of 150 ms, and checks that little is sent twice. */
static void migrate_over_link(int64_t bytes_per_ms) {
    last_byte_of_b = 8000000;
    network.bytes_per_ms = bytes_per_ms;
    network.delay_ms = 150;
    set_up();
    run_migration(NULL, 0);
    cr_assert_eq(check_outcome(), &target);
    cr_assert_lt((size_t)(sent[sent_count - 1].bytes - sent[0].bytes), last_byte_of_b * 11 / 10);
    tear_down();
}

Test(migration, does_not_flood_a_slow_link) {
    migrate_over_link(500);
    cr_assert_leq(network.most_in_flight, 5);
}

Test(migration, fills_a_fast_link_with_a_long_round_trip) {
    migrate_over_link(100000);
    cr_assert_geq(network.most_in_flight, 8);
}

Test(migration, survives_any_fault_with_several_batches_in_flight) {
    void (*const faults[])(void) = {depose_source, depose_target, lose_message, flush_target};
    last_byte_of_b = 800000;
    network.bytes_per_ms = 100000;
    network.delay_ms = 40;
    for (size_t i = 0; i < sizeof(faults) / sizeof(*faults); i++)
        sweep(faults[i]);
    cr_assert_gt(network.most_in_flight, 1);
}

/* The target's log is committed only when the target waits for that. 8 MB are 31 batches. */
Test(migration, commits_several_batches_in_one_round_trip_of_the_target) {
    target_options = &(blitzdb_options){sizeof(blitzdb_options), .flags = BLITZDB_OPEN_CONSENSUS};
    last_byte_of_b = 8000000;
    set_up();
    cr_assert_eq(blitzdb_format_limit(target.db, BLITZDB_FORMAT_PARTIAL_WRITES), BLITZDB_OK);
    target.raft_status.committed = blitzdb_log_position(target.db);
    target.raft_status.window_bytes = 4 * BZS_BATCH_BYTES;

    run_migration(NULL, 0);

    cr_assert_eq(check_outcome(), &target);
    cr_assert_lt(awaited_commits, 16);
    cr_assert_lt(most_uncommitted_bytes, 6 * BZS_BATCH_BYTES);
    tear_down();
}

static uint64_t most_uncommitted_at_pause;

static void measure_at_pause(void) {
    const uint64_t bytes = blitzdb_log_position(target.db) - target.raft_status.committed;
    steps_left = 0;
    if (source.cluster->fence == BZS_FENCE_PAUSE_SLOTS && bytes > most_uncommitted_at_pause)
        most_uncommitted_at_pause = bytes;
}

/* The sizes of "b" vary, so that some rounds end on a full batch and others do not. */
Test(migration, pauses_clients_only_after_the_target_has_committed_every_batch) {
    static const blitzdb_options options = {sizeof(options), .flags = BLITZDB_OPEN_CONSENSUS};
    target_options = &options;
    has_clients = false;
    for (size_t size = 3 * BZS_BATCH_BYTES; size <= 5 * BZS_BATCH_BYTES; size += BZS_BATCH_BYTES / 4) {
        last_byte_of_b = size - 1;
        set_up();
        cr_assert_eq(blitzdb_del(source.db, "c", 1), BLITZDB_OK);
        has_c = false;
        cr_assert_eq(blitzdb_format_limit(target.db, BLITZDB_FORMAT_PARTIAL_WRITES), BLITZDB_OK);
        target.raft_status.committed = blitzdb_log_position(target.db);
        target.raft_status.window_bytes = 16 * BZS_BATCH_BYTES;

        run_migration(measure_at_pause, 0);

        cr_assert_eq(most_uncommitted_at_pause, 0, "%zu bytes", size);
        cr_assert_eq(check_outcome(), &target);
        tear_down();
    }
}

static uint64_t interrupted_attempt;

static void lose_pipelined_batch(void) {
    drops_message = network.most_in_flight > 2 && sent[sent_count - 1].size > BZS_PIECE_BYTES / 2 &&
                    sent[sent_count - 1].arrival_ms == 0;
    steps_left = drops_message ? -1 : 0;
    interrupted_attempt = source.leader->request.attempt;
}

Test(migration, continues_its_attempt_after_a_lost_batch) {
    last_byte_of_b = 4000000;
    network.bytes_per_ms = 100000;
    network.delay_ms = 40;
    set_up();
    run_migration(lose_pipelined_batch, 0);
    cr_assert_lt(steps_left, 0);
    cr_assert_eq(source.leader->request.attempt, interrupted_attempt);
    cr_assert_eq(check_outcome(), &target);
    tear_down();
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
