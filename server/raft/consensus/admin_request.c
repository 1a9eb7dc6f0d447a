#include "raft/consensus/admin_request.h"

#include <assert.h>

#include "raft/consensus/fsm.h"
#include "raft/consensus/membership.h"
#include "raft/consensus/raft_step.h"
#include "raft/consensus/read_replica.h"

enum {
    STAGE_HEARTBEATS = 4 * BZS_ELECTION_HEARTBEATS,
    GRACE_MS = 5, /* Commands that were admitted before the transfer began get this long to finish. */
};

static void set_role(struct bzs_member *member, enum bzs_role role) {
    assert(bzs_member_leads(member));
    member->setup.raft_status->role = (int)role;
    member->setup.host->notify(member->setup.user, false);
}

static void set_draining(struct bzs_member *member, bool is_draining) {
    if (atomic_exchange(&member->setup.raft_status->is_draining, is_draining) != is_draining)
        member->setup.host->notify(member->setup.user, false);
}

static void complete_request(struct bzs_member *member, const char *failure) {
    assert(member->request.op != BZS_ADMIN_NONE);
    member->request.op = BZS_ADMIN_NONE;
    if (member->setup.raft_status->role == BZS_ROLE_TRANSFERRING)
        set_role(member, BZS_ROLE_LEADER);
    set_draining(member, false);
    if (!member->request.is_own)
        member->setup.host->complete_request(member->setup.user, failure);
}

static bool has_timed_out(const struct bzs_member *member) {
    return !bzs_member_is_within(member, member->request.since_ms, STAGE_HEARTBEATS);
}

/**
 * Advances a request to add a member. The leader sends the empty server a message at every heartbeat, which
 * makes that server ask to join (see membership.c). The request is complete when the new configuration is
 * committed.
 */
static void add_member(struct bzs_member *member, bool is_heartbeat) {
    bool is_listed = bzs_membership_find(member, member->request.address) != NULL;
    if (is_listed && bzs_membership_may_change(member))
        complete_request(member, NULL);
    else if (!is_listed && bzs_member_configuration(member)->n == BZS_MEMBERS_MAX)
        complete_request(member, "a group has nine members at most");
    else if (has_timed_out(member))
        complete_request(member,
                         "no empty server answers there: start one with an empty dir, this group-address and "
                         "the group's secret");
    else if (is_heartbeat)
        bzs_member_send(member, member->request.address, (struct bzs_raft_message){.kind = BZS_RAFT_TERM});
}

/**
 * Advances a request to remove a member. The leader never removes itself. The operator transfers leadership
 * first (thesis, section 4.2.2).
 */
static void remove_member(struct bzs_member *member) {
    const struct raft_server *server = bzs_membership_find(member, member->request.address);
    bool may_change = bzs_membership_may_change(member);
    if (may_change && member->request.has_started)
        complete_request(member, NULL);
    else if (may_change && server == NULL)
        complete_request(member, "no member has this address");
    else if (may_change && server->id == bzs_member_id(member))
        complete_request(member, "that is the leader: hand over first");
    else if (has_timed_out(member))
        complete_request(member, "too few of the other members answer");
    else if (may_change)
        member->request.has_started = bzs_membership_remove(member, server->id);
}

/**
 * Returns the id of the voter with the highest match index among those that are ready to lead and have
 * replied since the current stage began, or 0 if there is none. If `wanted` is not NULL, only that member is
 * considered.
 */
static uint64_t choose_target(struct bzs_member *member, const struct raft_server *wanted) {
    const struct raft_configuration *members = bzs_member_configuration(member);
    const struct bzs_peer_state *best = NULL;
    for (const struct raft_server *server = members->servers; server < members->servers + members->n;
         server++) {
        const struct bzs_peer_state *follower = bzs_member_peer(member, server->id);
        if (server->role == RAFT_VOTER && (wanted == NULL || wanted == server) && follower->is_ready &&
            follower->heard_ms >= member->request.since_ms &&
            (best == NULL ||
             bzs_member_match_index(member, server->id) > bzs_member_match_index(member, best->id)))
            best = follower;
    }
    return best != NULL ? best->id : 0;
}

/**
 * Transfers leadership (thesis, section 3.10). The leader pauses commands, waits until the target has the
 * whole log, and then has libraft send TimeoutNow. Before that the leader gives up its lease for the rest of
 * the term, because the target may ask for votes at any time after TimeoutNow.
 */
static void transfer_to(struct bzs_member *member, uint64_t target) {
    uint64_t last = bzs_raft_log_last_index(member->log);
    if (member->setup.raft_status->role == BZS_ROLE_LEADER) {
        member->request.paused_ms = member->now_ms;
        set_role(member, BZS_ROLE_TRANSFERRING);
    } else if (member->now_ms - member->request.paused_ms >= GRACE_MS && member->fsm.applied == last &&
               bzs_member_match_index(member, target) == last &&
               blitzdb_log_position(member->setup.db) == member->fsm.proposed) {
        bzs_fsm_step_down(member);
        member->request.has_started = true;
        member->request.since_ms = member->transfer_ms = member->now_ms;
        (void)bzs_raft_step(member, &(struct raft_event){.type = RAFT_TRANSFER, .transfer = {target}}, NULL);
    }
}

/**
 * Begins the drain (session/drain.h) that precedes a leadership transfer, and returns true. Returns false if
 * no drain is needed or it has already begun. It sets `since_ms` to the end of the drain. This delays the
 * transfer, because choose_target() accepts only members that have replied after that time.
 */
static bool begin_drain(struct bzs_member *member) {
    const struct bzs_raft_status *raft_status = member->setup.raft_status;
    if (!raft_status->has_consumers || raft_status->is_draining || raft_status->role != BZS_ROLE_LEADER)
        return false;
    member->request.since_ms = member->now_ms + bzs_drain_ms(member->setup.election_ms);
    set_draining(member, true);
    return true;
}

static void transfer_leadership(struct bzs_member *member) {
    const struct raft_server *wanted = bzs_membership_find(member, member->request.address);
    uint64_t target = choose_target(member, wanted);
    if (wanted == NULL && member->request.address[0] != '\0')
        complete_request(member, "no member has this address");
    else if (wanted != NULL && wanted->id == bzs_member_id(member))
        complete_request(member, NULL);
    else if (wanted != NULL && bzs_is_read_replica(wanted))
        complete_request(member, "that member is a read replica, which never leads");
    else if (bzs_configuration_voters(bzs_member_configuration(member)) == 1 ||
             !bzs_member_is_within(member, member->request.since_ms, BZS_ELECTION_HEARTBEATS))
        complete_request(member, "no such member votes, answers and is up to date");
    else if (target != 0 && !begin_drain(member))
        transfer_to(member, target);
}

/**
 * Completes a leadership transfer request once its outcome is known. The transfer is complete when the new
 * leader has echoed one of this member's timestamps, which a leader does only while it has a lease.
 */
static void await_new_leader(struct bzs_member *member) {
    const struct raft_server *wanted = bzs_membership_find(member, member->request.address);
    if (member->view.leader_id != 0 && member->leader.is_ready)
        complete_request(
            member, wanted == NULL || wanted->id == member->leader.id ? NULL : "another member was elected");
    else if (has_timed_out(member) || bzs_member_leads(member))
        complete_request(member, "the other member was not elected");
}

void bzs_admin_request_advance(struct bzs_member *member, bool is_heartbeat) {
    enum bzs_admin_op op = member->request.op;
    if (op == BZS_ADMIN_NONE)
        return;
    if (op == BZS_ADMIN_TRANSFER && member->request.has_started && !member->has_failed)
        await_new_leader(member);
    else if (!bzs_member_leads(member))
        complete_request(member, "this member does not lead; ask the leader how things stand");
    else if (op == BZS_ADMIN_ADD)
        add_member(member, is_heartbeat);
    else if (op == BZS_ADMIN_REMOVE)
        remove_member(member);
    else
        transfer_leadership(member);
}
