#include "write/lane.h"

enum { BYTES = (sizeof(struct bzd_lanes) + 4095) & ~(size_t)4095, PAGE_BYTES = 4096 };

const struct bzd_lane bzd_lane_closed = {0};

void bzd_lane_set_detour(struct bzd_lane *lane, enum bzd_detour detour, bool holds) {
    if (holds)
        atomic_fetch_or(&lane->detours, (uint8_t)detour);
    else
        atomic_fetch_and(&lane->detours, (uint8_t)~detour);
}

struct bzd_lanes *bzd_lanes_create(const blitzdb_env *env) {
    struct bzd_lanes *lanes = env->map(env->user, BYTES, PAGE_BYTES, BLITZDB_MAP_WIPE_ON_FORK);
    if (lanes != NULL)
        lanes->is_alive = 1;
    return lanes;
}

void bzd_lanes_destroy(const blitzdb_env *env, struct bzd_lanes *lanes) {
    env->unmap(env->user, lanes, BYTES);
}

void bzd_lanes_open(struct bzd_lanes *lanes, const struct bzd_store *store) {
    if (!store->hash_key.uses_aes)
        return;
    for (unsigned keyspace = 0; keyspace < BZD_LANES; keyspace++) {
        struct bzd_lane *lane = &lanes->of[keyspace];
        lane->keyspace = (uint8_t)keyspace;
        lane->shard_mask = store->shard_count - 1;
        bzd_name_key_init(&lane->name_key, &store->hash_key, keyspace);
        *(keyspace == 0 ? &lane->shards : &lane->other_shards) = store->shard_at;
    }
}
