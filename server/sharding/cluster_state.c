#include "sharding/cluster_state.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"

static struct bzs_slot_map *decode_map(struct bzs_slice stored) {
    struct bzs_cluster_message message;
    struct bzs_slot_map *map = calloc(1, sizeof(*map));
    if (map == NULL)
        return NULL;
    map->count = 1;
    if (stored.size == 0 || bzs_cluster_message_decode(stored, &message, map))
        return map;
    free(map);
    return NULL;
}

static enum bzs_slot_state slot_state_of(const struct bzs_slot_map *map, int slot) {
    if (map->owners[slot] == BZS_OWN_SHARD)
        return BZS_SLOT_OWN;
    if (map->migration.stage != BZS_MIGRATION_PREPARED ||
        !bzs_slot_range_contains(map->migration.slots, slot))
        return BZS_SLOT_FOREIGN;
    return map->shards[map->migration.peer].is_failed ? BZS_SLOT_IN_DOUBT : BZS_SLOT_PREPARED;
}

/**
 * Replaces the map and returns the old one. The caller holds the mutex. The serial and the role epoch are
 * written last, so a thread that sees their new values also sees the rest.
 */
static struct bzs_slot_map *swap_map(struct bzs_cluster *cluster, uint64_t role_epoch,
                                     struct bzs_slot_map *map) {
    struct bzs_slot_map *old = cluster->map;
    for (int slot = 0; slot < BZS_SLOTS; slot++)
        if (slot_state_of(map, slot) != slot_state_of(old, slot))
            cluster->slot_states[slot] = (uint8_t)slot_state_of(map, slot);
    cluster->map = map;
    cluster->has_read_map = true;
    cluster->is_sharded = bzs_slot_map_is_sharded(map);
    cluster->import_state = map->migration.stage == BZS_MIGRATION_PREPARED
                                ? (int)slot_state_of(map, map->migration.slots.first)
                                : BZS_SLOT_OWN;
    cluster->loss_count = map->loss_count;
    cluster->serial = map->serial;
    cluster->role_epoch = role_epoch;
    return old;
}

/**
 * Makes `map` the current slot map, and takes ownership of it. It is NULL if it could not be read. An older
 * map of the same role epoch is replaced only if `may_replace` is true.
 */
static void install(struct bzs_cluster *cluster, uint64_t role_epoch, struct bzs_slot_map *map,
                    bool may_replace) {
    pthread_mutex_lock(&cluster->mutex);
    bool is_first = cluster->role_epoch != role_epoch;
    if (role_epoch == cluster->host.raft_status->role_epoch && (is_first || may_replace)) {
        if (map == NULL)
            cluster->role_epoch = 0;
        else if (is_first || map->serial > cluster->serial)
            map = swap_map(cluster, role_epoch, map);
    }
    pthread_mutex_unlock(&cluster->mutex);
    free(map);
}

bool bzs_cluster_install_map(struct bzs_cluster *cluster, uint64_t role_epoch, struct bzs_slice stored) {
    struct bzs_slot_map *map = decode_map(stored);
    if (map == NULL)
        return false;
    install(cluster, role_epoch, map, true);
    return true;
}

void bzs_cluster_refresh(struct bzs_cluster *cluster) {
    uint64_t role_epoch = cluster->host.raft_status->role_epoch;
    int role = cluster->host.raft_status->role;
    if (role == BZS_ROLE_NONE || (role != BZS_ROLE_FOLLOWER && cluster->role_epoch == role_epoch))
        return;
    void *bytes = NULL;
    size_t size = 0;
    blitzdb_status status = blitzdb_attachment_get(cluster->host.db, BZS_SLOT_MAP_ATTACHMENT, &bytes, &size);
    struct bzs_slice stored = {bytes, size};
    if (status != BLITZDB_OK && status != BLITZDB_NOT_FOUND)
        install(cluster, role_epoch, NULL, role == BZS_ROLE_FOLLOWER);
    else if (cluster->role_epoch != role_epoch ||
             (size > 0 && bzs_cluster_message_peek_serial(stored) != cluster->serial))
        install(cluster, role_epoch, decode_map(stored), role == BZS_ROLE_FOLLOWER);
    blitzdb_free(cluster->host.db, bytes);
}

void bzs_cluster_wake(struct bzs_cluster *cluster) {
    pthread_mutex_lock(&cluster->mutex);
    cluster->is_woken = true;
    pthread_cond_signal(&cluster->wakeup);
    pthread_mutex_unlock(&cluster->mutex);
}

void bzs_cluster_sleep(struct bzs_cluster *cluster, int64_t time_ms) {
    int64_t until_ms = bzs_clock_ms(CLOCK_MONOTONIC) + time_ms;
    const struct timespec until = {until_ms / 1000, until_ms % 1000 * 1000000};
    pthread_mutex_lock(&cluster->mutex);
    while (!cluster->is_woken && pthread_cond_timedwait(&cluster->wakeup, &cluster->mutex, &until) == 0)
        continue;
    cluster->is_woken = false;
    pthread_mutex_unlock(&cluster->mutex);
}

struct bzs_inbox_entry *bzs_cluster_next_message(struct bzs_cluster *cluster) {
    struct bzs_inbox_entry *received = NULL;
    pthread_mutex_lock(&cluster->mutex);
    if (!bzs_link_is_alone(&cluster->inbox)) {
        received = BZS_LINK_OWNER(cluster->inbox.next, struct bzs_inbox_entry, link);
        bzs_link_remove(&received->link);
        cluster->inbox_bytes -= received->size;
    }
    pthread_mutex_unlock(&cluster->mutex);
    return received;
}

struct bzs_cluster_request *bzs_cluster_next_request(struct bzs_cluster *cluster) {
    pthread_mutex_lock(&cluster->mutex);
    struct bzs_cluster_request *request = cluster->request;
    cluster->request = NULL;
    pthread_mutex_unlock(&cluster->mutex);
    return request;
}

void bzs_cluster_complete_request(struct bzs_cluster *cluster, struct bzs_cluster_request *request,
                                  const char *error) {
    if (request == NULL)
        return;
    pthread_mutex_lock(&cluster->mutex);
    snprintf(request->error, sizeof(request->error), "%s", error);
    request->is_over = true;
    pthread_cond_broadcast(&cluster->request_done);
    pthread_mutex_unlock(&cluster->mutex);
}

void bzs_cluster_set_migration_error(struct bzs_cluster *cluster, const char *error) {
    pthread_mutex_lock(&cluster->mutex);
    snprintf(cluster->migration_error, sizeof(cluster->migration_error), "%s", error);
    pthread_mutex_unlock(&cluster->mutex);
}

struct bzs_key_set bzs_cluster_take_dirty_keys(struct bzs_cluster *cluster) {
    pthread_mutex_lock(&cluster->mutex);
    struct bzs_key_set dirty_keys = cluster->dirty_keys;
    cluster->dirty_keys = (struct bzs_key_set){.secret = &cluster->secret};
    pthread_mutex_unlock(&cluster->mutex);
    return dirty_keys;
}

static bool copy_shard(struct bzs_cluster *cluster, unsigned index, struct bzs_shard *shard_out) {
    pthread_mutex_lock(&cluster->mutex);
    bool exists = index < cluster->map->count;
    shard_out->count = 0;
    if (exists && bzs_slot_map_is_active(cluster->map, index))
        *shard_out = cluster->map->shards[index];
    pthread_mutex_unlock(&cluster->mutex);
    return exists;
}

void bzs_cluster_broadcast(struct bzs_cluster *cluster, enum bzs_bus_kind kind, struct bzs_slice message) {
    struct bzs_shard shard;
    for (unsigned index = 1; cluster->is_sharded && copy_shard(cluster, index, &shard); index++)
        for (unsigned i = 0; i < shard.count; i++)
            bzs_group_send_bus(cluster->group, shard.members[i].address, kind, message);
}
