/** Adds watches to a shard and removes them. */
#include "store/shard.h"

/** Returns true if this is the only watch on its key that a user has created. */
static bool is_only_watch(const struct bzd_shard *shard, const struct bzd_watch *watch) {
    if (watch->owner != BZD_WATCH_OF_USER)
        return false;
    for (unsigned is_spent = 0; is_spent < 2; is_spent++)
        for (const struct bzd_watch *other = bzd_watchers_chain(shard->watchers, watch->hash ^ is_spent);
             other != NULL; other = other->next)
            if (other != watch && other->hash == watch->hash && other->owner == BZD_WATCH_OF_USER)
                return false;
    return true;
}

blitzdb_status bzd_shard_watch(struct bzd_shard *shard, const blitzdb_env *env, struct bzd_watch *watch) {
    blitzdb_status status = bzd_watchers_add(&shard->watchers, env, watch);
    if (status != BLITZDB_OK)
        return status;
    bzd_shard_mark_watched(shard, watch->hash);
    bzd_counter_add(&shard->watched_keys, is_only_watch(shard, watch));
    return BLITZDB_OK;
}

void bzd_shard_unwatch(struct bzd_shard *shard, const blitzdb_env *env, struct bzd_watch *watch) {
    if (is_only_watch(shard, watch))
        bzd_counter_add(&shard->watched_keys, (uint64_t)-1);
    bzd_watchers_remove(&shard->watchers, env, watch);
    bzd_shard_clear_watched_if_unused(shard);
}
