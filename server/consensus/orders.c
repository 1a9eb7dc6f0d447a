#include "consensus/orders.h"

#include "consensus/replica.h"
#include "consensus/roster.h"
#include "consensus/steps.h"

enum {
    STAGE_BEATS = 4 * BZS_TIMEOUT_BEATS,
    GRACE_MS = 5, /* for commands that were admitted before the leader began to yield */
};

static void set_duty(struct bzs_member *member, enum bzs_duty duty) {
    member->setup.standing->duty = (int)duty;
    member->setup.host->tell(member->setup.user, false);
}

static void answer(struct bzs_member *member, const char *failure) {
    member->task.order = BZS_ORDER_NONE;
    if (member->setup.standing->duty == BZS_DUTY_YIELDS)
        set_duty(member, BZS_DUTY_LEADS);
    member->setup.host->answer(member->setup.user, failure);
}

static bool is_late(const struct bzs_member *member) {
    return !bzs_state_is_within(member, member->task.since_ms, STAGE_BEATS);
}

static void add(struct bzs_member *member, bool is_beat) {
    bool is_listed = bzs_roster_find(member, member->task.address) != NULL;
    if (is_listed && bzs_roster_may_change(member))
        answer(member, NULL);
    else if (!is_listed && member->raft.configuration.n == BZS_MEMBERS_MAX)
        answer(member, "a group has nine members at most");
    else if (is_late(member))
        answer(member, "no empty server answers there: start one with an empty dir, this group-address and "
                       "the group's secret");
    else if (is_beat)
        bzs_state_send(member, member->task.address, (struct bzs_letter){.kind = BZS_LETTER_TERM});
}

static void take_off(struct bzs_member *member) {
    const struct raft_server *server = bzs_roster_find(member, member->task.address);
    bool may_change = bzs_roster_may_change(member);
    if (may_change && member->task.has_acted)
        answer(member, NULL);
    else if (may_change && server == NULL)
        answer(member, "no member has this address");
    else if (may_change && server->id == member->raft.id)
        answer(member, "that is the leader: hand over first");
    else if (is_late(member))
        answer(member, "too few of the other members answer");
    else if (may_change)
        member->task.has_acted = bzs_roster_remove(member, server->id);
}

/** Of those that are asked for and could lead, the one with most entries; 0: none. */
static uint64_t choose_heir(struct bzs_member *member, const struct raft_server *wanted) {
    const struct raft_configuration *members = &member->raft.configuration;
    const struct bzs_contact *best = NULL;
    for (const struct raft_server *server = members->servers; server < members->servers + members->n;
         server++) {
        const struct bzs_contact *follower = bzs_state_follower(member, server->id);
        if (server->role == RAFT_VOTER && (wanted == NULL || wanted == server) && follower->is_ready &&
            follower->heard_ms >= member->task.since_ms &&
            (best == NULL || bzs_state_match(member, server->id) > bzs_state_match(member, best->id)))
            best = follower;
    }
    return best != NULL ? best->id : 0;
}

/** Gives the lease up for good: the heir may ask for votes at any time from now on. */
static void yield_to(struct bzs_member *member, uint64_t heir) {
    uint64_t last = bzs_journal_last(member->journal);
    if (member->setup.standing->duty == BZS_DUTY_LEADS) {
        member->task.yields_ms = member->now_ms;
        set_duty(member, BZS_DUTY_YIELDS);
    } else if (member->now_ms - member->task.yields_ms >= GRACE_MS && member->replica.applied == last &&
               bzs_state_match(member, heir) == last &&
               blitzdb_log_position(member->setup.db) == member->replica.proposed) {
        bzs_replica_resign(member);
        member->task.has_acted = true;
        member->task.since_ms = member->handed_ms = member->now_ms;
        (void)bzs_steps_take(member, &(struct raft_event){.type = RAFT_TRANSFER, .transfer = {heir}}, NULL);
    }
}

static void hand_over(struct bzs_member *member) {
    const struct raft_server *wanted = bzs_roster_find(member, member->task.address);
    uint64_t heir = choose_heir(member, wanted);
    if (wanted == NULL && member->task.address[0] != '\0')
        answer(member, "no member has this address");
    else if (wanted != NULL && wanted->id == member->raft.id)
        answer(member, NULL);
    else if (bzs_state_voters(&member->raft.configuration) == 1 ||
             !bzs_state_is_within(member, member->task.since_ms, BZS_TIMEOUT_BEATS))
        answer(member, "no such member votes, answers and is up to date");
    else if (heir != 0)
        yield_to(member, heir);
}

/** It is in office once it vouches for what it has sent. */
static void await_heir(struct bzs_member *member) {
    const struct raft_server *wanted = bzs_roster_find(member, member->task.address);
    if (member->view.leader_id != 0 && member->leader.is_ready)
        answer(member,
               wanted == NULL || wanted->id == member->leader.id ? NULL : "another member was elected");
    else if (is_late(member) || bzs_state_reigns(member))
        answer(member, "the other member was not elected");
}

void bzs_orders_advance(struct bzs_member *member, bool is_beat) {
    enum bzs_order order = member->task.order;
    if (order == BZS_ORDER_NONE)
        return;
    if (order == BZS_ORDER_HAND_OVER && member->task.has_acted && !member->has_failed)
        await_heir(member);
    else if (!bzs_state_reigns(member))
        answer(member, "this member does not lead; ask the leader how things stand");
    else if (order == BZS_ORDER_ADD)
        add(member, is_beat);
    else if (order == BZS_ORDER_REMOVE)
        take_off(member);
    else
        hand_over(member);
}
