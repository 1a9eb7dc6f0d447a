#include "raft/consensus/membership.h"

#include <assert.h>
#include <errno.h>

#include "raft/consensus/conversion.h"
#include "raft/consensus/raft_start.h"
#include "raft/consensus/raft_step.h"
#include "raft/consensus/read_replica.h"
#include "raft/consensus/upgrade.h"

enum { LISTEN_HEARTBEATS = 3 * BZS_ELECTION_HEARTBEATS };

static bool is_same_address(const char *one, const char *other) {
    return bzs_slice_equals((struct bzs_slice){one, strcspn(one, "@")},
                            (struct bzs_slice){other, strcspn(other, "@")});
}

/** Returns the index of an address among the contacts, or `contact_count` if it is not a contact. */
static unsigned contact_at(const struct bzs_member_setup *setup, const char *address) {
    unsigned i = 0;
    while (i < setup->contact_count && !is_same_address(setup->contacts[i], address))
        i++;
    return i;
}

static void report_missing(struct bzs_member *member, const char *address) {
    if (!bzs_member_is_within(member, member->opened_ms, LISTEN_HEARTBEATS) && bzs_member_may_warn(member))
        bzs_member_say(
            member, false,
            "waiting for %s: a new group needs all its members, and an existing group needs a leader",
            address);
}

/* ---- On a founder that converts a single server's database ---- */

/**
 * Asks the other founders whether they are empty, and returns true if all have said so recently. A sole
 * founder waits for a while instead, because an existing group may list a member at its address and would
 * then contact it.
 */
static bool are_other_founders_empty(struct bzs_member *member) {
    const struct bzs_member_setup *setup = &member->setup;
    unsigned own = contact_at(setup, setup->address);
    const struct bzs_raft_message request = {.kind = BZS_RAFT_CONVERTING,
                                             .group_id = bzs_member_id(member),
                                             .from = bzs_member_id(member),
                                             .address = setup->address};
    bool are_empty =
        setup->contact_count > 1 || !bzs_member_is_within(member, member->opened_ms, LISTEN_HEARTBEATS);
    for (unsigned i = 0; i < setup->contact_count; i++) {
        if (i == own)
            continue;
        bzs_member_forward(member, setup->contacts[i], &request);
        if (member->empty_ms[i] == 0 ||
            !bzs_member_is_within(member, member->empty_ms[i], BZS_ELECTION_HEARTBEATS)) {
            are_empty = false;
            report_missing(member, setup->contacts[i]);
        }
    }
    return are_empty;
}

static void receive_while_converting(struct bzs_member *member, const struct bzs_raft_message *message) {
    unsigned at = contact_at(&member->setup, message->address);
    if (message->group_id != 0)
        bzs_conversion_refuse(member, message);
    else if (at < member->setup.contact_count && (message->flags & BZS_RAFT_FORWARDED) == 0)
        member->empty_ms[at] = member->now_ms;
}

/* ---- On an empty member ---- */

/**
 * Tells a founder that is converting a database that this member is empty. It also clears any earlier record
 * that the founder is empty, so that this member does not bootstrap a group.
 */
static void answer_converting(struct bzs_member *member, const struct bzs_raft_message *request) {
    member->empty_contacts &= ~(1U << contact_at(&member->setup, request->address));
    bzs_member_send(member, request->address, (struct bzs_raft_message){.kind = BZS_RAFT_JOIN});
}

static void join_or_bootstrap(struct bzs_member *member) {
    const struct bzs_member_setup *setup = &member->setup;
    unsigned own = contact_at(setup, setup->address);
    bool bootstraps = own < setup->contact_count && member->inviter[0] == '\0';
    if (member->inviter[0] != '\0')
        bzs_member_send(
            member, member->inviter,
            (struct bzs_raft_message){.kind = BZS_RAFT_JOIN, .echo_ms = member->inviter_timestamp_ms});
    for (unsigned i = 0; i < setup->contact_count; i++) {
        bool is_empty = (member->empty_contacts >> i & 1) != 0;
        if (i == own)
            continue;
        bootstraps = bootstraps && is_empty && strcmp(setup->address, setup->contacts[i]) < 0;
        bzs_member_send(member, setup->contacts[i],
                        (struct bzs_raft_message){.kind = BZS_RAFT_JOIN, .to = member->empty_ids[i]});
        if (!is_empty)
            report_missing(member, setup->contacts[i]);
    }
    /*
     * A sole founder waits for a while before it bootstraps. It may have lost its directory after others
     * joined its group, and in that case their leader will contact it.
     */
    if (bootstraps &&
        (setup->contact_count > 1 || !bzs_member_is_within(member, member->opened_ms, LISTEN_HEARTBEATS)))
        (void)bzs_raft_bootstrap(member);
}

void bzs_membership_join_or_bootstrap(struct bzs_member *member) {
    if (member->conversion != NULL)
        bzs_conversion_advance(member, are_other_founders_empty(member));
    else
        join_or_bootstrap(member);
}

static bool receive_as_empty(struct bzs_member *member, const struct bzs_raft_message *message) {
    struct bzs_hard_state hard_state = bzs_raft_log_hard_state(member->log);
    unsigned at = contact_at(&member->setup, message->address);
    if (message->kind == BZS_RAFT_PROBE) /* A read replica cannot add this member to its group. */
        return false;
    if (message->group_id != 0) {
        snprintf(member->inviter, sizeof(member->inviter), "%s", message->address);
        member->inviter_timestamp_ms = message->timestamp_ms;
    } else if (at < member->setup.contact_count) {
        member->empty_ids[at] = message->from;
        member->empty_contacts |= (unsigned)(message->to == hard_state.id) << at;
    }
    if (message->group_id == 0 || message->to != hard_state.id || message->kind != BZS_RAFT_APPEND_ENTRIES)
        return false;
    hard_state.group_id = message->group_id;
    bzs_raft_log_set_hard_state(member->log, hard_state);
    return true;
}

bool bzs_membership_receive_as_empty(struct bzs_member *member, const struct bzs_raft_message *message) {
    if (member->conversion != NULL)
        receive_while_converting(member, message);
    else if (message->kind == BZS_RAFT_CONVERTING)
        answer_converting(member, message);
    else
        return receive_as_empty(member, message);
    return false;
}

/* ---- On the leader ---- */

/**
 * Returns true if any configuration in the log has at least `count` voters. The latest one is not enough,
 * because voters may have been removed. Before the first write, all configurations are still in the log.
 */
static bool has_had_voters(struct bzs_member *member, unsigned count) {
    const uint64_t first = bzs_raft_log_first_index(member->log);
    for (uint64_t index = bzs_raft_log_last_index(member->log); index >= first; index--)
        if (bzs_member_entry(member, index).kind == BZS_ENTRY_CONFIGURATION &&
            bzs_raft_voters_at(member, index) >= count)
            return true;
    return false;
}

void bzs_membership_await_founders(struct bzs_member *member) {
    const struct bzs_member_setup *setup = &member->setup;
    /*
     * Configuration 1 lists only the founder. If that is the snapshot's configuration, all later ones are
     * still in the log.
     */
    if (member->snapshot.metadata.configuration_index == 1 &&
        bzs_member_configuration(member)->servers[0].id == bzs_member_id(member) &&
        contact_at(setup, setup->address) < setup->contact_count && !has_had_voters(member, 2))
        member->missing_founders = (1U << setup->contact_count) - 1;
}

bool bzs_membership_is_bootstrapped(struct bzs_member *member) {
    const struct bzs_member_setup *setup = &member->setup;
    if (bzs_member_entry(member, bzs_raft_log_last_index(member->log)).position > 0 ||
        contact_at(setup, setup->address) == setup->contact_count)
        return true;
    bool is_bootstrapped = has_had_voters(member, setup->contact_count);
    for (unsigned i = 0; i < setup->contact_count && !is_bootstrapped; i++)
        if (bzs_membership_find(member, setup->contacts[i]) == NULL)
            report_missing(member, setup->contacts[i]);
    return is_bootstrapped;
}

const struct raft_server *bzs_membership_find(const struct bzs_member *member, const char *address) {
    const struct raft_configuration *members = bzs_member_configuration(member);
    for (unsigned i = 0; i < members->n; i++)
        if (is_same_address(members->servers[i].address, address))
            return &members->servers[i];
    return NULL;
}

/*
 * Only one change may be uncommitted (thesis, section 4.1). In addition, an entry of the leader's own term
 * must be committed first. Until then, a change that an earlier leader started could still be committed.
 */
bool bzs_membership_may_change(struct bzs_member *member) {
    return bzs_member_is_healthy(member) && member->barrier != 0 && member->commit_index >= member->barrier &&
           bzs_libraft_uncommitted_configuration_index(&member->raft) == 0;
}

/**
 * Appends a configuration entry that adds or replaces the member with this id, or removes it if `changed` has
 * no address. The other members keep their order, because libraft relies on it.
 */
static void change_configuration(struct bzs_member *member, struct raft_server changed) {
    assert(bzs_libraft_uncommitted_configuration_index(&member->raft) == 0);
    assert(member->commit_index >= member->barrier);
    const struct raft_configuration *old = bzs_member_configuration(member);
    struct raft_server servers[BZS_MEMBERS_MAX];
    struct raft_configuration members = {servers, 0};
    struct raft_buffer bytes;
    for (unsigned i = 0; i < old->n; i++)
        if (old->servers[i].id != changed.id || changed.address != NULL)
            servers[members.n++] = old->servers[i].id == changed.id ? changed : old->servers[i];
    if (bzs_configuration_find(old, changed.id) == NULL)
        servers[members.n++] = changed;
    if (!bzs_member_check(member, "changing the membership",
                          raft_configuration_encode(&members, &bytes) == 0 ? 0 : ENOMEM))
        return;
    bzs_raft_submit(member,
                    (struct bzs_raft_entry){.kind = BZS_ENTRY_CONFIGURATION, .size = (uint32_t)bytes.len},
                    bytes.base);
    raft_free(bytes.base);
}

static bool is_responsive(struct bzs_member *member, uint64_t id) {
    return id == bzs_member_id(member) || bzs_member_peer(member, id)->promised_ms > member->now_ms;
}

bool bzs_membership_remove(struct bzs_member *member, uint64_t id) {
    const struct raft_configuration *members = bzs_member_configuration(member);
    assert(id != bzs_member_id(member));
    int surplus = 0;
    for (unsigned i = 0; i < members->n; i++)
        if (members->servers[i].id != id && members->servers[i].role == RAFT_VOTER)
            surplus += is_responsive(member, members->servers[i].id) ? 1 : -1;
    if (surplus <= 0)
        return false;
    bzs_member_say(member, false, "removing %s", bzs_configuration_find(members, id)->address);
    change_configuration(member, (struct raft_server){.id = id});
    return true;
}

/**
 * Removes the member whose address an empty server now uses. A join request proves that the old member is
 * gone only if the request was sent after the member was last heard. The timestamp that the request echoes
 * shows this. If it is too old, the sender gets a new timestamp for its next request.
 */
static void remove_predecessor(struct bzs_member *member, uint64_t id, const struct bzs_raft_message *join) {
    if (id == bzs_member_id(member))
        return;
    if (bzs_member_echoed_ms(member, join) > bzs_member_peer(member, id)->heard_ms)
        (void)bzs_membership_remove(member, id);
    else
        bzs_member_send(member, join->address, (struct bzs_raft_message){.kind = BZS_RAFT_TERM});
}

static void admit(struct bzs_member *member, const struct bzs_raft_message *join) {
    const struct raft_server *former = bzs_membership_find(member, join->address);
    char address[BZS_MEMBER_ADDRESS_SIZE];
    if (former != NULL) {
        remove_predecessor(member, former->id, join);
    } else if (bzs_member_configuration(member)->n < BZS_MEMBERS_MAX && bzs_upgrade_admit(member, join)) {
        snprintf(address, sizeof(address), "%s", join->address);
        struct raft_server server = {join->from, address, RAFT_STANDBY};
        bzs_member_say(member, false, "adding %s%s", address,
                       bzs_is_read_replica(&server) ? " as a read replica" : "");
        change_configuration(member, server);
    }
}

void bzs_membership_receive_join(struct bzs_member *member, const struct bzs_raft_message *join) {
    struct bzs_raft_message forwarded = {.kind = BZS_RAFT_JOIN,
                                         .flags = BZS_RAFT_FORWARDED | (join->flags & BZS_RAFT_UPGRADED),
                                         .from = join->from,
                                         .address = join->address};
    if (bzs_configuration_find(bzs_member_configuration(member), join->from) != NULL)
        return;
    if (join->kind == BZS_RAFT_CONVERTING)
        bzs_member_send(member, join->address, (struct bzs_raft_message){.kind = BZS_RAFT_TERM});
    else if (bzs_membership_may_change(member))
        admit(member, join);
    else if (member->leader.id != 0 && (join->flags & BZS_RAFT_FORWARDED) == 0)
        bzs_member_forward(member, member->leader_address, &forwarded);
}

/** Returns true if a learner is less than an election timeout behind the leader (thesis, section 4.2.1). */
static bool has_caught_up(struct bzs_member *member, uint64_t id) {
    uint64_t match = bzs_member_match_index(member, id);
    return is_responsive(member, id) && bzs_member_peer(member, id)->is_ready &&
           match >= bzs_libraft_committed_configuration_index(&member->raft) &&
           match >= member->catch_up_index;
}

/**
 * Returns true if a learner may be promoted to a voter. The founding members are promoted first, because any
 * other member might be elected and would not know which founders the group is waiting for.
 */
static bool may_promote(struct bzs_member *member, const char *address) {
    return contact_at(&member->setup, address) < member->setup.contact_count ||
           bzs_membership_is_bootstrapped(member);
}

void bzs_membership_promote(struct bzs_member *member) {
    for (unsigned i = 0; i < bzs_member_configuration(member)->n && bzs_membership_may_change(member); i++) {
        struct raft_server server = bzs_member_configuration(member)->servers[i];
        if (server.role == RAFT_VOTER || bzs_is_read_replica(&server) || !has_caught_up(member, server.id) ||
            !may_promote(member, server.address))
            continue;
        bzs_member_say(member, false, "%s has caught up and is now a voter", server.address);
        change_configuration(member, (struct raft_server){server.id, server.address, RAFT_VOTER});
    }
}
