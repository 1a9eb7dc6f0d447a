#include "store/read_view_access.h"

#include "base/alloc.h"
#include "base/prefetch.h"
#include "store/flush.h"
#include "table/table_lookup.h"

enum {
    STEPS_PER_LOCK = 32,       /* the most buckets that a scan reads under one shard lock */
    BYTES_PER_LOCK = 64 << 10, /* the most bytes that a scan copies under one shard lock */
    TYPICAL_ENTRY_BYTES = 64,
    BATCH_BYTES_MAX = 1 << 20,
    /* A one-pass scan collects old versions once they hold this many bytes, so that it gets several per lock.
     */
    DRAIN_BYTES = 512 << 10,
};

/* -- Opening and closing ----------------------------------------------------------------------------- */

static void announce(struct bzd_store *store, struct bzd_read_view *views) {
    store->views = views;
    for (uint32_t i = 0; i < store->shard_count; i++)
        store->shards[i].views = views;
}

static blitzdb_status allocate(struct bzd_read_view *view, struct bzd_store *store, bool is_one_pass) {
    view->partitions = bzd_alloc_zeroed(store->env, view->partition_count * sizeof *view->partitions);
    view->marks = bzd_alloc_zeroed(store->env, BZD_ENTRY_ARENAS * sizeof *view->marks);
    if (is_one_pass)
        view->backlogs = bzd_alloc_zeroed(store->env, view->shard_count * sizeof *view->backlogs);
    if (view->partitions == NULL || view->marks == NULL || (is_one_pass && view->backlogs == NULL))
        return BLITZDB_NO_MEMORY;
    blitzdb_status status = BLITZDB_OK;
    for (unsigned i = 0; i < BZD_ENTRY_ARENAS && status == BLITZDB_OK; i++)
        status = bzd_ref_marks_init(&view->marks[i], &store->arenas[i]);
    return status;
}

blitzdb_status bzd_read_view_attach(struct bzd_read_view *view, struct bzd_store *store, bool is_one_pass) {
    view->arenas = store->arenas;
    view->heap = &store->heap;
    view->retired_bytes = &store->retired_bytes;
    view->allocated_bytes = &store->view_bytes;
    view->shard_count = store->shard_count;
    uint32_t row_count = 1;
    for (uint32_t i = 0, end = store->keyspaces.end; i < end; i++)
        if (bzd_keyspaces_find(&store->keyspaces, i) != NULL)
            view->rows[i] = (uint16_t)row_count++;
    view->partition_count = row_count * view->shard_count;
    blitzdb_status status = allocate(view, store, is_one_pass);
    if (status != BLITZDB_OK)
        return status;
    for (uint32_t i = 0; i < store->shard_count; i++)
        for (const struct bzd_partition *partition = &store->shards[i].first; partition != NULL;
             partition = bzd_partition_next(partition)) {
            view->key_count += partition->table.entry_count;
            if (partition->table.entry_count > 0)
                view->partitions[bzd_view_index(view, partition->keyspace, i)].table = &partition->table;
        }
    view->next = store->views;
    announce(store, view);
    return BLITZDB_OK;
}

void bzd_read_view_detach(struct bzd_read_view *view, struct bzd_store *store) {
    struct bzd_read_view *views = store->views, **link = &views;
    while (*link != view)
        link = &(*link)->next;
    *link = view->next;
    announce(store, views);
}

void bzd_read_view_deinit(struct bzd_read_view *view, struct bzd_store *store) {
    for (size_t i = 0; view->partitions != NULL && i < view->partition_count; i++) {
        struct bzd_view_partition *partition = &view->partitions[i];
        while (partition->versions.count > 0)
            bzd_read_view_drop(view, partition, bzd_old_versions_any(&partition->versions));
        if (partition->detached != NULL)
            bzd_flush_release(store, partition->detached);
    }
    for (uint32_t i = 0; view->backlogs != NULL && i < view->shard_count; i++)
        for (struct bzd_view_chunk *first = view->backlogs[i].chunks, *chunk = first, *next; chunk != NULL;
             chunk = next, first = NULL) {
            next = chunk->next;
            bzd_read_view_free_chunk(view, chunk, first == NULL);
        }
    store->retired_bytes -= view->flushed_bytes;
    store->view_bytes -= view->bytes - view->flushed_bytes; /* The rest of the view's bytes are its marks. */
    for (unsigned i = 0; view->marks != NULL && i < BZD_ENTRY_ARENAS; i++)
        bzd_ref_marks_deinit(&view->marks[i]);
    bzd_free(store->env, view->marks);
    bzd_free(store->env, view->partitions);
    bzd_free(store->env, view->backlogs);
}

/* -- One key ----------------------------------------------------------------------------------------- */

/** Returns true if an entry had not expired when the view was opened. */
static bool is_live(const struct bzd_read_view *view, const uint8_t *block) {
    struct bzd_entry entry;
    struct bzd_value value;
    if (!bzd_entry_is_live(bzd_entry_expire_at(block), view->now_ms))
        return false;
    if (bzd_entry_is_string(block))
        return true;
    bzd_entry_decode(block, &entry);
    bzd_value_of_entry(&value, (struct bzd_home){.heap = view->heap}, &entry);
    return !bzd_value_has_deadlines(&value) || !bzd_value_is_spent(&value, view->now_ms);
}

static bool is_original(const struct bzd_read_view *view, const struct bzd_shard *shard, bzd_ref ref) {
    return !bzd_ref_marks_has(&view->marks[shard->arena - view->arenas], ref);
}

static const uint8_t *look_up(const struct bzd_read_view *view, const struct bzd_spot *spot,
                              struct bzd_slice key) {
    const struct bzd_view_partition *partition =
        &view->partitions[bzd_view_index(view, spot->keyspace, spot->shard->index)];
    const uint8_t *block;
    if (partition->table == NULL)
        return NULL;
    const bzd_ref ref = bzd_table_look_up(partition->table, spot->hash, key, &block);
    if (ref != 0 && is_original(view, spot->shard, ref))
        return block;
    const struct bzd_old_version *version = bzd_old_versions_find(&partition->versions, spot->hash, key);
    return version != NULL ? version->entry : NULL;
}

blitzdb_status bzd_read_view_find(const struct bzd_read_view *view, struct bzd_store *store,
                                  unsigned keyspace, struct bzd_slice key, struct bzd_shard **shard_out,
                                  const uint8_t **block_out) {
    const uint64_t hash = bzd_store_hash(store, keyspace, key);
    const struct bzd_spot spot = {&store->shards[bzd_store_shard_index(store, hash)], keyspace, hash};
    bzd_rwlock_read_acquire(&spot.shard->lock);
    blitzdb_status status = bzd_read_view_status(view);
    *shard_out = spot.shard;
    *block_out = status == BLITZDB_OK ? look_up(view, &spot, key) : NULL;
    if (*block_out != NULL && is_live(view, *block_out))
        return BLITZDB_OK;
    bzd_rwlock_read_release(&spot.shard->lock);
    return status != BLITZDB_OK ? status : BLITZDB_NOT_FOUND;
}

/* -- Scanning ---------------------------------------------------------------------------------------- */

struct scan {
    struct bzd_read_view *view;
    struct bzd_store *store;
    struct bzd_buffer *batch;
    struct bzd_shard *shard;
    uint64_t begin, end; /**< the current step's range of bzd_table_scan_point() values */
    bool covers_bucket;  /**< Every entry of the current bucket lies in that range. */
    size_t cost;         /**< entries and steps so far */
    size_t cost_max;
    uint64_t heap_bytes; /**< the size of the collections and large strings that the batch keeps alive */
    blitzdb_status status;
};

static bool is_full(const struct scan *scan) {
    return scan->status != BLITZDB_OK || scan->cost >= scan->cost_max ||
           scan->batch->size + scan->heap_bytes >= BATCH_BYTES_MAX;
}

static void add_entry(struct scan *scan, const uint8_t *block) {
    scan->cost++;
    if (scan->status != BLITZDB_OK || !is_live(scan->view, block))
        return;
    scan->status = bzd_buffer_append(scan->batch, block, bzd_entry_block_size(block));
    if (scan->status == BLITZDB_OK && bzd_entry_has_anchor(block)) {
        bzd_value_retain_anchor(scan->shard->home, block);
        scan->heap_bytes += bzd_read_view_heap_bytes(scan->view, block);
    }
}

static bool is_in_step(const struct scan *scan, uint64_t hash) {
    return bzd_table_scan_point(hash) >= scan->begin && bzd_table_scan_point(hash) < scan->end;
}

static void prefetch_entry(void *user, bzd_ref ref) {
    const struct scan *scan = user;
    const uint8_t *block = bzd_arena_at(scan->shard->arena, ref);
    bzd_prefetch(block);
    bzd_prefetch(block + 64);
    bzd_ref_marks_prefetch(&scan->view->marks[scan->shard->arena - scan->view->arenas], ref);
}

static void add_original(void *user, bzd_ref ref) {
    struct scan *scan = user;
    const uint8_t *block = bzd_arena_at(scan->shard->arena, ref);
    if (is_original(scan->view, scan->shard, ref) &&
        (scan->covers_bucket ||
         is_in_step(scan, bzd_store_hash(scan->store, bzd_entry_keyspace(block), bzd_entry_key(block)))))
        add_entry(scan, block);
}

/**
 * Adds the entries from the point `scan->begin` up to the end of its bucket or of its chain of old versions,
 * whichever comes first. Both tables may have been resized since the last step, so a bucket or a chain can
 * also hold keys outside of the step. A one-pass scan takes the old versions separately.
 */
static void add_step(struct scan *scan, const struct bzd_view_partition *partition) {
    const uint32_t cursor = bzd_table_scan_point(scan->begin);
    const struct bzd_table_range bucket = bzd_table_scan_range(partition->table, cursor);
    const bool has_chain = scan->view->backlogs == NULL && partition->versions.count > 0;
    const uint64_t chain_end =
        has_chain ? (scan->begin | (BZD_TABLE_SCAN_END / partition->versions.chain_count - 1)) + 1
                  : BZD_TABLE_SCAN_END;
    scan->end = bucket.end < chain_end ? bucket.end : chain_end;
    scan->covers_bucket = bucket.begin == scan->begin && bucket.end == scan->end;
    const size_t cost_before = scan->cost;
    (void)bzd_table_scan(partition->table, cursor, add_original, scan);
    for (const struct bzd_old_version *version =
             has_chain ? bzd_old_versions_chain(&partition->versions, cursor) : NULL;
         version != NULL; version = version->next)
        if (is_in_step(scan, version->hash))
            add_entry(scan, version->entry);
    scan->cost += scan->cost == cost_before;
    scan->begin = scan->end;
}

/** Prefetches the entries that the next steps will copy, so that their cache misses overlap. */
static void prefetch_steps(struct scan *scan, const struct bzd_table *table) {
    const size_t wanted = (scan->cost_max - scan->cost) / 4 + 1;
    uint64_t cursor = bzd_table_scan_point(scan->begin);
    unsigned steps = 0;
    do
        cursor = bzd_table_scan(table, cursor, prefetch_entry, scan);
    while (cursor != 0 && ++steps < STEPS_PER_LOCK && steps < wanted);
}

/**
 * Lets the writers of a shard return to their fast path, if a one-pass scan has passed all keys of the shard
 * and no other view is open. `index` is the partition that the scan has just finished.
 */
static void leave_shard(const struct scan *scan, size_t index) {
    const struct bzd_read_view *view = scan->view;
    bzd_rwlock_write_acquire(&scan->shard->lock);
    do
        index += view->shard_count;
    while (index < view->partition_count && view->partitions[index].table == NULL);
    if (index >= view->partition_count && scan->store->views == view && view->next == NULL)
        scan->shard->views = NULL;
    bzd_rwlock_write_release(&scan->shard->lock);
}

/** Adds some entries of the partition at a position, under one lock. Returns the next position. */
static uint64_t add_steps(struct scan *scan, uint64_t position) {
    struct bzd_read_view *view = scan->view;
    const uint64_t index = position >> 32;
    const struct bzd_view_partition *partition = &view->partitions[index];
    const size_t enough = scan->batch->size + BYTES_PER_LOCK;
    scan->shard = &scan->store->shards[index % view->shard_count];
    scan->begin = (uint32_t)position;
    bzd_rwlock_read_acquire(&scan->shard->lock);
    scan->status = bzd_read_view_status(view);
    if (partition->table == NULL)
        scan->begin = BZD_TABLE_SCAN_END;
    else if (scan->status == BLITZDB_OK)
        prefetch_steps(scan, partition->table);
    for (unsigned steps = 0; scan->begin < BZD_TABLE_SCAN_END && steps < STEPS_PER_LOCK && !is_full(scan) &&
                             scan->batch->size < enough;
         steps++)
        add_step(scan, partition);
    position = (index << 32) + scan->begin;
    if (view->backlogs != NULL)
        atomic_store_explicit(&view->passed, position, memory_order_relaxed);
    const bool has_finished_table = partition->table != NULL && scan->begin == BZD_TABLE_SCAN_END;
    bzd_rwlock_read_release(&scan->shard->lock);
    if (view->backlogs != NULL && has_finished_table)
        leave_shard(scan, (size_t)index);
    return position;
}

static void add_chunk(struct scan *scan, struct bzd_view_chunk *chunk, bool is_full_chunk) {
    scan->status = bzd_buffer_append(scan->batch, chunk->entries, chunk->size);
    scan->cost += chunk->size / TYPICAL_ENTRY_BYTES + 1;
    bzd_read_view_free_chunk(scan->view, chunk, is_full_chunk);
}

static bool has_backlog(const struct bzd_view_backlog *backlog, bool takes_all) {
    return backlog->partitions != NULL || backlog->has_full_chunk || (takes_all && backlog->chunks != NULL);
}

/** Moves the next part of a backlog into the batch. A chunk that is not full yet comes last. */
static void drain_step(struct scan *scan, struct bzd_view_backlog *backlog) {
    struct bzd_view_partition *partition = backlog->partitions;
    struct bzd_view_chunk *first = backlog->chunks;
    if (backlog->has_full_chunk) {
        struct bzd_view_chunk *full = first->next;
        first->next = full->next;
        backlog->has_full_chunk = first->next != NULL;
        add_chunk(scan, full, true);
    } else if (partition == NULL) {
        backlog->chunks = NULL;
        first->size = backlog->first_size;
        add_chunk(scan, first, false);
    } else if (partition->versions.count > 0) {
        struct bzd_old_version *version = bzd_old_versions_any(&partition->versions);
        add_entry(scan, version->entry);
        scan->view->drained_bytes += version->held_bytes;
        scan->store->retired_bytes += version->held_bytes;
        bzd_read_view_drop(scan->view, partition, version);
    } else {
        partition->is_listed = false;
        backlog->partitions = partition->next_saved;
    }
}

/**
 * Moves some of a shard's backlog into the batch. A read lock is enough, because it excludes writers, and
 * only the scanning thread reads the backlog.
 */
static void drain_shard(struct scan *scan, uint32_t index, bool takes_all) {
    struct bzd_view_backlog *backlog = &scan->view->backlogs[index];
    const size_t enough = scan->batch->size + BYTES_PER_LOCK;
    scan->shard = &scan->store->shards[index];
    bzd_rwlock_read_acquire(&scan->shard->lock);
    scan->status = bzd_read_view_status(scan->view);
    while (has_backlog(backlog, takes_all) && !is_full(scan) && scan->batch->size < enough)
        drain_step(scan, backlog);
    bzd_rwlock_read_release(&scan->shard->lock);
}

/** Moves old versions of a one-pass view into the batch. Returns true if none is left. */
static bool drain(struct scan *scan, bool takes_all) {
    struct bzd_read_view *view = scan->view;
    uint32_t empty_shards = 0;
    while (empty_shards < view->shard_count && !is_full(scan)) {
        const uint32_t index = view->next_drained % view->shard_count;
        if (has_backlog(&view->backlogs[index], takes_all)) {
            drain_shard(scan, index, takes_all);
        } else {
            view->next_drained++;
            empty_shards++;
        }
    }
    return empty_shards == view->shard_count;
}

blitzdb_status bzd_read_view_collect(struct bzd_read_view *view, struct bzd_store *store, uint64_t *position,
                                     size_t count, struct bzd_buffer *batch) {
    struct scan scan = {.view = view, .store = store, .batch = batch, .cost_max = count};
    const uint64_t end = (uint64_t)view->partition_count << 32;
    /* Each key is saved at most once, so even the busiest writers cannot prevent the scan from finishing. */
    if (view->backlogs != NULL && view->version_bytes >= DRAIN_BYTES)
        (void)drain(&scan, false);
    while (*position < end && !is_full(&scan))
        *position = add_steps(&scan, *position);
    if (*position >= end && (view->backlogs == NULL || drain(&scan, true)))
        *position = BZD_VIEW_END;
    /* A view that has failed may have dropped versions that this scan would have needed. */
    return scan.status != BLITZDB_OK ? scan.status : bzd_read_view_status(view);
}
