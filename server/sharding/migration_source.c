/**
 * @file
 * @brief The source of a slot migration, which drives it. migration.h describes the protocol.
 */
#include "sharding/migration.h"

#include <assert.h>
#include <stdlib.h>

#include "protocol/rdb/libraries.h"
#include "sharding/gossip.h"
#include "telemetry/messages.h"

enum {
    ATTEMPTS_MAX = 5,
    ROUNDS_MAX = 16, /* The most rounds of sending dirty keys. */
    FINAL_KEYS_MAX = 128,
    BATCH_BYTES = 256 << 10,
    BATCH_BYTES_MAX = 1023 << 20, /* This leaves room for the slot map in the message. */
};

/** The state of one attempt. */
struct source {
    struct bzs_leader *leader;
    struct bzs_migration migration;
    struct bzs_rdb_payload batch;
};

static bool send_request(struct source *source, enum bzs_cluster_message_kind kind, const void *body,
                         size_t size) {
    const struct bzs_shard *peer = &source->leader->map.shards[source->migration.peer];
    return bzs_gossip_request(source->leader, peer->members[0].address, kind, (struct bzs_slice){body, size});
}

static bool set_fence(struct source *source, enum bzs_fence fence) {
    return bzs_leader_set_fence(source->leader, fence, source->migration.slots);
}

static bool send_batch(struct source *source) {
    size_t size = source->batch.size;
    source->batch.size = 0;
    if (size > BATCH_BYTES_MAX)
        return bzs_leader_refuse(source->leader, "a key is larger than 1 GiB");
    return bzs_leader_check_keyless_writes(source->leader) &&
           (size == 0 || send_request(source, BZS_REQUEST_STORE, source->batch.data, size));
}

static blitzdb_status append_key(struct source *source, struct bzs_slice key) {
    struct bzs_cluster *cluster = source->leader->cluster;
    struct bzs_migrated_key record = {.key = key};
    void *payload = NULL;
    blitzdb_status status = blitzdb_dump(cluster->host.db, key.data, key.size, NULL, &payload,
                                         &record.payload.size, &record.expire_at_ms);
    record.payload.data = payload;
    bzs_cluster_message_put_key(&source->batch, &record);
    blitzdb_free(cluster->host.db, payload);
    cluster->migrated_keys++;
    if (source->batch.data == NULL)
        return BLITZDB_NO_MEMORY;
    return status == BLITZDB_NOT_FOUND ? BLITZDB_OK : status;
}

static bool send_keys(struct source *source, const struct bzs_key_set *keys) {
    for (const struct bzs_key_name *key = keys->first; key != NULL; key = key->next)
        if (!bzs_leader_check(source->leader, append_key(source, (struct bzs_slice){key->data, key->size})) ||
            (source->batch.size >= BATCH_BYTES && !send_batch(source)))
            return false;
    return !keys->is_incomplete || bzs_leader_check(source->leader, BLITZDB_NO_MEMORY);
}

static bool is_migrating(const void *user, int slot) {
    const struct source *source = user;
    return bzs_slot_range_contains(source->migration.slots, slot);
}

static bool send_all(struct source *source) {
    struct bzs_leader *leader = source->leader;
    struct bzs_key_set keys = {.secret = &leader->cluster->secret};
    struct bzs_slot_scan scan = {leader->cluster->host.db, is_migrating, source, 0};
    bool is_ok;
    do {
        bzs_gossip_tick(leader);
        is_ok = bzs_leader_is_current(leader) && bzs_leader_check(leader, bzs_key_set_scan(&keys, &scan)) &&
                send_keys(source, &keys);
        bzs_key_set_clear(&keys);
    } while (is_ok && scan.cursor != 0);
    return is_ok && send_batch(source);
}

/**
 * Sends the dirty keys in rounds until few remain. A key is marked dirty before it is written, so each round
 * waits for the admitted writes before it reads the keys.
 */
static bool catch_up(struct source *source) {
    bool is_ok = true;
    for (size_t round = 0, count = SIZE_MAX; is_ok && round < ROUNDS_MAX && count > FINAL_KEYS_MAX; round++) {
        struct bzs_key_set keys = bzs_cluster_take_dirty_keys(source->leader->cluster);
        count = keys.map.count;
        is_ok = set_fence(source, BZS_FENCE_TRACK_WRITES) && send_keys(source, &keys) && send_batch(source);
        bzs_key_set_clear(&keys);
    }
    return is_ok;
}

static bool send_rest(struct source *source) {
    if (!set_fence(source, BZS_FENCE_PAUSE_SLOTS) || !set_fence(source, BZS_FENCE_PAUSE_BLOCKED))
        return false;
    assert(source->leader->cluster->fence == BZS_FENCE_PAUSE_BLOCKED); /* Clients can dirty no more keys. */
    struct bzs_key_set keys = bzs_cluster_take_dirty_keys(source->leader->cluster);
    bool is_sent = send_keys(source, &keys) && send_batch(source);
    bzs_key_set_clear(&keys);
    return is_sent && send_request(source, BZS_REQUEST_PREPARE, NULL, 0);
}

static bool send_functions(struct source *source) {
    blitzdb *db = source->leader->cluster->host.db;
    void *libraries = NULL;
    size_t size = 0;
    blitzdb_status status = blitzdb_attachment_get(db, BZS_LIBRARIES_ATTACHMENT, &libraries, &size);
    bool is_sent = (status == BLITZDB_NOT_FOUND || bzs_leader_check(source->leader, status)) &&
                   bzs_leader_await_commit(source->leader) &&
                   send_request(source, BZS_REQUEST_BEGIN, libraries, size);
    blitzdb_free(db, libraries);
    return is_sent;
}

static bool begin(struct source *source) {
    struct bzs_leader *leader = source->leader;
    leader->map.migration.attempt = bzs_leader_next_serial(leader);
    leader->request = (struct bzs_cluster_message){.attempt = leader->map.migration.attempt};
    leader->cluster->saw_keyless_write = false;
    leader->cluster->migrated_keys = 0;
    if (!bzs_leader_commit_map(leader) || !set_fence(source, BZS_FENCE_NONE))
        return false;
    /*
     * Commands that were still running when an earlier migration ended may have marked keys as dirty. This
     * call discards those marks.
     */
    bzs_leader_clear_fence(leader);
    return send_functions(source) && set_fence(source, BZS_FENCE_TRACK_WRITES);
}

/** The commit point of the migration: once this map is committed, the target owns the slots. */
static bool commit_ownership(struct source *source) {
    struct bzs_slot_map *map = &source->leader->map;
    assert(source->batch.size == 0); /* Every key has been sent. */
    /* This shard has learned of a newer owner, as it can after a disaster recovery. */
    if (!bzs_slot_map_owns(map, BZS_OWN_SHARD, source->migration.slots))
        return bzs_leader_refuse(source->leader, "the slots already belong to another group");
    bzs_slot_map_assign(map, source->migration.slots, source->migration.peer);
    map->migration = (struct bzs_migration){.stage = BZS_MIGRATION_NONE};
    return bzs_leader_commit_map(source->leader);
}

static bool attempt(struct bzs_leader *leader) {
    struct source source = {leader, leader->map.migration, bzs_cluster_message_buffer()};
    bool has_migrated = begin(&source) && send_all(&source) && catch_up(&source) && send_rest(&source) &&
                        commit_ownership(&source);
    free(source.batch.data);
    bzs_leader_clear_fence(leader);
    if (has_migrated)
        /* If this request is lost, the target learns the outcome from gossip. */
        (void)send_request(&source, BZS_REQUEST_FINISH, NULL, 0);
    return has_migrated;
}

bool bzs_migration_run(struct bzs_leader *leader) {
    struct bzs_cluster *cluster = leader->cluster;
    struct bzs_slot_range slots = leader->map.migration.slots;
    assert(leader->map.migration.stage == BZS_MIGRATION_MIGRATING);
    assert(leader->map.migration.peer != BZS_OWN_SHARD);
    leader->is_permanent = false;
    for (int i = 0; i < ATTEMPTS_MAX && !leader->is_permanent; i++) {
        if (attempt(leader)) {
            bzs_say(cluster->host.messages, BZS_NOTICE, "slots %d to %d have been migrated", slots.first,
                    slots.last);
            return true;
        }
        if (!bzs_leader_is_current(leader))
            return false;
        bzs_say(cluster->host.messages, BZS_WARNING, "an attempt to migrate slots %d to %d has failed: %s",
                slots.first, slots.last, leader->error);
    }
    bzs_cluster_set_migration_error(cluster, leader->error);
    leader->map.migration = (struct bzs_migration){.stage = BZS_MIGRATION_NONE};
    return bzs_leader_commit_map(leader);
}
