#include "raft/consensus/read_replica.h"

uint64_t bzs_read_replica_choose_id(struct bzs_member *member, uint64_t old_id) {
    if (old_id != 0 && ((old_id & BZS_ID_MAY_VOTE) == 0) == member->setup.is_replica)
        return old_id;
    uint64_t id = bzs_member_random(member) | BZS_ID_MAY_VOTE;
    return member->setup.is_replica ? (id | 2) - BZS_ID_MAY_VOTE : id;
}

bool bzs_read_replica_check_setting(struct bzs_member *member) {
    const struct raft_server unlisted = {.id = bzs_member_id(member), .role = RAFT_STANDBY};
    const struct raft_server *listed =
        bzs_configuration_find(bzs_member_configuration(member), bzs_member_id(member));
    bool is_replica = bzs_is_read_replica(listed != NULL ? listed : &unlisted);
    return is_replica == member->setup.is_replica ||
           bzs_member_fail(member,
                           is_replica ? "this member has joined as a read replica"
                                      : "this member has joined as a voting member",
                           "set 'group-replica' as it was, or remove the member and empty its dir, so "
                           "that it joins again in the other role");
}

void bzs_read_replica_probe(struct bzs_member *member) {
    if (!member->setup.is_replica ||
        bzs_member_is_within(member, member->leader.heard_ms, BZS_ELECTION_HEARTBEATS) ||
        ++member->heartbeats % BZS_ELECTION_HEARTBEATS != 1)
        return;
    const struct raft_configuration *members = bzs_member_configuration(member);
    for (unsigned i = 0; i < members->n; i++)
        if (!bzs_is_read_replica(&members->servers[i]))
            bzs_member_send(member, members->servers[i].address,
                            (struct bzs_raft_message){.kind = BZS_RAFT_PROBE, .to = members->servers[i].id});
}
