#include "raft/consensus/ping.h"

enum {
    OVERDUE_HEARTBEATS = 2,
    SLOW_COMMIT_HEARTBEATS = 2 * BZS_ELECTION_HEARTBEATS,
    STALLED_HEARTBEATS = 10 * BZS_ELECTION_HEARTBEATS,
};

static void ping(struct bzs_member *member, const struct raft_server *server, bool is_due) {
    struct bzs_peer_state *follower = bzs_member_peer(member, server->id);
    if (bzs_member_match_index(member, server->id) == bzs_raft_log_last_index(member->log)) {
        follower->progress_ms = member->now_ms;
        if (!is_due && bzs_member_is_within(member, follower->heard_ms, OVERDUE_HEARTBEATS))
            return;
    }
    if (follower->version != BZS_PEER_OLD &&
        bzs_member_is_within(member, follower->progress_ms, STALLED_HEARTBEATS))
        bzs_member_send(member, server->address,
                        (struct bzs_raft_message){.kind = BZS_RAFT_PING, .to = server->id});
}

/** Pings keep a leader in place however slow its own link is, so the operator has to be told. */
static void warn_of_slow_commit(struct bzs_member *member) {
    const struct bzs_disk_timing *timing = &member->disk;
    if (timing->timed_index > member->commit_index &&
        !bzs_member_is_within(member, timing->appended_ms, SLOW_COMMIT_HEARTBEATS) &&
        bzs_member_may_warn(member))
        bzs_member_say(member, true,
                       "a commit has been waiting for %lld ms: check the network and the members' disks. If "
                       "only this member's link is slow, stop it, so that another member takes over",
                       (long long)(member->now_ms - timing->appended_ms));
}

void bzs_ping_followers(struct bzs_member *member, bool to_all) {
    const struct raft_configuration *members = bzs_member_configuration(member);
    for (unsigned i = 0; i < members->n; i++)
        if (members->servers[i].id != bzs_member_id(member))
            ping(member, &members->servers[i], to_all);
    warn_of_slow_commit(member);
}
