#include "machine.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "client.h"
#include "network.h"
#include "pledges.h"

struct machine machines[MACHINES_MAX];
unsigned machine_count;

static const char *const addresses[MACHINES_MAX] = {"m0:1@2", "m1:1@2", "m2:1@2",
                                                    "m3:1@2", "m4:1@2", "m5:1@2"};

static void tell(void *user, bool is_progress_only) {
    static const char *const duties[] = {"has no duty", "follows", "leads", "yields"};
    struct machine *machine = user;
    const struct bzs_standing *standing = &machine->process.standing;
    if (!machine_is_up(machine))
        return;
    if (!is_progress_only)
        trace("m%u %s: reign %" PRIu64 ", term %" PRIu64 ", applied %" PRIu64 ", %u members", machine->number,
              duties[standing->duty], standing->reign, standing->view.term, standing->view.applied,
              standing->view.count);
    clients_tell(machine);
    machine_dawdle();
}

static void begin_work(void *user) {
    struct machine *machine = user;
    if (machine->process.has_work)
        fail("m%u begins work before the last has ended", machine->number);
    machine->process.has_work = true;
    wake(&machine->work, world.now + up_to(TIMEOUT / 10));
}

static void answer(void *user, const char *failure) {
    struct machine *machine = user;
    struct process *process = &machine->process;
    if (process->order == BZS_ORDER_NONE || process->order_address != NULL)
        fail("m%u answers no order", machine->number);
    trace("m%u answers: %s", machine->number, failure == NULL ? "done" : failure);
    counts.additions += failure == NULL && process->order == BZS_ORDER_ADD;
    counts.removals += failure == NULL && process->order == BZS_ORDER_REMOVE;
    counts.hand_overs += failure == NULL && process->order == BZS_ORDER_HAND_OVER;
    process->order = BZS_ORDER_NONE;
    process->order_failure = failure;
}

static void say(void *user, bool is_warning, const char *text) {
    struct machine *machine = user;
    if (machine->process.ending == ENDING_NONE)
        trace("m%u says: %s", machine->number, text);
    if (is_warning)
        (void)snprintf(machine->process.last_words, sizeof(machine->process.last_words), "%s", text);
}

static const struct bzs_member_host host = {
    .send = network_send, .tell = tell, .begin_work = begin_work, .answer = answer, .say = say};

static void give_up(struct machine *machine, const char *why) {
    if (machine->process.ending != ENDING_NONE)
        return;
    if (!machine->process.may_fail && !machine->faults.is_lied_to)
        fail("m%u gives up without a cause: %s", machine->number, why);
    trace("m%u gives up: %s", machine->number, why);
    counts.failed_members++;
    machine_stop(machine, ENDING_KILL, below(TIMEOUT));
}

static void start(struct machine *machine) {
    struct process *process = &machine->process;
    blitzdb_error error = {0};
    blitzdb_options options = {.struct_size = sizeof(options),
                               .flags = BLITZDB_OPEN_AGREED,
                               .shard_count = 1u << below(3),
                               .env = &machine->env,
                               .error = &error};
    trace("m%u starts", machine->number);
    machine->starts++;
    network_deliver(machine, world.now);
    if (blitzdb_open(NULL, &options, &process->db) == BLITZDB_OK) {
        machine->setup.db = process->db;
        process->member = bzs_member_open(&machine->setup, &error);
    }
    if (process->member == NULL)
        give_up(machine, process->last_words[0] != 0 ? process->last_words : error.text);
    else if (machine->setup.recovers)
        machine_stop(machine, ENDING_POWER, 0);
    machine->setup.recovers = false;
    pledges_check_start(machine);
    wake(&machine->turn, world.now);
}

static void close_process(struct machine *machine) {
    struct process *process = &machine->process;
    counts.reloads += process->standing.view.reloads;
    counts.images_written += process->standing.view.images;
    if (process->has_work && process->member != NULL)
        bzs_member_work(process->member);
    if (process->member != NULL)
        bzs_member_close(process->member);
    if (process->db != NULL && blitzdb_close(process->db) != BLITZDB_OK && !process->may_fail)
        fail("m%u cannot close its database", machine->number);
    if (process->block_count != 0 || machine->disk.open_count != 0)
        fail("m%u leaves %ld blocks and %d files", machine->number, process->block_count,
             machine->disk.open_count);
    bzs_standing_deinit(&process->standing);
}

static void clear_away(struct machine *machine) {
    close_process(machine);
    if (machine->process.ending == ENDING_WIPE)
        disk_wipe(&machine->disk);
    if (machine->process.ending == ENDING_POWER) {
        disk_lose_power(&machine->disk);
        machine->clock_offset = up_to(100 * TIMEOUT) - world.now;
    }
    machine->process = (struct process){0};
    bzs_standing_init(&machine->process.standing);
    machine->work.due = NEVER;
    wake(&machine->turn, world.now);
}

static void take_turn(struct machine *machine) {
    struct process *process = &machine->process;
    network_deliver(machine, world.now);
    const char *address = process->order_address;
    process->order_address = NULL;
    if (address != NULL)
        bzs_member_order(process->member, process->order, address);
    counts.turns++;
    int wait_ms = bzs_member_turn(process->member);
    pledges_check_turn(machine);
    if (wait_ms < 0)
        give_up(machine, process->last_words);
    else if (strikes(&machine->faults.turn_ends_in))
        machine_crash(machine);
    else
        wake(&machine->turn, world.now + 100 + wait_ms * MS * 1000 / machine->clock_ns_per_us);
}

static void run(void *user) {
    struct machine *machine = user;
    int64_t idle_until = machine_is_up(machine) ? machine->faults.paused_until : machine->faults.down_until;
    if (machine->process.ending != ENDING_NONE) {
        if (!machine->work.is_acting)
            clear_away(machine);
    } else if (world.now < idle_until) {
        wake(&machine->turn, idle_until);
    } else if (machine_is_up(machine)) {
        take_turn(machine);
    } else {
        start(machine);
    }
}

static bool would_hold_up(const struct machine *worker) {
    for (unsigned i = 0; i < machine_count; i++)
        if (machines[i].turn.is_acting || (machines[i].work.is_acting && &machines[i] != worker))
            return true;
    return false;
}

/** It seldom begins inside a turn or other work, which could not go on before its end. */
static void work(void *user) {
    struct machine *machine = user;
    if (would_hold_up(machine) && !one_in(64)) {
        wake(&machine->work, world.now + 10 * MS);
        return;
    }
    trace("m%u begins work", machine->number);
    bzs_member_work(machine->process.member);
    trace("m%u ends work", machine->number);
    machine->process.has_work = false;
    wake(&machine->turn, world.now);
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
    wake(&machine->turn, world.now);
    clients_tell(machine);
}

void machine_crash(struct machine *machine) {
    enum ending ending = one_in(3) ? ENDING_KILL : ENDING_POWER;
    machine_stop(machine, ending, up_to(5 * TIMEOUT));
    if (one_in(4))
        machine->faults.file_call_ends_in = 1 + below(16);
}

void machine_order(struct machine *machine, enum bzs_order order, const char *address) {
    static const char *const orders[] = {"", "add", "remove", "hand over to"};
    if (!machine_is_up(machine) || machine->process.order != BZS_ORDER_NONE)
        return;
    trace("m%u is to %s '%s'", machine->number, orders[order], address);
    machine->process.order = order;
    machine->process.order_address = address;
    wake(&machine->turn, world.now);
}

struct machine *machine_at(const char *address) {
    unsigned number = address[0] == 'm' ? (unsigned)(address[1] - '0') : machine_count;
    return number < machine_count && strcmp(address, addresses[number]) == 0 ? &machines[number] : NULL;
}

struct machine *machines_leader(void) {
    struct machine *leader = NULL;
    for (struct machine *machine = machines; machine < machines + machine_count; machine++)
        if (machine_is_up(machine) && machine->process.standing.duty == BZS_DUTY_LEADS &&
            (leader == NULL || machine->led_term > leader->led_term))
            leader = machine;
    return leader;
}

static void set_up(unsigned number, const struct bzs_member_setup *common) {
    struct machine *machine = &machines[number];
    *machine = (struct machine){.number = number, .setup = *common};
    machine->setup.env = &machine->env;
    machine->setup.standing = &machine->process.standing;
    machine->setup.user = machine;
    machine->setup.address = addresses[number];
    machine_equip(machine);
    bzs_standing_init(&machine->process.standing);
    world_add(&machine->turn, run, machine);
    world_add(&machine->work, work, machine);
}

void machines_begin(unsigned founders) {
    struct bzs_member_setup common = {
        .dir = DISK_DIRECTORY, .host = &host, .election_ms = TIMEOUT / MS, .lag_max_ms = LAG_MAX / MS};
    memcpy(common.contacts, addresses, sizeof(addresses));
    common.trusts_itself = one_in(16);
    common.piece_bytes = 128u << below(6);
    common.journal_bytes = 512u << below(6);
    trace("%u founders, pieces of %u bytes, journals of %" PRIu64 ", %s leases", founders, common.piece_bytes,
          common.journal_bytes, common.trusts_itself ? "without" : "with");
    machine_count = founders + 1;
    for (unsigned i = 0; i < machine_count; i++)
        set_up(i, &common);
    for (unsigned i = 0; i < founders; i++) {
        machines[i].setup.contact_count = founders;
        wake(&machines[i].turn, up_to(TIMEOUT / 2));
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
