/**
 * @file
 * @brief Scripted scenarios with a read replica, and with a founder that converts a single server's database.
 */
#include <string.h>

#include "data.h"
#include "scenario.h"
#include "single.h"

enum { SEEDS = 5 };

static struct machine *const replica = &machines[FOUNDERS];

static bool replica_follows(void) {
    return replica->process.raft_status.role == BZS_ROLE_FOLLOWER;
}

/** Starts the read replica, and returns the leader. */
static struct machine *add_replica(void) {
    replica->setup.is_replica = true;
    replica->setup.contact_count = FOUNDERS;
    wake(&replica->tick, world.now);
    clients_await_write();
    world_await(replica_follows, "the read replica follows");
    world_pass(2 * TIMEOUT);
    return machines_leader();
}

static void a_replica_makes_no_quorum(void) {
    struct machine *leader = add_replica();
    machine_stop(beside(leader), ENDING_KILL, 8 * TIMEOUT);
    machine_stop(beside(beside(leader)), ENDING_KILL, 8 * TIMEOUT);
    world_pass(TIMEOUT);
    const struct bzs_raft_status *raft_status = &leader->process.raft_status;
    expect(leader->setup.skips_lease ||
               !bzs_raft_status_is_fresh(raft_status, raft_status->role_epoch, machine_clock_ms(leader)),
           "the lease has ended");
    uint64_t ticks = counts.ticks;
    world_pass(6 * TIMEOUT);
    expect(machines_leader() == NULL, "nobody leads");
    expect(counts.ticks - ticks < 1000, "the members without a leader do not spin");
}

static void a_replica_is_not_needed_for_a_quorum(void) {
    machine_stop(add_replica(), ENDING_KILL, FOR_GOOD);
    machine_stop(replica, ENDING_KILL, FOR_GOOD);
    clients_await_write();
    for (unsigned i = 0; i < machine_count; i++)
        if (!machine_is_up(&machines[i]))
            machine_stop(&machines[i], ENDING_KILL, 0);
}

static void a_replica_takes_no_hand_over(void) {
    struct machine *leader = add_replica();
    machine_request(leader, BZS_ADMIN_TRANSFER, replica->setup.address);
    world_pass(TIMEOUT);
    expect(leader->process.request_failure != NULL && strstr(leader->process.request_failure, "read replica"),
           "the hand-over is refused");
}

/** The group commits about 100 entries in the replica's round trip, three times libraft's default limit. */
static void a_distant_replica_keeps_up(void) {
    for (unsigned i = 0; i < machine_count; i++) {
        machines[i].setup.log_bytes = 1 << 24;
        machines[i].setup.chunk_bytes = 0;
    }
    replica->distance = TIMEOUT / 4;
    struct machine *leader = add_replica();
    uint64_t earlier = 0;
    for (unsigned round = 0; round < 4; round++) {
        earlier = blitzdb_log_position(leader->process.db);
        for (int64_t end = world.now + 2 * TIMEOUT; world.now < end; world_pass(MS)) {
            (void)!data_write_expiring(leader->process.db);
            wake(&leader->tick, world.now);
        }
    }
    expect(blitzdb_log_position(replica->process.db) > earlier, "it lags by less than a second");
}

static void a_replica_recovers_a_lost_group(void) {
    (void)add_replica();
    for (unsigned i = 0; i < FOUNDERS; i++)
        machines[i].faults.only_read_until = world.now + 2 * TIMEOUT;
    world_pass(TIMEOUT); /* The replica now has every acknowledged write. */
    for (unsigned i = 0; i < FOUNDERS; i++)
        machine_stop(&machines[i], ENDING_KILL, FOR_GOOD);
    replica->setup.recovers = true;
    replica->setup.is_replica = false;
    machine_stop(replica, ENDING_KILL, 0);
    clients_await_write();
    expect(machines_leader() == replica, "the former replica leads");
}

/**
 * Crashes the converting founder at its first file call, then at its second, and so on until the group forms
 * first. single_check() examines the directory after each crash, and the history notices lost data.
 */
static void crash_a_conversion_at_every_step(uint64_t seed) {
    bool has_crashed = true;
    for (unsigned call = 1; has_crashed; call++) {
        begin_scenario(1000 * seed + call);
        struct machine *founder = &machines[below(FOUNDERS)];
        single_begin(founder);
        founder->faults.file_call_ends_in = call;
        while (machines_leader() == NULL && founder->starts < 2 && world.now < 30 * TIMEOUT)
            world_pass(MS);
        has_crashed = founder->starts >= 2;
        founder->faults.file_call_ends_in *= has_crashed;
        end_scenario();
    }
}

int main(int argc, char **argv) {
    world.is_traced = argc > 1 && strcmp(argv[1], "--trace") == 0;
    PLAY(a_replica_makes_no_quorum);
    PLAY(a_replica_is_not_needed_for_a_quorum);
    PLAY(a_replica_takes_no_hand_over);
    PLAY(a_distant_replica_keeps_up);
    PLAY(a_replica_recovers_a_lost_group);
    puts("crash_a_conversion_at_every_step");
    for (uint64_t seed = 0; seed < SEEDS; seed++)
        crash_a_conversion_at_every_step(seed);
    return 0;
}
