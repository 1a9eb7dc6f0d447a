#include "store/store.h"

#include "base/alloc.h"
#include "base/invariant.h"

/* Only entries of up to 128 bytes, such as locks and the keys of queues, get spare runs. That bounds the
 * waste. */
enum { SPARE_ENTRY_CLASSES = 32 };

/** Makes the shards, on cache lines of their own. */
static blitzdb_status create_shards(struct bzd_store *store) {
    size_t alignment = _Alignof(struct bzd_shard);
    size_t size = sizeof(struct bzd_shard) + sizeof *store->shard_at;
    if (bzd_keyspaces_create(&store->keyspaces, 0) == NULL)
        return BLITZDB_NO_MEMORY;
    store->shards_memory = bzd_alloc(store->env, store->shard_count * size + alignment);
    if (store->shards_memory == NULL)
        return BLITZDB_NO_MEMORY;
    uintptr_t address = ((uintptr_t)store->shards_memory + alignment - 1) & ~(uintptr_t)(alignment - 1);
    store->shards = (struct bzd_shard *)address;
    store->shard_at = (struct bzd_shard **)(void *)&store->shards[store->shard_count];
    for (uint32_t i = 0; i < store->shard_count; i++) {
        struct bzd_shard *shard = store->shard_at[i] = memset(&store->shards[i], 0, sizeof *shard);
        shard->arena = &store->arenas[i % BZD_ENTRY_ARENAS];
        shard->home = (struct bzd_home){&store->heap, i % BZD_HEAP_ARENAS};
        shard->keyspaces = &store->keyspaces;
        shard->index = i;
        blitzdb_status status = bzd_shard_init(shard, &store->hash_key, &store->table_claim);
        if (status != BLITZDB_OK) {
            while (i-- > 0)
                bzd_shard_deinit(&store->shards[i]);
            bzd_free(store->env, store->shards_memory);
            return status;
        }
    }
    return BLITZDB_OK;
}

static blitzdb_status init_dictionaries_and_shards(struct bzd_store *store) {
    store->heap.dictionaries = store->dictionaries.slots;
    blitzdb_status status = bzd_dictionaries_init(&store->dictionaries);
    if (status == BLITZDB_OK && (status = create_shards(store)) != BLITZDB_OK)
        bzd_dictionaries_deinit(&store->dictionaries);
    return status;
}

static void deinit_memory(struct bzd_store *store, unsigned count) {
    bzd_keyspaces_deinit(&store->keyspaces);
    bzd_mutex_deinit(&store->detached.mutex);
    bzd_heap_deinit(&store->heap);
    while (count-- > 0)
        bzd_arena_deinit(&store->arenas[count]);
}

blitzdb_status bzd_store_init(struct bzd_store *store, const blitzdb_env *env, uint32_t shard_count,
                              bool counts_slots) {
    BZD_ASSERT(shard_count > 0 && shard_count <= BZD_SHARDS_MAX && (shard_count & (shard_count - 1)) == 0);
    memset(store, 0, sizeof *store);
    store->env = env;
    store->shard_count = shard_count;
    bzd_keyspaces_init(&store->keyspaces, env, shard_count);
    store->keyspaces.counts_slots = counts_slots;
    struct bzd_siphash_key secret;
    int error = env->random(env->user, &secret, sizeof secret);
    if (error != 0)
        return BLITZDB_IO;
    bzd_hash_key_init(&store->hash_key, &secret);
    unsigned arenas = 0;
    blitzdb_status status = bzd_mutex_init(&store->detached.mutex);
    if (status != BLITZDB_OK)
        return status;
    status = bzd_heap_init(&store->heap, store->arenas + BZD_ENTRY_ARENAS, &store->hash_key);
    if (status != BLITZDB_OK) {
        bzd_mutex_deinit(&store->detached.mutex);
        return status;
    }
    for (; arenas < BZD_ARENAS && (status = bzd_arena_init(&store->arenas[arenas], env)) == BLITZDB_OK;
         arenas++) {
        /* This leaves only one huge page partly filled, instead of four. */
        store->arenas[arenas].lender = &store->arenas[0];
        store->arenas[arenas].writer_request = &store->wants_regions;
        store->arenas[arenas].spare_classes =
            arenas < BZD_ENTRY_ARENAS ? SPARE_ENTRY_CLASSES : BZD_ARENA_CLASSES;
        store->arenas[arenas].may_cache = arenas < BZD_ENTRY_ARENAS;
    }
    if (status == BLITZDB_OK)
        status = init_dictionaries_and_shards(store);
    if (status != BLITZDB_OK)
        deinit_memory(store, arenas);
    return status;
}

__attribute__((cold)) void bzd_store_limit_idle_pages(struct bzd_store *store, uint64_t memory_limit) {
    enum { ENTRY_BYTES_MAX = 1024 * 1024, LIMIT_SHARE = 32 };
    const uint64_t share = memory_limit / LIMIT_SHARE;
    const uint32_t bytes = memory_limit != 0 && share < ENTRY_BYTES_MAX ? (uint32_t)share : ENTRY_BYTES_MAX;
    /* The blocks of the heap are larger than entries, so its arenas keep twice as many bytes. */
    for (unsigned i = 0; i < BZD_ARENAS; i++)
        store->arenas[i].kept_idle_bytes = i < BZD_ENTRY_ARENAS ? bytes : 2 * bytes;
}

void bzd_store_allow_reuse(struct bzd_store *store, bool is_allowed) {
    for (unsigned i = 0; i < BZD_ARENAS; i++)
        bzd_arena_allow_reuse(&store->arenas[i], is_allowed);
}

void bzd_store_return_kept_pages(struct bzd_store *store) {
    for (struct bzd_arena *arena = store->arenas; arena < store->arenas + BZD_ARENAS; arena++)
        while (arena->idle_bytes > arena->kept_idle_bytes && bzd_arena_trim(arena))
            continue;
}

void bzd_store_prepare_regions(struct bzd_store *store) {
    if (store->wants_regions) /* A needless store would take the cache line from all readers. */
        store->wants_regions = false;
    for (unsigned i = 0; i < BZD_ARENAS; i++)
        (void)bzd_arena_prepare(&store->arenas[i]);
}

void bzd_store_deinit(struct bzd_store *store) {
    BZD_ASSERT(store->detached.table_bytes == 0);
    bzd_store_clear_away(store);
    bzd_attachment_drop_all(store->env, &store->attachments);
    for (uint32_t i = 0; i < store->shard_count; i++)
        bzd_shard_deinit(&store->shards[i]);
    bzd_free(store->env, store->shards_memory);
    bzd_dictionaries_deinit(&store->dictionaries);
    deinit_memory(store, BZD_ARENAS);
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
    for (struct bzd_shard *shard = store->shards, *end = shard + store->shard_count; shard != end; shard++)
        bzd_rwlock_write_acquire(&shard->lock);
}

void bzd_store_write_release_all(struct bzd_store *store) {
    for (struct bzd_shard *shard = store->shards, *end = shard + store->shard_count; shard != end; shard++)
        bzd_rwlock_write_release(&shard->lock);
}

struct bzd_parts **bzd_store_parts_link(struct bzd_store *store, uint64_t number) {
    struct bzd_parts **link = &store->parts;
    while (*link != NULL && (*link)->number != number)
        link = &(*link)->next;
    return link;
}

blitzdb_status bzd_store_view_parts(const struct bzd_store *store, struct bzd_parts **views) {
    for (const struct bzd_parts *parts = store->parts; parts != NULL; parts = parts->next) {
        struct bzd_parts *view = bzd_alloc(store->env, sizeof *view);
        if (view == NULL)
            return BLITZDB_NO_MEMORY;
        *view = (struct bzd_parts){*views, parts->number, parts->value};
        bzd_value_retain(&view->value);
        *views = view;
    }
    return BLITZDB_OK;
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
        bzd_table_expect(&shard->first.table, entries / store->shard_count);
        bzd_rwlock_write_release(&shard->lock);
    }
}

void bzd_store_note_exchange(struct bzd_store *store, unsigned first, unsigned second) {
    for (struct bzd_shard *shard = store->shards, *end = shard + store->shard_count; shard != end; shard++)
        if (__builtin_expect(shard->watchers != NULL, 0))
            bzd_watchers_note_exchange(shard->watchers, first, second);
}

uint64_t bzd_store_count(const struct bzd_store *store, unsigned stored_keyspace, uint64_t *expiring_out) {
    const struct bzd_keyspace *keyspace = bzd_keyspaces_find(&store->keyspaces, stored_keyspace);
    uint64_t keys = 0;
    uint64_t expiring = 0;
    for (uint32_t i = 0; keyspace != NULL && i < store->shard_count; i++) {
        const struct bzd_partition *partition = bzd_keyspace_partition(keyspace, i);
        if (partition == NULL)
            continue;
        keys += bzd_partition_total(partition, BZD_TOTAL_KEYS);
        expiring += bzd_partition_total(partition, BZD_TOTAL_EXPIRING);
    }
    if (expiring_out != NULL)
        *expiring_out = expiring;
    return keys;
}

uint32_t bzd_store_next_used(const struct bzd_store *store, unsigned selected, uint32_t index) {
    const struct bzd_keyspace *keyspace =
        bzd_keyspaces_find(&store->keyspaces, bzd_store_keyspace(store, selected));
    for (; keyspace != NULL && index < store->shard_count; index++) {
        const struct bzd_partition *partition = bzd_keyspace_partition(keyspace, index);
        if (partition != NULL && atomic_load_explicit(&partition->is_used, memory_order_relaxed))
            return index;
    }
    return store->shard_count;
}

static uint64_t add_up(const struct bzd_store *store, enum bzd_total total) {
    uint64_t sum = 0;
    for (uint32_t i = 0; i < store->shard_count; i++)
        sum += bzd_shard_total(&store->shards[i], total);
    return sum;
}

uint64_t bzd_store_count_all(const struct bzd_store *store, uint64_t *expiring_out) {
    if (expiring_out != NULL)
        *expiring_out = add_up(store, BZD_TOTAL_EXPIRING);
    return add_up(store, BZD_TOTAL_KEYS);
}

uint64_t bzd_store_table_bytes(const struct bzd_store *store) {
    return add_up(store, BZD_TOTAL_TABLE_BYTES) + store->detached.table_bytes;
}

uint64_t bzd_store_data_bytes(const struct bzd_store *store) {
    uint64_t bytes = add_up(store, BZD_TOTAL_ENTRY_BYTES);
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
