#include "store/compact.h"

#include "base/prefetch.h"
#include "memory/arena_class.h"
#include "store/run_entries.h"

/* The unit of these costs is the time that it takes to move one byte. */
enum { COST_BUCKET = 16, COST_ENTRY = 256, COST_PAGE = 1024 };
/* One step of compaction empties this many runs of entries that are marked for evacuation. */
enum { RUNS_PER_STEP = 4 };
enum { COLLECTS_MAX = 2, SLACK_MIN = 512 * 1024 };
/*
 * A pass reads every key, and writers keep creating unused memory. So while there are writes, compaction
 * skips one round of maintenance for every STEPS_PER_REST steps that the last pass took.
 */
enum { STEPS_PER_REST = 64 };

struct compaction_step {
    struct bzd_compaction *at;
    struct bzd_shard *shard;
    uint32_t entries_seen; /**< the number of entries visited in the current bucket */
    size_t cost;
};

/**
 * Moves the blob of a large string if its arena asks for that. Returns false if this step of compaction has
 * used up its budget. If the allocation fails, the blob stays where it is.
 */
static bool defrag_string(struct compaction_step *step, uint8_t *block) {
    const struct bzd_home home = step->shard->home;
    struct bzd_string_blob *blob = bzd_entry_blob(block);
    if (step->cost >= BZD_DEFRAG_BYTES)
        return false;
    if (!bzd_string_blob_should_move(home.heap, blob))
        return true;
    struct bzd_string_blob *moved = bzd_string_blob_create(home, bzd_string_blob_value(blob), blob->size);
    step->cost += blob->size;
    if (moved != NULL) {
        bzd_entry_set_blob(block, moved);
        bzd_string_blob_release(home.heap, blob);
    }
    return true;
}

/** Continues to compact a collection or a large string, and returns true if that value is finished. */
static bool defrag_value(struct compaction_step *step, bzd_ref ref) {
    struct bzd_compaction *at = step->at;
    struct bzd_value value;
    uint8_t *block = bzd_arena_at(step->shard->arena, ref);
    if (bzd_entry_is_compressed(block))
        return true;
    if (bzd_entry_is_string(block))
        return defrag_string(step, block);
    bzd_shard_value(step->shard, ref, &value);
    while (at->tree < BZD_TREES_MAX && step->cost < BZD_DEFRAG_BYTES) {
        struct bzd_tree *tree = &value.trees[at->tree];
        if (at->rank < bzd_tree_count(tree->home.heap, tree->root)) {
            step->cost += COST_PAGE + bzd_tree_defrag(tree, &at->rank);
        } else {
            at->tree++;
            at->rank = 0;
        }
    }
    bzd_shard_anchor(step->shard, ref, &value);
    return at->tree == BZD_TREES_MAX;
}

/**
 * Works like defrag_value(), but skips a value that a secondary index covers while a query may be reading it.
 */
static bool defrag_unread(struct compaction_step *step, bzd_ref ref) {
    struct bzd_guard *guard = bzd_shard_guard(step->shard);
    if (guard == NULL || !bzd_shard_guards(step->shard, ref))
        return defrag_value(step, ref);
    bzd_rwlock_write_acquire(guard->lock);
    bool is_done = guard->readers > 0 || defrag_value(step, ref);
    bzd_rwlock_write_release(guard->lock);
    return is_done;
}

static void prefetch_entry(void *user, bzd_ref ref) {
    const struct compaction_step *step = user;
    bzd_prefetch(bzd_arena_at(step->shard->arena, ref));
}

static void visit(void *user, bzd_ref ref) {
    struct compaction_step *step = user;
    if (step->entries_seen++ != step->at->entries_done)
        return;
    step->cost += COST_ENTRY;
    if (bzd_entry_has_anchor(bzd_arena_at(step->shard->arena, ref)) && !defrag_unread(step, ref))
        return;
    step->at->entries_done++;
    step->at->tree = 0;
    step->at->rank = 0;
}

static bool reads_values_of(const struct bzd_compaction *at, uint32_t bucket) {
    return bucket < at->partition->table.bucket_count && bzd_partition_may_have_anchor(at->partition, bucket);
}

/**
 * Continues to compact the current bucket. It reads the entries only if the bucket may hold a collection or a
 * large string, so a pass is short if most keys are small strings.
 */
static void defrag_bucket(struct compaction_step *step, const struct bzd_table *table) {
    struct bzd_compaction *at = step->at;
    step->entries_seen = 0;
    step->cost += COST_BUCKET;
    if (reads_values_of(at, at->bucket + 1))
        bzd_table_visit_bucket(table, at->bucket + 1, prefetch_entry, step);
    if (reads_values_of(at, at->bucket))
        bzd_table_visit_bucket(table, at->bucket, visit, step);
    if (at->entries_done >= step->entries_seen) {
        at->bucket++;
        at->entries_done = 0;
    }
}

/** Continues to compact a shard, and returns true if the shard is finished. */
static bool defrag_shard(struct compaction_step *step) {
    struct bzd_compaction *at = step->at;
    struct bzd_shard *shard = step->shard;
    bzd_rwlock_write_acquire(&shard->lock);
    if (at->partition == NULL)
        at->partition = &shard->first;
    while (at->partition != NULL && step->cost < BZD_DEFRAG_BYTES) {
        const struct bzd_partition *partition = at->partition;
        if (partition->collections > 0 && at->bucket < partition->table.bucket_count) {
            defrag_bucket(step, &partition->table);
        } else {
            at->partition = bzd_partition_next(partition);
            at->bucket = at->entries_done = 0;
        }
    }
    bzd_rwlock_write_release(&shard->lock);
    return at->partition == NULL;
}

/**
 * Returns the unused bytes inside the runs of the heap's arenas that need defragmentation. Idle pages do not
 * count, because they can be released without a pass.
 */
static uint64_t slack_of(const struct bzd_heap *heap) {
    uint64_t bytes = 0;
    for (const struct bzd_arena *arena = heap->arenas; arena < heap->arenas + BZD_HEAP_ARENAS; arena++) {
        uint64_t others = arena->used_bytes + arena->idle_bytes, held = arena->held_bytes;
        bytes += bzd_arena_needs_defrag(arena) && held > others ? held - others : 0;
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
    at->steps = was_written(at, store) && at->steps > STEPS_PER_REST ? at->steps - STEPS_PER_REST : 0;
    return at->steps > 0;
}

/**
 * Moves an entry if its memory is being evacuated. If the allocation fails, the entry stays where it is and
 * the evacuation ends.
 */
static bool move_entry(void *user, const struct bzd_run_entry *entry) {
    struct bzd_shard *shard = entry->spot.shard;
    (void)user;
    return bzd_arena_is_evacuated(shard->arena, entry->ref) &&
           bzd_shard_defrag(shard, entry->spot.hash, entry->ref);
}

/** Empties the next few evacuated runs of entries, and returns true if none is left. */
static bool move_entries(struct bzd_compaction *at, struct bzd_store *store) {
    for (unsigned runs = 0; runs < RUNS_PER_STEP && at->arena < BZD_ENTRY_ARENAS;) {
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

bool bzd_compact_step(struct bzd_compaction *at, struct bzd_store *store) {
    struct compaction_step step = {.at = at};
    if (at->moves_entries && !move_entries(at, store))
        return false;
    for (; !at->skips_values && at->shard < store->shard_count; at->shard++) {
        step.shard = &store->shards[at->shard];
        if (!defrag_shard(&step))
            return false;
    }
    return true;
}

uint64_t bzd_compact_estimate_steps(const struct bzd_store *store, uint64_t entry_bytes,
                                    uint64_t value_bytes) {
    enum { TABLE_BYTES_PER_KEY = 12 };
    uint64_t cost = value_bytes > 0 ? value_bytes + store->table_claim / TABLE_BYTES_PER_KEY * COST_ENTRY : 0;
    for (unsigned i = 0; i < BZD_HEAP_ARENAS && value_bytes > 0; i++)
        cost += 2 * store->heap.arenas[i].used_bytes;
    return entry_bytes / RUNS_PER_STEP / BZD_SPAN_SIZE + cost / BZD_DEFRAG_BYTES + 1;
}

static void go_on(struct bzd_compaction *at, struct bzd_store *store) {
    at->steps++;
    if (!bzd_compact_step(at, store))
        return;
    for (unsigned i = 0; i < BZD_HEAP_ARENAS; i++)
        bzd_arena_end_drain(&store->heap.arenas[i], bzd_arena_drain(&store->heap.arenas[i]));
    at->slack_bytes = UINT64_MAX;
    at->is_passing = false;
}

static bool work(struct bzd_compaction *at, struct bzd_store *store, bool is_quiet, bool may_begin) {
    struct bzd_heap *heap = &store->heap;
    bool has_worked = bzd_heap_has_dropped(heap);
    bzd_heap_free_spares(heap, true);
    for (unsigned i = 0; i < COLLECTS_MAX; i++)
        (void)bzd_heap_collect(heap);
    if (has_worked || (!is_quiet && !at->is_passing))
        return has_worked;
    if (!at->is_passing && rests(at, store))
        return false;
    for (unsigned i = 0; i < BZD_ARENAS && !at->is_passing; i++)
        if (!bzd_arena_release_spare_runs(&store->arenas[i]))
            return true;
    if (at->is_passing || (may_begin && begin_pass(at, heap))) {
        go_on(at, store);
        return true;
    }
    for (unsigned i = 0; i < BZD_HEAP_ARENAS && !has_worked; i++)
        has_worked = bzd_arena_trim(&heap->arenas[i]);
    return has_worked;
}

bool bzd_compact(struct bzd_compaction *compaction, struct bzd_store *store, bool is_quiet, bool may_begin) {
    if (atomic_exchange(&compaction->is_taken, true))
        return false;
    bool has_more = work(compaction, store, is_quiet, may_begin);
    atomic_store(&compaction->has_more, has_more);
    atomic_store(&compaction->is_taken, false);
    return has_more;
}
