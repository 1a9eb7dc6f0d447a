#include "sharding/cluster_message.h"

#include <stdlib.h>

#include "settings/member_address.h"

enum { FORMAT = 1, FIRST_CAPACITY = 512 };

struct bzs_rdb_payload bzs_cluster_message_buffer(void) {
    return (struct bzs_rdb_payload){.data = malloc(FIRST_CAPACITY), .capacity = FIRST_CAPACITY};
}

static void put_slice(struct bzs_rdb_payload *to, struct bzs_slice bytes) {
    bzs_rdb_put_length(to, bytes.size);
    bzs_rdb_put_bytes(to, bytes.data, bytes.size);
}

static struct bzs_slice take_slice(struct bzs_rdb_cursor *from) {
    return bzs_rdb_take_bytes(from, bzs_rdb_take_length(from));
}

/** Reads a number within a range. After a failure it returns `min`, so the result is always a safe index. */
static uint64_t take_within(struct bzs_rdb_cursor *from, uint64_t min, uint64_t max) {
    uint64_t number = bzs_rdb_take_length(from);
    return bzs_rdb_require(from, number >= min && number <= max) ? number : min;
}

static int take_slot(struct bzs_rdb_cursor *from, int min) {
    return (int)take_within(from, (uint64_t)min, BZS_SLOTS - 1);
}

static void put_shard(struct bzs_rdb_payload *to, const struct bzs_shard *shard) {
    bzs_rdb_put_length(to, shard->name);
    bzs_rdb_put_length(to, shard->id);
    bzs_rdb_put_length(to, shard->members_version);
    bzs_rdb_put_length(to, shard->is_forgotten);
    bzs_rdb_put_length(to, shard->is_failed);
    bzs_rdb_put_length(to, shard->count);
    for (unsigned i = 0; i < shard->count; i++) {
        bzs_rdb_put_length(to, shard->members[i].id);
        bzs_rdb_put_length(to, shard->members[i].health);
        put_slice(to, bzs_slice_of(shard->members[i].address));
    }
}

static void take_member(struct bzs_rdb_cursor *from, struct bzs_shard_node *member) {
    struct bzs_member_address parts;
    member->id = bzs_rdb_take_length(from);
    member->health = (enum bzs_health)take_within(from, 0, BZS_HEALTH_FAILED);
    struct bzs_slice address = take_slice(from);
    if (bzs_rdb_require(from, address.size < sizeof(member->address)))
        memcpy(member->address, address.data, address.size);
    bzs_rdb_require(from, bzs_member_address_parse(member->address, &parts) && parts.port != 0 &&
                              parts.group_port != 0);
}

static void take_shard(struct bzs_rdb_cursor *from, struct bzs_shard *shard) {
    *shard = (struct bzs_shard){.name = bzs_rdb_take_length(from)};
    shard->id = bzs_rdb_take_length(from);
    shard->members_version = take_within(from, 1, UINT64_MAX);
    shard->is_forgotten = take_within(from, 0, 1);
    shard->is_failed = take_within(from, 0, 1);
    shard->count = (unsigned)take_within(from, 1, BZS_MEMBERS_MAX);
    for (unsigned i = 0; i < shard->count; i++)
        take_member(from, &shard->members[i]);
}

static void put_migration(struct bzs_rdb_payload *to, const struct bzs_migration *migration) {
    bzs_rdb_put_length(to, migration->stage);
    bzs_rdb_put_length(to, migration->peer);
    bzs_rdb_put_length(to, (uint64_t)migration->slots.first);
    bzs_rdb_put_length(to, (uint64_t)migration->slots.last);
    bzs_rdb_put_length(to, migration->attempt);
}

static void take_migration(struct bzs_rdb_cursor *from, unsigned shard_count,
                           struct bzs_migration *migration) {
    migration->stage = (enum bzs_migration_stage)take_within(from, 0, BZS_MIGRATION_PREPARED);
    migration->peer = (unsigned)take_within(from, migration->stage != BZS_MIGRATION_NONE, shard_count - 1);
    migration->slots.first = take_slot(from, 0);
    migration->slots.last = take_slot(from, migration->slots.first);
    migration->attempt = bzs_rdb_take_length(from);
}

static void put_slots(struct bzs_rdb_payload *to, const struct bzs_slot_map *map) {
    for (unsigned slot = 0; slot < BZS_SLOTS; slot++) {
        if (slot + 1 < BZS_SLOTS && map->owners[slot + 1] == map->owners[slot] &&
            map->versions[slot + 1] == map->versions[slot])
            continue;
        bzs_rdb_put_length(to, slot);
        bzs_rdb_put_length(to, map->owners[slot]);
        bzs_rdb_put_length(to, map->versions[slot]);
    }
}

static void take_slots(struct bzs_rdb_cursor *from, struct bzs_slot_map *map) {
    for (int slot = 0; slot < BZS_SLOTS && bzs_rdb_is_good(from);) {
        int last = take_slot(from, slot);
        uint8_t owner = (uint8_t)take_within(from, 0, map->count - 1);
        uint32_t version = (uint32_t)take_within(from, 1, UINT32_MAX);
        for (; slot <= last; slot++) {
            map->owners[slot] = owner;
            map->versions[slot] = version;
        }
    }
}

struct bzs_rdb_payload bzs_cluster_message_encode(const struct bzs_cluster_message *message,
                                                  const struct bzs_slot_map *map) {
    const uint64_t head[] = {FORMAT,           map->serial,      message->kind,
                             message->attempt, message->step,    map->cluster_id,
                             map->loss_count,  map->has_orphans, map->count};
    struct bzs_rdb_payload bytes = bzs_cluster_message_buffer();
    for (size_t i = 0; i < sizeof(head) / sizeof(head[0]); i++)
        bzs_rdb_put_length(&bytes, head[i]);
    for (unsigned i = 0; i < map->count; i++)
        put_shard(&bytes, &map->shards[i]);
    put_migration(&bytes, &map->migration);
    put_slots(&bytes, map);
    bzs_rdb_put_bytes(&bytes, message->body.data, message->body.size);
    return bytes;
}

bool bzs_cluster_message_decode(struct bzs_slice bytes, struct bzs_cluster_message *message_out,
                                struct bzs_slot_map *map_out) {
    struct bzs_rdb_cursor from = bzs_rdb_cursor_of(bytes);
    (void)take_within(&from, FORMAT, FORMAT);
    map_out->serial = bzs_rdb_take_length(&from);
    message_out->kind = (enum bzs_cluster_message_kind)take_within(&from, 0, BZS_RESPONSE_REFUSED);
    message_out->attempt = bzs_rdb_take_length(&from);
    message_out->step = bzs_rdb_take_length(&from);
    map_out->cluster_id = take_within(&from, 1, UINT64_MAX);
    map_out->loss_count = bzs_rdb_take_length(&from);
    map_out->has_orphans = take_within(&from, 0, 1);
    map_out->count = (unsigned)take_within(&from, 1, BZS_SHARDS_MAX);
    for (unsigned i = 0; i < map_out->count; i++) {
        take_shard(&from, &map_out->shards[i]);
        bzs_rdb_require(&from, bzs_slot_map_find(map_out, map_out->shards[i].name) == (int)i);
    }
    take_migration(&from, map_out->count, &map_out->migration);
    take_slots(&from, map_out);
    message_out->body = (struct bzs_slice){from.at, (size_t)(from.end - from.at)};
    return bzs_rdb_is_good(&from);
}

static uint64_t number_at(struct bzs_slice bytes, unsigned index) {
    struct bzs_rdb_cursor from = bzs_rdb_cursor_of(bytes);
    for (unsigned i = 0; i < index; i++)
        (void)bzs_rdb_take_length(&from);
    return bzs_rdb_take_length(&from);
}

uint64_t bzs_cluster_message_peek_serial(struct bzs_slice bytes) {
    return number_at(bytes, 1);
}

uint64_t bzs_cluster_message_peek_kind(struct bzs_slice bytes) {
    return number_at(bytes, 2);
}

void bzs_cluster_message_put_key(struct bzs_rdb_payload *body, const struct bzs_migrated_key *record) {
    put_slice(body, record->key);
    bzs_rdb_put_length(body, (uint64_t)record->expire_at_ms);
    put_slice(body, record->payload);
}

bool bzs_cluster_message_take_key(struct bzs_rdb_cursor *body, struct bzs_migrated_key *record_out) {
    record_out->key = take_slice(body);
    record_out->expire_at_ms = (int64_t)take_within(body, 0, INT64_MAX);
    record_out->payload = take_slice(body);
    return bzs_rdb_is_good(body);
}
