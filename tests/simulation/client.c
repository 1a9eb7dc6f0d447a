#include "client.h"

#include <inttypes.h>

#include "data.h"
#include "history.h"

enum { CLIENTS = 5 };

enum step { STEP_BEGIN, STEP_RUN, STEP_POSITION, STEP_CHECK_FRESH, STEP_WAIT };

static struct client {
    struct actor actor;
    enum step step;
    struct machine *machine;
    unsigned starts; /**< The machine's start count when the command began. */
    int64_t began;
    int64_t notice_delay; /**< How late the client notices a notification. */
    bool is_on_leader, has_written, reads_one_key;
    uint64_t role_epoch, position;
    struct observation observation;
} clients[CLIENTS];

static bool are_stopped;
static int64_t awaited_since, last_write_began;

/** Usually chooses a machine that believes it is the leader, rightly or not. */
static struct machine *choose_machine(void) {
    unsigned first = below(machine_count), tries = one_in(4) ? 0 : machine_count;
    for (unsigned i = 0; i < tries; i++) {
        struct machine *machine = &machines[(first + i) % machine_count];
        if (machine->process.raft_status.role == BZS_ROLE_LEADER)
            return machine;
    }
    return &machines[first];
}

static bool is_fresh(const struct client *client) {
    return bzs_raft_status_is_fresh(&client->machine->process.raft_status, client->role_epoch,
                                    machine_clock_ms(client->machine));
}

static enum step begin(struct client *client) {
    struct machine *machine = choose_machine();
    const struct bzs_raft_status *raft_status = &machine->process.raft_status;
    *client = (struct client){.actor = client->actor,
                              .machine = machine,
                              .starts = machine->starts,
                              .began = world.now,
                              .notice_delay = !world.is_calm && one_in(32) ? below(4 * TIMEOUT) : 0,
                              .role_epoch = raft_status->role_epoch,
                              .is_on_leader = raft_status->role == BZS_ROLE_LEADER};
    bool may_run = client->is_on_leader || (raft_status->role == BZS_ROLE_FOLLOWER && is_fresh(client));
    return machine_is_up(machine) && may_run ? STEP_RUN : STEP_BEGIN;
}

static struct observation look(blitzdb *db) {
    return (struct observation){data_digest(db), blitzdb_log_position(db), data_key_digest(db)};
}

static void change(struct client *client) {
    struct machine *machine = client->machine;
    struct process *process = &machine->process;
    uint64_t before = client->observation.digest;
    bool is_expiring = one_in(4);
    blitzdb_status status = is_expiring ? data_write_expiring(process->db) : data_write(process->db);
    client->observation = look(process->db);
    client->has_written = status == BLITZDB_OK && !is_expiring;
    trace("m%u client %td: writes %016" PRIx64 " at %" PRIu64 ": %s", machine->number, client - clients,
          client->observation.digest, client->observation.position, blitzdb_status_name(status));
    if (client->has_written == (client->observation.digest == before))
        fail("a write has not done what it answers: %s", blitzdb_status_name(status));
    if (client->has_written)
        history_write(before, client->observation);
    if (machine->tick.is_acting || bzs_member_may_propose(process->member))
        wake(&machine->tick, world.now + up_to(20 * MS));
}

static enum step run(struct client *client) {
    client->observation = look(client->machine->process.db);
    if (client->is_on_leader && world.now >= client->machine->faults.only_read_until && !one_in(3))
        change(client);
    else
        client->reads_one_key = client->is_on_leader && client->observation.position % 2 == 0;
    return STEP_POSITION;
}

static enum step reply(const struct client *client) {
    trace("m%u client %td: is told %016" PRIx64 " at %" PRIu64, client->machine->number, client - clients,
          client->observation.digest, client->observation.position);
    int64_t lag = client->is_on_leader ? 0 : LAG_MAX + LAG_MAX / 16;
    int64_t fresh_as_of = client->machine->setup.skips_lease ? 0 : client->began - lag;
    if (client->reads_one_key)
        history_answer_key(client->observation, fresh_as_of);
    else
        history_answer(client->observation, fresh_as_of, client->is_on_leader);
    if (client->has_written && one_in(2) && /* The client sends WAIT; see invariants.c. */
        bzs_raft_status_await_applied(&client->machine->process.raft_status, client->position))
        wake(&client->machine->tick, world.now);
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

static enum step await_commit(const struct client *client) {
    struct bzs_commit_progress progress =
        bzs_raft_status_progress(&client->machine->process.raft_status, client->role_epoch, 0);
    if (progress.committed >= client->position)
        return reply(client);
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
        client->position =
            (client->reads_one_key ? data_key_position : blitzdb_log_position)(machine->process.db);
        return STEP_CHECK_FRESH;
    case STEP_CHECK_FRESH:
        if (!is_fresh(client))
            return hang_up(client);
        return client->is_on_leader ? await_commit(client) : reply(client);
    default:
        return await_commit(client);
    }
}

/** Commands continue while the member's thread is paused, which is harsher than pausing the whole process. */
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

void clients_notify(const struct machine *machine) {
    for (struct client *client = clients; client < clients + CLIENTS; client++)
        if (client->step == STEP_WAIT && client->machine == machine && client->actor.due == NEVER)
            wake(&client->actor, world.now + up_to(MS) + client->notice_delay);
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
        if (machines[i].process.op != BZS_ADMIN_NONE)
            return false;
    return true;
}

static bool has_caught_up(const struct bzs_raft_peer *peer, uint64_t position) {
    struct machine *machine = machine_at(peer->address);
    const struct bzs_raft_status *raft_status = &machine->process.raft_status;
    return machine_is_up(machine) && (peer->votes || machine->setup.is_replica) &&
           raft_status->view.id == peer->id && raft_status->role != BZS_ROLE_NONE &&
           bzs_raft_status_is_fresh(raft_status, raft_status->role_epoch, machine_clock_ms(machine)) &&
           blitzdb_log_position(machine->process.db) == position;
}

static bool have_caught_up(void) {
    const struct machine *leader = machines_leader();
    for (unsigned i = 0; leader != NULL && i < leader->process.raft_status.view.count; i++)
        if (!has_caught_up(&leader->process.raft_status.view.peers[i],
                           blitzdb_log_position(leader->process.db)))
            return false;
    return leader != NULL;
}

void clients_end(void) {
    clients_await_write();
    are_stopped = true;
    world_await(are_answered, "all commands and admin requests have ended");
    world_await(have_caught_up, "all members have caught up");
    for (unsigned i = 0; i < machine_count; i++)
        machines[i].wall_offset = 3600000 * MS; /* This is later than any clock has been so far. */
    const struct process *leader = &machines_leader()->process;
    history_end(look(leader->db));
    for (unsigned i = 0; i < leader->raft_status.view.count; i++) {
        const struct machine *machine = machine_at(leader->raft_status.view.peers[i].address);
        if (data_digest(machine->process.db) != data_digest(leader->db))
            fail("m%u ends with other data than its leader", machine->number);
        if (data_digest_expiring(machine->process.db) != data_digest_expiring(leader->db))
            fail("m%u ends with other fleeting keys than its leader", machine->number);
    }
}
