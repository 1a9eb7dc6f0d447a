#include "machine.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "client.h"
#include "invariants.h"
#include "network.h"
#include "single.h"

struct machine machines[MACHINES_MAX];
unsigned machine_count;

static const char *const addresses[MACHINES_MAX] = {"m0:1@2", "m1:1@2", "m2:1@2",
                                                    "m3:1@2", "m4:1@2", "m5:1@2"};

static void notify(void *user, bool is_progress_only) {
    static const char *const roles[] = {"has no role", "follows", "leads", "yields"};
    struct machine *machine = user;
    const struct bzs_raft_status *raft_status = &machine->process.raft_status;
    if (!machine_is_up(machine))
        return;
    if (!is_progress_only)
        trace("m%u %s: epoch %" PRIu64 ", term %" PRIu64 ", applied %" PRIu64 ", %u members", machine->number,
              roles[raft_status->role], raft_status->role_epoch, raft_status->view.term,
              raft_status->view.applied, raft_status->view.count);
    clients_notify(machine);
    machine_preempt();
}

/** Returns how long work waits for its thread. For a flush, this also stands for a sync that takes long. */
static int64_t delay_of(const struct machine *machine, enum bzs_work kind) {
    if (kind == BZS_WORK_SNAPSHOT)
        return up_to(TIMEOUT / 10);
    if (kind == BZS_WORK_LOG && world.now < machine->faults.slow_until) {
        counts.slow_syncs++;
        return up_to(3 * TIMEOUT);
    }
    int64_t span = !world.is_calm && one_in(32) ? TIMEOUT : MS;
    return (kind == BZS_WORK_LOG ? machine->sync_span : 0) + up_to(span);
}

static void begin_work(void *user, enum bzs_work kind) {
    struct machine *machine = user;
    if (machine->process.has_work[kind])
        fail("m%u begins work before the last has ended", machine->number);
    machine->process.has_work[kind] = true;
    wake(&machine->workers[kind].actor, world.now + delay_of(machine, kind));
}

static bool has_many_writers(void *user) {
    const struct machine *machine = user;
    return (world.seed + machine->starts) % 2 == 0;
}

static void complete_request(void *user, const char *failure) {
    struct machine *machine = user;
    struct process *process = &machine->process;
    if (process->op == BZS_ADMIN_NONE || process->request_address != NULL)
        fail("m%u completes a request that nobody made", machine->number);
    trace("m%u answers: %s", machine->number, failure == NULL ? "done" : failure);
    counts.additions += failure == NULL && process->op == BZS_ADMIN_ADD;
    counts.removals += failure == NULL && process->op == BZS_ADMIN_REMOVE;
    counts.transfers += failure == NULL && process->op == BZS_ADMIN_TRANSFER;
    process->op = BZS_ADMIN_NONE;
    process->request_failure = failure;
}

static void say(void *user, bool is_warning, const char *text) {
    struct machine *machine = user;
    if (machine->process.ending == ENDING_NONE)
        trace("m%u says: %s", machine->number, text);
    if (is_warning)
        (void)snprintf(machine->process.last_warning, sizeof(machine->process.last_warning), "%s", text);
}

static const struct bzs_member_host host = {.send = network_send,
                                            .send_ping = network_send_ping,
                                            .notify = notify,
                                            .begin_work = begin_work,
                                            .has_many_writers = has_many_writers,
                                            .complete_request = complete_request,
                                            .say = say};

static void give_up(struct machine *machine, const char *why) {
    if (machine->process.ending != ENDING_NONE)
        return;
    if (!machine->process.may_fail && !machine->faults.gets_forged_messages)
        fail("m%u gives up without a cause: %s", machine->number, why);
    trace("m%u gives up: %s", machine->number, why);
    counts.failed_members++;
    machine_stop(machine, ENDING_KILL, below(TIMEOUT));
}

static void start(struct machine *machine) {
    struct process *process = &machine->process;
    blitzdb_error error = {0};
    blitzdb_options options = {.struct_size = sizeof(options),
                               .flags = BLITZDB_OPEN_CONSENSUS,
                               .shard_count = 1u << below(3),
                               .env = &machine->env,
                               .error = &error};
    trace("m%u starts", machine->number);
    machine->starts++;
    single_check(machine);
    network_deliver(machine, world.now);
    if (blitzdb_open(NULL, &options, &process->db) == BLITZDB_OK) {
        machine->setup.db = process->db;
        process->member = bzs_member_open(&machine->setup, &error);
    }
    if (process->member == NULL)
        give_up(machine, process->last_warning[0] != 0 ? process->last_warning : error.text);
    else if (machine->setup.recovers)
        machine_stop(machine, ENDING_POWER, 0);
    machine->setup.recovers = false;
    invariants_check_start(machine);
    wake(&machine->tick, world.now);
}

static void close_process(struct machine *machine) {
    struct process *process = &machine->process;
    counts.reloads += process->raft_status.view.reloads;
    counts.snapshots_written += process->raft_status.view.snapshots;
    for (unsigned kind = 0; kind < BZS_WORK_KINDS; kind++) {
        machine->workers[kind].actor.due = NEVER;
        if (process->has_work[kind] && process->member != NULL)
            bzs_member_work(process->member, kind);
    }
    if (process->member != NULL)
        bzs_member_close(process->member);
    if (process->db != NULL && blitzdb_close(process->db) != BLITZDB_OK && !process->may_fail)
        fail("m%u cannot close its database", machine->number);
    if (process->block_count != 0 || machine->disk.open_count != 0)
        fail("m%u leaves %ld blocks and %d files", machine->number, process->block_count,
             machine->disk.open_count);
    bzs_raft_status_deinit(&process->raft_status);
}

static void clean_up(struct machine *machine) {
    close_process(machine);
    if (machine->process.ending == ENDING_WIPE)
        disk_wipe(&machine->disk);
    if (machine->process.ending == ENDING_POWER) {
        disk_lose_power(&machine->disk);
        machine->clock_offset = up_to(100 * TIMEOUT) - world.now;
    }
    machine->process = (struct process){0};
    bzs_raft_status_init(&machine->process.raft_status);
    machine->process.raft_status.has_consumers = world.seed % 3 == 0; /* Its transfers begin with a drain. */
    wake(&machine->tick, world.now);
}

static void run_tick(struct machine *machine) {
    struct process *process = &machine->process;
    network_deliver(machine, world.now);
    const char *address = process->request_address;
    process->request_address = NULL;
    if (address != NULL)
        bzs_member_admin_request(process->member, process->op, address);
    counts.ticks++;
    counts.ticks_during_work += machine_is_working(machine);
    int wait_ms = bzs_member_tick(process->member);
    invariants_check_tick(machine);
    if (wait_ms < 0)
        give_up(machine, process->last_warning);
    else if (count_down(&machine->faults.tick_ends_in))
        machine_crash(machine);
    else
        wake(&machine->tick, world.now + 100 + wait_ms * MS * 1000 / machine->clock_ns_per_us);
}

static void run(void *user) {
    struct machine *machine = user;
    int64_t idle_until = machine_is_up(machine) ? machine->faults.paused_until : machine->faults.down_until;
    if (machine->process.ending != ENDING_NONE) {
        if (!machine_is_working(machine))
            clean_up(machine);
    } else if (world.now < idle_until) {
        wake(&machine->tick, idle_until);
    } else if (machine_is_up(machine)) {
        run_tick(machine);
    } else {
        start(machine);
    }
}

static bool would_hold_up(const struct worker *worker) {
    for (const struct machine *machine = machines; machine < machines + machine_count; machine++)
        for (const struct worker *other = machine->workers; other < machine->workers + BZS_WORK_KINDS;
             other++)
            if (machine->tick.is_acting || (other != worker && other->actor.is_acting))
                return true;
    return false;
}

/**
 * Work on a snapshot takes long. It rarely begins inside a tick or other work, because those could not
 * continue until it has ended.
 */
static void work(void *user) {
    static const char *const names[BZS_WORK_KINDS] = {"log", "data", "snapshot", "read"};
    struct worker *worker = user;
    struct machine *machine = worker->machine;
    if (worker->kind == BZS_WORK_SNAPSHOT && would_hold_up(worker) && !one_in(64)) {
        wake(&worker->actor, world.now + 10 * MS);
        return;
    }
    if (world.now < machine->faults.stalled_until[worker->kind]) {
        wake(&worker->actor, world.now + TIMEOUT / 10);
        return;
    }
    trace("m%u begins %s work", machine->number, names[worker->kind]);
    bzs_member_work(machine->process.member, worker->kind);
    trace("m%u ends %s work", machine->number, names[worker->kind]);
    machine->process.has_work[worker->kind] = false;
    wake(&machine->tick, world.now + (!world.is_calm && one_in(8) ? up_to(TIMEOUT / 10) : 0));
}

void machine_stop(struct machine *machine, enum ending ending, int64_t down_span) {
    static const char *const endings[] = {"", "is killed", "loses power", "is wiped"};
    trace("m%u %s", machine->number, endings[ending]);
    counts.kills += ending == ENDING_KILL;
    counts.power_failures += ending == ENDING_POWER;
    counts.wipes += ending == ENDING_WIPE;
    if (ending > machine->process.ending)
        machine->process.ending = ending;
    machine->faults.down_until = world.now + down_span;
    machine->faults.paused_until = 0;
    wake(&machine->tick, world.now);
    clients_notify(machine);
}

void machine_crash(struct machine *machine) {
    enum ending ending = one_in(3) ? ENDING_KILL : ENDING_POWER;
    machine_stop(machine, ending, up_to(5 * TIMEOUT));
    if (one_in(4))
        machine->faults.file_call_ends_in = 1 + below(16);
}

void machine_request(struct machine *machine, enum bzs_admin_op op, const char *address) {
    static const char *const names[] = {"", "add", "remove", "hand over to"};
    if (!machine_is_up(machine) || machine->process.op != BZS_ADMIN_NONE)
        return;
    trace("m%u is to %s '%s'", machine->number, names[op], address);
    machine->process.op = op;
    machine->process.request_address = address;
    wake(&machine->tick, world.now);
}

struct machine *machine_at(const char *address) {
    unsigned number = address[0] == 'm' ? (unsigned)(address[1] - '0') : machine_count;
    return number < machine_count && strcmp(address, addresses[number]) == 0 ? &machines[number] : NULL;
}

struct machine *machines_leader(void) {
    struct machine *leader = NULL;
    for (struct machine *machine = machines; machine < machines + machine_count; machine++)
        if (machine_is_up(machine) && machine->process.raft_status.role == BZS_ROLE_LEADER &&
            (leader == NULL || machine->led_term > leader->led_term))
            leader = machine;
    return leader;
}

static void set_up(unsigned number, const struct bzs_member_setup *common) {
    struct machine *machine = &machines[number];
    *machine = (struct machine){.number = number, .setup = *common};
    machine->setup.env = &machine->env;
    machine->setup.raft_status = &machine->process.raft_status;
    machine->setup.user = machine;
    machine->setup.address = addresses[number];
    machine_init_env(machine);
    bzs_raft_status_init(&machine->process.raft_status);
    world_add(&machine->tick, run, machine);
    for (unsigned kind = 0; kind < BZS_WORK_KINDS; kind++) {
        machine->workers[kind] = (struct worker){.machine = machine, .kind = kind};
        world_add(&machine->workers[kind].actor, work, &machine->workers[kind]);
    }
}

void machines_begin(unsigned founders) {
    struct bzs_member_setup common = {
        .dir = DISK_DIRECTORY, .host = &host, .election_ms = TIMEOUT / MS, .lag_max_ms = LAG_MAX / MS};
    memcpy(common.contacts, addresses, sizeof(addresses));
    common.skips_lease = one_in(16);
    common.chunk_bytes = 128u << below(6);
    common.log_bytes = 512u << below(6);
    trace("%u founders, chunks of %u bytes, logs of %" PRIu64 ", %s leases", founders, common.chunk_bytes,
          common.log_bytes, common.skips_lease ? "without" : "with");
    invariants_begin();
    machine_count = founders + 1;
    for (unsigned i = 0; i < machine_count; i++)
        set_up(i, &common);
    for (unsigned i = 0; i < founders; i++) {
        machines[i].setup.contact_count = founders;
        wake(&machines[i].tick, up_to(TIMEOUT / 2));
    }
}

void machines_end(void) {
    world.actor_count = 0;
    for (struct machine *machine = machines; machine < machines + machine_count; machine++) {
        machine->process.ending = ENDING_KILL;
        close_process(machine);
        network_deliver(machine, NEVER);
        disk_wipe(&machine->disk);
    }
}
