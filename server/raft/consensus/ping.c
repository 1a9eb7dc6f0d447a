#include "raft/consensus/ping.h"

enum { OVERDUE_HEARTBEATS = 2, STALLED_HEARTBEATS = 10 * BZS_ELECTION_HEARTBEATS };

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

void bzs_ping_followers(struct bzs_member *member, bool to_all) {
    const struct raft_configuration *members = bzs_member_configuration(member);
    for (unsigned i = 0; i < members->n; i++)
        if (members->servers[i].id != bzs_member_id(member))
            ping(member, &members->servers[i], to_all);
}
