#include "users.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "acl/user_log.h"
#include "machine.h"

enum { SERIALS_MAX = 256 };

/** The users of one process. */
struct follower {
    unsigned starts;
    uint64_t serial, users;
    bool has_update;
    struct bzs_user_update update; /**< It has no text, whose sum is in `next_users`. */
    uint64_t next_users;
    uint64_t serial_due; /**< The highest entry that was in force anywhere when the update was read. */
};

static struct {
    struct actor actor;
    struct follower followers[MACHINES_MAX];
    uint64_t users_at[SERIALS_MAX + 1]; /**< The users after each entry, or 0 if it was never in force. */
    uint64_t serial_max;
} state;

static void read_log(struct machine *machine, struct follower *follower) {
    struct bzs_user_update *update = &follower->update;
    struct bzs_raft_status *raft_status = &machine->process.raft_status;
    bool has_lease =
        !machine->setup.skips_lease &&
        bzs_raft_status_is_fresh(raft_status, raft_status->role_epoch, machine_clock_ms(machine));
    follower->has_update =
        bzs_user_log_read(machine->process.db, raft_status, follower->serial, update) == BLITZDB_OK;
    if (!follower->has_update)
        return;
    follower->serial_due = update->leads && has_lease ? state.serial_max : 0;
    follower->next_users = update->is_whole ? 0 : follower->users;
    for (size_t at = 0; at < update->size; at += sizeof(uint64_t)) {
        uint64_t mark;
        memcpy(&mark, update->text + at, sizeof(mark));
        follower->next_users += mark;
    }
    free(update->text);
    update->text = NULL;
}

static void put_in_force(const struct machine *machine, struct follower *follower) {
    uint64_t serial = follower->update.serial, *users = &state.users_at[serial];
    if (serial < follower->serial || serial < follower->serial_due)
        fail("m%u serves with the outdated users %" PRIu64, machine->number, serial);
    if (*users != 0 && *users != follower->next_users)
        fail("m%u has other users at %" PRIu64 " than a member had before", machine->number, serial);
    if (serial > follower->serial)
        trace("m%u puts the users %" PRIu64 " in force", machine->number, serial);
    counts.user_changes += serial > state.serial_max;
    state.serial_max = serial > state.serial_max ? serial : state.serial_max;
    follower->serial = serial;
    *users = follower->users = follower->next_users;
}

static void change_users(struct machine *machine, const struct follower *follower) {
    bool is_whole = follower->serial == 0 || one_in(4);
    uint64_t mark = 1 + below(UINT32_MAX) + (is_whole ? follower->users : 0);
    struct bzs_slice text = {(const char *)&mark, sizeof(mark)};
    if (bzs_user_log_append(machine->process.db, follower->serial, text, is_whole) == BLITZDB_OK)
        trace("m%u logs the users %" PRIu64, machine->number, follower->serial + 1);
    wake(&machine->tick, world.now);
}

/** Takes one step of a member's job. Time passes between reading an update and asking for its verdict. */
static void follow(struct machine *machine, struct follower *follower) {
    struct bzs_raft_status *raft_status = &machine->process.raft_status;
    if (follower->starts != machine->starts)
        *follower = (struct follower){.starts = machine->starts};
    enum bzs_user_verdict verdict =
        follower->has_update ? bzs_user_log_verdict(raft_status, &follower->update) : BZS_USERS_VOID;
    if (verdict == BZS_USERS_PENDING)
        return;
    if (verdict == BZS_USERS_COMMITTED) {
        put_in_force(machine, follower);
        if (raft_status->role == BZS_ROLE_LEADER && follower->serial < SERIALS_MAX && !world.is_calm &&
            world.now >= machine->faults.only_read_until && one_in(3))
            change_users(machine, follower);
    }
    read_log(machine, follower);
}

static void act(void *user) {
    (void)user;
    for (unsigned i = 0; i < machine_count; i++)
        if (machine_is_up(&machines[i]) && world.now >= machines[i].faults.paused_until)
            follow(&machines[i], &state.followers[i]);
    wake(&state.actor, world.now + 1 + below(TIMEOUT / 5));
}

void users_begin(void) {
    if (world.seed % 2 != 0)
        return;
    memset(&state, 0, sizeof(state));
    world_add(&state.actor, act, NULL);
    wake(&state.actor, world.now);
}
