/**
 * @file
 * @brief The source of a slot migration, which drives it. migration.h describes the protocol.
 */
#include "sharding/migration.h"

#include <assert.h>
#include <stdlib.h>

#include "protocol/rdb/libraries.h"
#include "sharding/gossip.h"
#include "sharding/large_keys.h"
#include "telemetry/messages.h"

enum {
    ATTEMPTS_MAX = 5,
    ROUNDS_MAX = 16, /* The most rounds of sending dirty keys. */
    /*
     * The most tries at the cutover, which pauses all migrating slots and changes their owner. A large key
     * can abort any try but the last.
     */
    CUTOVERS_MAX = 4,
    LATER_ROUNDS_MAX = 4, /* The most rounds of sending dirty keys before each further try. */
    FINAL_KEYS_MAX = 128,
    BATCH_BYTES_MAX = 1023 << 20, /* This leaves room for the slot map in the message. */
};

/** The state of one attempt. */
struct source {
    struct bzs_leader *leader;
    struct bzs_migration migration;
    struct bzs_rdb_payload batch;
    bool was_batch_full;  /**< The last batch was full, so the target may acknowledge it before its commit. */
    uint8_t capabilities; /**< The ::bzs_import_capabilities of the target. */
    struct bzs_key_set large_keys;
    /** The number of pieces sent in this round, not counting the first piece of each key. */
    uint64_t extra_pieces;
    enum { COPYING, CUTOVER, CUTOVER_ABORTED, FINAL_CUTOVER } phase;
};

static const char *target_address(const struct source *source) {
    return source->leader->map.shards[source->migration.peer].members[0].address;
}

static bool send_request(struct source *source, enum bzs_cluster_message_kind kind, const void *body,
                         size_t size) {
    return bzs_gossip_request(source->leader, target_address(source), kind, (struct bzs_slice){body, size});
}

static bool set_fence(struct source *source, enum bzs_fence fence) {
    return bzs_leader_set_fence(source->leader, fence, source->migration.slots);
}

static bool send_batch(struct source *source) {
    const struct bzs_rdb_payload batch = source->batch;
    if (batch.size > BATCH_BYTES_MAX)
        return bzs_leader_refuse(
            source->leader,
            "a key that cannot be sent in pieces is larger than 1 GiB; upgrade the other group");
    if (!bzs_leader_check_keyless_writes(source->leader))
        return false;
    if (batch.size == 0)
        return true;
    source->was_batch_full = batch.size >= BZS_BATCH_BYTES;
    source->batch = bzs_cluster_message_buffer();
    return bzs_gossip_send_batch(source->leader, target_address(source), batch);
}

/**
 * Sends the current batch and waits until the target has committed all batches. A later pause of the clients
 * then includes neither their transfer nor their replication. The target waits for the commit only after a
 * batch that is not full, so an empty batch follows a full one.
 */
static bool finish_round(struct source *source) {
    if (!send_batch(source))
        return false;
    if (!source->was_batch_full)
        return bzs_gossip_await_responses(source->leader, target_address(source));
    source->was_batch_full = false;
    return send_request(source, BZS_REQUEST_STORE, NULL, 0);
}

static bool send_batch_if_full(struct source *source) {
    if (source->batch.data == NULL)
        return bzs_leader_check(source->leader, BLITZDB_NO_MEMORY);
    return source->batch.size < BZS_BATCH_BYTES || send_batch(source);
}

static bool send_record(struct source *source, const struct bzs_migrated_key *record) {
    bzs_cluster_message_put_key(&source->batch, record);
    return send_batch_if_full(source);
}

/**
 * Aborts the cutover and resumes the slots, because sending a large key would keep all of them paused. Writes
 * to that key's slot stay paused, so the key will have no changes left at the next try.
 */
static void pause_only_slot_of(struct source *source, struct bzs_slice key) {
    struct bzs_cluster *cluster = source->leader->cluster;
    cluster->is_slot_paused[bzs_slot_of(key)] = true;
    if (source->phase == CUTOVER_ABORTED)
        return;
    source->phase = CUTOVER_ABORTED;
    cluster->fence = BZS_FENCE_TRACK_WRITES;
    cluster->host.on_routing_changed(cluster->host.user, false);
}

/**
 * Deletes the target's copy of a large key that has disappeared. Eviction and expiry continue while the slots
 * are paused. If they remove a string between two pieces, the copy has zeros in place of the unsent bytes.
 */
static bool send_deletion_if_gone(struct source *source, struct bzs_slice key) {
    if (blitzdb_exists(source->leader->cluster->host.db, key.data, key.size) != BLITZDB_NOT_FOUND)
        return true;
    bzs_large_keys_forget(&source->large_keys, key);
    return send_record(source, &(struct bzs_migrated_key){.key = key});
}

/** Sends a large key, or its changes if it has been sent before. */
static bool send_pieces(struct source *source, struct bzs_slice key) {
    struct bzs_leader *leader = source->leader;
    struct bzs_large_key *large = NULL;
    struct bzs_migrated_key record = {.key = key};
    const void *piece;
    blitzdb_status status = bzs_large_keys_get(&source->large_keys, leader->cluster->host.db, key, &large);
    if (status == BLITZDB_OK)
        status = blitzdb_piece_reader_begin(large->reader, &large->expire_at_ms);
    if (status == BLITZDB_NOT_FOUND)
        return send_record(source, &record);
    for (bool is_first = true; status == BLITZDB_OK; is_first = false) {
        status = blitzdb_piece_reader_next(large->reader, &piece, &record.payload.size);
        if (status != BLITZDB_OK)
            break;
        source->extra_pieces += !is_first;
        if (!is_first && (source->phase == CUTOVER || source->phase == CUTOVER_ABORTED))
            pause_only_slot_of(source, key);
        record.payload.data = piece;
        bzs_gossip_tick(leader);
        if (!bzs_leader_is_current(leader) || (record.payload.size > 0 && !send_record(source, &record)))
            return false;
    }
    return status == BLITZDB_NOT_FOUND ? send_deletion_if_gone(source, key)
                                       : bzs_leader_check(leader, status);
}

/** Returns true if a key is large, and the target accepts its type in pieces. */
static bool needs_pieces(const struct source *source, struct bzs_slice key) {
    blitzdb *db = source->leader->cluster->host.db;
    blitzdb_key_info info = {.struct_size = sizeof(info)};
    size_t size;
    if (blitzdb_inspect(db, key.data, key.size, &info) != BLITZDB_OK || info.memory_bytes <= BZS_PIECE_BYTES)
        return false;
    bool is_string = blitzdb_get_range(db, key.data, key.size, 0, NULL, 0, &size) == BLITZDB_OK;
    return (source->capabilities & (is_string ? BZS_IMPORTS_STRING_PIECES : BZS_IMPORTS_COLLECTION_PIECES)) !=
           0;
}

static bool send_key(struct source *source, struct bzs_slice key) {
    struct bzs_cluster *cluster = source->leader->cluster;
    struct bzs_migrated_key record = {.key = key};
    void *payload = NULL;
    uint32_t type = BLITZDB_TYPE_NONE;
    cluster->migrated_keys++;
    /* Version 0.1.1 reports no capabilities, and would reject a JSON document as damaged data. */
    if (source->capabilities == 0 &&
        blitzdb_type_of(cluster->host.db, key.data, key.size, &type) == BLITZDB_OK &&
        type == BLITZDB_TYPE_JSON)
        return bzs_leader_refuse(source->leader, BZS_JSON_NEEDS_UPGRADE);
    if (needs_pieces(source, key))
        return send_pieces(source, key);
    bzs_large_keys_forget(&source->large_keys, key);
    blitzdb_status status = blitzdb_dump(cluster->host.db, key.data, key.size, NULL, &payload,
                                         &record.payload.size, &record.expire_at_ms);
    record.payload.data = payload;
    /* A large value may have replaced the key in the meantime. */
    bool has_grown = record.payload.size > BZS_PIECE_BYTES && needs_pieces(source, key);
    if (!has_grown)
        bzs_cluster_message_put_key(&source->batch, &record);
    blitzdb_free(cluster->host.db, payload);
    return has_grown ? send_pieces(source, key)
                     : (status == BLITZDB_NOT_FOUND || bzs_leader_check(source->leader, status)) &&
                           send_batch_if_full(source);
}

static bool send_keys(struct source *source, const struct bzs_key_set *keys) {
    for (const struct bzs_key_name *key = keys->first; key != NULL; key = key->next)
        if (!send_key(source, (struct bzs_slice){key->data, key->size}))
            return false;
    return !keys->is_incomplete || bzs_leader_check(source->leader, BLITZDB_NO_MEMORY);
}

/**
 * Sends the expiry times of the large keys. They are sent last, because a copy that expired on the target
 * could not receive later pieces.
 */
static bool send_expiries(struct source *source) {
    static const uint8_t mark = BLITZDB_PIECE_MARK;
    for (const struct bzs_key_name *key = source->large_keys.first; key != NULL; key = key->next) {
        const struct bzs_large_key *large = key->value;
        if (large != NULL && large->expire_at_ms != 0 &&
            !send_record(source, &(struct bzs_migrated_key){
                                     {key->data, key->size}, large->expire_at_ms, {(const char *)&mark, 1}}))
            return false;
    }
    return true;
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
    return is_ok && finish_round(source);
}

/**
 * Sends the dirty keys in rounds until few remain, and the changes of the large keys are small or no longer
 * shrink. A key is marked dirty before it is written, so each round waits for the admitted writes before it
 * reads the keys.
 */
static bool catch_up(struct source *source, size_t rounds_max) {
    bool is_ok = true, is_close = false;
    source->phase = COPYING;
    source->extra_pieces = UINT64_MAX;
    for (size_t round = 0; is_ok && round < rounds_max && !is_close; round++) {
        struct bzs_key_set keys = bzs_cluster_take_dirty_keys(source->leader->cluster);
        uint64_t pieces_before = source->extra_pieces;
        source->extra_pieces = 0;
        is_ok = set_fence(source, BZS_FENCE_TRACK_WRITES) && send_keys(source, &keys) && finish_round(source);
        is_close = keys.map.count <= FINAL_KEYS_MAX &&
                   (source->extra_pieces == 0 || source->extra_pieces >= pieces_before);
        bzs_key_set_clear(&keys);
    }
    return is_ok;
}

/**
 * Pauses the slots and sends the last dirty keys. Afterwards `phase` is CUTOVER_ABORTED if a large key has
 * ended the pause.
 */
static bool try_cutover(struct source *source) {
    if (!set_fence(source, BZS_FENCE_PAUSE_SLOTS) || !set_fence(source, BZS_FENCE_PAUSE_BLOCKED))
        return false;
    struct bzs_key_set keys = bzs_cluster_take_dirty_keys(source->leader->cluster);
    bool is_sent = send_keys(source, &keys);
    bzs_key_set_clear(&keys);
    return is_sent;
}

static bool send_rest(struct source *source) {
    for (int tries = 1; tries == 1 || source->phase == CUTOVER_ABORTED; tries++) {
        if (!catch_up(source, tries == 1 ? ROUNDS_MAX : LATER_ROUNDS_MAX))
            return false;
        source->phase = tries < CUTOVERS_MAX ? CUTOVER : FINAL_CUTOVER;
        if (!try_cutover(source))
            return false;
    }
    assert(source->leader->cluster->fence == BZS_FENCE_PAUSE_BLOCKED); /* Clients can dirty no more keys. */
    return send_expiries(source) && send_batch(source) && send_request(source, BZS_REQUEST_PREPARE, NULL, 0);
}

static bool send_functions(struct source *source) {
    blitzdb *db = source->leader->cluster->host.db;
    void *libraries = NULL;
    size_t size = 0;
    blitzdb_status status = blitzdb_attachment_get(db, BZS_LIBRARIES_ATTACHMENT, &libraries, &size);
    bool is_sent = (status == BLITZDB_NOT_FOUND || bzs_leader_check(source->leader, status)) &&
                   bzs_leader_await_commit(source->leader, 0) &&
                   send_request(source, BZS_REQUEST_BEGIN, libraries, size);
    blitzdb_free(db, libraries);
    source->capabilities = source->leader->peer_capabilities;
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
    /* The slots may have another owner by now, for example after a disaster recovery. */
    if (!bzs_slot_map_owns(map, BZS_OWN_SHARD, source->migration.slots))
        return bzs_leader_refuse(source->leader, "the slots already belong to another group");
    bzs_slot_map_assign(map, source->migration.slots, source->migration.peer);
    map->migration = (struct bzs_migration){.stage = BZS_MIGRATION_NONE};
    return bzs_leader_commit_map(source->leader);
}

static bool attempt(struct bzs_leader *leader) {
    struct source source = {.leader = leader,
                            .migration = leader->map.migration,
                            .batch = bzs_cluster_message_buffer(),
                            .large_keys = {.secret = &leader->cluster->secret}};
    bool has_migrated =
        begin(&source) && send_all(&source) && send_rest(&source) && commit_ownership(&source);
    free(source.batch.data);
    bzs_leader_clear_fence(leader);
    if (has_migrated)
        /* If this request is lost, the target learns the outcome from gossip. */
        (void)send_request(&source, BZS_REQUEST_FINISH, NULL, 0);
    bzs_gossip_cancel_requests(leader);
    bzs_large_keys_clear(&source.large_keys);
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
