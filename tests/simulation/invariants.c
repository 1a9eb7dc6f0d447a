#include "invariants.h"

#include <inttypes.h>
#include <string.h>

#include <blitzdb/checksum.h>

#include "raft/consensus/member_state.h"

/** The entries of this run that were sent most recently, by index. */
static struct sent_entry {
    uint64_t group_id, index, term;
    uint32_t checksum;
} sent_entries[256];

void invariants_begin(void) {
    memset(sent_entries, 0, sizeof(sent_entries));
}

/** Checks the Log Matching Property (thesis, section 3.5): an index and a term identify one entry. */
static void check_entry(const struct machine *sender, const struct bzs_raft_message *message) {
    struct sent_entry now = {message->group_id, message->index + 1, message->entry_term,
                             blitzdb_crc32c(message->entry_kind, message->body.data, message->body.size)};
    struct sent_entry *then = &sent_entries[now.index % 256];
    if (then->group_id == now.group_id && then->index == now.index && then->term == now.term &&
        then->checksum != now.checksum)
        fail("m%u sends a second entry %" PRIu64 " of term %" PRIu64, sender->number, now.index, now.term);
    *then = now;
}

static bool breaks_vote(const struct machine *machine, struct bzs_hard_state now) {
    struct bzs_hard_state then = machine->last_vote;
    return now.id == then.id && (now.term < then.term || (now.term == then.term && now.vote != then.vote));
}

/** Version 0.1.1 promotes a member that says it is ready, so a read replica must not even say that. */
static void check_replica_message(const struct machine *sender, const struct bzs_raft_message *message) {
    if (message->kind == BZS_RAFT_REQUEST_VOTE || (message->flags & (BZS_RAFT_GRANTED | BZS_RAFT_READY)) != 0)
        fail("m%u is a read replica, but offers to vote or lead", sender->number);
}

void invariants_check_message(struct machine *sender, const void *bytes, size_t size) {
    struct bzs_raft_message message;
    if (sender->faults.gets_forged_messages)
        return;
    if (!bzs_raft_message_decode((struct bzs_slice){bytes, size}, &message))
        fail("m%u sends what no member reads", sender->number);
    counts.applied_reports += message.kind == BZS_RAFT_APPLIED;
    if (sender->setup.is_replica)
        check_replica_message(sender, &message);
    if (message.kind == BZS_RAFT_APPEND_ENTRIES && message.entry_kind != 0)
        check_entry(sender, &message);
    if (message.kind != BZS_RAFT_REQUEST_VOTE_RESULT ||
        (message.flags & (BZS_RAFT_GRANTED | BZS_RAFT_PRE_VOTE)) != BZS_RAFT_GRANTED)
        return;
    struct bzs_hard_state vote = {.id = message.from, .term = message.term, .vote = message.to};
    if (breaks_vote(sender, vote))
        fail("m%u votes twice", sender->number);
    sender->last_vote = vote;
}

void invariants_check_start(const struct machine *machine) {
    if (machine_is_up(machine) && breaks_vote(machine, bzs_raft_log_hard_state(machine->process.member->log)))
        fail("m%u has forgotten its vote", machine->number);
}

static bool leads(const struct machine *machine) {
    return machine_is_up(machine) && machine->process.raft_status.role >= BZS_ROLE_LEADER;
}

static void check_lease(struct machine *old, const struct machine *successor) {
    const struct bzs_raft_status *raft_status = &old->process.raft_status;
    if (leads(old) && raft_status->view.term < successor->led_term && !old->setup.skips_lease &&
        bzs_raft_status_is_fresh(raft_status, raft_status->role_epoch, machine_clock_ms(old)))
        fail("m%u has a lease, though m%u has led since", old->number, successor->number);
}

/** Checks that a read replica has no vote, and that a member that WAIT would count serves no older data. */
static void check_peer(const struct bzs_raft_peer *peer) {
    struct machine *machine = machine_at(peer->address);
    if (machine == NULL || !machine_is_up(machine) || machine->process.raft_status.view.id != peer->id)
        return;
    const struct bzs_raft_status *raft_status = &machine->process.raft_status;
    counts.ticks_with_replica += machine->setup.is_replica;
    if (machine->setup.is_replica && peer->votes)
        fail("m%u is a read replica, but votes", machine->number);
    if (raft_status->role == BZS_ROLE_FOLLOWER &&
        bzs_raft_status_is_fresh(raft_status, raft_status->role_epoch, machine_clock_ms(machine)) &&
        blitzdb_log_position(machine->process.db) < peer->applied)
        fail("WAIT counts m%u, which serves data without the write", machine->number);
}

void invariants_check_tick(struct machine *machine) {
    if (!leads(machine) || machine->faults.gets_forged_messages)
        return;
    const struct bzs_member *member = machine->process.member;
    counts.commits_without_leader += member->commit_index > bzs_raft_log_synced_index(member->log);
    for (unsigned i = 0; i < machine->process.raft_status.view.count; i++)
        check_peer(&machine->process.raft_status.view.peers[i]);
    counts.elections += machine->led_term != machine->process.raft_status.view.term;
    machine->led_term = machine->process.raft_status.view.term;
    for (struct machine *other = machines; other < machines + machine_count; other++) {
        if (other != machine && other->led_term == machine->led_term)
            fail("m%u and m%u lead in one term", other->number, machine->number);
        check_lease(other, machine);
        check_lease(machine, other);
    }
}
