#include "sharding/slot_map.h"

#include <assert.h>

void bzs_slot_map_copy(struct bzs_slot_map *map, const struct bzs_slot_map *from) {
    memcpy(map, from, offsetof(struct bzs_slot_map, shards) + from->count * sizeof(from->shards[0]));
}

int bzs_slot_map_find(const struct bzs_slot_map *map, uint64_t name) {
    for (unsigned i = 0; i < map->count; i++)
        if (map->shards[i].name == name)
            return (int)i;
    return -1;
}

int bzs_slot_map_find_address(const struct bzs_slot_map *map, const char *address) {
    size_t size = strcspn(address, "@") + 1;
    for (unsigned i = 0; i < map->count; i++)
        for (unsigned k = 0; k < map->shards[i].count; k++)
            if (strncmp(map->shards[i].members[k].address, address, size) == 0 &&
                bzs_slot_map_is_active(map, i))
                return (int)i;
    return -1;
}

bool bzs_slot_map_is_active(const struct bzs_slot_map *map, unsigned shard) {
    return !map->shards[shard].is_forgotten || bzs_slot_map_has_slots(map, shard);
}

bool bzs_slot_map_is_sharded(const struct bzs_slot_map *map) {
    for (unsigned i = 1; i < map->count; i++)
        if (bzs_slot_map_is_active(map, i))
            return true;
    return false;
}

bool bzs_slot_map_has_slots(const struct bzs_slot_map *map, unsigned shard) {
    return memchr(map->owners, (int)shard, BZS_SLOTS) != NULL;
}

bool bzs_slot_map_owns(const struct bzs_slot_map *map, unsigned shard, struct bzs_slot_range slots) {
    return map->owners[slots.first] == shard && bzs_slot_map_range_end(map, slots.first) >= slots.last;
}

bool bzs_slot_map_is_foreign(const void *map, int slot) {
    return ((const struct bzs_slot_map *)map)->owners[slot] != BZS_OWN_SHARD;
}

int bzs_slot_map_range_end(const struct bzs_slot_map *map, int first) {
    int last = first;
    while (last + 1 < BZS_SLOTS && map->owners[last + 1] == map->owners[first])
        last++;
    return last;
}

bool bzs_slot_map_is_suspect(const struct bzs_slot_map *map, const struct bzs_shard *shard) {
    int known = bzs_slot_map_find(map, shard->name);
    return known >= 0 && map->shards[known].id != shard->id &&
           bzs_slot_map_find_address(map, shard->members[0].address) != known;
}

static enum bzs_health health_of(const struct bzs_raft_peer *peer, int64_t election_ms) {
    if (peer->silent_ms > BZS_FAILURE_TIMEOUTS * election_ms)
        return BZS_HEALTH_FAILED;
    return bzs_raft_peer_has_data(peer) ? BZS_HEALTH_ONLINE : BZS_HEALTH_LOADING;
}

bool bzs_slot_map_update_members(struct bzs_slot_map *map, const struct bzs_group_view *view,
                                 int64_t election_ms) {
    struct bzs_shard *own = &map->shards[BZS_OWN_SHARD];
    uint64_t first_id = view->leader_id != 0 ? view->leader_id : view->id;
    bool differs = own->count != view->count || own->id != view->group_id;
    unsigned first = 0;
    while (first < view->count && view->peers[first].id != first_id)
        first++;
    own->name = own->name != 0 ? own->name : view->group_id;
    own->id = view->group_id;
    own->count = view->count;
    for (unsigned i = 0; i < view->count; i++) {
        const struct bzs_raft_peer *peer = &view->peers[(first + i) % view->count];
        struct bzs_shard_node *member = &own->members[i];
        enum bzs_health health = health_of(peer, election_ms);
        differs |=
            member->id != peer->id || member->health != health || strcmp(member->address, peer->address) != 0;
        *member = (struct bzs_shard_node){.id = peer->id, .health = health};
        memcpy(member->address, peer->address, sizeof(member->address));
    }
    return differs;
}

static void assign(struct bzs_slot_map *map, int slot, unsigned shard, uint32_t version) {
    if (map->owners[slot] == BZS_OWN_SHARD && shard != BZS_OWN_SHARD) {
        map->loss_count++;
        map->has_orphans = true;
    }
    map->owners[slot] = (uint8_t)shard;
    map->versions[slot] = version;
}

void bzs_slot_map_assign(struct bzs_slot_map *map, struct bzs_slot_range slots, unsigned shard) {
    assert(bzs_slot_map_owns(map, BZS_OWN_SHARD, slots)); /* Only the owner of a slot raises its version. */
    for (int slot = slots.first; slot <= slots.last; slot++)
        assign(map, slot, shard, map->versions[slot] + 1);
}

static bool merge_shard(struct bzs_shard *shard, const struct bzs_shard *other) {
    bool has_changed =
        other->members_version > shard->members_version || (other->is_forgotten && !shard->is_forgotten);
    shard->is_forgotten |= other->is_forgotten;
    if (other->members_version > shard->members_version) {
        shard->members_version = other->members_version;
        shard->id = other->id;
        shard->count = other->count;
        memcpy(shard->members, other->members, sizeof(shard->members));
    }
    return has_changed;
}

bool bzs_slot_map_merge(struct bzs_slot_map *map, const struct bzs_slot_map *other) {
    int indexes[BZS_SHARDS_MAX] = {0};
    bool has_changed = false;
    for (unsigned i = 0; i < other->count; i++) {
        indexes[i] = bzs_slot_map_find(map, other->shards[i].name);
        if (indexes[i] < 0 && map->count < BZS_SHARDS_MAX) {
            indexes[i] = (int)map->count++;
            map->shards[indexes[i]] = (struct bzs_shard){.name = other->shards[i].name};
        }
        if (indexes[i] > BZS_OWN_SHARD)
            has_changed |= merge_shard(&map->shards[indexes[i]], &other->shards[i]);
    }
    for (int slot = 0; slot < BZS_SLOTS; slot++)
        if (other->versions[slot] > map->versions[slot] && indexes[other->owners[slot]] >= 0) {
            assign(map, slot, (unsigned)indexes[other->owners[slot]], other->versions[slot]);
            has_changed = true;
        }
    return has_changed;
}
