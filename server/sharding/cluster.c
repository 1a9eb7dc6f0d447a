#include "sharding/cluster.h"

#include <stdio.h>
#include <stdlib.h>

#include "settings/config.h"
#include "sharding/gossip.h"
#include "sharding/migration.h"

enum { INBOX_BYTES_MAX = 16 << 20 }; /* Received messages beyond this total size are dropped. */
enum {
    MAP_WAIT_TIMEOUTS = 4
}; /* A restarted group normally has a leader within this many election timeouts. */

/* ---- Operator requests ---- */

static bool meet(struct bzs_leader *leader, const char *address) {
    struct bzs_slot_map *map = &leader->map;
    if (!bzs_leader_is_empty(leader, 1))
        return bzs_leader_refuse(
            leader, "a cluster of several groups has database 0 only, but another database has keys");
    if (map->cluster_id == 0)
        bzs_leader_bootstrap(leader);
    leader->request = (struct bzs_cluster_message){.attempt = bzs_leader_next_serial(leader)};
    if (!bzs_leader_commit_map(leader))
        return false;
    if (bzs_slot_map_find_address(map, address) == BZS_OWN_SHARD)
        return bzs_leader_refuse(leader, "that is a member of this group");
    if (!bzs_gossip_request(leader, address, BZS_REQUEST_MEET, bzs_slice_of("")))
        return false;
    if (leader->responder == BZS_SHARD_DEFERRED)
        return bzs_leader_refuse(leader, "keys were written outside database 0 meanwhile; "
                                         "the MEET will take effect once they are removed");
    return bzs_slot_map_is_active(map, (unsigned)leader->responder) ||
           bzs_leader_refuse(leader, "that group was forgotten; restart it with empty directories");
}

static bool start_migration(struct bzs_leader *leader, unsigned shard, struct bzs_slot_range slots) {
    if (!bzs_slot_map_owns(&leader->map, BZS_OWN_SHARD, slots))
        return bzs_leader_refuse(leader, "not all of these slots belong to this group");
    bzs_cluster_set_migration_error(leader->cluster, "");
    leader->cluster->migrated_keys = 0;
    leader->map.migration = (struct bzs_migration){BZS_MIGRATION_MIGRATING, shard, slots, 0};
    return bzs_leader_commit_map(leader);
}

static bool forget(struct bzs_leader *leader, unsigned shard) {
    if (bzs_slot_map_has_slots(&leader->map, shard))
        return bzs_leader_refuse(leader, "that group has slots");
    leader->map.shards[shard].is_forgotten = true;
    return bzs_leader_commit_map(leader);
}

static bool execute_request(struct bzs_leader *leader, const struct bzs_cluster_request *request) {
    if (leader->map.migration.stage != BZS_MIGRATION_NONE)
        return bzs_leader_refuse(leader, BZS_CLUSTER_BUSY);
    if (request->kind == BZS_CLUSTER_MEET)
        return meet(leader, request->address);
    int shard = bzs_slot_map_find_address(&leader->map, request->address);
    if (shard <= BZS_OWN_SHARD)
        return bzs_leader_refuse(
            leader, "that address belongs to no member of another group in this cluster; see CLUSTER MEET");
    return request->kind == BZS_CLUSTER_MOVE ? start_migration(leader, (unsigned)shard, request->slots)
                                             : forget(leader, (unsigned)shard);
}

bool bzs_cluster_submit(struct bzs_cluster *cluster, struct bzs_cluster_request *request) {
    snprintf(request->error, sizeof(request->error), BZS_CLUSTER_BUSY);
    pthread_mutex_lock(&cluster->mutex);
    request->is_over = cluster->request != NULL || cluster->is_stopping;
    if (!request->is_over)
        cluster->request = request;
    cluster->is_woken = true;
    pthread_cond_signal(&cluster->wakeup);
    while (!request->is_over)
        pthread_cond_wait(&cluster->request_done, &cluster->mutex);
    pthread_mutex_unlock(&cluster->mutex);
    return request->error[0] == '\0';
}

/* ---- The thread ---- */

/** Does one round of the leader's work. Returns false if the thread should sleep before the next one. */
static bool work(struct bzs_leader *leader) {
    const struct bzs_slot_map *map = &leader->map;
    bzs_gossip_tick(leader);
    struct bzs_cluster_request *request = bzs_cluster_next_request(leader->cluster);
    if (request != NULL)
        bzs_cluster_complete_request(leader->cluster, request,
                                     execute_request(leader, request) ? "" : leader->error);
    if (map->migration.stage == BZS_MIGRATION_MIGRATING)
        return bzs_migration_run(leader);
    return map->migration.stage == BZS_MIGRATION_NONE && map->has_orphans &&
           bzs_leader_delete_orphans(leader);
}

static void lead(struct bzs_cluster *cluster) {
    struct bzs_leader *leader = bzs_leader_create(cluster);
    while (leader != NULL && bzs_leader_is_current(leader))
        if (!work(leader))
            bzs_cluster_sleep(cluster, cluster->election_ms / BZS_GOSSIP_TICKS);
    free(leader);
}

static void *run(void *argument) {
    struct bzs_cluster *cluster = argument;
    uint64_t notified_serial = 0, notified_loss_count = 0;
    while (!cluster->is_stopping) {
        bzs_cluster_refresh(cluster);
        uint64_t serial = cluster->serial, loss_count = cluster->loss_count;
        if (serial != notified_serial)
            cluster->host.on_routing_changed(cluster->host.user, loss_count != notified_loss_count);
        notified_serial = serial;
        notified_loss_count = loss_count;
        bzs_gossip_announce(cluster);
        lead(cluster);
        bzs_gossip_forward_to_leader(cluster);
        bzs_cluster_complete_request(cluster, bzs_cluster_next_request(cluster), "this member does not lead");
        bzs_cluster_sleep(cluster, cluster->is_stopping ? 0 : cluster->election_ms / BZS_GOSSIP_TICKS);
    }
    return NULL;
}

struct bzs_cluster *bzs_cluster_create(const struct bzs_cluster_host *host) {
    struct bzs_cluster *cluster = calloc(1, sizeof(*cluster));
    pthread_condattr_t monotonic;
    if (cluster == NULL || (cluster->map = calloc(1, sizeof(*cluster->map))) == NULL) {
        free(cluster);
        return NULL;
    }
    cluster->map->count = 1;
    cluster->host = *host;
    cluster->election_ms = host->config->group.election_ms;
    cluster->ticket = 1;
    cluster->dirty_keys.secret = &cluster->secret;
    bzs_hash_key_init(&cluster->secret);
    bzs_link_init(&cluster->inbox);
    pthread_mutex_init(&cluster->mutex, NULL);
    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_cond_init(&cluster->wakeup, &monotonic);
    pthread_cond_init(&cluster->request_done, NULL);
    pthread_condattr_destroy(&monotonic);
    return cluster;
}

void bzs_cluster_destroy(struct bzs_cluster *cluster) {
    if (cluster == NULL)
        return;
    while (!bzs_link_is_alone(&cluster->inbox))
        free(bzs_cluster_next_message(cluster));
    bzs_key_set_clear(&cluster->dirty_keys);
    pthread_cond_destroy(&cluster->request_done);
    pthread_cond_destroy(&cluster->wakeup);
    pthread_mutex_destroy(&cluster->mutex);
    free(cluster->map);
    free(cluster);
}

bool bzs_cluster_start(struct bzs_cluster *cluster, struct bzs_group_thread *group) {
    cluster->group = group;
    cluster->has_thread = pthread_create(&cluster->thread, NULL, run, cluster) == 0;
    return cluster->has_thread;
}

void bzs_cluster_stop(struct bzs_cluster *cluster) {
    if (cluster == NULL || !cluster->has_thread)
        return;
    cluster->is_stopping = true;
    bzs_cluster_wake(cluster);
    pthread_join(cluster->thread, NULL);
    cluster->has_thread = false;
    bzs_cluster_complete_request(cluster, bzs_cluster_next_request(cluster), "the server is shutting down");
}

/* ---- Other threads ---- */

void bzs_cluster_notify(struct bzs_cluster *cluster, bool is_progress_only) {
    if (!is_progress_only || cluster->awaits_commit)
        bzs_cluster_wake(cluster);
}

void bzs_cluster_receive(struct bzs_cluster *cluster, struct bzs_slice message) {
    struct bzs_inbox_entry *received =
        cluster->inbox_bytes < INBOX_BYTES_MAX ? malloc(sizeof(*received) + message.size) : NULL;
    if (received == NULL)
        return;
    bzs_link_init(&received->link);
    received->size = message.size;
    memcpy(received->bytes, message.data, message.size);
    pthread_mutex_lock(&cluster->mutex);
    bzs_link_append(&cluster->inbox, &received->link);
    cluster->inbox_bytes += message.size;
    pthread_mutex_unlock(&cluster->mutex);
    bzs_cluster_wake(cluster);
}

bool bzs_cluster_knows_slots(struct bzs_cluster *cluster, bool is_in_section) {
    if (!cluster->has_read_map && !is_in_section)
        bzs_cluster_refresh(cluster);
    return cluster->has_read_map;
}

int64_t bzs_cluster_map_deadline_ms(struct bzs_cluster *cluster, int64_t now_ms) {
    atomic_compare_exchange_strong(&cluster->map_deadline_ms, &(int64_t){0},
                                   now_ms + MAP_WAIT_TIMEOUTS * cluster->election_ms);
    return cluster->map_deadline_ms;
}

static const char *migration_state(const struct bzs_cluster *cluster) {
    const struct bzs_slot_map *map = cluster->map;
    if (map->migration.stage == BZS_MIGRATION_NONE)
        return map->has_orphans ? "cleaning" : "none";
    return map->migration.stage == BZS_MIGRATION_PREPARED || cluster->fence >= BZS_FENCE_PAUSE_KEYLESS
               ? "switching"
               : "copying";
}

void bzs_cluster_topology(struct bzs_cluster *cluster, struct bzs_topology *topology_out) {
    struct bzs_group_view *view = &topology_out->view;
    pthread_mutex_lock(&cluster->mutex);
    bzs_slot_map_copy(&topology_out->map, cluster->map);
    memcpy(topology_out->migration_error, cluster->migration_error, sizeof(cluster->migration_error));
    topology_out->migration_state = migration_state(cluster);
    topology_out->migrated_keys = cluster->migrated_keys;
    pthread_mutex_unlock(&cluster->mutex);
    bzs_raft_status_view(cluster->host.raft_status, view);
    if (view->count == 0) { /* This member has not joined its Raft group yet. */
        view->peers[view->count++] = (struct bzs_raft_peer){.id = view->id};
        snprintf(view->peers[0].address, BZS_MEMBER_ADDRESS_SIZE, "%s", cluster->host.config->group.address);
    }
    (void)bzs_slot_map_update_members(&topology_out->map, view, cluster->election_ms);
}
