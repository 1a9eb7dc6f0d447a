#include "raft/consensus/read_replica.h"

enum {
    WINDOW_ENTRIES = 32, /* This is libraft's default. */
    WIDE_WINDOW_ENTRIES = 4096,
    /* The limit is well below that of the link's send queue, which drops what does not fit. */
    WIDE_WINDOW_BYTES = 8 << 20,
    /* The window grows by at most this many entries at a time, so that the leader soon returns to its voters.
     */
    BURST_ENTRIES = 64,
};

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
                           "set 'group-replica' as it was, or empty its dir so that it joins again in the "
                           "other role");
}

void bzs_read_replica_widen_window(struct bzs_member *member, const struct bzs_raft_message *result) {
    uint64_t last = bzs_raft_log_last_index(member->log), bytes = 0;
    if ((result->from & BZS_ID_MAY_VOTE) != 0 || result->rejected != 0)
        return;
    struct bzs_peer_state *replica = bzs_member_peer(member, result->from);
    unsigned count = 0, limit = replica->window + BURST_ENTRIES;
    for (; count < limit && count < WIDE_WINDOW_ENTRIES && result->index + count < last; count++) {
        bytes += bzs_member_entry(member, result->index + count + 1).size;
        if (bytes > WIDE_WINDOW_BYTES)
            break;
    }
    replica->window = count;
    if (count > WINDOW_ENTRIES)
        raft_set_max_inflight_entries(&member->raft, count);
}

void bzs_read_replica_restore_window(struct bzs_member *member) {
    raft_set_max_inflight_entries(&member->raft, WINDOW_ENTRIES);
}
