/**
 * @file
 * @brief Scripted scenarios of what an operator does with a simulated group. Each one runs with several
 * seeds.
 */
#include <string.h>

#include "scenario.h"

enum { SEEDS = 10 };

static struct machine *const spare = &machines[FOUNDERS];

/**
 * Makes an admin request, which must complete in time. Its result must contain `expected`, which is "done"
 * for success.
 */
static void request(struct machine *machine, enum bzs_admin_op kind, const char *address,
                    const char *expected) {
    machine_request(machine, kind, address);
    for (int64_t end = world.now + 10 * TIMEOUT; machine->process.op != BZS_ADMIN_NONE; world_pass(MS))
        expect(world.now < end, "an admin request completes");
    const char *reply = machine->process.request_failure != NULL ? machine->process.request_failure : "done";
    if (strstr(reply, expected) == NULL)
        fail("'%s' in place of '%s'", reply, expected);
}

static void founders_wait_for_all(void) {
    struct machine *late = &machines[below(FOUNDERS)];
    machine_stop(late, ENDING_KILL, 11 * TIMEOUT);
    world_pass(10 * TIMEOUT);
    for (unsigned i = 0; i < FOUNDERS; i++)
        expect(view_of(&machines[i])->group_id == 0, "there is no group");
    expect(view_of(await_leader())->count == FOUNDERS, "all are members");
}

static bool is_listed(const struct machine *machine) {
    const struct bzs_group_view *view = view_of(&machines[0]);
    for (unsigned i = 0; i < view->count; i++)
        if (view->peers[i].id == view_of(machine)->id)
            return true;
    return false;
}

/** Returns when the first founder has added the second. The third stays down for ten election timeouts. */
static void begin_founding_without_the_third(void) {
    while (view_of(&machines[0])->group_id == 0)
        world_pass(MS);
    machine_stop(&machines[2], ENDING_KILL, 10 * TIMEOUT);
    while (!is_listed(&machines[1]))
        world_pass(MS);
}

static void expect_founding_with_the_third(void) {
    world_pass(8 * TIMEOUT);
    expect(machines_leader() == NULL, "nothing is acknowledged before all founders vote");
    clients_await_write();
}

static void a_newcomer_does_not_count_as_a_founder(void) {
    spare->setup.contact_count = 1;
    wake(&spare->tick, world.now);
    begin_founding_without_the_third();
    expect_founding_with_the_third();
}

static void a_founder_that_comes_twice_counts_once(void) {
    begin_founding_without_the_third();
    machine_stop(&machines[1], ENDING_WIPE, 0);
    expect_founding_with_the_third();
}

static void admin_requests_are_refused(void) {
    struct machine *leader = await_leader(), *follower = beside(leader), *absent = beside(follower);
    request(follower, BZS_ADMIN_ADD, spare->setup.address, "does not lead");
    request(leader, BZS_ADMIN_ADD, spare->setup.address, "no empty server");
    request(leader, BZS_ADMIN_REMOVE, spare->setup.address, "no member");
    request(leader, BZS_ADMIN_TRANSFER, spare->setup.address, "no member");
    request(leader, BZS_ADMIN_REMOVE, leader->setup.address, "hand over first");
    machine_stop(absent, ENDING_KILL, 12 * TIMEOUT);
    world_pass(TIMEOUT);
    request(leader, BZS_ADMIN_TRANSFER, absent->setup.address, "no such member");
    request(leader, BZS_ADMIN_REMOVE, follower->setup.address, "too few");
    expect(await_leader() == leader && view_of(leader)->count == FOUNDERS, "nothing has changed");
}

static void a_new_member_takes_over(void) {
    struct machine *leader = await_leader();
    wake(&spare->tick, world.now);
    request(leader, BZS_ADMIN_ADD, spare->setup.address, "done");
    world_pass(4 * TIMEOUT);
    int64_t began = world.now;
    request(leader, BZS_ADMIN_TRANSFER, spare->setup.address, "done");
    expect(machines_leader() == spare && world.now - began < 2 * TIMEOUT, "it leads within a second");
    for (unsigned i = 0; i < FOUNDERS; i++)
        request(spare, BZS_ADMIN_REMOVE, machines[i].setup.address, "done");
    machine_stop(spare, ENDING_POWER, 0);
    expect(await_leader() == spare && view_of(spare)->count == 1, "it goes on alone");
}

static void a_member_that_returns_deposes_nobody(void) {
    struct machine *leader = await_leader();
    uint64_t term = view_of(leader)->term;
    leader->faults.cut_until[beside(leader)->number] = world.now + 6 * TIMEOUT;
    world_pass(8 * TIMEOUT);
    expect(await_leader() == leader && view_of(leader)->term == term, "the term lasts");
}

/** The survivor has every acknowledged write, because the third member was down. */
static void one_recovers_from_a_lost_majority(void) {
    struct machine *leader = await_leader(), *survivor = beside(leader), *third = beside(survivor);
    machine_stop(third, ENDING_KILL, FOR_GOOD);
    clients_await_write();
    machine_stop(leader, ENDING_WIPE, 0);
    world_pass(6 * TIMEOUT);
    expect(machines_leader() == NULL, "an empty member makes no majority");
    survivor->setup.recovers = true;
    machine_stop(survivor, ENDING_KILL, 0);
    expect(await_leader() == survivor, "the survivor leads");
    machine_stop(third, ENDING_KILL, 0);
    world_pass(4 * TIMEOUT);
    expect(third->process.raft_status.role == BZS_ROLE_NONE, "a member of the old group stays out");
    machine_stop(third, ENDING_WIPE, 0);
    world_pass(4 * TIMEOUT);
    expect(view_of(survivor)->count == FOUNDERS, "empty ones join");
}

static void a_wiped_lone_founder_founds_nothing(void) {
    for (unsigned i = 0; i < FOUNDERS; i++)
        machines[i].setup.contact_count = 1;
    uint64_t group_id = view_of(await_leader())->group_id;
    world_pass(4 * TIMEOUT);
    machine_stop(&machines[0], ENDING_WIPE, 0);
    world_pass(10 * TIMEOUT);
    expect(view_of(&machines[0])->group_id == group_id, "it is back in its group");
}

static void a_removed_member_names_the_leader(void) {
    struct machine *leader = await_leader();
    request(leader, BZS_ADMIN_REMOVE, beside(leader)->setup.address, "done");
    world_pass(5 * TIMEOUT);
    expect(view_of(beside(leader))->leader_id == view_of(leader)->id, "its clients are sent on");
}

enum { LONG_TIMEOUT_MS = 6 * TIMEOUT / MS, SHORT_TIMEOUT_MS = TIMEOUT / 2 / MS };

static void restart_with_timeout(struct machine *machine, unsigned election_ms) {
    machine->setup.election_ms = election_ms;
    machine_stop(machine, ENDING_POWER, 0);
    world_pass(TIMEOUT / 10);
}

/** The lease of the paused leader is checked after every tick of the others; see invariants.h. */
static void a_promise_outlasts_restarts_with_a_lower_timeout(void) {
    for (unsigned i = 0; i < FOUNDERS; i++)
        machines[i].setup.election_ms = LONG_TIMEOUT_MS;
    struct machine *leader = await_leader(), *first = beside(leader), *second = beside(first);
    leader->faults.paused_until = world.now + 20 * TIMEOUT;
    for (int round = 0; round < 2; round++) {
        restart_with_timeout(first, SHORT_TIMEOUT_MS);
        restart_with_timeout(second, SHORT_TIMEOUT_MS);
    }
    expect(await_leader() != leader, "another member leads after the promises have ended");

    leader->setup.election_ms = SHORT_TIMEOUT_MS;
    machine_stop(leader, ENDING_KILL, FOR_GOOD);
    restart_with_timeout(first, SHORT_TIMEOUT_MS);
    restart_with_timeout(second, SHORT_TIMEOUT_MS);
    world_pass(4 * TIMEOUT);
    expect(machines_leader() != NULL, "the long timeout delays no later restart");
    machine_stop(leader, ENDING_KILL, 0);
}

/** One member has restarted with a lower timeout, and the other one has given no promise. */
static void a_member_with_an_old_promise_does_not_vote(void) {
    for (unsigned i = 0; i < FOUNDERS; i++)
        machines[i].setup.election_ms = LONG_TIMEOUT_MS;
    struct machine *leader = await_leader(), *bound = beside(leader), *unbound = beside(bound);
    restart_with_timeout(unbound, SHORT_TIMEOUT_MS);
    world_pass(7 * TIMEOUT);
    leader->faults.paused_until = world.now + 12 * TIMEOUT;
    restart_with_timeout(bound, SHORT_TIMEOUT_MS);
    expect(await_leader() != leader, "another member leads after the promise has ended");
}

int main(int argc, char **argv) {
    world.is_traced = argc > 1 && strcmp(argv[1], "--trace") == 0;
    PLAY(founders_wait_for_all);
    PLAY(a_founder_that_comes_twice_counts_once);
    PLAY(a_newcomer_does_not_count_as_a_founder);
    PLAY(a_wiped_lone_founder_founds_nothing);
    PLAY(a_removed_member_names_the_leader);
    PLAY(admin_requests_are_refused);
    PLAY(a_new_member_takes_over);
    PLAY(a_member_that_returns_deposes_nobody);
    PLAY(one_recovers_from_a_lost_majority);
    PLAY(a_promise_outlasts_restarts_with_a_lower_timeout);
    PLAY(a_member_with_an_old_promise_does_not_vote);
    return 0;
}
