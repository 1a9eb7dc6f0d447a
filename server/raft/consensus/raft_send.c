#include "raft/consensus/raft_send.h"

#include "raft/consensus/applied.h"
#include "raft/consensus/fsm.h"
#include "raft/consensus/replicate.h"

/*
 * A follower tells the leader that it will not vote for this percentage of the election timeout. It really
 * waits for the whole timeout, and the difference allows for clock drift.
 */
enum { PROMISE_PERCENT = 80 };

/**
 * Builds the result of AppendEntries. The result also renews the leader's lease: the follower promises not to
 * vote for `promise_ms`. That promise is valid in any term. An acknowledgement of entries is safe only once
 * the current term is on disk, so until then the result acknowledges no entry.
 */
static struct bzs_raft_message make_append_entries_result(const struct bzs_member *member,
                                                          const struct raft_append_entries_result *result) {
    bool is_early = result->rejected == 0 && !bzs_raft_log_is_hard_state_synced(member->log);
    /*
     * The leader promotes a member, or transfers leadership to it, only if the member reports that it is
     * ready. A read replica never reports that; see read_replica.h.
     */
    bool is_ready =
        bzs_fsm_is_ready(member) && !member->setup.is_replica && !member->setup.raft_status->prepares_stop;
    int flags = (is_ready ? BZS_RAFT_READY : 0) | (bzs_fsm_is_syncing(member) ? BZS_RAFT_SYNCING : 0);
    return (struct bzs_raft_message){.kind = BZS_RAFT_APPEND_ENTRIES_RESULT,
                                     .flags = (uint8_t)flags,
                                     .echo_ms = member->leader.timestamp_ms,
                                     .promise_ms = member->setup.election_ms * PROMISE_PERCENT / 100,
                                     .index = is_early ? 0 : result->last_log_index,
                                     .rejected = result->rejected,
                                     .position = bzs_applied_position(member)};
}

/** Builds InstallSnapshot, which carries only the snapshot's metadata; see snapshot_fetch.h. */
static struct bzs_raft_message make_install_snapshot(struct bzs_member *member) {
    const struct bzs_raft_snapshot_metadata *metadata = &member->snapshot.metadata;
    return (struct bzs_raft_message){.kind = BZS_RAFT_INSTALL_SNAPSHOT,
                                     .index = metadata->index,
                                     .index_term = metadata->term,
                                     .configuration_index = metadata->configuration_index,
                                     .position = metadata->position,
                                     .size = member->snapshot.size,
                                     .checksum = member->snapshot.checksum,
                                     .body = {(const char *)metadata->members, metadata->configuration_size}};
}

/**
 * Converts any message of libraft except AppendEntries. The other kinds are the result of AppendEntries,
 * RequestVote and its result, InstallSnapshot and TimeoutNow.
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

/** Returns true if a message says that this member has voted, for the receiver or for itself. */
static bool is_vote(const struct bzs_raft_message *message) {
    return (message->flags & BZS_RAFT_PRE_VOTE) == 0 &&
           (message->kind == BZS_RAFT_REQUEST_VOTE || (message->flags & BZS_RAFT_GRANTED) != 0);
}

static void hold_vote(struct bzs_member *member, const char *address, struct bzs_raft_message message) {
    if (member->held_vote_count == BZS_MEMBERS_MAX)
        return; /* The array can be full only if requests were duplicated, so this vote can be dropped. */
    struct bzs_held_vote *held = &member->held_votes[member->held_vote_count++];
    held->message = message;
    snprintf(held->address, sizeof(held->address), "%s", address);
}

void bzs_raft_send_held_votes(struct bzs_member *member) {
    if (!bzs_raft_log_is_hard_state_synced(member->log))
        return;
    for (unsigned i = 0; i < member->held_vote_count; i++)
        bzs_member_send(member, member->held_votes[i].address, member->held_votes[i].message);
    member->held_vote_count = 0;
}

void bzs_raft_send(struct bzs_member *member, const struct raft_message *rpc) {
    if (rpc->type == RAFT_APPEND_ENTRIES) {
        if (is_in_committed_configuration(member, rpc->server_id))
            bzs_replicate_append_entries(member, rpc);
    } else if (rpc->server_id != bzs_member_id(member)) {
        struct bzs_raft_message message = make_message(member, rpc);
        message.to = rpc->server_id;
        if (is_vote(&message) && !bzs_raft_log_is_hard_state_synced(member->log))
            hold_vote(member, rpc->server_address, message);
        else
            bzs_member_send(member, rpc->server_address, message);
    }
}

void bzs_raft_send_peer_status(struct bzs_member *member) {
    const struct bzs_raft_peer *all = member->view.peers, *end = all + member->view.count;
    for (const struct bzs_raft_peer *to = all; to < end; to++)
        for (const struct bzs_raft_peer *about = all; about < end && to->id != bzs_member_id(member); about++)
            bzs_member_send(member, to->address,
                            (struct bzs_raft_message){.kind = BZS_RAFT_PEER_STATUS,
                                                      .flags = about->is_syncing ? BZS_RAFT_SYNCING : 0,
                                                      .to = to->id,
                                                      .about = about->id,
                                                      .position = about->position,
                                                      .silent_ms = about->silent_ms});
}
