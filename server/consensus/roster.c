#include "consensus/roster.h"

#include <errno.h>

#include "consensus/start.h"
#include "consensus/steps.h"
#include "consensus/upgrade.h"

enum { CAUGHT_UP_ENTRIES = 32, LISTEN_BEATS = 3 * BZS_TIMEOUT_BEATS };

static bool is_same(const char *one, const char *other) {
    return bzs_slice_equals((struct bzs_slice){one, strcspn(one, "@")},
                            (struct bzs_slice){other, strcspn(other, "@")});
}

/** The count of contacts if it is none of them. */
static unsigned contact_at(const struct bzs_member_setup *setup, const char *address) {
    unsigned i = 0;
    while (i < setup->contact_count && !is_same(setup->contacts[i], address))
        i++;
    return i;
}

static void miss(struct bzs_member *member, const char *address) {
    if (!bzs_state_is_within(member, member->opened_ms, LISTEN_BEATS) && bzs_state_may_nag(member))
        bzs_state_say(member, false, "waiting for %s: a new group needs all its members, an old one a leader",
                      address);
}

/* ---- An empty member ---- */

void bzs_roster_greet(struct bzs_member *member) {
    const struct bzs_member_setup *setup = &member->setup;
    unsigned own = contact_at(setup, setup->address);
    bool founds = own < setup->contact_count && member->inviter[0] == '\0';
    if (member->inviter[0] != '\0')
        bzs_state_send(member, member->inviter,
                       (struct bzs_letter){.kind = BZS_LETTER_HELLO, .echo_ms = member->inviter_stamp_ms});
    for (unsigned i = 0; i < setup->contact_count; i++) {
        bool is_empty = (member->empty_contacts >> i & 1) != 0;
        if (i == own)
            continue;
        founds = founds && is_empty && strcmp(setup->address, setup->contacts[i]) < 0;
        bzs_state_send(member, setup->contacts[i],
                       (struct bzs_letter){.kind = BZS_LETTER_HELLO, .to = member->empty_ids[i]});
        if (!is_empty)
            miss(member, setup->contacts[i]);
    }
    /* With nobody to ask it listens first: it may have had a group, which others have joined. */
    if (founds && (setup->contact_count > 1 || !bzs_state_is_within(member, member->opened_ms, LISTEN_BEATS)))
        (void)bzs_start_alone(member);
}

bool bzs_roster_take_as_empty(struct bzs_member *member, const struct bzs_letter *letter) {
    struct bzs_ballot ballot = bzs_journal_ballot(member->journal);
    unsigned at = contact_at(&member->setup, letter->address);
    if (letter->group_id != 0) {
        snprintf(member->inviter, sizeof(member->inviter), "%s", letter->address);
        member->inviter_stamp_ms = letter->stamp_ms;
    } else if (at < member->setup.contact_count) {
        member->empty_ids[at] = letter->from;
        member->empty_contacts |= (unsigned)(letter->to == ballot.id) << at;
    }
    if (letter->group_id == 0 || letter->to != ballot.id || letter->kind != BZS_LETTER_APPEND)
        return false;
    ballot.group_id = letter->group_id;
    bzs_journal_set_ballot(member->journal, ballot);
    return true;
}

/* ---- The leader ---- */

/** Members may have gone since, so every list is looked at. Before the first write the journal has them all.
 */
static bool has_had_voters(struct bzs_member *member, unsigned count) {
    for (uint64_t index = bzs_journal_last(member->journal); index > 0; index--)
        if (bzs_state_entry(member, index).kind == BZS_ENTRY_MEMBERS &&
            bzs_steps_voters_at(member, index) >= count)
            return true;
    return false;
}

bool bzs_roster_is_founded(struct bzs_member *member) {
    const struct bzs_member_setup *setup = &member->setup;
    if (bzs_state_entry(member, bzs_journal_last(member->journal)).position > 0 ||
        contact_at(setup, setup->address) == setup->contact_count)
        return true;
    bool is_founded = has_had_voters(member, setup->contact_count);
    for (unsigned i = 0; i < setup->contact_count && !is_founded; i++)
        if (bzs_roster_find(member, setup->contacts[i]) == NULL)
            miss(member, setup->contacts[i]);
    return is_founded;
}

const struct raft_server *bzs_roster_find(const struct bzs_member *member, const char *address) {
    const struct raft_configuration *members = &member->raft.configuration;
    for (unsigned i = 0; i < members->n; i++)
        if (is_same(members->servers[i].address, address))
            return &members->servers[i];
    return NULL;
}

/* Before an entry of its own term is agreed on, a change by an earlier leader may still come true. */
bool bzs_roster_may_change(struct bzs_member *member) {
    return bzs_state_is_well(member) && member->barrier != 0 && member->commit >= member->barrier &&
           member->raft.configuration_uncommitted_index == 0;
}

/** Adds or replaces the member with this id, or removes it if it has no address. The others keep their
 * places, on which libraft relies. */
static void change(struct bzs_member *member, struct raft_server changed) {
    const struct raft_configuration *old = &member->raft.configuration;
    struct raft_server servers[BZS_MEMBERS_MAX];
    struct raft_configuration members = {servers, 0};
    struct raft_buffer bytes;
    for (unsigned i = 0; i < old->n; i++)
        if (old->servers[i].id != changed.id || changed.address != NULL)
            servers[members.n++] = old->servers[i].id == changed.id ? changed : old->servers[i];
    if (bzs_state_find(old, changed.id) == NULL)
        servers[members.n++] = changed;
    if (!bzs_state_check(member, "changing the members",
                         raft_configuration_encode(&members, &bytes) == 0 ? 0 : ENOMEM))
        return;
    bzs_steps_submit(member, (struct bzs_entry){.kind = BZS_ENTRY_MEMBERS, .size = (uint32_t)bytes.len},
                     bytes.base);
    raft_free(bytes.base);
}

static bool answers(struct bzs_member *member, uint64_t id) {
    return id == member->raft.id || bzs_state_follower(member, id)->promised_ms > member->now_ms;
}

bool bzs_roster_remove(struct bzs_member *member, uint64_t id) {
    const struct raft_configuration *members = &member->raft.configuration;
    int surplus = 0;
    for (unsigned i = 0; i < members->n; i++)
        if (members->servers[i].id != id && members->servers[i].role == RAFT_VOTER)
            surplus += answers(member, members->servers[i].id) ? 1 : -1;
    if (surplus <= 0)
        return false;
    bzs_state_say(member, false, "removing %s", bzs_state_find(members, id)->address);
    change(member, (struct raft_server){.id = id});
    return true;
}

/** Only a greeting that is younger than the last sign of the listed member proves that it is gone. */
static void displace(struct bzs_member *member, uint64_t id, const struct bzs_letter *hello) {
    if (id == member->raft.id)
        return;
    if (bzs_state_echoed_ms(member, hello) > bzs_state_follower(member, id)->heard_ms)
        (void)bzs_roster_remove(member, id);
    else
        bzs_state_send(member, hello->address, (struct bzs_letter){.kind = BZS_LETTER_TERM});
}

static void admit(struct bzs_member *member, const struct bzs_letter *hello) {
    const struct raft_server *former = bzs_roster_find(member, hello->address);
    char address[BZS_MEMBER_ADDRESS_SIZE];
    if (former != NULL) {
        displace(member, former->id, hello);
    } else if (member->raft.configuration.n < BZS_MEMBERS_MAX && bzs_upgrade_admit(member, hello)) {
        snprintf(address, sizeof(address), "%s", hello->address);
        bzs_state_say(member, false, "adding %s", address);
        change(member, (struct raft_server){hello->from, address, RAFT_STANDBY});
    }
}

void bzs_roster_take_hello(struct bzs_member *member, const struct bzs_letter *hello) {
    struct bzs_letter passed = {.kind = BZS_LETTER_HELLO,
                                .flags = BZS_LETTER_PASSED_ON | (hello->flags & BZS_LETTER_UPGRADED),
                                .from = hello->from,
                                .address = hello->address};
    if (bzs_state_find(&member->raft.configuration, hello->from) != NULL)
        return;
    if (bzs_roster_may_change(member))
        admit(member, hello);
    else if (member->leader.id != 0 && (hello->flags & BZS_LETTER_PASSED_ON) == 0)
        bzs_state_pass_on(member, member->leader_address, &passed);
}

static bool has_caught_up(struct bzs_member *member, uint64_t id) {
    uint64_t match = bzs_state_match(member, id);
    return answers(member, id) && bzs_state_follower(member, id)->is_ready &&
           match >= member->raft.configuration_committed_index && match + CAUGHT_UP_ENTRIES >= member->commit;
}

/** Others come after the founders: they do not know whom the group is waiting for, and might be elected. */
static bool is_in_turn(struct bzs_member *member, const char *address) {
    return contact_at(&member->setup, address) < member->setup.contact_count || bzs_roster_is_founded(member);
}

void bzs_roster_promote(struct bzs_member *member) {
    for (unsigned i = 0; i < member->raft.configuration.n && bzs_roster_may_change(member); i++) {
        struct raft_server server = member->raft.configuration.servers[i];
        if (server.role == RAFT_VOTER || !has_caught_up(member, server.id) ||
            !is_in_turn(member, server.address))
            continue;
        bzs_state_say(member, false, "%s has caught up, and votes", server.address);
        change(member, (struct raft_server){server.id, server.address, RAFT_VOTER});
    }
}
