#include "nemesis.h"

#include <inttypes.h>

#include "network.h"

static struct nemesis {
    struct actor actor;
    uint32_t kinds; /**< One bit for each enabled entry of `injectors`. */
    int64_t interval;
    bool has_removed, has_added;
    struct machine *wiped;
} nemesis;

static struct machine *any_machine(void) {
    return &machines[below(machine_count - !nemesis.has_added)];
}

static int64_t some_time_ahead(struct machine *machine, const char *what) {
    int64_t until = world.now + below(4 * TIMEOUT);
    trace("m%u %s until %" PRId64, machine->number, what, until / MS);
    if (one_in(3))
        machine->faults.only_read_until = until;
    return until;
}

/** Partitions two sets of machines, in one direction or both. A set has one bit for each machine. */
static void cut(struct machine *machine, unsigned side, unsigned other_side) {
    int64_t until = some_time_ahead(machine, "is cut off");
    unsigned ways = one_in(2) ? 3 : 1 + below(2);
    trace("   machines %#x %s %#x", side, ways == 3 ? "and" : ways == 1 ? "to" : "from", other_side);
    counts.cuts++;
    for (unsigned i = 0; i < machine_count; i++) {
        for (unsigned j = 0; j < machine_count; j++) {
            if (side >> i & other_side >> j & ways & 1)
                machines[i].faults.cut_until[j] = until;
            if (side >> i & other_side >> j & ways >> 1)
                machines[j].faults.cut_until[i] = until;
        }
    }
}

static void partition(struct machine *machine) {
    unsigned side = 1u << machine->number | (one_in(3) ? 1u << any_machine()->number : 0);
    cut(machine, side, ~side);
}

static void cut_link(struct machine *machine) {
    cut(machine, 1u << machine->number, below(1u << machine_count));
}

static void pause_member(struct machine *machine) {
    counts.pauses++;
    machine->faults.paused_until = some_time_ahead(machine, "pauses");
}

static void crash_at_file_call(struct machine *machine) {
    machine->faults.file_call_ends_in = 1 + below(24);
}

static void crash_after_tick(struct machine *machine) {
    machine->faults.tick_ends_in = 1 + below(8);
}

static void black_out(struct machine *machine) {
    (void)machine;
    if (!one_in(3))
        return;
    counts.blackouts++;
    for (unsigned i = 0; i < machine_count - !nemesis.has_added; i++)
        machine_stop(&machines[i], ENDING_POWER, up_to(3 * TIMEOUT));
}

static void slow_disk(struct machine *machine) {
    machine->faults.slow_until = some_time_ahead(machine, "has a slow disk");
}

/** Stalls one thread of a member: its disk hangs, or applying takes long. The others keep running. */
static void stall_work(struct machine *machine) {
    unsigned kind = one_in(2) ? BZS_WORK_LOG : below(BZS_WORK_KINDS);
    counts.stalls++;
    machine->faults.stalled_until[kind] = some_time_ahead(machine, "has a stalled thread");
    if (one_in(3))
        machine->faults.tick_ends_in = 1 + below(64);
}

static void fill_disk(struct machine *machine) {
    machine->faults.full_until = some_time_ahead(machine, "has a full disk");
}

static void fail_sync(struct machine *machine) {
    machine->faults.sync_fails_in = 1 + below(8);
}

static void refuse_memory(struct machine *machine) {
    machine->faults.memory_fails_in = (unsigned)up_to(256);
}

static void set_wall_clock(struct machine *machine) {
    counts.clock_jumps++;
    machine->wall_offset = up_to(400000 * MS);
    machine->wall_offset *= one_in(2) ? 1 : -1;
    trace("m%u has a wall clock that is off by %" PRId64 " ms", machine->number, machine->wall_offset / MS);
}

/** Gives all members another election timeout, and restarts some of the others so that they use it. */
static void change_timeout(struct machine *machine) {
    unsigned election_ms = (unsigned)(TIMEOUT / MS / (one_in(2) ? 1 : 5));
    counts.timeout_changes++;
    trace("the election timeout becomes %u ms", election_ms);
    for (struct machine *other = machines; other < machines + machine_count; other++) {
        other->setup.election_ms = election_ms;
        if (other != machine && machine_is_up(other) && !one_in(4))
            machine_stop(other, ENDING_KILL, up_to(TIMEOUT / 5));
    }
    if (one_in(2))
        pause_member(machine);
}

static void save(struct machine *machine) {
    if (machine_is_up(machine) && !machine->tick.is_acting) {
        bzs_member_save(machine->process.member);
        wake(&machine->tick, world.now);
    }
}

static void transfer_leadership(struct machine *machine) {
    machine_request(machine, BZS_ADMIN_TRANSFER, one_in(2) ? "" : any_machine()->setup.address);
}

static void add_member(struct machine *machine) {
    struct machine *spare = &machines[machine_count - 1];
    if (!nemesis.has_added && one_in(3))
        spare->setup.contact_count = 1 + below(2);
    nemesis.has_added = true;
    wake(&spare->tick, world.now);
    machine_request(machine, BZS_ADMIN_ADD, (one_in(8) ? any_machine() : spare)->setup.address);
}

/** A removed member keeps running. */
static void remove_member(struct machine *machine) {
    if (nemesis.wiped != NULL)
        return;
    nemesis.has_removed = true;
    machine_request(machine, BZS_ADMIN_REMOVE, any_machine()->setup.address);
}

/**
 * Wipes a disk at most once in a run, and only if the other members are certain to form a quorum: all
 * founders have data, and none has been removed. After a conversion, a founder has data before it votes.
 */
static void wipe(struct machine *machine) {
    if (nemesis.wiped != NULL || nemesis.has_removed || machine->number == machine_count - 1)
        return;
    for (unsigned i = 0; i < machine_count - 1; i++)
        if (!machine_is_up(&machines[i]) || machines[i].process.raft_status.view.applied == 0 ||
            machines[i].setup.single_dir != NULL)
            return;
    nemesis.wiped = machine;
    machine_stop(machine, ENDING_WIPE, up_to(2 * TIMEOUT));
}

static void (*const injectors[])(struct machine *machine) = {
    partition,           partition,        cut_link,       pause_member, crash_at_file_call,
    crash_at_file_call,  crash_after_tick, black_out,      slow_disk,    fill_disk,
    fail_sync,           refuse_memory,    set_wall_clock, save,         transfer_leadership,
    transfer_leadership, add_member,       remove_member,  wipe,         change_timeout,
    stall_work,          stall_work};

enum { INJECTORS = sizeof(injectors) / sizeof(*injectors) };

/** A group without a leader is usually spared, because otherwise it would seldom elect one. */
static void inject_fault(void *user) {
    (void)user;
    struct machine *leader = machines_leader();
    unsigned kind = below(INJECTORS);
    while ((nemesis.kinds >> kind & 1) == 0)
        kind = below(INJECTORS);
    if (leader != NULL || one_in(4))
        injectors[kind](leader != NULL && one_in(3) ? leader : any_machine());
    wake(&nemesis.actor, world.now + 1 + below((uint64_t)nemesis.interval));
}

void nemesis_begin(void) {
    nemesis = (struct nemesis){.kinds = 1 + below((1u << INJECTORS) - 1)};
    nemesis.interval = TIMEOUT / 2 << below(3);
    world.is_calm = false;
    network_begin();
    world_add(&nemesis.actor, inject_fault, NULL);
    wake(&nemesis.actor, world.now);
}

static bool is_replaced(void) {
    const struct machine *leader = machines_leader();
    return leader != NULL && machine_is_up(nemesis.wiped) &&
           nemesis.wiped->process.raft_status.role != BZS_ROLE_NONE;
}

void nemesis_end(void) {
    trace("all is healed");
    world.is_calm = true;
    nemesis.actor.due = NEVER;
    for (unsigned i = 0; i < machine_count - !nemesis.has_added; i++) {
        machines[i].faults = (struct faults){0};
        wake(&machines[i].tick, world.now);
    }
    if (nemesis.wiped != NULL)
        world_await(is_replaced, "the wiped member is replaced");
}
