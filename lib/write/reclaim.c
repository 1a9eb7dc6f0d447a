#include "write/reclaim.h"

#include "store/compression.h"
#include "write/core.h"

enum {
    /*
     * The tolerance is 1/TOLERANCE_SHARE of the limit. Work begins one and a half tolerances above the limit,
     * and the footprint may grow by one more tolerance during a compaction pass.
     */
    TOLERANCE_SHARE = 144,
    TOLERANCE_MIN = 128 * 1024,
    /* Eviction keeps 1/MARGIN_SHARE of the limit free, so that normal fragmentation causes no compaction. */
    MARGIN_SHARE = 200,
    INCREMENT_SHARE = 4, /* A gain or growth below tolerance / INCREMENT_SHARE is not worth a pass. */
    OVERHEAD_SHARE = 3,  /* The overhead is at most 1/OVERHEAD_SHARE of the limit. */
    NEARLY_FULL_SHARE = 8,
    SLACK_SHARE = 16,            /* After compression, slack above data / SLACK_SHARE starts a pass. */
    PLANS_AFTER_COMPRESSION = 4, /* Each pass empties only below-average runs, so several are needed. */
    DISCARD_BYTES = 128 * 1024,  /* the idle bytes returned to the system at a time */
};

static uint64_t larger(uint64_t left, uint64_t right) {
    return left > right ? left : right;
}

static uint64_t smaller(uint64_t left, uint64_t right) {
    return left < right ? left : right;
}

static uint64_t minus(uint64_t left, uint64_t right) {
    return left > right ? left - right : 0;
}

static uint64_t load(const _Atomic uint64_t *number) {
    return atomic_load_explicit(number, memory_order_relaxed);
}

static __attribute__((noinline)) uint64_t tolerance_of(uint64_t bytes) {
    return larger(bytes / TOLERANCE_SHARE, TOLERANCE_MIN);
}

static uint64_t increment_of(uint64_t bytes) {
    return tolerance_of(bytes) / INCREMENT_SHARE;
}

static uint64_t ceiling_of(uint64_t limit) {
    return limit + smaller(tolerance_of(limit) * 3 / 2, UINT64_MAX - limit);
}

/**
 * Returns the memory footprint. Memory that is kept only for readers is left out, because it is freed when
 * they have finished. String buffers are left out too, because the write that stores one makes room for it.
 */
static uint64_t footprint_of(const struct bzd_core *core) {
    const struct bzd_store *store = &core->store;
    uint64_t bytes = load(&store->table_claim) + load(&core->log.kept_bytes);
    for (unsigned i = 0; i < BZD_ARENAS; i++)
        bytes += minus(load(&store->arenas[i].held_bytes), load(&store->arenas[i].gone_bytes));
    return minus(bytes, load(&store->retired_bytes) + bzd_heap_buffer_bytes(&store->heap));
}

/** Returns the slack (see reclaim.h) without the idle pages, which can be given back at any time. */
static uint64_t slack_of(const struct bzd_core *core) {
    uint64_t others = bzd_store_claimed_bytes(&core->store);
    for (unsigned i = 0; i < BZD_ARENAS; i++)
        others += load(&core->store.arenas[i].idle_bytes);
    return minus(footprint_of(core), others);
}

static uint64_t overhead_for(uint64_t limit, uint64_t slack) {
    return smaller(slack + limit / MARGIN_SHARE, minus(limit, BZD_RECLAIM_LIMIT_MIN) / OVERHEAD_SHARE);
}

void bzd_reclaim_review_overhead(struct bzd_core *core, uint64_t limit) {
    uint64_t overhead = load(&core->reclaim.overhead_bytes);
    uint64_t most = overhead > 0 ? overhead_for(limit, slack_of(core)) : 0;
    if (most < overhead)
        (void)atomic_compare_exchange_strong(&core->reclaim.overhead_bytes, &overhead, most);
}

void bzd_reclaim_reset(struct bzd_reclaim *reclaim) {
    reclaim->threshold_bytes = 0;
    reclaim->overhead_bytes = 0;
}

/* -- The work. The mutex is held. -------------------------------------------------------------------- */

/** Returns some idle pages to the system. The result is their size in bytes. */
static uint64_t discard_idle(struct bzd_core *core) {
    struct bzd_reclaim *reclaim = &core->reclaim;
    uint64_t bytes = 0;
    for (unsigned i = 0; i < BZD_ARENAS && bytes < DISCARD_BYTES; i++) {
        struct bzd_arena *arena = &core->store.arenas[reclaim->next_arena++ % BZD_ARENAS];
        bytes += bzd_arena_discard_idle(arena, DISCARD_BYTES - bytes);
    }
    if (bytes > 0)
        reclaim->overhead_bytes = larger(reclaim->overhead_bytes, overhead_for(reclaim->limit_bytes, 0));
    return bytes;
}

static void end_evacuation(struct bzd_arena *arenas, unsigned count) {
    for (unsigned i = 0; i < count; i++)
        bzd_arena_end_evacuation(&arenas[i]);
}

/**
 * Marks runs in `count` arenas for evacuation, and returns the bytes that emptying them would free. If that
 * is less than `gain_min`, it cancels the evacuation again.
 */
static uint64_t begin_evacuation(struct bzd_arena *arenas, unsigned count, uint64_t gain_min) {
    uint64_t bytes = 0;
    for (unsigned i = 0; i < count; i++)
        bytes += bzd_arena_begin_evacuation(&arenas[i]);
    if (bytes < gain_min)
        end_evacuation(arenas, count);
    return bytes;
}

/** Frees the blocks and runs that are kept for reuse, and gives all idle pages back. */
static void free_spares(struct bzd_core *core) {
    bzd_heap_free_spares(&core->store.heap, false);
    for (unsigned i = 0; i < BZD_ARENAS; i++)
        while (!bzd_arena_release_spare_runs(&core->store.arenas[i]))
            continue;
    while (discard_idle(core) > 0)
        continue;
}

/**
 * Returns by how much the footprint may grow during a compaction pass. Any amount by which it already exceeds
 * the ceiling is deducted. Otherwise each of a series of passes that gain little would raise the footprint by
 * one tolerance.
 */
static uint64_t credit_of(const struct bzd_core *core, uint64_t scale) {
    uint64_t excess = minus(footprint_of(core), ceiling_of(core->reclaim.limit_bytes));
    return larger(minus(tolerance_of(scale), excess), increment_of(scale) / 2);
}

/**
 * Measures the overhead, which is the unused memory that compaction cannot free. Begins a compaction pass if
 * that would free enough memory.
 */
static void plan(struct bzd_core *core) {
    struct bzd_reclaim *reclaim = &core->reclaim;
    struct bzd_store *store = &core->store;
    free_spares(core);
    uint64_t slack = slack_of(core);
    uint64_t scale = larger(reclaim->limit_bytes, footprint_of(core)), gain_min = increment_of(scale) / 2;
    uint64_t entry_gain = begin_evacuation(store->arenas, BZD_ENTRY_ARENAS, gain_min);
    uint64_t value_gain = begin_evacuation(store->heap.arenas, BZD_HEAP_ARENAS, gain_min);
    bool moves_entries = entry_gain >= gain_min, moves_values = value_gain >= gain_min;
    slack = smaller(slack, slack_of(core));
    reclaim->overhead_bytes = overhead_for(reclaim->limit_bytes, minus(slack, entry_gain + value_gain));
    reclaim->planned_claim = bzd_store_claimed_bytes(store);
    reclaim->pass = (struct bzd_compaction){.is_passing = moves_entries || moves_values,
                                            .moves_entries = moves_entries,
                                            .skips_values = !moves_values};
    reclaim->credit_left = credit_of(core, scale);
    reclaim->step_credit =
        reclaim->credit_left / bzd_compact_estimate_steps(store, entry_gain, moves_values ? value_gain : 0);
}

static void end_pass(struct bzd_core *core) {
    end_evacuation(core->store.arenas, BZD_ARENAS);
    core->reclaim.pass.is_passing = false;
    core->reclaim.has_passed = true;
    core->reclaim.threshold_bytes = ceiling_of(core->reclaim.limit_bytes);
}

/**
 * Runs one step of the compaction pass, and raises the threshold by a small credit for that step. The memory
 * that the step frees is subtracted from the threshold. Otherwise writes could use that memory without
 * advancing the pass, and fragmentation would build up again. The threshold stays near the limit, because
 * pages that are released below the limit would be needed again at once.
 */
static void continue_pass(struct bzd_core *core) {
    struct bzd_reclaim *reclaim = &core->reclaim;
    uint64_t credit = smaller(reclaim->step_credit, reclaim->credit_left), slack = slack_of(core);
    bool is_complete = bzd_compact_step(&reclaim->pass, &core->store);
    uint64_t freed = minus(slack, slack_of(core));
    reclaim->credit_left -= credit;
    uint64_t lowest = reclaim->limit_bytes - tolerance_of(reclaim->limit_bytes);
    reclaim->threshold_bytes = larger(minus(reclaim->threshold_bytes + credit, freed), lowest);
    if (is_complete)
        end_pass(core);
}

/**
 * Resets the state if the limit has changed, and sets the scarcity level of the arenas. Returns false if
 * there is no limit, or if it is too small to apply to the footprint.
 */
static bool follow_limit(struct bzd_core *core) {
    struct bzd_reclaim *reclaim = &core->reclaim;
    uint64_t limit = core->memory_limit, footprint = footprint_of(core);
    if (limit != reclaim->limit_bytes || reclaim->threshold_bytes == 0) {
        end_pass(core);
        reclaim->limit_bytes = limit;
        reclaim->threshold_bytes = larger(ceiling_of(limit), footprint);
        reclaim->overhead_bytes = 0;
        reclaim->last_bytes = footprint;
        reclaim->planned_claim = UINT64_MAX;
        reclaim->has_passed = false;
    }
    uint64_t counted = bzd_store_claimed_bytes(&core->store) + reclaim->overhead_bytes;
    enum bzd_scarcity scarcity = counted > limit - limit / NEARLY_FULL_SHARE ? BZD_NEARLY_FULL : BZD_LIMITED;
    for (unsigned i = 0; i < BZD_ARENAS; i++)
        bzd_arena_set_scarcity(&core->store.arenas[i],
                               limit > BZD_RECLAIM_LIMIT_MIN ? scarcity : BZD_UNLIMITED);
    return limit > BZD_RECLAIM_LIMIT_MIN;
}

/**
 * Raises the threshold, so that the footprint may grow by one increment before the next compaction pass is
 * planned.
 */
static void rest(struct bzd_core *core, uint64_t demand) {
    uint64_t footprint = footprint_of(core) + demand;
    core->reclaim.threshold_bytes =
        larger(ceiling_of(core->reclaim.limit_bytes), footprint + increment_of(footprint));
    core->reclaim.has_passed = false;
}

/** Predicts the footprint after a write. Its `growth` adds nothing if the heap has a spare block for it. */
static uint64_t footprint_after(struct bzd_core *core, uint64_t demand, size_t growth) {
    const bool has_spare = bzd_heap_has_spare(&core->store.heap, growth, bzd_heap_fitting_size_max(growth));
    return footprint_of(core) + demand - (has_spare ? growth : 0);
}

/**
 * Frees memory before a write that needs `demand` bytes. If the footprint is far above the threshold because
 * the limit was lowered, each write brings it down by only one increment.
 */
static void work_for_write(struct bzd_core *core, uint64_t demand, size_t growth) {
    struct bzd_reclaim *reclaim = &core->reclaim;
    uint64_t enough = minus(reclaim->last_bytes, DISCARD_BYTES);
    bool may_plan = true;
    while (footprint_after(core, demand, growth) > larger(reclaim->threshold_bytes, enough)) {
        if (discard_idle(core) > 0 || bzd_heap_free_oldest_spare(&core->store.heap))
            continue;
        if (reclaim->pass.is_passing) {
            continue_pass(core);
        } else if (may_plan && (!reclaim->has_passed || demand > increment_of(reclaim->limit_bytes))) {
            may_plan = false;
            plan(core);
        } else {
            rest(core, demand);
        }
    }
    /* The threshold may be above the ceiling by now. Free spare blocks down to the ceiling anyway. */
    while (footprint_after(core, demand, growth) > ceiling_of(reclaim->limit_bytes) &&
           bzd_heap_free_oldest_spare(&core->store.heap))
        continue;
    reclaim->last_bytes = footprint_after(core, demand, growth);
}

static bool work_for_upkeep(struct bzd_core *core) {
    struct bzd_reclaim *reclaim = &core->reclaim;
    uint64_t footprint = footprint_of(core), ceiling = ceiling_of(reclaim->limit_bytes);
    bzd_reclaim_review_overhead(core, reclaim->limit_bytes);
    if (reclaim->pass.is_passing) {
        continue_pass(core);
        return true;
    }
    reclaim->threshold_bytes =
        larger(ceiling, smaller(reclaim->threshold_bytes, footprint + increment_of(footprint)));
    if (footprint <= ceiling)
        return false;
    if (discard_idle(core) > 0 || bzd_heap_free_oldest_spare(&core->store.heap))
        return true;
    /* A compaction pass is repeated only after the footprint has grown, or after data has been removed. */
    if (footprint > reclaim->threshold_bytes && reclaim->has_passed)
        rest(core, 0);
    if (footprint <= reclaim->threshold_bytes &&
        bzd_store_claimed_bytes(&core->store) + increment_of(footprint) > reclaim->planned_claim)
        return false;
    plan(core);
    if (!reclaim->pass.is_passing)
        rest(core, 0);
    return reclaim->pass.is_passing;
}

/**
 * Returns true if compression has converted much of the data, and has left slack that is worth a compaction
 * pass.
 */
static bool has_slack_from_compression(const struct bzd_core *core) {
    const uint64_t claimed = bzd_store_claimed_bytes(&core->store);
    return load(&core->store.dictionaries.work_done) > larger(claimed, BZD_RECLAIM_LIMIT_MIN) &&
           !bzd_compression_has_work(&core->store) && slack_of(core) > claimed / SLACK_SHARE;
}

static bool work_after_compression(struct bzd_core *core) {
    struct bzd_reclaim *reclaim = &core->reclaim;
    if (reclaim->pass.is_passing) {
        continue_pass(core);
    } else if (has_slack_from_compression(core)) {
        core->store.dictionaries.work_done = 0;
        reclaim->plans_left = PLANS_AFTER_COMPRESSION;
    } else if (reclaim->plans_left == 0) {
        return false;
        /* Plan as soon as few pages are idle, because under writes some always are. */
    } else if (discard_idle(core) < DISCARD_BYTES) {
        reclaim->plans_left--;
        plan(core);
    }
    return true;
}

/* -- Callers ----------------------------------------------------------------------------------------- */

bool bzd_reclaim_is_due(const struct bzd_core *core, uint64_t demand) {
    const struct bzd_heap *heap = &core->store.heap;
    const uint64_t limit = load(&core->memory_limit);
    if (limit <= BZD_RECLAIM_LIMIT_MIN)
        return false;
    const uint64_t footprint = footprint_of(core) + demand;
    return footprint > load(&core->reclaim.threshold_bytes) ||
           (bzd_heap_spare_bytes(heap) > bzd_heap_buffer_bytes(heap) && footprint > ceiling_of(limit));
}

void bzd_reclaim_for_write(struct bzd_core *core, uint64_t demand, size_t growth) {
    bzd_mutex_acquire(&core->reclaim.mutex);
    if (follow_limit(core))
        work_for_write(core, demand, growth);
    bzd_mutex_release(&core->reclaim.mutex);
}

void bzd_reclaim_note_growth(struct bzd_core *core, uint64_t bytes) {
    struct bzd_reclaim *reclaim = &core->reclaim;
    if (bytes <= tolerance_of(core->memory_limit) / 2)
        return;
    bzd_mutex_acquire(&reclaim->mutex);
    if (follow_limit(core)) {
        end_pass(core);
        reclaim->has_passed = false;
    }
    bzd_mutex_release(&reclaim->mutex);
}

bool bzd_reclaim_round(struct bzd_core *core) {
    bzd_mutex_acquire(&core->reclaim.mutex);
    bool has_more = (follow_limit(core) && work_for_upkeep(core)) || work_after_compression(core);
    bzd_mutex_release(&core->reclaim.mutex);
    return has_more;
}
