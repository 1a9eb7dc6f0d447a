#include "store/compact.h"

#include "base/prefetch.h"
#include "memory/arena_class.h"
#include "store/run_entries.h"

/* The unit of these costs is the time that it takes to move one byte. */
enum { COST_BUCKET = 16, COST_ENTRY = 256, COST_PAGE = 1024 };
/* One step of compaction empties this many runs of entries that are marked for evacuation. */
enum { RUNS_PER_PIECE = 4 };
enum { COLLECTS_MAX = 2, SLACK_MIN = 512 * 1024 };
/*
 * A pass reads every key, and writers keep creating unused memory. So while there are writes, compaction
 * skips one round of maintenance for every PIECES_PER_REST pieces that the last pass took.
 */
enum { PIECES_PER_REST = 64 };

struct piece {
    struct bzd_compaction *at;
    struct bzd_shard *shard;
    uint32_t entries_seen; /**< the number of entries visited in the current bucket */
    size_t cost;
};

/**
 * Moves the blob of a large string if its arena asks for that. Returns false if this step of compaction has
 * used up its budget. If the allocation fails, the blob stays where it is.
 */
static bool tidy_string(struct piece *piece, uint8_t *block) {
    const struct bzd_home home = piece->shard->home;
    struct bzd_string_blob *blob = bzd_entry_blob(block);
    if (piece->cost >= BZD_TIDY_BYTES)
        return false;
    if (!bzd_string_blob_should_move(home.heap, blob))
        return true;
    struct bzd_string_blob *moved = bzd_string_blob_create(home, bzd_string_blob_value(blob), blob->size);
    piece->cost += blob->size;
    if (moved != NULL) {
        bzd_entry_set_blob(block, moved);
        bzd_string_blob_release(home.heap, blob);
    }
    return true;
}

/** Continues to compact a collection or a large string, and returns true if that value is finished. */
static bool tidy_value(struct piece *piece, bzd_ref ref) {
    struct bzd_compaction *at = piece->at;
    struct bzd_value value;
    uint8_t *block = bzd_arena_at(piece->shard->arena, ref);
    if (bzd_entry_is_compressed(block))
        return true;
    if (bzd_entry_is_string(block))
        return tidy_string(piece, block);
    bzd_shard_value(piece->shard, ref, &value);
    while (at->tree < BZD_TREES_MAX && piece->cost < BZD_TIDY_BYTES) {
        struct bzd_tree *tree = &value.trees[at->tree];
        if (at->rank < bzd_tree_count(tree->home.heap, tree->root)) {
            piece->cost += COST_PAGE + bzd_tree_tidy(tree, &at->rank);
        } else {
            at->tree++;
            at->rank = 0;
        }
    }
    bzd_shard_anchor(piece->shard, ref, &value);
    return at->tree == BZD_TREES_MAX;
}

/**
 * Works like tidy_value(), but skips a value that a secondary index covers while a query may be reading it.
 */
static bool tidy_unread(struct piece *piece, bzd_ref ref) {
    struct bzd_guard *guard = bzd_shard_guard(piece->shard);
    if (guard == NULL || !bzd_shard_guards(piece->shard, ref))
        return tidy_value(piece, ref);
    bzd_rwlock_write_acquire(guard->lock);
    bool is_through = guard->readers > 0 || tidy_value(piece, ref);
    bzd_rwlock_write_release(guard->lock);
    return is_through;
}

static void prefetch_entry(void *user, bzd_ref ref) {
    const struct piece *piece = user;
    bzd_prefetch(bzd_arena_at(piece->shard->arena, ref));
}

static void visit(void *user, bzd_ref ref) {
    struct piece *piece = user;
    if (piece->entries_seen++ != piece->at->entries_done)
        return;
    piece->cost += COST_ENTRY;
    if (bzd_entry_has_anchor(bzd_arena_at(piece->shard->arena, ref)) && !tidy_unread(piece, ref))
        return;
    piece->at->entries_done++;
    piece->at->tree = 0;
    piece->at->rank = 0;
}

static bool reads_values_of(const struct bzd_compaction *at, uint32_t bucket) {
    return bucket < at->partition->table.bucket_count && bzd_partition_may_have_anchor(at->partition, bucket);
}

/**
 * Continues to compact the current bucket. It reads the entries only if the bucket may hold a collection or a
 * large string, so a pass is short if most keys are small strings.
 */
static void tidy_bucket(struct piece *piece, const struct bzd_table *table) {
    struct bzd_compaction *at = piece->at;
    piece->entries_seen = 0;
    piece->cost += COST_BUCKET;
    if (reads_values_of(at, at->bucket + 1))
        bzd_table_visit_bucket(table, at->bucket + 1, prefetch_entry, piece);
    if (reads_values_of(at, at->bucket))
        bzd_table_visit_bucket(table, at->bucket, visit, piece);
    if (at->entries_done >= piece->entries_seen) {
        at->bucket++;
        at->entries_done = 0;
    }
}

/** Continues to compact a shard, and returns true if the shard is finished. */
static bool tidy_shard(struct piece *piece) {
    struct bzd_compaction *at = piece->at;
    struct bzd_shard *shard = piece->shard;
    bzd_rwlock_write_acquire(&shard->lock);
    if (at->partition == NULL)
        at->partition = &shard->first;
    while (at->partition != NULL && piece->cost < BZD_TIDY_BYTES) {
        const struct bzd_partition *partition = at->partition;
        if (partition->collections > 0 && at->bucket < partition->table.bucket_count) {
            tidy_bucket(piece, &partition->table);
        } else {
            at->partition = bzd_partition_next(partition);
            at->bucket = at->entries_done = 0;
        }
    }
    bzd_rwlock_write_release(&shard->lock);
    return at->partition == NULL;
}

/** Returns the held but unused bytes of the heap's arenas for which bzd_arena_wants_tidying() is true. */
static uint64_t slack_of(const struct bzd_heap *heap) {
    uint64_t bytes = 0;
    for (const struct bzd_arena *arena = heap->arenas; arena < heap->arenas + BZD_HEAP_ARENAS; arena++) {
        uint64_t used = arena->used_bytes, held = arena->held_bytes;
        bytes += bzd_arena_wants_tidying(arena) && held > used ? held - used : 0;
    }
    return bytes;
}

static bool begin_pass(struct bzd_compaction *at, struct bzd_heap *heap) {
    uint64_t slack = slack_of(heap);
    at->slack_bytes = slack < at->slack_bytes ? slack : at->slack_bytes;
    at->is_passing = slack > at->slack_bytes + SLACK_MIN;
    at->shard = 0;
    for (unsigned i = 0; i < BZD_HEAP_ARENAS; i++)
        at->is_passing |= bzd_arena_begin_drain(&heap->arenas[i]);
    return at->is_passing;
}

static bool was_written(struct bzd_compaction *at, const struct bzd_store *store) {
    uint64_t before = at->writes;
    at->writes = bzd_store_count_writes(store);
    return at->writes != before;
}

static bool rests(struct bzd_compaction *at, const struct bzd_store *store) {
    at->pieces = was_written(at, store) && at->pieces > PIECES_PER_REST ? at->pieces - PIECES_PER_REST : 0;
    return at->pieces > 0;
}

/**
 * Moves an entry if its memory is being evacuated. If the allocation fails, the entry stays where it is and
 * the evacuation ends.
 */
static bool move_entry(void *user, const struct bzd_spot *spot, bzd_ref ref) {
    (void)user;
    return bzd_arena_is_evacuated(spot->shard->arena, ref) && bzd_shard_tidy(spot->shard, spot->hash, ref);
}

/** Empties the next few evacuated runs of entries, and returns true if none is left. */
static bool move_entries(struct bzd_compaction *at, struct bzd_store *store) {
    for (unsigned runs = 0; runs < RUNS_PER_PIECE && at->arena < BZD_ENTRY_ARENAS;) {
        struct bzd_arena *arena = &store->arenas[at->arena];
        at->run = bzd_arena_next_evacuated(arena, at->run);
        if (at->run == 0) {
            at->arena++;
            continue;
        }
        bzd_run_entries_visit(store, arena, at->run, move_entry, NULL);
        runs++;
    }
    return at->arena == BZD_ENTRY_ARENAS;
}

bool bzd_compact_piece(struct bzd_compaction *at, struct bzd_store *store) {
    struct piece piece = {.at = at};
    if (at->moves_entries && !move_entries(at, store))
        return false;
    for (; !at->skips_values && at->shard < store->shard_count; at->shard++) {
        piece.shard = &store->shards[at->shard];
        if (!tidy_shard(&piece))
            return false;
    }
    return true;
}

uint64_t bzd_compact_pieces(const struct bzd_store *store, uint64_t entry_bytes, uint64_t value_bytes) {
    enum { TABLE_BYTES_PER_KEY = 12 };
    uint64_t cost = value_bytes > 0 ? value_bytes + store->table_claim / TABLE_BYTES_PER_KEY * COST_ENTRY : 0;
    for (unsigned i = 0; i < BZD_HEAP_ARENAS && value_bytes > 0; i++)
        cost += 2 * store->heap.arenas[i].used_bytes;
    return entry_bytes / RUNS_PER_PIECE / BZD_SPAN_SIZE + cost / BZD_TIDY_BYTES + 1;
}

static void go_on(struct bzd_compaction *at, struct bzd_store *store) {
    at->pieces++;
    if (!bzd_compact_piece(at, store))
        return;
    for (unsigned i = 0; i < BZD_HEAP_ARENAS; i++)
        bzd_arena_end_drain(&store->heap.arenas[i], bzd_arena_drain(&store->heap.arenas[i]));
    at->slack_bytes = UINT64_MAX;
    at->is_passing = false;
}

static bool work(struct bzd_compaction *at, struct bzd_store *store, bool is_quiet) {
    struct bzd_heap *heap = &store->heap;
    bool has_worked = bzd_heap_has_dropped(heap);
    bzd_heap_free_spares(heap, true);
    for (unsigned i = 0; i < COLLECTS_MAX; i++)
        (void)bzd_heap_collect(heap);
    if (has_worked || (!is_quiet && !at->is_passing))
        return has_worked;
    if (!at->is_passing && rests(at, store))
        return false;
    for (unsigned i = 0; i < BZD_HEAP_ARENAS && !at->is_passing; i++)
        if (!bzd_arena_release_spare_runs(&heap->arenas[i]))
            return true;
    if (at->is_passing || begin_pass(at, heap)) {
        go_on(at, store);
        return true;
    }
    for (unsigned i = 0; i < BZD_HEAP_ARENAS && !has_worked; i++)
        has_worked = bzd_arena_trim(&heap->arenas[i]);
    return has_worked;
}

bool bzd_compact(struct bzd_compaction *compaction, struct bzd_store *store, bool is_quiet) {
    if (atomic_exchange(&compaction->is_taken, true))
        return false;
    bool has_more = work(compaction, store, is_quiet);
    atomic_store(&compaction->has_more, has_more);
    atomic_store(&compaction->is_taken, false);
    return has_more;
}
