#include "snapshot/copy_sources.h"

#include "base/alloc.h"

/*
 * Saved values may outlive their keys. They may take this much memory, plus a quarter of the size of the
 * data. Beyond that, the WAL records the whole value of a copy instead of naming its source. The WAL also
 * does so while the snapshot is starting.
 */
enum { ROOM_BYTES_MIN = 16 << 20 };

void bzd_copy_sources_begin(struct bzd_copy_sources *sources, struct bzd_store *store) {
    sources->store = store;
    atomic_store(&sources->room_bytes, ROOM_BYTES_MIN + (int64_t)(bzd_store_data_bytes(store) / 4));
}

static struct bzd_copy_source *take_list(struct bzd_copy_sources *sources, size_t shard_index,
                                         bool is_collected) {
    struct bzd_copy_source *first = sources->of[shard_index].first;
    bzd_free(sources->store->env, sources->of[shard_index].names);
    sources->of[shard_index] = (struct bzd_shard_sources){.is_collected = is_collected};
    return first;
}

void bzd_copy_sources_end(struct bzd_copy_sources *sources) {
    for (uint32_t i = 0; i < sources->store->shard_count; i++)
        for (struct bzd_copy_source *source = take_list(sources, i, false); source != NULL;)
            source = bzd_copy_sources_release(sources, &sources->store->shards[i], source);
}

bool bzd_copy_sources_cover(const struct bzd_copy_sources *sources, const struct bzd_shard *shard,
                            const uint8_t *entry) {
    const struct bzd_shard_sources *own = &sources->of[shard - sources->store->shards];
    struct bzd_entry parts;
    if (own->first == NULL)
        return own->is_collected;
    bzd_entry_decode(entry, &parts);
    const uint64_t hash = bzd_store_hash(sources->store, parts.keyspace, parts.key);
    for (const struct bzd_watch *name = bzd_watchers_chain(own->names, hash); name != NULL; name = name->next)
        if (name->hash == hash &&
            bzd_entry_has_key(((const struct bzd_copy_source *)name)->entry, parts.key) &&
            bzd_entry_keyspace(((const struct bzd_copy_source *)name)->entry) == parts.keyspace)
            return true;
    return false;
}

blitzdb_status bzd_copy_sources_add(struct bzd_copy_sources *sources, struct bzd_shard *shard,
                                    const uint8_t *entry) {
    const struct bzd_store *store = sources->store;
    struct bzd_shard_sources *own = &sources->of[shard - store->shards];
    const size_t size = bzd_entry_block_size(entry);
    struct bzd_entry parts;
    struct bzd_copy_source *source = bzd_alloc(store->env, sizeof *source + size);
    if (source == NULL)
        return BLITZDB_NO_MEMORY;
    bzd_entry_decode(entry, &parts);
    *source = (struct bzd_copy_source){.name.hash = bzd_store_hash(store, parts.keyspace, parts.key),
                                       .next = own->first,
                                       .bytes = bzd_shard_memory_of_entry(shard, entry)};
    if (bzd_watchers_add(&own->names, store->env, &source->name) != BLITZDB_OK) {
        bzd_free(store->env, source);
        return BLITZDB_NO_MEMORY;
    }
    memcpy(source->entry, entry, size);
    if (bzd_entry_has_anchor(entry))
        bzd_value_retain_anchor(shard->home, entry);
    own->first = source;
    atomic_fetch_sub(&sources->room_bytes, (int64_t)source->bytes);
    return BLITZDB_OK;
}

struct bzd_copy_source *bzd_copy_sources_take(struct bzd_copy_sources *sources, struct bzd_shard *shard) {
    bzd_rwlock_read_acquire(&shard->lock);
    struct bzd_copy_source *first = take_list(sources, (size_t)(shard - sources->store->shards), true);
    bzd_rwlock_read_release(&shard->lock);
    return first;
}

struct bzd_copy_source *bzd_copy_sources_release(struct bzd_copy_sources *sources,
                                                 const struct bzd_shard *shard,
                                                 struct bzd_copy_source *source) {
    struct bzd_copy_source *next = source->next;
    if (bzd_entry_has_anchor(source->entry))
        bzd_value_release_anchor(shard->home, source->entry);
    atomic_fetch_add(&sources->room_bytes, (int64_t)source->bytes);
    bzd_free(sources->store->env, source);
    return next;
}
