#include "client.h"

#include <inttypes.h>

#include "data.h"
#include "history.h"

enum { CLIENTS = 5 };

enum step { STEP_BEGIN, STEP_RUN, STEP_POSITION, STEP_HOLDS, STEP_WAIT };

static struct client {
    struct actor actor;
    enum step step;
    struct machine *machine;
    unsigned starts; /**< of the machine */
    int64_t began;
    int64_t sloth; /**< how late it notices what its member tells */
    bool is_on_leader, has_written;
    uint64_t reign, position;
    struct sight sight;
} clients[CLIENTS];

static bool are_stopped;
static int64_t awaited_since, last_write_began;

/** Mostly one that thinks it leads, rightly or not. */
static struct machine *choose_machine(void) {
    unsigned first = below(machine_count), tries = one_in(4) ? 0 : machine_count;
    for (unsigned i = 0; i < tries; i++) {
        struct machine *machine = &machines[(first + i) % machine_count];
        if (machine->process.standing.duty == BZS_DUTY_LEADS)
            return machine;
    }
    return &machines[first];
}

static bool holds(const struct client *client) {
    return bzs_standing_holds(&client->machine->process.standing, client->reign,
                              machine_clock_ms(client->machine));
}

static enum step begin(struct client *client) {
    struct machine *machine = choose_machine();
    const struct bzs_standing *standing = &machine->process.standing;
    *client = (struct client){.actor = client->actor,
                              .machine = machine,
                              .starts = machine->starts,
                              .began = world.now,
                              .sloth = !world.is_calm && one_in(32) ? below(4 * TIMEOUT) : 0,
                              .reign = standing->reign,
                              .is_on_leader = standing->duty == BZS_DUTY_LEADS};
    bool may_run = client->is_on_leader || (standing->duty == BZS_DUTY_FOLLOWS && holds(client));
    return machine_is_up(machine) && may_run ? STEP_RUN : STEP_BEGIN;
}

static struct sight look(blitzdb *db) {
    return (struct sight){data_digest(db), blitzdb_log_position(db)};
}

static void change(struct client *client) {
    struct machine *machine = client->machine;
    struct process *process = &machine->process;
    uint64_t before = client->sight.digest;
    bool is_fleeting = one_in(4);
    blitzdb_status status = is_fleeting ? data_write_fleeting(process->db) : data_write(process->db);
    client->sight = look(process->db);
    client->has_written = status == BLITZDB_OK && !is_fleeting;
    trace("m%u client %td: writes %016" PRIx64 " at %" PRIu64 ": %s", machine->number, client - clients,
          client->sight.digest, client->sight.position, blitzdb_status_name(status));
    if (client->has_written == (client->sight.digest == before))
        fail("a write has not done what it answers: %s", blitzdb_status_name(status));
    if (client->has_written)
        history_write(before, client->sight);
    if (machine->turn.is_acting || bzs_member_may_propose(process->member))
        wake(&machine->turn, world.now + up_to(20 * MS));
}

static enum step run(struct client *client) {
    client->sight = look(client->machine->process.db);
    if (client->is_on_leader && world.now >= client->machine->faults.only_read_until && !one_in(3))
        change(client);
    return STEP_POSITION;
}

static enum step answer(const struct client *client) {
    trace("m%u client %td: is told %016" PRIx64 " at %" PRIu64, client->machine->number, client - clients,
          client->sight.digest, client->sight.position);
    int64_t lag = client->is_on_leader ? 0 : LAG_MAX + LAG_MAX / 16;
    history_answer(client->sight, client->machine->setup.trusts_itself ? 0 : client->began - lag,
                   client->is_on_leader);
    counts.writes += client->has_written;
    counts.reads += client->is_on_leader && !client->has_written;
    counts.follower_reads += !client->is_on_leader;
    if (client->has_written && client->began > last_write_began)
        last_write_began = client->began;
    return STEP_BEGIN;
}

static enum step hang_up(const struct client *client) {
    counts.unknown_outcomes += client->has_written;
    return STEP_BEGIN;
}

static enum step await_agreement(const struct client *client) {
    struct bzs_progress progress =
        bzs_standing_progress(&client->machine->process.standing, client->reign, 0);
    if (progress.agreed >= client->position)
        return answer(client);
    return progress.is_over ? hang_up(client) : STEP_WAIT;
}

static enum step go_on(struct client *client) {
    struct machine *machine = client->machine;
    if (!machine_is_up(machine) || machine->starts != client->starts)
        return hang_up(client);
    switch (client->step) {
    case STEP_RUN:
        return run(client);
    case STEP_POSITION:
        client->position = blitzdb_log_position(machine->process.db);
        return STEP_HOLDS;
    case STEP_HOLDS:
        if (!holds(client))
            return hang_up(client);
        return client->is_on_leader ? await_agreement(client) : answer(client);
    default:
        return await_agreement(client);
    }
}

/** Commands go on where the member is paused: that is worse than a pause of the whole process. */
static void act(void *user) {
    struct client *client = user;
    if (client->step == STEP_BEGIN && are_stopped)
        return;
    do
        client->step = client->step == STEP_BEGIN ? begin(client) : go_on(client);
    while (client->step != STEP_BEGIN && client->step != STEP_WAIT && (world.is_calm || !one_in(8)));
    if (client->step != STEP_WAIT)
        wake(&client->actor, world.now + up_to(client->step == STEP_BEGIN ? 2 * TIMEOUT : 3 * TIMEOUT));
}

void clients_begin(void) {
    history_begin();
    are_stopped = false;
    last_write_began = -1;
    for (struct client *client = clients; client < clients + CLIENTS; client++) {
        client->step = STEP_BEGIN;
        world_add(&client->actor, act, client);
        wake(&client->actor, world.now);
    }
}

void clients_tell(const struct machine *machine) {
    for (struct client *client = clients; client < clients + CLIENTS; client++)
        if (client->step == STEP_WAIT && client->machine == machine && client->actor.due == NEVER)
            wake(&client->actor, world.now + up_to(MS) + client->sloth);
}

static bool has_new_write(void) {
    return last_write_began >= awaited_since;
}

void clients_await_write(void) {
    awaited_since = world.now;
    world_await(has_new_write, "a write is acknowledged");
}

static bool are_answered(void) {
    for (unsigned i = 0; i < CLIENTS; i++)
        if (clients[i].step != STEP_BEGIN)
            return false;
    for (unsigned i = 0; i < machine_count; i++)
        if (machines[i].process.order != BZS_ORDER_NONE)
            return false;
    return true;
}

static bool has_caught_up(const struct bzs_fellow *fellow, uint64_t position) {
    struct machine *machine = machine_at(fellow->address);
    const struct bzs_standing *standing = &machine->process.standing;
    return machine_is_up(machine) && fellow->votes && standing->view.id == fellow->id &&
           standing->duty != BZS_DUTY_NONE &&
           bzs_standing_holds(standing, standing->reign, machine_clock_ms(machine)) &&
           blitzdb_log_position(machine->process.db) == position;
}

static bool have_caught_up(void) {
    const struct machine *leader = machines_leader();
    for (unsigned i = 0; leader != NULL && i < leader->process.standing.view.count; i++)
        if (!has_caught_up(&leader->process.standing.view.fellows[i],
                           blitzdb_log_position(leader->process.db)))
            return false;
    return leader != NULL;
}

void clients_end(void) {
    clients_await_write();
    are_stopped = true;
    world_await(are_answered, "all commands and orders have ended");
    world_await(have_caught_up, "all members have caught up");
    for (unsigned i = 0; i < machine_count; i++)
        machines[i].wall_offset = 3600000 * MS; /* ahead of every clock so far */
    const struct process *leader = &machines_leader()->process;
    history_end(look(leader->db));
    for (unsigned i = 0; i < leader->standing.view.count; i++) {
        const struct machine *machine = machine_at(leader->standing.view.fellows[i].address);
        if (data_digest(machine->process.db) != data_digest(leader->db))
            fail("m%u ends with other data than its leader", machine->number);
        if (data_digest_fleeting(machine->process.db) != data_digest_fleeting(leader->db))
            fail("m%u ends with other fleeting keys than its leader", machine->number);
    }
}
