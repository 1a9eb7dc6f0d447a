#include "store/key_events.h"

void bzd_key_events_tell(const struct bzd_store *store, const struct bzd_shard *shard,
                         unsigned stored_keyspace, struct bzd_slice key, unsigned event) {
    unsigned selected = bzd_keyspaces_selected(&store->keyspaces, stored_keyspace);
    shard->key_fn(shard->key_user, selected, key.data, key.size, event);
}

void bzd_key_events_choose(struct bzd_store *store, blitzdb_key_fn key_fn, void *user, bool locked) {
    for (uint32_t i = 0; i < store->shard_count; i++) {
        struct bzd_shard *shard = &store->shards[i];
        if (!locked)
            bzd_rwlock_write_acquire(&shard->lock);
        shard->key_fn = key_fn;
        shard->key_user = user;
        if (!locked)
            bzd_rwlock_write_release(&shard->lock);
    }
}
