#include "raft/consensus/raft_send.h"

#include "raft/consensus/fsm.h"

enum {
    /*
     * A follower that is silent for this many heartbeats gets no entries, because libraft would resend them
     * with every heartbeat.
     */
    SILENT_HEARTBEATS = 3,
    /* A follower promises not to vote for this part of the election timeout. The rest is for clock drift. */
    PROMISE_PERCENT = 80
};

/**
 * Sends AppendEntries (thesis, section 3.5). Each entry gets its own message, because libraft records the
 * wrong index for a configuration change that is not the first entry of its message. The follower's timestamp
 * is echoed only while the lease is valid, because the echo tells the follower that the commit index is
 * current.
 */
static void send_append_entries(struct bzs_member *member, const struct raft_message *rpc) {
    const struct raft_append_entries *append = &rpc->append_entries;
    const struct bzs_peer_state *follower = bzs_member_peer(member, rpc->server_id);
    bool has_lease = bzs_member_leads(member) && member->now_ms < member->setup.raft_status->fresh_until_ms;
    unsigned count =
        bzs_member_is_within(member, follower->heard_ms, SILENT_HEARTBEATS) ? append->n_entries : 0;
    struct bzs_raft_message message = {.kind = BZS_RAFT_APPEND_ENTRIES,
                                       .to = rpc->server_id,
                                       .echo_ms = has_lease ? follower->timestamp_ms : 0,
                                       .index = append->prev_log_index,
                                       .index_term = append->prev_log_term,
                                       .commit_index = member->commit_index};
    if (count == 0)
        bzs_member_send(member, rpc->server_address, message);
    for (; count > 0 && bzs_member_read_entry(member, message.index + 1, member->body); count--) {
        struct bzs_raft_entry entry = bzs_member_entry(member, message.index + 1);
        message.entry_kind = (uint8_t)entry.kind;
        message.entry_term = entry.term;
        message.position = entry.position;
        message.body.size = entry.size;
        bzs_member_send(member, rpc->server_address, message);
        message.index++;
        message.index_term = entry.term;
    }
}

/**
 * Builds the result of AppendEntries. The result also renews the leader's lease: the follower promises not to
 * vote for `promise_ms`.
 */
static struct bzs_raft_message make_append_entries_result(const struct bzs_member *member,
                                                          const struct raft_append_entries_result *result) {
    return (struct bzs_raft_message){.kind = BZS_RAFT_APPEND_ENTRIES_RESULT,
                                     .flags = bzs_fsm_is_ready(member) ? BZS_RAFT_READY : 0,
                                     .echo_ms = member->leader.timestamp_ms,
                                     .promise_ms = member->setup.election_ms * PROMISE_PERCENT / 100,
                                     .index = result->last_log_index,
                                     .rejected = result->rejected};
}

/** Builds InstallSnapshot, which carries only the snapshot's metadata; see pending_snapshot.h. */
static struct bzs_raft_message make_install_snapshot(struct bzs_member *member) {
    const struct bzs_raft_snapshot_metadata *metadata = &member->snapshot.metadata;
    memcpy(member->body, metadata->members, metadata->configuration_size);
    return (struct bzs_raft_message){.kind = BZS_RAFT_INSTALL_SNAPSHOT,
                                     .index = metadata->index,
                                     .index_term = metadata->term,
                                     .configuration_index = metadata->configuration_index,
                                     .position = metadata->position,
                                     .size = member->snapshot.size,
                                     .checksum = member->snapshot.checksum,
                                     .body.size = metadata->configuration_size};
}

/**
 * Converts any message except AppendEntries: its result, RequestVote and its result, InstallSnapshot or
 * TimeoutNow.
 */
static struct bzs_raft_message make_message(struct bzs_member *member, const struct raft_message *rpc) {
    const struct raft_request_vote *vote_request = &rpc->request_vote;
    const struct raft_request_vote_result *vote = &rpc->request_vote_result;
    switch (rpc->type) {
    case RAFT_APPEND_ENTRIES_RESULT:
        return make_append_entries_result(member, &rpc->append_entries_result);
    case RAFT_REQUEST_VOTE:
        return (struct bzs_raft_message){.kind = BZS_RAFT_REQUEST_VOTE,
                                         .flags = vote_request->pre_vote         ? BZS_RAFT_PRE_VOTE
                                                  : vote_request->disrupt_leader ? BZS_RAFT_TRANSFER
                                                                                 : 0,
                                         .index = vote_request->last_log_index,
                                         .index_term = vote_request->last_log_term};
    case RAFT_REQUEST_VOTE_RESULT:
        return (struct bzs_raft_message){.kind = BZS_RAFT_REQUEST_VOTE_RESULT,
                                         .flags = (uint8_t)((vote->pre_vote ? BZS_RAFT_PRE_VOTE : 0) |
                                                            (vote->vote_granted ? BZS_RAFT_GRANTED : 0))};
    case RAFT_INSTALL_SNAPSHOT:
        return make_install_snapshot(member);
    default:
        return (struct bzs_raft_message){.kind = BZS_RAFT_TIMEOUT_NOW,
                                         .index = rpc->timeout_now.last_log_index,
                                         .index_term = rpc->timeout_now.last_log_term};
    }
}

/**
 * Returns true if a member is in the committed configuration. An empty member stops asking to join when it
 * gets its first AppendEntries. So the leader sends it no AppendEntries while the configuration change that
 * adds it could still be discarded.
 */
static bool is_in_committed_configuration(const struct bzs_member *member, uint64_t id) {
    return bzs_configuration_find(bzs_libraft_committed_configuration(&member->raft), id) != NULL;
}

void bzs_raft_send(struct bzs_member *member, const struct raft_message *rpc) {
    if (rpc->type == RAFT_APPEND_ENTRIES) {
        if (is_in_committed_configuration(member, rpc->server_id))
            send_append_entries(member, rpc);
    } else if (rpc->server_id != bzs_member_id(member)) {
        struct bzs_raft_message message = make_message(member, rpc);
        message.to = rpc->server_id;
        bzs_member_send(member, rpc->server_address, message);
    }
}

void bzs_raft_send_peer_status(struct bzs_member *member) {
    const struct bzs_raft_peer *all = member->view.peers, *end = all + member->view.count;
    for (const struct bzs_raft_peer *to = all; to < end; to++)
        for (const struct bzs_raft_peer *about = all; about < end && to->id != bzs_member_id(member); about++)
            bzs_member_send(member, to->address,
                            (struct bzs_raft_message){.kind = BZS_RAFT_PEER_STATUS,
                                                      .to = to->id,
                                                      .about = about->id,
                                                      .position = about->position,
                                                      .silent_ms = about->silent_ms});
}
