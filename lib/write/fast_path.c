#include "write/fast_path.h"

enum { BYTES = (sizeof(struct bzd_fast_paths) + 4095) & ~(size_t)4095, PAGE_BYTES = 4096 };

struct bzd_fast_path bzd_fast_path_closed;

void bzd_fast_path_set_slow_reason(struct bzd_fast_path *fast_path, enum bzd_slow_path_reason reason,
                                   bool holds) {
    if (holds)
        atomic_fetch_or(&fast_path->slow_reasons, (uint8_t)reason);
    else
        atomic_fetch_and(&fast_path->slow_reasons, (uint8_t)~reason);
}

struct bzd_fast_paths *bzd_fast_paths_create(const blitzdb_env *env) {
    struct bzd_fast_paths *fast_paths = env->map(env->user, BYTES, PAGE_BYTES, BLITZDB_MAP_WIPE_ON_FORK);
    if (fast_paths != NULL)
        fast_paths->is_alive = 1;
    return fast_paths;
}

void bzd_fast_paths_destroy(const blitzdb_env *env, struct bzd_fast_paths *fast_paths) {
    env->unmap(env->user, fast_paths, BYTES);
}

void bzd_fast_paths_open(struct bzd_fast_paths *fast_paths, const struct bzd_store *store) {
    if (!store->hash_key.uses_aes)
        return;
    for (unsigned keyspace = 0; keyspace < BZD_FAST_PATHS; keyspace++) {
        struct bzd_fast_path *fast_path = &fast_paths->of[keyspace];
        fast_path->keyspace = (uint8_t)keyspace;
        fast_path->shard_mask = store->shard_count - 1;
        bzd_name_key_init(&fast_path->name_key, &store->hash_key, keyspace);
        fast_path->shards = store->shard_at;
        fast_path->first_shards = keyspace == 0 ? store->shard_at : NULL;
    }
}
