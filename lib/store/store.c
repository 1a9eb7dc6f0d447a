#include "store/store.h"

#include "base/alloc.h"
#include "base/invariant.h"

/** Makes the shards, on cache lines of their own. */
static blitzdb_status create_shards(struct bzd_store *store) {
    size_t alignment = _Alignof(struct bzd_shard);
    size_t size = sizeof(struct bzd_shard) + sizeof *store->shard_at;
    store->shards_memory = bzd_alloc(store->env, store->shard_count * size + alignment);
    if (store->shards_memory == NULL)
        return BLITZDB_NO_MEMORY;
    uintptr_t address = ((uintptr_t)store->shards_memory + alignment - 1) & ~(uintptr_t)(alignment - 1);
    store->shards = (struct bzd_shard *)address;
    store->shard_at = (struct bzd_shard **)(void *)&store->shards[store->shard_count];
    for (uint32_t i = 0; i < store->shard_count; i++) {
        store->shard_at[i] = &store->shards[i];
        struct bzd_arena *arena = &store->arenas[i % BZD_ENTRY_ARENAS];
        blitzdb_status status =
            bzd_shard_init(&store->shards[i], store->env, arena, &store->hash_key, &store->table_claim);
        if (status != BLITZDB_OK) {
            while (i-- > 0)
                bzd_shard_deinit(&store->shards[i]);
            bzd_free(store->env, store->shards_memory);
            return status;
        }
        store->shards[i].home = (struct bzd_home){&store->heap, i % BZD_HEAP_ARENAS};
    }
    return BLITZDB_OK;
}

static void deinit_memory(struct bzd_store *store, unsigned count) {
    bzd_heap_deinit(&store->heap);
    while (count-- > 0)
        bzd_arena_deinit(&store->arenas[count]);
}

blitzdb_status bzd_store_init(struct bzd_store *store, const blitzdb_env *env, uint32_t shard_count) {
    BZD_ASSERT(shard_count > 0 && shard_count <= BZD_SHARDS_MAX && (shard_count & (shard_count - 1)) == 0);
    memset(store, 0, sizeof *store);
    store->env = env;
    store->shard_count = shard_count;
    atomic_init(&store->keyspace_map, BZD_MAP_IDENTITY);
    struct bzd_siphash_key secret;
    int error = env->random(env->user, &secret, sizeof secret);
    if (error != 0)
        return BLITZDB_IO;
    bzd_hash_key_init(&store->hash_key, &secret);
    unsigned arenas = 0;
    blitzdb_status status = bzd_heap_init(&store->heap, store->arenas + BZD_ENTRY_ARENAS, &store->hash_key);
    if (status != BLITZDB_OK)
        return status;
    for (; arenas < BZD_ARENAS && (status = bzd_arena_init(&store->arenas[arenas], env)) == BLITZDB_OK;
         arenas++) {
        store->arenas[arenas].lender = &store->arenas[0]; /* one huge page is filled in part, not four */
        store->arenas[arenas].keeps_spare_runs = arenas >= BZD_ENTRY_ARENAS;
    }
    if (status == BLITZDB_OK)
        status = create_shards(store);
    if (status != BLITZDB_OK)
        deinit_memory(store, arenas);
    return status;
}

void bzd_store_deinit(struct bzd_store *store) {
    bzd_store_clear_away(store);
    while (store->attachments != NULL)
        bzd_attachment_drop(store->env, &store->attachments);
    for (uint32_t i = 0; i < store->shard_count; i++)
        bzd_shard_deinit(&store->shards[i]);
    bzd_free(store->env, store->shards_memory);
    deinit_memory(store, BZD_ARENAS);
}

bool bzd_map_is_valid(uint64_t map) {
    unsigned seen = 0;
    for (unsigned selected = 0; selected < BLITZDB_KEYSPACES; selected++)
        seen |= 1u << bzd_map_keyspace(map, selected);
    return seen == 0xFFFF;
}

/** Lowest shard of a word of the set, which is taken out; lowest first is the order of locking. */
static struct bzd_shard *take_lowest(struct bzd_store *store, uint32_t word, uint64_t *bits) {
    uint32_t index = word * 64 + (uint32_t)__builtin_ctzll(*bits);
    *bits &= *bits - 1;
    return &store->shards[index];
}

void bzd_store_read_acquire(struct bzd_store *store, const struct bzd_shard_set *set) {
    for (uint32_t word = 0; word * 64 < store->shard_count; word++)
        for (uint64_t bits = set->words[word]; bits != 0;)
            bzd_rwlock_read_acquire(&take_lowest(store, word, &bits)->lock);
}

void bzd_store_read_release(struct bzd_store *store, const struct bzd_shard_set *set) {
    for (uint32_t word = 0; word * 64 < store->shard_count; word++)
        for (uint64_t bits = set->words[word]; bits != 0;)
            bzd_rwlock_read_release(&take_lowest(store, word, &bits)->lock);
}

void bzd_store_write_acquire(struct bzd_store *store, const struct bzd_shard_set *set) {
    for (uint32_t word = 0; word * 64 < store->shard_count; word++)
        for (uint64_t bits = set->words[word]; bits != 0;)
            bzd_rwlock_write_acquire(&take_lowest(store, word, &bits)->lock);
}

void bzd_store_write_release(struct bzd_store *store, const struct bzd_shard_set *set) {
    for (uint32_t word = 0; word * 64 < store->shard_count; word++)
        for (uint64_t bits = set->words[word]; bits != 0;)
            bzd_rwlock_write_release(&take_lowest(store, word, &bits)->lock);
}

void bzd_store_write_acquire_all(struct bzd_store *store) {
    for (uint32_t i = 0; i < store->shard_count; i++)
        bzd_rwlock_write_acquire(&store->shards[i].lock);
}

void bzd_store_write_release_all(struct bzd_store *store) {
    for (uint32_t i = 0; i < store->shard_count; i++)
        bzd_rwlock_write_release(&store->shards[i].lock);
}

void bzd_store_drop_parts(struct bzd_store *store, struct bzd_parts **link) {
    struct bzd_parts *parts = *link;
    if (parts == NULL)
        return;
    *link = parts->next;
    bzd_value_release(&parts->value);
    bzd_free(store->env, parts);
}

void bzd_store_drop_all_parts(struct bzd_store *store) {
    while (store->parts != NULL)
        bzd_store_drop_parts(store, &store->parts);
}

void bzd_store_clear_away(struct bzd_store *store) {
    bzd_store_drop_all_parts(store);
    bzd_heap_collect_bytes(&store->heap, UINT64_MAX);
    bzd_heap_free_spares(&store->heap, false);
}

void bzd_store_expect(struct bzd_store *store, uint64_t entries) {
    for (uint32_t i = 0; i < store->shard_count; i++) {
        struct bzd_shard *shard = &store->shards[i];
        bzd_rwlock_write_acquire(&shard->lock);
        bzd_table_expect(&shard->table, entries / store->shard_count);
        bzd_rwlock_write_release(&shard->lock);
    }
}

/** Collects the entries of one bucket that a flush removes. */
struct doomed {
    struct bzd_shard *shard;
    uint64_t keyspaces;
    size_t count;
    bzd_ref refs[64];
};

static void collect_doomed(void *user, bzd_ref ref) {
    struct doomed *doomed = user;
    struct bzd_entry entry;
    bzd_entry_decode(bzd_arena_at(doomed->shard->arena, ref), &entry);
    bool wanted = (doomed->keyspaces >> entry.keyspace & 1) != 0;
    if (wanted && doomed->count < sizeof doomed->refs / sizeof doomed->refs[0])
        doomed->refs[doomed->count++] = ref;
}

/** Removes the entries of some keyspaces from one shard, bucket by bucket; the table shrinks with them. */
static void flush_shard(struct bzd_store *store, struct bzd_shard *shard, uint64_t keyspaces) {
    for (uint32_t bucket = 0; bucket < shard->table.bucket_count;) {
        struct doomed doomed = {.shard = shard, .keyspaces = keyspaces};
        bzd_table_visit_bucket(&shard->table, bucket, collect_doomed, &doomed);
        for (size_t i = 0; i < doomed.count; i++) {
            struct bzd_entry entry;
            bzd_entry_decode(bzd_arena_at(shard->arena, doomed.refs[i]), &entry);
            uint64_t hash = bzd_store_hash(store, entry.keyspace, entry.key);
            bzd_shard_remove(shard, hash, doomed.refs[i]);
        }
        if (doomed.count < sizeof doomed.refs / sizeof doomed.refs[0])
            bucket++; /* otherwise the bucket may hold more */
    }
    while (bzd_shard_maintain(shard))
        continue;
}

void bzd_store_flush(struct bzd_store *store, uint64_t keyspaces) {
    uint64_t others = 0;
    for (unsigned keyspace = 0; keyspace < BLITZDB_KEYSPACES; keyspace++)
        if ((keyspaces >> keyspace & 1) == 0)
            others += bzd_store_count(store, keyspace, NULL);
    if (store->followers.order != NULL)
        store->followers.order->flush(store->followers.order, keyspaces);
    if (store->followers.guard != NULL)
        others += store->followers.guard->flush(store->followers.guard, keyspaces);
    for (uint32_t i = 0; i < store->shard_count; i++)
        if (others == 0)
            bzd_shard_forget(&store->shards[i]);
        else
            flush_shard(store, &store->shards[i], keyspaces);
    for (unsigned i = 0; others == 0 && i < BZD_ENTRY_ARENAS; i++)
        bzd_arena_reset(&store->arenas[i]);
    bzd_heap_free_spares(&store->heap, false);
}

void bzd_store_note_exchange(struct bzd_store *store, unsigned first, unsigned second) {
    for (uint32_t i = 0; i < store->shard_count; i++)
        if (store->shards[i].watchers != NULL)
            bzd_watchers_note_exchange(store->shards[i].watchers, first, second);
}

uint64_t bzd_store_count(const struct bzd_store *store, unsigned stored_keyspace, uint64_t *expiring_out) {
    uint64_t keys = 0;
    uint64_t expiring = 0;
    for (uint32_t i = 0; i < store->shard_count; i++) {
        const struct bzd_shard *shard = &store->shards[i];
        keys += atomic_load_explicit(&shard->keys[stored_keyspace], memory_order_relaxed);
        expiring += atomic_load_explicit(&shard->expiring[stored_keyspace], memory_order_relaxed);
    }
    if (expiring_out != NULL)
        *expiring_out = expiring;
    return keys;
}

uint64_t bzd_store_data_bytes(const struct bzd_store *store) {
    uint64_t bytes = 0;
    for (uint32_t i = 0; i < store->shard_count; i++)
        bytes += atomic_load_explicit(&store->shards[i].entry_bytes, memory_order_relaxed);
    for (unsigned i = 0; i < BZD_HEAP_ARENAS; i++)
        bytes += atomic_load_explicit(&store->heap.arenas[i].used_bytes, memory_order_relaxed);
    uint64_t spare = bzd_heap_spare_bytes(&store->heap);
    return bytes > spare ? bytes - spare : 0;
}

uint64_t bzd_store_count_writes(const struct bzd_store *store) {
    uint64_t writes = 0;
    for (uint32_t i = 0; i < store->shard_count; i++)
        writes += atomic_load_explicit(&store->shards[i].writes, memory_order_relaxed);
    return writes;
}

uint64_t bzd_store_claimed_bytes(const struct bzd_store *store) {
    uint64_t bytes = atomic_load_explicit(&store->table_claim, memory_order_relaxed);
    for (unsigned i = 0; i < BZD_ARENAS; i++)
        bytes += atomic_load_explicit(&store->arenas[i].used_bytes, memory_order_relaxed);
    uint64_t unclaimed = atomic_load_explicit(&store->retired_bytes, memory_order_relaxed) +
                         bzd_heap_spare_bytes(&store->heap);
    return bytes > unclaimed ? bytes - unclaimed : 0;
}
