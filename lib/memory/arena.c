#include "memory/arena.h"

#include <string.h>

#include "base/invariant.h"
#include "base/prefetch.h"
#include "memory/arena_cache.h"
#include "memory/poison.h"
#include "os/mapping.h"

enum { SMALL_MAX = BZD_CLASS_SIZE_MAX }; /* above, a block is a run of its own */

static unsigned spans_for(size_t size) {
    return (unsigned)((size + BZD_SPAN_SIZE - 1) / BZD_SPAN_SIZE);
}

size_t bzd_arena_block_size(size_t size) {
    if (size <= SMALL_MAX)
        return bzd_class_round_up(size);
    if (size <= BZD_RUN_SIZE_MAX) /* the pages behind are not touched */
        return (size + BZD_PAGE_SIZE - 1) & ~(size_t)(BZD_PAGE_SIZE - 1);
    return bzd_region_large_size(size);
}

/* -- References ----------------------------------------------------------------------------------- */

/* These two functions keep a dozen inline copies out of the library. */
__attribute__((noinline)) void bzd_arena_lock(struct bzd_arena *arena) {
    bzd_spin_mutex_acquire(&arena->mutex);
}

__attribute__((noinline)) void bzd_arena_unlock(struct bzd_arena *arena) {
    if (arena->destroyed == NULL)
        bzd_spin_mutex_release(&arena->mutex);
    else
        bzd_region_unlock_and_unmap(arena);
}

static bzd_ref make_ref(const struct bzd_region *region, size_t unit) {
    return (bzd_ref)region->index << BZD_REF_OFFSET_BITS | unit;
}

static uint32_t ref_region(bzd_ref ref) {
    return (uint32_t)(ref >> BZD_REF_OFFSET_BITS);
}

/** Offset of a block in its region, in units. */
static uint32_t ref_unit(bzd_ref ref) {
    return (uint32_t)(ref & (((uint64_t)1 << BZD_REF_OFFSET_BITS) - 1));
}

/** The run a block stands in. */
static struct bzd_run *run_of(struct bzd_region *region, bzd_ref ref) {
    struct bzd_run *run = &region->spans[ref_unit(ref) >> (BZD_SPAN_BITS - BZD_UNIT_BITS)];
    return run - run->distance;
}

/* -- Lists of runs with room ----------------------------------------------------------------------- */

/** The run with an id as the lists hold it. */
static struct bzd_run *run_at(const struct bzd_arena *arena, uint32_t id) {
    return &bzd_region_find(arena, id >> BZD_SPAN_ID_BITS)->spans[id & (BZD_REGION_SPANS - 1)];
}

static uint32_t run_id(const struct bzd_region *region, const struct bzd_run *run) {
    return region->index << BZD_SPAN_ID_BITS | (uint32_t)(run - region->spans);
}

/** A run that gets room goes to the front: it is nearly full, and sparse ones may drain behind it. */
void bzd_run_link(struct bzd_arena *arena, struct bzd_region *region, struct bzd_run *run) {
    uint32_t *head = &arena->partial_runs[run->class_index];
    uint32_t id = run_id(region, run);
    run->previous = 0;
    run->next = *head;
    if (run->next != 0)
        run_at(arena, run->next)->previous = id;
    *head = id;
}

void bzd_run_unlink(struct bzd_arena *arena, struct bzd_run *run) {
    if (run->previous != 0)
        run_at(arena, run->previous)->next = run->next;
    else
        arena->partial_runs[run->class_index] = run->next;
    if (run->next != 0)
        run_at(arena, run->next)->previous = run->previous;
}

/* -- Blocks of a class ----------------------------------------------------------------------------- */

/** Creates a run for a class that has no run with room. Returns false if there is no memory. */
static __attribute__((cold, noinline)) bool make_run(struct bzd_arena *arena, unsigned class_index) {
    unsigned span_count = bzd_class_spans(bzd_class_size(class_index));
    unsigned span;
    size_t size = (size_t)span_count * BZD_SPAN_SIZE, rest = size % bzd_class_size(class_index);
    if (rest >= BZD_PAGE_SIZE && arena->scarcity != BZD_UNLIMITED)
        size -= rest;
    struct bzd_region *region = bzd_region_take(arena, BZD_REGION_BLOCKS, span_count, size, &span);
    if (region == NULL)
        return false;
    bzd_poison(region, bzd_span_unit(span), (size_t)span_count * BZD_SPAN_SIZE);
    struct bzd_run *run = &region->spans[span];
    run->free_block = BZD_UNIT_NONE;
    run->fresh = bzd_span_unit(span);
    run->used_count = 0;
    run->class_index = (uint16_t)class_index;
    bzd_run_link(arena, region, run);
    return true;
}

/** Prefetches the cache lines to which one of the next blocks of a run will be written. */
static inline void expect_block(const uint8_t *block) {
    bzd_prefetch_for_write(block);
    bzd_prefetch_for_write(block + 64);
}

/** Takes a freed block, or the next one that was never used, from a run that has one. */
static inline uint32_t take_block(struct bzd_arena *arena, struct bzd_region *region, struct bzd_run *run,
                                  size_t block_size) {
    enum { BLOCKS_AHEAD = 4 };
    uint32_t unit = run->free_block;
    if (unit != BZD_UNIT_NONE) {
        run->free_block = bzd_next_free_block(region, unit);
        if (run->free_block != BZD_UNIT_NONE)
            expect_block(bzd_region_at(region, run->free_block));
        return unit;
    }
    unit = run->fresh;
    run->fresh += (uint32_t)(block_size / BZD_UNIT_SIZE);
    expect_block(bzd_region_at(region, unit) + BLOCKS_AHEAD * block_size);
    bzd_region_touch(arena, region, (size_t)unit * BZD_UNIT_SIZE, block_size);
    return unit;
}

/**
 * Returns a size class that has room and whose blocks are at most an eighth larger, or else `class_index`
 * itself. If every size had a run of its own, the partly filled runs would waste much of a small memory
 * limit.
 */
static unsigned find_similar_class(const struct bzd_arena *arena, unsigned class_index) {
    size_t size_max = bzd_class_size(class_index) + bzd_class_size(class_index) / 8;
    for (unsigned other = class_index + 1; other < BZD_ARENA_CLASSES && bzd_class_size(other) <= size_max;
         other++)
        if (arena->partial_runs[other] != 0)
            return other;
    return class_index;
}

blitzdb_status bzd_arena_alloc_locked(struct bzd_arena *arena, size_t size, bzd_ref *ref_out) {
    unsigned class_index = bzd_class_of(size);
    if (arena->partial_runs[class_index] == 0 && arena->scarcity == BZD_NEARLY_FULL)
        class_index = find_similar_class(arena, class_index);
    size_t block_size = bzd_class_size(class_index);
    if (arena->partial_runs[class_index] == 0 && !make_run(arena, class_index))
        return BLITZDB_NO_MEMORY;
    uint32_t id = arena->partial_runs[class_index];
    struct bzd_region *region = bzd_region_find(arena, id >> BZD_SPAN_ID_BITS);
    struct bzd_run *run = &region->spans[id & (BZD_REGION_SPANS - 1)];
    *ref_out = make_ref(region, take_block(arena, region, run, block_size));
    bzd_unpoison(region, ref_unit(*ref_out), bzd_arena_block_size(size));
    run->used_count++;
    region->used_bytes += (uint32_t)block_size;
    bzd_arena_count(&arena->used_bytes, block_size);
    if (bzd_run_is_full(region, run))
        bzd_run_unlink(arena, run);
    return BLITZDB_OK;
}

static bool is_spare(const struct bzd_arena *arena, const struct bzd_region *region,
                     const struct bzd_run *run) {
    return run->class_index < arena->spare_classes && arena->scarcity != BZD_NEARLY_FULL &&
           bzd_run_is_offered(region, run) && run->previous == 0 && run->next == 0;
}

static void release_spare_run(struct bzd_arena *arena, unsigned class_index) {
    uint32_t id = arena->partial_runs[class_index];
    if (id == 0 || run_at(arena, id)->used_count > 0)
        return;
    bzd_run_unlink(arena, run_at(arena, id));
    bzd_region_release(arena, bzd_region_find(arena, id >> BZD_SPAN_ID_BITS), id & (BZD_REGION_SPANS - 1));
}

__attribute__((cold)) bool bzd_arena_release_spare_runs(struct bzd_arena *arena) {
    unsigned class_index = 0;
    bzd_arena_lock(arena);
    uint64_t mappings = bzd_arena_mappings(arena);
    while (class_index < arena->spare_classes && bzd_arena_mappings(arena) == mappings)
        release_spare_run(arena, class_index++);
    bzd_arena_unlock(arena);
    return class_index == arena->spare_classes;
}

/** Gives back a run whose last block has been freed. */
static inline void release_run(struct bzd_arena *arena, struct bzd_region *region,
                               const struct bzd_run *run) {
    const unsigned span = (unsigned)(run - region->spans);
    bzd_poison(region, bzd_span_unit(span), (size_t)run->span_count * BZD_SPAN_SIZE);
    bzd_region_release(arena, region, span);
}

static void free_small(struct bzd_arena *arena, struct bzd_region *region, struct bzd_run *run,
                       uint32_t unit) {
    bool was_full = bzd_run_is_full(region, run);
    if (--run->used_count == 0 && (was_full || !is_spare(arena, region, run))) {
        if (!was_full && bzd_run_is_offered(region, run))
            bzd_run_unlink(arena, run);
        release_run(arena, region, run);
        return;
    }
    memcpy(bzd_region_at(region, unit), &run->free_block, sizeof run->free_block);
    bzd_poison(region, unit, bzd_class_size(run->class_index));
    run->free_block = unit;
    if (!was_full || !bzd_run_is_offered(region, run))
        return;
    if (run->class_index < arena->spare_classes)
        release_spare_run(arena, run->class_index);
    bzd_run_link(arena, region, run);
}

/* -- Blocks that are a run -------------------------------------------------------------------------- */

static __attribute__((cold)) blitzdb_status alloc_run(struct bzd_arena *arena, size_t size,
                                                      bzd_ref *ref_out) {
    unsigned span;
    struct bzd_region *region = bzd_region_take(arena, BZD_REGION_BLOCKS, spans_for(size), size, &span);
    if (region == NULL)
        return BLITZDB_NO_MEMORY;
    region->used_bytes += (uint32_t)bzd_arena_block_size(size);
    bzd_arena_count(&arena->used_bytes, bzd_arena_block_size(size));
    region->spans[span].used_count = 1;
    region->spans[span].class_index = BZD_CLASS_NONE;
    region->spans[span].fresh = bzd_span_unit(span) + (uint32_t)(bzd_arena_block_size(size) / BZD_UNIT_SIZE);
    bzd_region_touch(arena, region, (size_t)span * BZD_SPAN_SIZE, size);
    bzd_poison(region, bzd_span_unit(span), (size_t)spans_for(size) * BZD_SPAN_SIZE);
    bzd_unpoison(region, bzd_span_unit(span), bzd_arena_block_size(size));
    *ref_out = make_ref(region, bzd_span_unit(span));
    return BLITZDB_OK;
}

/* -- The arena -------------------------------------------------------------------------------------- */

__attribute__((cold)) blitzdb_status bzd_arena_init(struct bzd_arena *arena, const blitzdb_env *env) {
    memset(arena, 0, sizeof *arena);
    arena->env = env;
    arena->lender = arena;
    arena->page_parts = (uint32_t)(bzd_page_size() / BZD_PAGE_SIZE);
    bzd_spin_mutex_init(&arena->mutex);
    return BLITZDB_OK;
}

__attribute__((cold)) void bzd_arena_deinit(struct bzd_arena *arena) {
    BZD_INVARIANT(bzd_arena_is_valid(arena));
    bzd_arena_cache_destroy_all(arena);
    bzd_region_destroy_all(arena);
    bzd_spin_mutex_deinit(&arena->mutex);
}

static blitzdb_status alloc_any(struct bzd_arena *arena, size_t size, bzd_ref *ref_out) {
    if (size <= SMALL_MAX)
        return bzd_arena_alloc_locked(arena, size, ref_out);
    if (size <= BZD_RUN_SIZE_MAX)
        return alloc_run(arena, size, ref_out);
    return bzd_arena_alloc_large(arena, size, ref_out);
}

/** Returns true if blocks of this size go through the caches now. */
static bool is_cached(const struct bzd_arena *arena, size_t size) {
    return __builtin_expect(atomic_load_explicit(&arena->is_caching, memory_order_relaxed), 0) &&
           size <= BZD_CACHED_SIZE_MAX;
}

blitzdb_status bzd_arena_alloc(struct bzd_arena *arena, size_t size, bzd_ref *ref_out) {
    BZD_ASSERT(size > 0 && size <= (size_t)1 << 31);
    if (is_cached(arena, size) && bzd_arena_cache_alloc(arena, size, ref_out))
        return BLITZDB_OK;
    if (!bzd_spin_mutex_try_acquire(&arena->mutex)) {
        bzd_arena_lock(arena);
        arena->is_contended = true;
        bzd_arena_cache_start(arena);
    }
    blitzdb_status status = alloc_any(arena, size, ref_out);
    if (status != BLITZDB_OK && (arena->drained_regions != 0 || arena->is_evacuating)) {
        bzd_drain_end(arena); /* the room in the regions that were to leave is needed after all */
        bzd_evacuation_cancel(arena);
        status = alloc_any(arena, size, ref_out);
    }
    bzd_arena_unlock(arena);
    return status;
}

bool bzd_arena_alloc_in_run(struct bzd_arena *arena, size_t size, bzd_ref *ref_out) {
    if (size > SMALL_MAX || atomic_load_explicit(&arena->used_bytes, memory_order_relaxed) == 0)
        return false;
    bzd_arena_lock(arena);
    bool is_allocated = arena->partial_runs[bzd_class_of(size)] != 0 &&
                        bzd_arena_alloc_locked(arena, size, ref_out) == BLITZDB_OK;
    bzd_arena_unlock(arena);
    return is_allocated;
}

blitzdb_status bzd_arena_lend(struct bzd_arena *arena, size_t size, bzd_ref *ref_out) {
    BZD_ASSERT(size >= BZD_LEND_MIN && size <= BZD_LEND_MAX && (size & (size - 1)) == 0);
    unsigned span;
    bzd_arena_lock(arena);
    struct bzd_region *region = bzd_region_take(arena, BZD_REGION_LENT, spans_for(size), 0, &span);
    if (region != NULL) {
        region->spans[span].class_index = BZD_CLASS_LENT;
        bzd_unpoison(region, bzd_span_unit(span), size);
        *ref_out = make_ref(region, bzd_span_unit(span));
    }
    bzd_arena_unlock(arena);
    return region != NULL ? BLITZDB_OK : BLITZDB_NO_MEMORY;
}

__attribute__((cold)) void bzd_arena_take_back(struct bzd_arena *arena, bzd_ref ref, size_t size) {
    /*
     * The borrower has touched the pages. They are discarded before the mutex is taken, because a flush
     * returns thousands of pieces in a row. Only a page that is larger than a span may be shared with another
     * run.
     */
    const bool has_own_pages = arena->page_parts <= BZD_SPAN_PAGES;
    if (has_own_pages)
        arena->env->discard(arena->env->user, bzd_arena_at(arena, ref), size);
    bzd_arena_lock(arena);
    struct bzd_region *region = bzd_region_find(arena, ref_region(ref));
    struct bzd_run *run = run_of(region, ref);
    BZD_ASSERT(run->class_index == BZD_CLASS_LENT && run->span_count == spans_for(size));
    unsigned span = (unsigned)(run - region->spans);
    if (!has_own_pages) {
        bzd_region_touch(arena, region, (size_t)span * BZD_SPAN_SIZE, size);
        (void)bzd_region_discard(arena, region, span, span + run->span_count);
    }
    release_run(arena, region, run);
    bzd_arena_unlock(arena);
}

/** Less than four fifths of the run are in use, and it is not the one that the next block comes from. */
static bool run_is_sparse(const struct bzd_arena *arena, const struct bzd_region *region,
                          const struct bzd_run *run) {
    size_t used_bytes = run->used_count * bzd_class_size(run->class_index);
    return used_bytes * 5 < (size_t)run->span_count * BZD_SPAN_SIZE * 4 &&
           arena->partial_runs[run->class_index] != run_id(region, run);
}

/** It holds an eighth more than is used. */
static bool is_sparse(const struct bzd_arena *arena) {
    uint64_t used = atomic_load_explicit(&arena->used_bytes, memory_order_relaxed);
    uint64_t held = atomic_load_explicit(&arena->held_bytes, memory_order_relaxed);
    return held > used + used / 8;
}

__attribute__((cold)) bool bzd_arena_needs_defrag(const struct bzd_arena *arena) {
    return bzd_arena_is_small(arena) && is_sparse(arena) && arena->scarcity != BZD_NEARLY_FULL;
}

bool bzd_arena_is_evacuated(const struct bzd_arena *arena, bzd_ref ref) {
    const struct bzd_region *region = bzd_region_find(arena, ref_region(ref));
    uint32_t span = ref_unit(ref) >> (BZD_SPAN_BITS - BZD_UNIT_BITS);
    return !region->is_large && atomic_load_explicit(&region->spans[span].is_evacuated, memory_order_relaxed);
}

/** Returns the first chosen run of a region that begins after `ref`, or 0. */
static bzd_ref find_evacuated(const struct bzd_region *region, bzd_ref ref) {
    for (unsigned span = 0; region != NULL && !region->is_large && span < BZD_REGION_SPANS; span++) {
        const struct bzd_run *run = &region->spans[span];
        if (run->is_evacuated && run->distance == 0 && make_ref(region, bzd_span_unit(span)) > ref)
            return make_ref(region, bzd_span_unit(span));
    }
    return 0;
}

__attribute__((cold)) bzd_ref bzd_arena_next_evacuated(struct bzd_arena *arena, bzd_ref ref) {
    bzd_ref found = 0;
    bool has_region = true;
    for (uint32_t index = ref != 0 ? ref_region(ref) : 1; has_region && found == 0; index++) {
        bzd_arena_lock(arena);
        has_region = arena->is_evacuating && index < arena->index_end;
        found = has_region ? find_evacuated(bzd_region_find(arena, index), ref) : 0;
        bzd_arena_unlock(arena);
    }
    return found;
}

static bool visit_part(const struct bzd_region *region, const struct bzd_run *run, unsigned part,
                       void (*visit)(void *user, bzd_ref ref), void *user) {
    const uint32_t step = (uint32_t)(bzd_class_size(run->class_index) / BZD_UNIT_SIZE);
    const uint32_t begin = bzd_span_unit((unsigned)(run - region->spans)) + part * BZD_RUN_PART_BLOCKS * step;
    const uint32_t end = begin + BZD_RUN_PART_BLOCKS * step;
    bool is_free[BZD_RUN_PART_BLOCKS] = {false};
    for (uint32_t unit = run->free_block; unit != BZD_UNIT_NONE;) {
        if (unit >= begin && unit < end)
            is_free[(unit - begin) / step] = true;
        unit = bzd_next_free_block(region, unit);
    }
    for (uint32_t i = 0, unit = begin; unit < end && unit < run->fresh; i++, unit += step)
        if (!is_free[i])
            visit(user, make_ref(region, unit));
    return end < run->fresh;
}

__attribute__((cold)) bool bzd_arena_visit_run(struct bzd_arena *arena, bzd_ref ref, unsigned part,
                                               void (*visit)(void *user, bzd_ref ref), void *user) {
    bzd_arena_cache_stop(arena);
    bzd_arena_lock(arena);
    struct bzd_region *region = bzd_region_find(arena, ref_region(ref));
    const struct bzd_run *run = region != NULL && !region->is_large ? run_of(region, ref) : NULL;
    const bool has_more = run != NULL && run->span_count > 0 && run->class_index < BZD_ARENA_CLASSES &&
                          visit_part(region, run, part, visit, user);
    bzd_arena_unlock(arena);
    return has_more;
}

__attribute__((cold)) bool bzd_arena_should_move(struct bzd_arena *arena, bzd_ref ref, size_t size) {
    if (atomic_load_explicit(&arena->is_evacuating, memory_order_relaxed))
        return bzd_arena_is_evacuated(arena, ref);
    bool is_drained = bzd_arena_drain(arena) != 0;
    if (size > BZD_RUN_SIZE_MAX || (!is_drained && (size > SMALL_MAX || !bzd_arena_needs_defrag(arena))))
        return false;
    bzd_arena_lock(arena);
    struct bzd_region *region = bzd_region_find(arena, ref_region(ref));
    bool should_move = is_drained ? region->is_drained : run_is_sparse(arena, region, run_of(region, ref));
    bzd_arena_unlock(arena);
    return should_move;
}

void bzd_arena_prefetch_free(const struct bzd_arena *arena, bzd_ref ref) {
    if (atomic_load_explicit(&arena->is_caching, memory_order_relaxed))
        return;
    const struct bzd_region *region = bzd_region_find(arena, ref_region(ref));
    bzd_prefetch_for_write(region);
    bzd_prefetch_for_write(&region->spans[ref_unit(ref) >> (BZD_SPAN_BITS - BZD_UNIT_BITS)]);
}

__attribute__((noinline)) void bzd_arena_free_locked(struct bzd_arena *arena, bzd_ref ref, size_t size) {
    struct bzd_region *region = bzd_region_find(arena, ref_region(ref));
    if (region->is_large) {
        BZD_ASSERT(region->size == bzd_region_large_size(size));
        bzd_arena_count(&arena->used_bytes, (uint64_t)0 - region->size);
        bzd_region_destroy(arena, region);
    } else {
        struct bzd_run *run = run_of(region, ref);
        BZD_ASSERT((size > SMALL_MAX) == (run->class_index == BZD_CLASS_NONE));
        size_t block_size = size <= SMALL_MAX ? bzd_class_size(run->class_index) : bzd_arena_block_size(size);
        BZD_ASSERT(block_size >= size &&
                   block_size <= bzd_arena_block_size(size) / 8 + bzd_arena_block_size(size));
        bzd_arena_count(&arena->used_bytes, (uint64_t)0 - block_size);
        region->used_bytes -= (uint32_t)block_size;
        if (run->class_index == BZD_CLASS_NONE)
            release_run(arena, region, run);
        else
            free_small(arena, region, run, ref_unit(ref));
    }
}

void bzd_arena_free(struct bzd_arena *arena, bzd_ref ref, size_t size) {
    if (is_cached(arena, size) && bzd_arena_cache_free(arena, ref, size))
        return;
    bzd_arena_lock(arena);
    bzd_arena_free_locked(arena, ref, size);
    bzd_arena_unlock(arena);
}

__attribute__((cold)) bzd_ref bzd_arena_ref_end(struct bzd_arena *arena) {
    bzd_arena_lock(arena);
    const bzd_ref end = (bzd_ref)arena->index_end << BZD_REF_OFFSET_BITS;
    bzd_arena_unlock(arena);
    return end;
}
