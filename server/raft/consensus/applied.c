#include "raft/consensus/applied.h"

uint64_t bzs_applied_position(const struct bzs_member *member) {
    return member->setup.raft_status->role == BZS_ROLE_FOLLOWER
               ? bzs_member_entry(member, member->fsm.applied).position
               : 0;
}

/*
 * Advances a follower's commit index. If this log has the leader's entry at that index, it also has all the
 * leader's earlier entries (thesis, section 3.5).
 */
void bzs_applied_receive_commit(struct bzs_member *member, const struct bzs_raft_message *message) {
    if (message->index > member->commit_index && message->index_term != 0 &&
        bzs_member_entry(member, message->index).term == message->index_term)
        member->commit_index = message->index;
    if (message->position > member->leader.announced)
        member->leader.announced = message->position;
    member->fsm.next_apply_ms = 0;
}

void bzs_applied_receive_position(struct bzs_member *member, const struct bzs_raft_message *message) {
    struct bzs_peer_state *follower = bzs_member_peer(member, message->from);
    if (message->position > follower->applied)
        follower->applied = message->position;
}

uint64_t bzs_applied_counted_position(const struct bzs_peer_state *follower, uint64_t position_on_disk) {
    return follower->version != BZS_PEER_OLD && follower->applied < position_on_disk ? follower->applied
                                                                                     : position_on_disk;
}

static void announce_commit(struct bzs_member *member) {
    const struct raft_configuration *members = bzs_member_configuration(member);
    uint64_t awaited = member->setup.raft_status->awaited_position;
    struct bzs_raft_entry committed = bzs_member_entry(member, member->commit_index);
    for (unsigned i = 0; i < members->n && awaited != 0; i++) {
        struct bzs_peer_state *follower = bzs_member_peer(member, members->servers[i].id);
        uint64_t known = follower->announced > follower->applied ? follower->announced : follower->applied;
        if (follower->version != BZS_PEER_UPGRADED || known >= awaited || known >= committed.position)
            continue;
        follower->announced = committed.position;
        bzs_member_send(member, members->servers[i].address,
                        (struct bzs_raft_message){.kind = BZS_RAFT_COMMITTED,
                                                  .to = follower->id,
                                                  .index = member->commit_index,
                                                  .index_term = committed.term,
                                                  .position = committed.position});
    }
}

static void report_applied(struct bzs_member *member) {
    struct bzs_peer_state *leader = &member->leader;
    if (leader->id == 0 || leader->applied >= leader->announced ||
        bzs_applied_position(member) <= leader->applied)
        return;
    leader->applied = bzs_applied_position(member);
    bzs_member_send(
        member, member->leader_address,
        (struct bzs_raft_message){.kind = BZS_RAFT_APPLIED, .to = leader->id, .position = leader->applied});
}

void bzs_applied_advance(struct bzs_member *member) {
    if (bzs_member_leads(member))
        announce_commit(member);
    else
        report_applied(member);
}
