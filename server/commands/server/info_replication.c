/**
 * @file
 * @brief INFO replication. It has the fields of Redis, where the leader is the master, and those of the Raft
 * group.
 */
#include <inttypes.h>
#include <string.h>

#include "commands/server/info_commands.h"
#include "session/endpoint.h"

static void put_followers(const struct bzs_session *session, const struct bzs_group_view *view,
                          struct bzs_reply *text) {
    bzs_info_put(text, "role:master\r\nconnected_slaves:%u\r\n", view->count);
    for (unsigned i = 0; i < view->count; i++) {
        const struct bzs_raft_peer *peer = &view->peers[i];
        struct bzs_endpoint endpoint;
        bzs_session_endpoint(session, peer->address, &endpoint);
        bzs_info_put(text, "slave%u:ip=%s,port=%d,state=%s,offset=%" PRIu64 ",lag=%u\r\n", i, endpoint.host,
                     endpoint.port, bzs_raft_peer_has_data(peer) ? "online" : "send_bulk", peer->position,
                     peer->silent_ms / 1000);
    }
}

/** Returns the milliseconds since this member was last up to date, or -1 if it has never been up to date. */
static int64_t lag_ms(const struct bzs_group_view *view) {
    return view->current_ms != 0 ? bzs_clock_ms(BZS_LEASE_CLOCK) - view->current_ms : -1;
}

static void put_leader(const struct bzs_session *session, const struct bzs_group_view *view, int role,
                       struct bzs_reply *text) {
    struct bzs_endpoint leader = {.host = "?"};
    enum bzs_leader_link link = bzs_replication_leader_link(view, role);
    bool is_up = link == BZS_LEADER_LINK_UP;
    (void)bzs_session_leader_endpoint(session, view, &leader);
    bzs_info_put(text, "role:slave\r\nmaster_host:%s\r\nmaster_port:%d\r\n", leader.host, leader.port);
    bzs_info_put(text, "master_link_status:%s\r\nmaster_last_io_seconds_ago:%d\r\n", is_up ? "up" : "down",
                 is_up ? 0 : -1);
    bzs_info_put_number(text, "master_sync_in_progress", link == BZS_LEADER_LINK_SYNCING);
    bzs_info_put_number(text, "slave_read_repl_offset", view->applied);
    bzs_info_put_number(text, "slave_repl_offset", view->applied);
    if (!is_up)
        bzs_info_put(text, "master_link_down_since_seconds:%" PRId64 "\r\n",
                     view->current_ms != 0 ? lag_ms(view) / 1000 : -1);
    bzs_info_put_number(text, "slave_priority", (view->id & BZS_ID_MAY_VOTE) != 0 ? 100 : 0);
    bzs_info_put(text, "slave_read_only:1\r\nreplica_announced:1\r\nconnected_slaves:0\r\n");
}

static const char *state_of(const struct bzs_group_view *view, int role) {
    if (view->group_id == 0)
        return "waiting";
    if (view->is_removed)
        return "removed";
    if (view->is_loading)
        return "loading";
    if (view->leader_id == 0 || (view->leader_id == view->id) != (role >= BZS_ROLE_LEADER))
        return "electing";
    return role >= BZS_ROLE_LEADER ? "leader" : role == BZS_ROLE_FOLLOWER ? "follower" : "loading";
}

/** Returns the length of a member address without its `@port` suffix, which clients do not use. */
static int client_size(const char *address) {
    return (int)strcspn(address, "@");
}

static void put_members(const struct bzs_group_view *view, struct bzs_reply *text) {
    const char *leader = "";
    uint64_t end = view->applied;
    for (unsigned i = 0; i < view->count; i++) {
        leader = view->peers[i].id == view->leader_id ? view->peers[i].address : leader;
        end = view->peers[i].position > end ? view->peers[i].position : end;
    }
    bzs_info_put(text, "group_leader:%.*s\r\ngroup_members:%u\r\n", client_size(leader), leader, view->count);
    for (unsigned i = 0; i < view->count; i++) {
        const struct bzs_raft_peer *peer = &view->peers[i];
        const char *role = peer->id == view->leader_id      ? "leader"
                           : peer->votes                    ? "follower"
                           : bzs_raft_peer_is_replica(peer) ? "replica"
                                                            : "joining";
        bzs_info_put(text, "group_member%u:address=%.*s,", i, client_size(peer->address), peer->address);
        bzs_info_put(text, "role=%s,position=%" PRIu64 ",lag_bytes=%" PRIu64 ",silent_ms=%u\r\n", role,
                     peer->position, end - peer->position, peer->silent_ms);
    }
}

static void put_group(const struct bzs_server *server, int role, struct bzs_reply *text) {
    struct bzs_group_view view;
    bzs_raft_status_view(server->raft_status, &view);
    bzs_info_put(text, "group_id:%016" PRIx64 "\r\ngroup_state:%s\r\n", view.group_id, state_of(&view, role));
    bzs_info_put_number(text, "group_replica", server->config->group.is_replica != 0);
    bzs_info_put_number(text, "group_term", view.term);
    bzs_info_put(text, "group_lag_ms:%" PRId64 "\r\n", role >= BZS_ROLE_LEADER ? 0 : lag_ms(&view));
    bzs_info_put_number(text, "group_max_lag_ms", (uint64_t)server->config->group.lag_max_ms);
    put_members(&view, text);
    bzs_info_put_number(text, "group_reloads", view.reloads);
    bzs_info_put_number(text, "group_images", view.snapshots);
    bzs_info_put_number(text, "group_journal_bytes", view.log_bytes);
    bzs_info_put_number(text, "group_sync_ms", (uint64_t)view.sync_ms);
    bzs_info_put_number(text, "group_disk_slow", view.is_disk_slow);
    bzs_info_put_number(text, "group_disk_full", view.lacks_space);
    bzs_info_put_number(text, "group_image_failed", view.has_failed_to_save);
    bzs_info_put_number(text, "group_missing_founders", view.missing_founders);
    bzs_info_put_number(text, "group_forwarded_clients", server->forwarding.clients_out);
    bzs_info_put_number(text, "group_tunneled_clients", server->forwarding.clients_in);
    bzs_info_put_number(text, "group_forwarded_commands", server->forwarding.commands);
    bzs_info_put_number(text, "group_forward_failures", server->forwarding.failures);
}

void bzs_info_put_replication(const struct bzs_session *session, struct bzs_reply *text) {
    const struct bzs_server *server = session->worker->server;
    struct bzs_group_view view;
    int role = server->raft_status != NULL ? server->raft_status->role : BZS_ROLE_LEADER;
    bzs_replication_view_others(server, &view);
    if (role >= BZS_ROLE_LEADER)
        put_followers(session, &view, text);
    else
        put_leader(session, &view, role, text);
    bzs_info_put(text, "master_failover_state:%s\r\n",
                 role == BZS_ROLE_TRANSFERRING ? "failover-in-progress" : "no-failover");
    if (server->raft_status != NULL)
        bzs_info_put(text, "master_replid:%040" PRIx64 "\r\n", view.group_id);
    else
        bzs_info_put(text, "master_replid:%s\r\n", server->run_id);
    bzs_info_put(text, "master_replid2:%040d\r\nmaster_repl_offset:%" PRIu64 "\r\n", 0, view.applied);
    bzs_info_put(text, "second_repl_offset:-1\r\nrepl_backlog_active:0\r\nrepl_backlog_size:1048576\r\n"
                       "repl_backlog_first_byte_offset:0\r\nrepl_backlog_histlen:0\r\n");
    if (server->raft_status != NULL) {
        put_group(server, role, text);
        bzs_info_put_announcements(session, text);
    }
}
