#include "session/shared/replication.h"

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "acl/fingerprint.h"
#include "raft/group/group.h"
#include "session/shared/events.h"
#include "session/shared/group_events.h"
#include "session/shared/group_users.h"
#include "session/shared/publish.h"
#include "session/shared/sentinel.h"
#include "session/shared/worker.h"
#include "sharding/cluster.h"
#include "sharding/directory.h"

void bzs_replication_wake_workers(struct bzs_server *server) {
    server->raft_status_changes++;
    bzs_workers_wake(server);
}

static void notify(void *user, bool is_progress_only) {
    struct bzs_server *server = user;
    if (!is_progress_only)
        bzs_sentinel_follow_status(server);
    server->raft_notifications++;
    bzs_cluster_notify(server->cluster, is_progress_only);
    bzs_group_users_notify(server->group_users, is_progress_only);
    if (server->backups.awaiting_raft > 0)
        bzs_backups_wake(&server->backups);
    if (is_progress_only)
        bzs_workers_wake_for_sync(server);
    else
        bzs_replication_wake_workers(server);
}

static void receive_bus(void *user, const char *from, enum bzs_bus_kind kind, struct bzs_slice message) {
    struct bzs_server *server = user;
    if (kind == BZS_BUS_PUBLISH)
        bzs_publish_receive(server, message);
    else if (kind == BZS_BUS_FAILOVER)
        bzs_sentinel_receive_failover(server, message);
    else if (kind == BZS_BUS_EVENTS)
        bzs_group_events_receive(server, message);
    else if (kind == BZS_BUS_SLOTS)
        bzs_cluster_receive(server->cluster, message);
    else if (kind == BZS_BUS_ANNOUNCEMENT && bzs_directory_receive(server->directory, from, message))
        bzs_replication_wake_workers(server); /* A redirection may be waiting for this endpoint. */
}

static void greet(void *user, struct bzs_reply *message) {
    const struct bzs_server *server = user;
    bzs_directory_greet(server->directory, message);
}

static void describe_users(void *user, char text_out[BZS_ANNOUNCED_VALUE_SIZE]) {
    struct bzs_server *server = user;
    uint64_t hash;
    text_out[0] = '\0';
    if (server->config->group.replicates_users == BZS_REPLICATE_NO &&
        bzs_fingerprint_users(&server->access, &hash))
        snprintf(text_out, BZS_ANNOUNCED_VALUE_SIZE, "#%08" PRIx32, (uint32_t)hash);
}

static void adopt_link(void *user, struct bzs_peer_connection *connection) {
    struct bzs_server *server = user;
    if (server->forwarding.adopt_link != NULL)
        server->forwarding.adopt_link(server, connection);
}

static void lose_link(void *user, const char *from) {
    bzs_sentinel_note_lost_link(user, from);
}

static void fail_server(void *user) {
    struct bzs_server *server = user;
    server->group_status = BLITZDB_IO;
    server->stopping = true;
    bzs_workers_wake(server);
}

static void on_slots_changed(void *user, bool has_lost_slots) {
    if (has_lost_slots)
        bzs_events_flushed(user);
    bzs_replication_wake_workers(user);
}

static bool poll_worker_barrier(void *user, bool begins) {
    struct bzs_server *server = user;
    unsigned events = 0;
    for (unsigned i = 0; i < server->worker_count; i++) {
        if (begins)
            bzs_worker_notify(server->workers[i], BZS_WORKER_BARRIER);
        events |= server->workers[i]->events;
    }
    return (events & BZS_WORKER_BARRIER) == 0;
}

static void invalidate_functions(void *user) {
    struct bzs_server *server = user;
    server->served->functions_version++;
    server->served->functions_counted = 0;
}

static bool start_threads(struct bzs_server *server, const struct bzs_group_context *context,
                          blitzdb_error *error) {
    server->directory = bzs_directory_create(server->config, describe_users, server);
    server->cluster =
        bzs_cluster_create(&(struct bzs_cluster_host){.config = server->config,
                                                      .messages = server->messages,
                                                      .raft_status = server->raft_status,
                                                      .db = server->loader.db,
                                                      .on_routing_changed = on_slots_changed,
                                                      .worker_barrier = poll_worker_barrier,
                                                      .on_functions_changed = invalidate_functions,
                                                      .user = server,
                                                      .directory = server->directory});
    if (server->directory != NULL && server->cluster != NULL) {
        server->group = bzs_group_start(context, server->loader.db, error);
        if (server->group == NULL)
            return false;
        if (bzs_cluster_start(server->cluster, server->group) && bzs_group_users_start(server->group_users))
            return true;
    }
    error->status = BLITZDB_NO_MEMORY;
    snprintf(error->text, sizeof(error->text), "%s", blitzdb_status_text(error->status));
    return false;
}

bool bzs_replication_start(struct bzs_server *server) {
    const struct bzs_group_context context = {.config = server->config,
                                              .messages = server->messages,
                                              .jobs = &server->jobs,
                                              .tls = &server->tls,
                                              .raft_status = server->raft_status,
                                              .notify = notify,
                                              .receive_bus = receive_bus,
                                              .greet = greet,
                                              .adopt_link = adopt_link,
                                              .lose_link = lose_link,
                                              .fail_server = fail_server,
                                              .user = server};
    blitzdb_error *error = &server->loader.error;
    server->raft_status_changes++; /* This makes the workers read the first role epoch. */
    bzs_group_events_init(server);
    bzs_loader_join(&server->loader);
    if (server->loader.db == NULL)
        return false;
    if (bzs_group_users_create(server, error) && start_threads(server, &context, error))
        return true;
    bzs_say(server->messages, BZS_WARNING, "cannot start as a member of the Raft group: %s", error->text);
    server->group_status = error->status;
    return false;
}

void bzs_replication_prepare_stop(struct bzs_server *server) {
    server->raft_status->prepares_stop = true;
    bzs_replication_wake_workers(server);
    if (server->raft_status->has_consumers && server->forwarding.clients_out > 0)
        (void)poll(NULL, 0, (int)bzs_drain_ms(server->config->group.election_ms));
    if (!bzs_server_leads(server))
        return;
    const char *failure = bzs_group_admin_request(server->group, BZS_ADMIN_TRANSFER, "");
    if (failure != NULL && bzs_server_leads(server))
        bzs_say(server->messages, BZS_NOTICE, "stopping without transferring leadership: %s", failure);
}

void bzs_replication_stop(struct bzs_server *server) {
    bzs_job_pool_stop(&server->jobs, BZS_JOB_USERS);
    bzs_group_stop(server->group);
    server->group = NULL;
}

bool bzs_replication_is_removed(const struct bzs_server *server) {
    struct bzs_group_view view;
    if (server->raft_status == NULL)
        return false;
    bzs_raft_status_view(server->raft_status, &view);
    return view.is_removed;
}

void bzs_replication_view_others(const struct bzs_server *server, struct bzs_group_view *view_out) {
    unsigned count = 0;
    *view_out = (struct bzs_group_view){0};
    if (server->raft_status != NULL)
        bzs_raft_status_view(server->raft_status, view_out);
    for (unsigned i = 0; i < view_out->count; i++)
        if (view_out->peers[i].id != view_out->id &&
            view_out->peers[i].silent_ms < server->config->group.election_ms)
            view_out->peers[count++] = view_out->peers[i];
    view_out->count = count;
}

bool bzs_replication_leader(const struct bzs_group_view *view, char address_out[BZS_MEMBER_ADDRESS_SIZE]) {
    for (unsigned i = 0; i < view->count; i++) {
        if (view->peers[i].id == view->leader_id) {
            memcpy(address_out, view->peers[i].address, BZS_MEMBER_ADDRESS_SIZE);
            return true;
        }
    }
    return false;
}

enum bzs_leader_link bzs_replication_leader_link(const struct bzs_group_view *view, int role) {
    char address[BZS_MEMBER_ADDRESS_SIZE];
    if (view->is_removed || !bzs_replication_leader(view, address))
        return BZS_LEADER_LINK_DOWN;
    return view->is_loading || role != BZS_ROLE_FOLLOWER ? BZS_LEADER_LINK_SYNCING : BZS_LEADER_LINK_UP;
}

/**
 * Fills in the persistence statistics of a Raft member. The library cannot supply them, because a member
 * persists its data in the Raft log and in Raft snapshots.
 */
static void describe_member(struct bzs_raft_status *raft_status, blitzdb_stats_info *stats) {
    struct bzs_group_view view;
    bzs_raft_status_view(raft_status, &view);
    stats->snapshots = view.snapshots;
    stats->snapshot_running = view.is_saving;
    stats->changes_since_snapshot =
        stats->writes > view.snapshot_writes ? stats->writes - view.snapshot_writes : 0;
    stats->last_snapshot_ms = view.snapshot_unix_ms;
    stats->snapshot_took_ms = (uint64_t)view.saving_ms;
    stats->last_snapshot_took_ms = (uint64_t)view.snapshot_took_ms;
    stats->last_snapshot_bytes = view.snapshot_bytes;
    stats->last_snapshot_status = view.has_failed_to_save ? BLITZDB_IO : BLITZDB_OK;
    stats->log_enabled = 1;
    stats->log_bytes = view.log_bytes;
    stats->log_status = view.lacks_space ? BLITZDB_NO_SPACE : BLITZDB_OK;
}

blitzdb_status bzs_replication_stats(struct bzs_server *server, blitzdb *db,
                                     struct bzs_save_status *status_out) {
    blitzdb_stats_info *stats = &status_out->stats;
    blitzdb_status status = bzs_keeper_status(&server->keeper, db, status_out);
    if (server->raft_status != NULL)
        describe_member(server->raft_status, stats);
    if (stats->log_enabled) { /* Every snapshot replaces the log, which is the purpose of a rewrite. */
        status_out->rewrite_in_progress = stats->snapshot_running;
        status_out->rewrites = stats->snapshots;
        if (status_out->consecutive_failures == 0)
            status_out->consecutive_failures = bzs_last_save_failed(stats);
    }
    return status;
}
