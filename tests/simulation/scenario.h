/**
 * @file
 * @brief Helpers for scripted scenarios, which run a group of three founders without random faults.
 */
#ifndef BLITZDB_TESTS_SCENARIO_H
#define BLITZDB_TESTS_SCENARIO_H

#include <stdio.h>

#include "client.h"

enum { FOUNDERS = 3 };

#define FOR_GOOD (1000 * TIMEOUT)

/** Runs a scenario once for each of the file's `SEEDS`. */
#define PLAY(scenario) play(scenario, #scenario, SEEDS)

static inline void expect(bool fact, const char *what) {
    if (!fact)
        fail("expected that %s", what);
}

static inline const struct bzs_group_view *view_of(const struct machine *machine) {
    return &machine->process.raft_status.view;
}

static inline struct machine *await_leader(void) {
    clients_await_write();
    world_pass(TIMEOUT);
    return machines_leader();
}

/** Returns the next founder. */
static inline struct machine *beside(const struct machine *machine) {
    return &machines[(machine->number + 1) % FOUNDERS];
}

/** Lets time pass, during which the leader keeps its term and its lease. */
static inline void expect_steady(struct machine *leader, int64_t span) {
    const struct bzs_raft_status *raft_status = &leader->process.raft_status;
    uint64_t role_epoch = raft_status->role_epoch;
    for (int64_t end = world.now + span; world.now < end; world_pass(TIMEOUT / 10))
        expect(bzs_raft_status_is_fresh(raft_status, role_epoch, machine_clock_ms(leader)),
               "the lease lasts");
}

static inline void begin_scenario(uint64_t seed) {
    world_begin(seed);
    machines_begin(FOUNDERS);
    clients_begin();
}

static inline void end_scenario(void) {
    clients_end();
    machines_end();
}

static inline void play(void (*scenario)(void), const char *name, uint64_t seeds) {
    puts(name);
    for (uint64_t seed = 0; seed < seeds; seed++) {
        begin_scenario(seed);
        scenario();
        end_scenario();
    }
}

#endif
