/**
 * @file
 * @brief What a member does with a letter. libraft sees only those of its own group and term.
 */
#include "consensus/draft.h"
#include "consensus/member.h"
#include "consensus/roster.h"
#include "consensus/steps.h"
#include "consensus/upgrade.h"

enum { VOTE_VERSION = 2 }; /* from which on libraft tells trials from elections */

static void step(struct bzs_member *member, const struct bzs_letter *letter, struct raft_message message,
                 const struct bzs_entry *entry) {
    message.server_id = letter->from;
    message.server_address = letter->address;
    (void)bzs_steps_take(member, &(struct raft_event){.type = RAFT_RECEIVE, .receive = {&message}}, entry);
}

static void reply(struct bzs_member *member, const struct bzs_letter *letter, enum bzs_letter_kind kind) {
    bzs_state_send(member, letter->address, (struct bzs_letter){.kind = (uint8_t)kind, .to = letter->from});
}

static void hear(struct bzs_member *member, struct bzs_contact *contact, const struct bzs_letter *letter) {
    contact->heard_ms = member->now_ms;
    contact->stamp_ms = letter->stamp_ms;
}

/* ---- From the leader ---- */

/** Enough to send clients there; it promises nothing. */
static void name_leader(struct bzs_member *member, const struct bzs_letter *letter) {
    if (member->leader.id != letter->from) {
        snprintf(member->leader_address, sizeof(member->leader_address), "%s", letter->address);
        bzs_state_say(member, false, "%s leads, in term %llu", letter->address,
                      (unsigned long long)letter->term);
    }
    member->leader.id = letter->from;
    member->leader.heard_ms = member->now_ms;
}

static void hear_leader(struct bzs_member *member, const struct bzs_letter *letter) {
    struct bzs_replica *replica = &member->replica;
    int64_t echo_ms = bzs_state_echoed_ms(member, letter);
    name_leader(member, letter);
    hear(member, &member->leader, letter);
    member->leader.is_ready |= echo_ms != 0;
    if (replica->current_ms == replica->next_current_ms && echo_ms > replica->current_ms) {
        replica->next_current_ms = echo_ms;
        replica->next_commit = letter->commit;
    }
}

static void take_append(struct bzs_member *member, const struct bzs_letter *letter) {
    const struct bzs_image_label *image = &member->image.label;
    struct bzs_entry entry = {letter->entry_term, letter->position, (uint32_t)letter->body.size,
                              letter->entry_kind};
    struct raft_entry given = bzs_steps_entry(entry, letter->body.data);
    struct raft_append_entries append = {
        0, letter->term, letter->index, letter->index_term, letter->commit, &given, entry.kind != 0};
    hear_leader(member, letter);
    if (letter->index < image->index) /* libraft would say that it lacks what is in the image */
        append =
            (struct raft_append_entries){0, letter->term, image->index, image->term, letter->commit, NULL, 0};
    else if (entry.kind == BZS_ENTRY_MEMBERS &&
             bzs_state_entry(member, letter->index).term == letter->index_term)
        bzs_steps_confirm_members(member, letter->index); /* no change is made before the last is agreed on */
    step(member, letter, (struct raft_message){.type = RAFT_APPEND_ENTRIES, .append_entries = append},
         &entry);
}

static void take_news(struct bzs_member *member, const struct bzs_letter *letter) {
    if (bzs_state_find(&member->raft.configuration, letter->about) == NULL)
        return;
    struct bzs_contact *other = bzs_state_follower(member, letter->about);
    other->position = letter->position;
    other->silent_ms = (uint32_t)letter->silent_ms;
}

static void take_removal(struct bzs_member *member, const struct bzs_letter *letter) {
    name_leader(member, letter);
    member->leader.has_removed = true;
    if (bzs_state_may_nag(member))
        bzs_state_say(member, true,
                      "this member was removed from its group: stop it; it can join again with an empty dir");
}

static void take_from_leader(struct bzs_member *member, const struct bzs_letter *letter) {
    struct raft_timeout_now take_over = {0, letter->term, letter->index, letter->index_term};
    bzs_upgrade_hear_leader(member, letter);
    if (!bzs_state_is_well(member))
        return;
    if (letter->kind == BZS_LETTER_APPEND)
        take_append(member, letter);
    else if (letter->kind == BZS_LETTER_NEWS)
        take_news(member, letter);
    else if (letter->kind == BZS_LETTER_TAKE_OVER)
        step(member, letter, (struct raft_message){.type = RAFT_TIMEOUT_NOW, .timeout_now = take_over}, NULL);
    else if (letter->kind == BZS_LETTER_OFFER)
        bzs_draft_take_offer(member, letter);
    else if (letter->kind == BZS_LETTER_PIECE)
        bzs_draft_take_piece(member, letter);
    else if (letter->kind == BZS_LETTER_REMOVED)
        take_removal(member, letter);
}

/* ---- From a follower ---- */

static void take_receipt(struct bzs_member *member, const struct bzs_letter *letter) {
    struct bzs_contact *follower = bzs_state_follower(member, letter->from);
    struct raft_append_entries_result result = {
        .term = letter->term, .rejected = letter->rejected, .last_log_index = letter->index};
    uint64_t match = bzs_state_match(member, letter->from);
    int64_t echo_ms = bzs_state_echoed_ms(member, letter),
            promised_ms = echo_ms + (uint32_t)letter->promise_ms;
    bool denies = letter->rejected != 0 && letter->index < match;
    if (denies && echo_ms > follower->matched_ms) {
        bzs_state_say(member, true, "%s has lost entries that it had synced: check its disk",
                      letter->address);
        bzs_steps_enter_term(member, letter->term + 1); /* within a term libraft never sends them again */
        return;
    }
    hear(member, follower, letter);
    bzs_upgrade_hear_follower(member, letter);
    follower->is_ready = (letter->flags & BZS_LETTER_READY) != 0;
    if (echo_ms != 0 && promised_ms > follower->promised_ms)
        follower->promised_ms = promised_ms;
    if (letter->rejected == 0 && letter->index > match)
        follower->matched_ms = member->now_ms;
    if (denies)
        return; /* overtaken by a later one */
    step(member, letter,
         (struct raft_message){.type = RAFT_APPEND_ENTRIES_RESULT, .append_entries_result = result}, NULL);
}

/* ---- Elections ---- */

/** The leader's lease rests on this. One that has just started may have given its word before. */
static bool is_bound(struct bzs_member *member, const struct bzs_letter *canvass) {
    return (canvass->flags & BZS_LETTER_HANDED) == 0 &&
           (bzs_state_is_elected(member) || member->now_ms < member->old_promise_end_ms ||
            member->now_ms - member->leader.heard_ms < member->setup.election_ms);
}

/** Who is asked has a vote, though the entry that says so may not have come: libraft would refuse it, and the
 * group never have a leader again. */
static void take_canvass(struct bzs_member *member, const struct bzs_letter *letter) {
    bool is_trial = (letter->flags & BZS_LETTER_TRIAL) != 0;
    struct raft_request_vote canvass = {VOTE_VERSION,  letter->term + is_trial, letter->from,
                                        letter->index, letter->index_term,      true,
                                        is_trial};
    struct raft_server *itself = bzs_state_find(&member->raft.configuration, member->raft.id);
    if (itself == NULL)
        return;
    int role = itself->role;
    itself->role = RAFT_VOTER;
    step(member, letter, (struct raft_message){.type = RAFT_REQUEST_VOTE, .request_vote = canvass}, NULL);
    itself->role = role;
}

static void take_vote(struct bzs_member *member, const struct bzs_letter *letter) {
    bool is_trial = (letter->flags & BZS_LETTER_TRIAL) != 0;
    struct raft_request_vote_result vote = {.version = VOTE_VERSION,
                                            .term = letter->term,
                                            .vote_granted = (letter->flags & BZS_LETTER_GRANTED) != 0,
                                            .pre_vote = is_trial};
    if (raft_state(&member->raft) == RAFT_CANDIDATE)
        step(member, letter,
             (struct raft_message){.type = RAFT_REQUEST_VOTE_RESULT, .request_vote_result = vote}, NULL);
}

/* ---- Sorting ---- */

static void take_of_this_term(struct bzs_member *member, const struct bzs_letter *letter) {
    if (letter->kind == BZS_LETTER_CANVASS)
        take_canvass(member, letter);
    else if (letter->kind == BZS_LETTER_VOTE)
        take_vote(member, letter);
    else if (!bzs_state_is_elected(member))
        take_from_leader(member, letter);
    else if (letter->kind == BZS_LETTER_RECEIPT)
        take_receipt(member, letter);
    else if (letter->kind == BZS_LETTER_FETCH)
        bzs_draft_give_piece(member, letter);
}

static void take_of_this_group(struct bzs_member *member, const struct bzs_letter *letter) {
    bool is_canvass = letter->kind == BZS_LETTER_CANVASS;
    if (bzs_state_is_elected(member) && bzs_state_find(&member->raft.configuration, letter->from) == NULL) {
        if (is_canvass && bzs_roster_may_change(member))
            reply(member, letter, BZS_LETTER_REMOVED);
        return;
    }
    if (is_canvass && is_bound(member, letter))
        return;
    if (letter->term > raft_current_term(&member->raft))
        bzs_steps_enter_term(member, letter->term);
    if (letter->term < raft_current_term(&member->raft))
        reply(member, letter, BZS_LETTER_TERM);
    else if (bzs_state_is_well(member))
        take_of_this_term(member, letter);
}

void bzs_member_receive(struct bzs_member *member, const void *bytes, size_t size) {
    struct bzs_letter letter;
    struct bzs_ballot ballot = bzs_journal_ballot(member->journal);
    if (member->has_failed || !bzs_letter_decode((struct bzs_slice){bytes, size}, &letter) ||
        letter.from == ballot.id)
        return;
    bzs_state_read_clock(member);
    if (member->view.lacks_space) {
        if (letter.kind == BZS_LETTER_APPEND && letter.group_id == ballot.group_id &&
            letter.term >= ballot.term)
            name_leader(member, &letter);
    } else if (ballot.group_id == 0) {
        if (bzs_roster_take_as_empty(member, &letter))
            take_of_this_group(member, &letter);
    } else if (letter.kind == BZS_LETTER_HELLO) {
        bzs_roster_take_hello(member, &letter);
    } else if (letter.group_id != ballot.group_id) {
        if (bzs_state_may_nag(member))
            bzs_state_say(member, true,
                          "%s belongs to another group; only a server with an empty dir can join one",
                          letter.address);
    } else if (letter.to == ballot.id) {
        take_of_this_group(member, &letter);
    }
}
