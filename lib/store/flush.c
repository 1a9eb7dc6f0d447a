#include "store/flush.h"

#include "base/alloc.h"
#include "base/prefetch.h"

enum {
    FEW_KEYS = 256,        /* Up to this many keys are removed one by one, under the locks. */
    BUCKETS_PER_STEP = 16, /* about a hundred entries */
    BYTES_PER_STEP = 1 << 20,
};

/** A table that belongs to no partition any more, or a tree. Buckets are freed from the last to the first. */
struct bzd_detached {
    struct bzd_detached *next;
    bzd_free_tree_fn free_tree; /**< NULL for a table */
    uint64_t root;
    struct bzd_shard *shard;
    struct bzd_table table;
    struct bzd_deadlines deadlines[BZD_DEADLINE_KINDS];
    uint32_t buckets_left;
    _Atomic uint32_t readers; /**< the read views that keep the table, plus 1 until it is first enqueued */
    uint64_t counted_bytes;   /**< the memory of the tree, or of the table and its indexes of deadlines */
};

void bzd_flush_splice(struct bzd_detached_list *to, struct bzd_detached_list *from) {
    if (from->first == NULL)
        return;
    *(to->first != NULL ? &to->last->next : &to->first) = from->first;
    to->last = from->last;
    *from = (struct bzd_detached_list){NULL, NULL};
}

static void push_table(struct bzd_detached_list *list, struct bzd_detached *detached) {
    detached->next = NULL;
    bzd_flush_splice(list, &(struct bzd_detached_list){detached, detached});
}

void bzd_flush_release(struct bzd_store *store, struct bzd_detached *detached) {
    if (--detached->readers > 0)
        return;
    bzd_mutex_acquire(&store->detached.mutex);
    store->detached.table_count++;
    push_table(&store->detached.queue, detached);
    bzd_mutex_release(&store->detached.mutex);
}

void bzd_flush_enqueue(struct bzd_store *store, struct bzd_detached_list *tables) {
    for (struct bzd_detached *table = tables->first, *next; table != NULL; table = next) {
        next = table->next;
        bzd_flush_release(store, table);
    }
    *tables = (struct bzd_detached_list){NULL, NULL};
}

/* -- Read views -------------------------------------------------------------------------------------- */

static uint64_t heap_bytes(const struct bzd_store *store) {
    uint64_t bytes = 0;
    for (unsigned i = 0; i < BZD_HEAP_ARENAS; i++)
        bytes += bzd_counter_get(&store->heap.arenas[i].used_bytes);
    return bytes;
}

/** Returns a view's state for a partition if the view still needs that partition's table, or else NULL. */
static struct bzd_view_partition *reader_of(const struct bzd_read_view *view,
                                            const struct bzd_partition *partition, uint32_t shard) {
    if (partition == NULL || bzd_read_view_status(view) != BLITZDB_OK)
        return NULL;
    const size_t index = bzd_view_index(view, partition->keyspace, shard);
    const bool is_passed = index < view->passed >> 32;
    return !is_passed && view->partitions[index].table == &partition->table ? &view->partitions[index] : NULL;
}

/**
 * Counts the tables of a keyspace against the limit of a view that is about to keep them. The size of one
 * keyspace's collections is not known, so the whole heap counts if there are any.
 */
static void charge_view(struct bzd_store *store, struct bzd_read_view *view,
                        const struct bzd_keyspace *keyspace) {
    uint64_t bytes = 0;
    for (uint32_t i = 0; i < store->shard_count; i++) {
        const struct bzd_partition *partition = bzd_keyspace_partition(keyspace, i);
        if (reader_of(view, partition, i) == NULL)
            continue;
        bytes += bzd_partition_total(partition, BZD_TOTAL_ENTRY_BYTES) +
                 bzd_partition_total(partition, BZD_TOTAL_TABLE_BYTES);
        if (partition->collections > 0 && !view->holds_whole_heap)
            bytes += heap_bytes(store);
        view->holds_whole_heap |= partition->collections > 0;
    }
    if (!bzd_read_view_charge(view, bytes))
        return;
    view->flushed_bytes += bytes;
    store->retired_bytes += bytes;
}

static void hand_to_views(const struct bzd_partition *partition, struct bzd_detached *detached) {
    for (const struct bzd_read_view *view = detached->shard->views; view != NULL; view = view->next) {
        struct bzd_view_partition *reader = reader_of(view, partition, detached->shard->index);
        if (reader == NULL)
            continue;
        reader->table = &detached->table;
        reader->detached = detached;
        detached->readers++;
    }
}

/* -- Detaching --------------------------------------------------------------------------------------- */

/** Moves the table of a partition to a list, and returns false if there is no memory for that. */
static bool detach_table(struct bzd_store *store, struct bzd_shard *shard, struct bzd_partition *partition,
                         struct bzd_detached_list *tables) {
    struct bzd_detached *detached = bzd_alloc(store->env, sizeof *detached);
    if (detached == NULL)
        return false;
    *detached = (struct bzd_detached){.shard = shard,
                                      .table = partition->table,
                                      .buckets_left = partition->table.bucket_count,
                                      .readers = 1,
                                      .counted_bytes = bzd_partition_total(partition, BZD_TOTAL_TABLE_BYTES)};
    hand_to_views(partition, detached);
    bzd_table_init(&partition->table, store->env, shard->arena, &store->hash_key);
    for (unsigned kind = 0; kind < BZD_DEADLINE_KINDS; kind++)
        bzd_deadlines_move(&detached->deadlines[kind], &partition->deadlines[kind]);
    store->table_claim += detached->counted_bytes;
    store->detached.table_bytes += detached->counted_bytes;
    store->detached.keys += detached->table.entry_count;
    push_table(tables, detached);
    return true;
}

bool bzd_flush_detach_tree(struct bzd_store *store, bzd_free_tree_fn free_step, uint64_t root,
                           uint64_t bytes) {
    struct bzd_detached *detached = bzd_alloc(store->env, sizeof *detached);
    if (detached == NULL)
        return false;
    *detached =
        (struct bzd_detached){.free_tree = free_step, .root = root, .readers = 1, .counted_bytes = bytes};
    store->table_claim += bytes;
    store->detached.table_bytes += bytes;
    bzd_flush_release(store, detached);
    return true;
}

static void take_ref(void *user, bzd_ref ref) {
    *(bzd_ref *)user = ref;
}

static void remove_each(struct bzd_store *store, struct bzd_shard *shard, struct bzd_partition *partition) {
    for (uint32_t bucket = 0; partition->table.entry_count > 0;) {
        bzd_ref ref = 0;
        struct bzd_entry entry;
        bzd_table_visit_bucket(&partition->table, bucket, take_ref, &ref);
        bucket += ref == 0;
        if (ref == 0)
            continue;
        bzd_entry_decode(bzd_arena_at(shard->arena, ref), &entry);
        bzd_shard_remove(shard, bzd_store_hash(store, entry.keyspace, entry.key), ref);
    }
}

/**
 * Returns true if even a few keys may take long to free, because the heap holds much data. While a read view
 * is open the keys are removed one by one anyway, because the view can then count their size exactly.
 */
static bool has_large_values(const struct bzd_store *store) {
    return store->views == NULL && heap_bytes(store) > BYTES_PER_STEP;
}

/** Empties one keyspace, and returns the bytes of the entries that it has detached. */
static uint64_t empty_keyspace(struct bzd_store *store, const struct bzd_keyspace *keyspace,
                               bool has_many_keys, struct bzd_detached_list *tables) {
    uint64_t entry_bytes = 0;
    bool has_detached = false;
    for (struct bzd_read_view *view = store->views; view != NULL && has_many_keys; view = view->next)
        charge_view(store, view, keyspace);
    for (uint32_t i = 0; i < store->shard_count; i++) {
        struct bzd_shard *shard = &store->shards[i];
        struct bzd_partition *partition = bzd_keyspace_partition(keyspace, i);
        if (partition == NULL || !atomic_load_explicit(&partition->is_used, memory_order_relaxed))
            continue;
        bool is_slow = has_many_keys || (partition->collections > 0 && has_large_values(store));
        if (is_slow && partition->table.entry_count > 0 && detach_table(store, shard, partition, tables)) {
            has_detached = true;
            entry_bytes += bzd_partition_total(partition, BZD_TOTAL_ENTRY_BYTES);
            bzd_shard_notify(shard, 0, BZD_WATCHED_FLUSH);
        } else {
            remove_each(store, shard, partition);
        }
        bzd_partition_clear(partition);
        atomic_store_explicit(&partition->is_used, false, memory_order_relaxed);
    }
    for (unsigned slot = 0; has_detached && keyspace->slot_counts != NULL && slot < BLITZDB_SLOTS; slot++)
        atomic_store_explicit(&keyspace->slot_counts[slot], 0, memory_order_relaxed);
    return entry_bytes;
}

void bzd_flush_detach(struct bzd_store *store, unsigned keyspace) {
    const bool is_all = keyspace == BZD_ALL_KEYSPACES;
    const uint64_t keys = is_all ? bzd_store_count_all(store, NULL) : bzd_store_count(store, keyspace, NULL);
    const unsigned end = is_all ? store->keyspaces.end : keyspace + 1;
    struct bzd_guard *guard = store->observers.guard;
    if (store->observers.order != NULL)
        store->observers.order->flush(store->observers.order, keyspace);
    if (guard != NULL)
        guard->flush(guard, keyspace);
    for (unsigned i = is_all ? 0 : keyspace; i < end; i++) {
        struct bzd_detached_list tables = {NULL, NULL};
        uint64_t bytes =
            empty_keyspace(store, bzd_keyspaces_find(&store->keyspaces, i), keys > FEW_KEYS, &tables);
        if (guard != NULL && store->observers.is_guarded[i])
            guard->retire_tables(guard, &tables, bytes);
        bzd_flush_enqueue(store, &tables);
    }
    for (uint32_t i = 0; is_all && i < store->shard_count; i++)
        atomic_store_explicit(&store->shards[i].has_deadlines, false, memory_order_relaxed);
    bzd_heap_free_spares(&store->heap, false);
    bzd_store_allow_reuse(store, false); /* A flush is meant to give memory back. */
}

/* -- Freeing ----------------------------------------------------------------------------------------- */

struct freeing {
    struct bzd_shard *shard;
    uint64_t keys;
    uint64_t bytes;
};

static void prefetch_entry(void *user, bzd_ref ref) {
    bzd_prefetch_for_write(bzd_arena_at(((const struct freeing *)user)->shard->arena, ref));
}

static void free_entry(void *user, bzd_ref ref) {
    struct freeing *freeing = user;
    const uint8_t *block = bzd_arena_at(freeing->shard->arena, ref);
    freeing->keys++;
    freeing->bytes += bzd_entry_block_size(block) + bzd_string_blob_bytes(bzd_entry_blob(block));
    bzd_shard_drop_entry(freeing->shard, ref);
}

/** Frees the entries of the last few buckets that have any, and returns their bytes. */
static uint64_t free_buckets(struct bzd_store *store, struct bzd_detached *detached) {
    struct freeing freeing = {.shard = detached->shard};
    uint32_t end = detached->buckets_left, begin = end > BUCKETS_PER_STEP ? end - BUCKETS_PER_STEP : 0;
    bzd_table_prefetch_buckets(&detached->table, begin, end);
    for (uint32_t bucket = begin; bucket < end; bucket++)
        bzd_table_visit_bucket(&detached->table, bucket, prefetch_entry, &freeing);
    while (detached->buckets_left > begin && freeing.bytes < BYTES_PER_STEP)
        bzd_table_visit_bucket(&detached->table, --detached->buckets_left, free_entry, &freeing);
    store->detached.keys -= freeing.keys;
    store->detached.freed_keys += freeing.keys;
    return freeing.bytes;
}

/** Frees a detached table or tree whose contents have all been freed, and returns its `counted_bytes`. */
static uint64_t free_rest(struct bzd_store *store, struct bzd_detached *detached) {
    const uint64_t bytes = detached->counted_bytes;
    if (detached->free_tree == NULL) {
        for (unsigned kind = 0; kind < BZD_DEADLINE_KINDS; kind++)
            bzd_deadlines_deinit(&detached->deadlines[kind], store->env);
        bzd_table_deinit(&detached->table);
    }
    bzd_free(store->env, detached);
    bzd_heap_free_spares(&store->heap, false); /* The heap has kept freed large values for reuse. */
    store->table_claim -= bytes;
    store->detached.table_bytes -= bytes;
    store->detached.table_count--;
    return bytes;
}

/**
 * Frees a part of the next detached table, in round-robin order. That way no arena's mutex is held for long,
 * so writers wait only briefly.
 */
uint64_t bzd_flush_free_step(struct bzd_store *store) {
    if (!bzd_flush_is_pending(store))
        return 0;
    bzd_mutex_acquire(&store->detached.mutex);
    struct bzd_detached *detached = store->detached.queue.first;
    if (detached != NULL)
        store->detached.queue.first = detached->next;
    bzd_mutex_release(&store->detached.mutex);
    if (detached == NULL)
        return 0;
    uint64_t bytes = 1;
    if (detached->free_tree != NULL)
        detached->root = detached->free_tree(store, detached->root);
    else
        bytes += free_buckets(store, detached);
    if (detached->buckets_left == 0 && detached->root == 0)
        return bytes + free_rest(store, detached);
    bzd_mutex_acquire(&store->detached.mutex);
    push_table(&store->detached.queue, detached);
    bzd_mutex_release(&store->detached.mutex);
    return bytes;
}

uint64_t bzd_flush_await_step(struct bzd_store *store) {
    uint64_t bytes;
    while ((bytes = bzd_flush_free_step(store)) == 0 && bzd_flush_is_pending(store))
        bzd_thread_yield();
    return bytes;
}

void bzd_flush_free_all(struct bzd_store *store) {
    if (!bzd_flush_is_pending(store))
        return;
    for (unsigned i = 0; i < BZD_ENTRY_ARENAS; i++)
        bzd_arena_begin_sweep(&store->arenas[i]);
    while (bzd_flush_await_step(store) > 0)
        continue;
    for (unsigned i = 0; i < BZD_ENTRY_ARENAS; i++) {
        bzd_arena_end_sweep(&store->arenas[i]);
        while (!bzd_arena_release_spare_runs(&store->arenas[i]) || bzd_arena_trim(&store->arenas[i]))
            continue;
    }
}

void bzd_flush_finish(struct bzd_store *store) {
    bzd_flush_free_all(store);
    bzd_store_return_kept_pages(store);
}
