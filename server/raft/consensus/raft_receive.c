/**
 * @file
 * @brief Handles incoming Raft messages. libraft sees only those of the member's own group and current term.
 */
#include "raft/consensus/applied.h"
#include "raft/consensus/member.h"
#include "raft/consensus/membership.h"
#include "raft/consensus/pending_snapshot.h"
#include "raft/consensus/raft_step.h"
#include "raft/consensus/replicate.h"
#include "raft/consensus/snapshot_fetch.h"
#include "raft/consensus/upgrade.h"

/* This is the first version of libraft's RequestVote that distinguishes a pre-vote from an election. */
enum { VOTE_VERSION = 2 };

static void step(struct bzs_member *member, const struct bzs_raft_message *message, struct raft_message rpc,
                 const struct bzs_raft_entry *entry) {
    rpc.server_id = message->from;
    rpc.server_address = message->address;
    (void)bzs_raft_step(member, &(struct raft_event){.type = RAFT_RECEIVE, .receive = {&rpc}}, entry);
}

static void reply(struct bzs_member *member, const struct bzs_raft_message *message,
                  enum bzs_raft_message_kind kind) {
    bzs_member_send(member, message->address,
                    (struct bzs_raft_message){.kind = (uint8_t)kind, .to = message->from});
}

static void note_heard(struct bzs_member *member, struct bzs_peer_state *peer_state,
                       const struct bzs_raft_message *message) {
    peer_state->heard_ms = member->now_ms;
    peer_state->timestamp_ms = message->timestamp_ms;
}

/* ---- From the leader ---- */

/**
 * Records which member is the leader, so that clients can be redirected. This function sends no reply, so it
 * does not extend the leader's lease.
 */
static void note_leader(struct bzs_member *member, const struct bzs_raft_message *message) {
    if (member->leader.id != message->from) {
        snprintf(member->leader_address, sizeof(member->leader_address), "%s", message->address);
        bzs_member_say(member, false, "%s is the leader in term %llu", message->address,
                       (unsigned long long)message->term);
    }
    member->leader.id = message->from;
    member->leader.heard_ms = member->now_ms;
}

/** Records a message from the leader. An echoed timestamp shows how recent the leader's commit index is. */
static void note_leader_contact(struct bzs_member *member, const struct bzs_raft_message *message) {
    struct bzs_fsm *fsm = &member->fsm;
    int64_t echo_ms = bzs_member_echoed_ms(member, message);
    note_leader(member, message);
    note_heard(member, &member->leader, message);
    member->leader.has_removed = false;
    member->leaders_commit_index = message->commit_index;
    member->leader.is_ready |= echo_ms != 0;
    if (fsm->current_ms == fsm->next_current_ms && echo_ms > fsm->current_ms) {
        fsm->next_current_ms = echo_ms;
        fsm->next_commit_index = message->commit_index;
    }
}

/** Handles AppendEntries. libraft does the consistency check (thesis, section 3.5). */
static void receive_append_entries(struct bzs_member *member, const struct bzs_raft_message *message) {
    const struct bzs_raft_snapshot_metadata *snapshot = &member->snapshot.metadata;
    struct bzs_raft_entry entry = {message->entry_term, message->position, (uint32_t)message->body.size,
                                   message->entry_kind};
    struct raft_entry given = bzs_raft_convert_entry(entry, message->body.data, NULL);
    struct raft_append_entries append = {0,
                                         message->term,
                                         message->index,
                                         message->index_term,
                                         message->commit_index,
                                         &given,
                                         entry.kind != 0 && !bzs_member_is_installing(member)};
    note_leader_contact(member, message);
    if (message->index < snapshot->index) /* libraft would reject an index that the snapshot covers. */
        append = (struct raft_append_entries){
            0, message->term, snapshot->index, snapshot->term, message->commit_index, NULL, 0};
    /*
     * A new configuration entry proves that the previous one is committed, because a leader waits for that
     * commit.
     */
    else if (append.n_entries > 0 && entry.kind == BZS_ENTRY_CONFIGURATION &&
             bzs_member_entry(member, message->index).term == message->index_term)
        bzs_raft_commit_configuration(member, message->index);
    given.batch = append.n_entries > 0 ? raft_malloc(1) : NULL;
    step(member, message, (struct raft_message){.type = RAFT_APPEND_ENTRIES, .append_entries = append},
         &entry);
}

/** Handles a ping. libraft restarts its election timer, and sends a result that acknowledges no entry. */
static void receive_ping(struct bzs_member *member, const struct bzs_raft_message *message) {
    note_leader(member, message);
    note_heard(member, &member->leader, message);
    step(member, message,
         (struct raft_message){.type = RAFT_APPEND_ENTRIES, .append_entries.term = message->term}, NULL);
}

static void receive_peer_status(struct bzs_member *member, const struct bzs_raft_message *message) {
    for (unsigned i = 0; i < member->view.count; i++) {
        struct bzs_raft_peer *peer = &member->view.peers[i];
        if (peer->id != message->about)
            continue;
        peer->is_syncing = (message->flags & BZS_RAFT_SYNCING) != 0;
        peer->position = message->position;
        peer->silent_ms = (uint32_t)message->silent_ms;
        peer->heard_ms = member->now_ms - peer->silent_ms;
    }
}

static void receive_removal(struct bzs_member *member, const struct bzs_raft_message *message) {
    note_leader(member, message);
    member->leader.has_removed = true;
    if (bzs_member_may_warn(member))
        bzs_member_say(member, true,
                       "this member was removed from its group; stop it, and empty its dir to join again");
}

static void receive_from_leader(struct bzs_member *member, const struct bzs_raft_message *message) {
    struct raft_timeout_now timeout_now = {0, message->term, message->index, message->index_term};
    bzs_upgrade_receive_from_leader(member, message);
    if (!bzs_member_is_healthy(member))
        return;
    if (message->kind == BZS_RAFT_APPEND_ENTRIES)
        receive_append_entries(member, message);
    else if (message->kind == BZS_RAFT_PING)
        receive_ping(member, message);
    else if (message->kind == BZS_RAFT_COMMITTED && !bzs_member_is_installing(member))
        bzs_applied_receive_commit(member, message);
    else if (message->kind == BZS_RAFT_PEER_STATUS)
        receive_peer_status(member, message);
    else if (message->kind == BZS_RAFT_TIMEOUT_NOW && !bzs_member_is_installing(member))
        step(member, message, (struct raft_message){.type = RAFT_TIMEOUT_NOW, .timeout_now = timeout_now},
             NULL);
    else if (message->kind == BZS_RAFT_INSTALL_SNAPSHOT)
        bzs_snapshot_fetch_receive_install(member, message);
    else if (message->kind == BZS_RAFT_SNAPSHOT_CHUNK)
        bzs_snapshot_fetch_receive_chunk(member, message);
    else if (message->kind == BZS_RAFT_REMOVED)
        receive_removal(member, message);
}

/* ---- From a follower ---- */

/** Keeps the shortest recent round trip, because the longer ones include a sync or a wait in a queue. */
static void measure_round_trip(struct bzs_member *member, struct bzs_peer_state *follower, int64_t sent_ms) {
    if (sent_ms == 0 || (member->now_ms - sent_ms > follower->round_trip_ms &&
                         bzs_member_is_within(member, follower->measured_ms, BZS_ELECTION_HEARTBEATS)))
        return;
    follower->round_trip_ms = member->now_ms - sent_ms;
    follower->measured_ms = member->now_ms;
}

/**
 * Handles the result of AppendEntries: extends the lease, and lets libraft advance the follower's match index
 * and the commit index.
 */
static void receive_append_entries_result(struct bzs_member *member, const struct bzs_raft_message *message) {
    struct bzs_peer_state *follower = bzs_member_peer(member, message->from);
    struct raft_append_entries_result result = {
        .term = message->term, .rejected = message->rejected, .last_log_index = message->index};
    uint64_t match = bzs_member_match_index(member, message->from);
    int64_t echo_ms = bzs_member_echoed_ms(member, message),
            promised_ms = echo_ms + (uint32_t)message->promise_ms;
    bool is_below_match = message->rejected != 0 && message->index < match;
    if (is_below_match && echo_ms > follower->matched_ms) {
        bzs_member_say(member, true, "%s has lost entries that it had synced: check its disk",
                       message->address);
        /* A new term is needed, because libraft never resends acknowledged entries within a term. */
        bzs_raft_enter_term(member, message->term + 1);
        return;
    }
    note_heard(member, follower, message);
    measure_round_trip(member, follower, echo_ms);
    bzs_upgrade_receive_from_follower(member, message);
    bzs_applied_receive_position(member, message);
    follower->is_ready = (message->flags & BZS_RAFT_READY) != 0;
    follower->is_syncing = (message->flags & BZS_RAFT_SYNCING) != 0;
    if (echo_ms != 0 && promised_ms > follower->promised_ms)
        follower->promised_ms = promised_ms;
    if (message->rejected == 0 && message->index > match)
        follower->matched_ms = follower->progress_ms = member->now_ms;
    if (is_below_match)
        return; /* This result is stale, because a later one has already arrived. */
    if (message->rejected > match)
        bzs_replicate_resend(member, follower, echo_ms);
    step(member, message,
         (struct raft_message){.type = RAFT_APPEND_ENTRIES_RESULT, .append_entries_result = result}, NULL);
}

/* ---- Elections ---- */

/**
 * Returns true if this member must ignore a RequestVote or pre-vote, because this member is the leader or has
 * heard from a leader within the election timeout (thesis, section 4.2.3). The leader's lease depends on this
 * rule. A member that has just started also ignores such requests for a while, because it may have promised a
 * leader not to vote before its restart. A leadership transfer is exempt, because the old leader has given up
 * its lease.
 */
static bool has_promised_not_to_vote(struct bzs_member *member, const struct bzs_raft_message *vote_request) {
    return (vote_request->flags & BZS_RAFT_TRANSFER) == 0 &&
           (bzs_member_is_elected(member) || member->now_ms < member->old_promise_end_ms ||
            member->now_ms - member->leader.heard_ms < member->setup.election_ms);
}

/**
 * Handles RequestVote and pre-vote requests (thesis, sections 3.4 and 9.6). libraft checks that the
 * candidate's log is up to date (section 3.6.1).
 *
 * A member that is asked for its vote is a voter, even if the entry that promotes it has not arrived yet
 * (section 4.1). libraft would refuse the request, and the group might never have a leader again. So the
 * member is shown to libraft as a voter during the step.
 */
static void receive_request_vote(struct bzs_member *member, const struct bzs_raft_message *message) {
    bool is_pre_vote = (message->flags & BZS_RAFT_PRE_VOTE) != 0;
    struct raft_request_vote vote_request = {VOTE_VERSION,   message->term + is_pre_vote, message->from,
                                             message->index, message->index_term,         true,
                                             is_pre_vote};
    if (bzs_configuration_find(bzs_member_configuration(member), bzs_member_id(member)) == NULL)
        return;
    int role = bzs_libraft_exchange_own_role(&member->raft, RAFT_VOTER);
    step(member, message, (struct raft_message){.type = RAFT_REQUEST_VOTE, .request_vote = vote_request},
         NULL);
    (void)bzs_libraft_exchange_own_role(&member->raft, role);
}

/** Passes a vote to libraft, which makes this member the leader once a quorum has granted it. */
static void receive_request_vote_result(struct bzs_member *member, const struct bzs_raft_message *message) {
    bool is_pre_vote = (message->flags & BZS_RAFT_PRE_VOTE) != 0;
    struct raft_request_vote_result vote = {.version = VOTE_VERSION,
                                            .term = message->term,
                                            .vote_granted = (message->flags & BZS_RAFT_GRANTED) != 0,
                                            .pre_vote = is_pre_vote};
    if (raft_state(&member->raft) == RAFT_CANDIDATE)
        step(member, message,
             (struct raft_message){.type = RAFT_REQUEST_VOTE_RESULT, .request_vote_result = vote}, NULL);
}

/* ---- Dispatch ---- */

static void receive_in_term(struct bzs_member *member, const struct bzs_raft_message *message) {
    if (message->kind == BZS_RAFT_REQUEST_VOTE)
        receive_request_vote(member, message);
    else if (message->kind == BZS_RAFT_REQUEST_VOTE_RESULT)
        receive_request_vote_result(member, message);
    else if (!bzs_member_is_elected(member))
        receive_from_leader(member, message);
    else if (message->kind == BZS_RAFT_APPEND_ENTRIES_RESULT)
        receive_append_entries_result(member, message);
    else if (message->kind == BZS_RAFT_APPLIED)
        bzs_applied_receive_position(member, message);
    else if (message->kind == BZS_RAFT_FETCH_CHUNK)
        bzs_pending_snapshot_send_chunk(member, message);
}

/** Applies the term rules (thesis, section 3.3): a later term is adopted, and an earlier one is rejected. */
static void receive_in_group(struct bzs_member *member, const struct bzs_raft_message *message) {
    bool is_vote_request = message->kind == BZS_RAFT_REQUEST_VOTE;
    if (bzs_member_is_elected(member) &&
        bzs_configuration_find(bzs_member_configuration(member), message->from) == NULL) {
        if ((is_vote_request || message->kind == BZS_RAFT_PROBE) && bzs_membership_may_change(member))
            reply(member, message, BZS_RAFT_REMOVED);
        return;
    }
    if (is_vote_request && has_promised_not_to_vote(member, message))
        return;
    if (message->term > raft_current_term(&member->raft))
        bzs_raft_enter_term(member, message->term);
    if (message->term < raft_current_term(&member->raft))
        reply(member, message, BZS_RAFT_TERM);
    else if (bzs_member_is_healthy(member))
        receive_in_term(member, message);
}

void bzs_member_receive(struct bzs_member *member, const void *bytes, size_t size) {
    struct bzs_raft_message message;
    struct bzs_hard_state hard_state = bzs_raft_log_hard_state(member->log);
    if (member->has_failed || !bzs_raft_message_decode((struct bzs_slice){bytes, size}, &message) ||
        message.from == hard_state.id)
        return;
    bzs_member_read_clock(member);
    if (member->view.lacks_space) {
        if (message.kind == BZS_RAFT_APPEND_ENTRIES && message.group_id == hard_state.group_id &&
            message.term >= hard_state.term)
            note_leader(member, &message);
    } else if (hard_state.group_id == 0) {
        if (bzs_membership_receive_as_empty(member, &message))
            receive_in_group(member, &message);
    } else if (message.kind == BZS_RAFT_JOIN || message.kind == BZS_RAFT_CONVERTING) {
        bzs_membership_receive_join(member, &message);
    } else if (message.group_id != hard_state.group_id) {
        if (bzs_member_may_warn(member))
            bzs_member_say(member, true,
                           "%s belongs to another group; only a server with an empty dir can join one",
                           message.address);
    } else if (message.to == hard_state.id) {
        receive_in_group(member, &message);
    }
}
