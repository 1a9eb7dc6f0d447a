/** Returns the pages of free spans (see arena_region.h) to the operating system. */
#include "memory/arena_cache.h"
#include "memory/poison.h"

enum {
    IDLE_MIN = 64 * 1024, /* idle bytes that are always kept, so that reallocating a freed run is cheap */
    /* Trimming breaks up a large arena's huge pages only if idle bytes exceed 1/8 of those in use. */
    IDLE_HUGE_SHIFT = 3,
    TRIM_REGIONS = 4,   /* regions examined for idle pages in one call */
    SWEEP_REGIONS = 64, /* regions examined by bzd_arena_trim(), which stops after SWEEP_BYTES */
    SWEEP_BYTES = 256 * 1024,
    READY_NS = 1000000000, /* Pre-faulted regions are unmapped if no run is allocated for this long. */
    REUSE_PERIOD_NS = 1000000000,
    REUSE_BYTES_MAX = 32 * 1024 * 1024,
    /*
     * A search through the regions is worthwhile only if the idle bytes exceed this fraction (1/1024) of the
     * bytes in use.
     */
    SEARCH_SHIFT = 10,
};

static uint64_t smaller_of(uint64_t a, uint64_t b) {
    return a < b ? a : b;
}

uint64_t bzd_arena_reusable_bytes(const struct bzd_arena *arena) {
    const struct bzd_arena_reuse *reuse = &arena->reuse;
    const uint64_t used = atomic_load_explicit(&arena->used_bytes, memory_order_relaxed);
    /* Runs touch more pages than their blocks fill, so the arena may hold somewhat more than its peak. */
    const uint64_t most = reuse->peak_bytes + reuse->peak_bytes / 8;
    if (reuse->period_end_ns == 0 || most < used)
        return 0;
    return smaller_of(smaller_of(reuse->refaulted_bytes, most - used), REUSE_BYTES_MAX);
}

static bool has_too_much_idle(const struct bzd_arena *arena, unsigned shift) {
    uint64_t used = atomic_load_explicit(&arena->used_bytes, memory_order_relaxed);
    return arena->idle_bytes > IDLE_MIN + (used >> shift) + bzd_arena_reusable_bytes(arena);
}

void bzd_arena_count_taken(struct bzd_arena *arena, size_t bytes, size_t touched_bytes) {
    struct bzd_arena_reuse *reuse = &arena->reuse;
    const uint64_t refaulted = smaller_of(bytes - touched_bytes, reuse->returned_bytes);
    const uint64_t used = atomic_load_explicit(&arena->used_bytes, memory_order_relaxed) + bytes;
    arena->idle_bytes -= touched_bytes;
    reuse->returned_bytes -= refaulted;
    reuse->refaulted_bytes += refaulted;
    reuse->peak_bytes = used > reuse->peak_bytes ? used : reuse->peak_bytes;
}

void bzd_arena_count_returned(struct bzd_arena *arena, size_t bytes) {
    arena->idle_bytes -= bytes;
    arena->reuse.returned_bytes += bytes;
}

size_t bzd_region_discard(struct bzd_arena *arena, struct bzd_region *region, unsigned begin, unsigned end) {
    /*
     * The system releases only whole pages. If a page covers several spans, they can only be released
     * together.
     */
    const unsigned mask = (arena->page_parts - 1) / BZD_SPAN_PAGES;
    begin = (begin + mask) & ~mask;
    end &= ~mask;
    size_t bytes = begin < end ? bzd_region_touched_bytes(region, begin, end) : 0;
    if (bytes == 0)
        return 0;
    bzd_discard_poisoned(arena->env, region, bzd_span_unit(begin), (size_t)(end - begin) * BZD_SPAN_SIZE);
    for (unsigned span = begin; span < end; span++)
        region->spans[span].touched = 0;
    bzd_arena_count(&arena->held_bytes, (uint64_t)0 - bytes);
    return bytes;
}

void bzd_region_discard_tail(struct bzd_arena *arena, struct bzd_region *region, const struct bzd_run *run,
                             size_t offset) {
    /* The system may have larger pages, and releases only whole ones. */
    const size_t mask = arena->page_parts - 1;
    const size_t begin = ((offset + BZD_PAGE_SIZE - 1) / BZD_PAGE_SIZE + mask) & ~mask;
    const size_t end = ((size_t)(run - region->spans) + run->span_count) * BZD_SPAN_PAGES & ~mask;
    size_t bytes = 0;
    for (size_t page = begin; page < end; page++) {
        uint8_t *touched = &region->spans[page / BZD_SPAN_PAGES].touched;
        const unsigned bit = 1u << page % BZD_SPAN_PAGES;
        bytes += (*touched & bit) != 0 ? BZD_PAGE_SIZE : 0;
        *touched = (uint8_t)(*touched & ~bit);
    }
    if (bytes == 0)
        return;
    bzd_discard_poisoned(arena->env, region, (uint32_t)begin * (BZD_PAGE_SIZE / BZD_UNIT_SIZE),
                         (end - begin) * BZD_PAGE_SIZE);
    bzd_arena_count(&arena->held_bytes, (uint64_t)0 - bytes);
}

/** Returns idle pages of a region to the system until the arena no longer has too many. */
static void trim_region(struct bzd_arena *arena, struct bzd_region *region) {
    unsigned shift = region->is_huge && !bzd_arena_is_small(arena) ? IDLE_HUGE_SHIFT : BZD_IDLE_SHIFT;
    unsigned end;
    if (region->is_huge && bzd_arena_drain(arena) != 0) /* Whole regions are about to be unmapped. */
        return;
    for (unsigned begin = 0; begin < BZD_REGION_SPANS && has_too_much_idle(arena, shift); begin = end) {
        end = bzd_region_next_stretch(region, &begin);
        bzd_arena_count_returned(arena, bzd_region_discard(arena, region, begin, end));
    }
}

/** Returns the next region in round-robin order, or NULL if that index is unused or holds one large block. */
static struct bzd_region *next_region(struct bzd_arena *arena) {
    arena->trim_index = arena->trim_index + 1 < arena->index_end ? arena->trim_index + 1 : 1;
    struct bzd_region *region = bzd_region_find(arena, arena->trim_index);
    return region != NULL && !region->is_large ? region : NULL;
}

static void trim_next(struct bzd_arena *arena) {
    struct bzd_region *region = next_region(arena);
    if (region != NULL)
        trim_region(arena, region);
}

void bzd_region_trim(struct bzd_arena *arena, struct bzd_region *region) {
    if (atomic_load_explicit(&arena->sweeps, memory_order_relaxed) > 0 ||
        (arena->scarcity != BZD_NEARLY_FULL && arena->idle_bytes <= arena->kept_idle_bytes))
        return;
    trim_region(arena, region);
    for (unsigned i = 0; i < TRIM_REGIONS && has_too_much_idle(arena, BZD_IDLE_SHIFT); i++)
        trim_next(arena);
}

void bzd_arena_set_scarcity(struct bzd_arena *arena, enum bzd_scarcity scarcity) {
    if (arena->scarcity == scarcity)
        return;
    arena->scarcity = (uint8_t)scarcity;
    bzd_arena_cache_stop(arena);
}

void bzd_arena_allow_reuse(struct bzd_arena *arena, bool is_allowed) {
    const uint64_t now_ns = is_allowed ? arena->env->monotonic_ns(arena->env->user) : 0;
    bzd_arena_lock(arena);
    if (!is_allowed || now_ns >= arena->reuse.period_end_ns)
        arena->reuse = (struct bzd_arena_reuse){.period_end_ns = is_allowed ? now_ns + REUSE_PERIOD_NS : 0};
    bzd_arena_unlock(arena);
}

void bzd_arena_begin_sweep(struct bzd_arena *arena) {
    (void)atomic_fetch_add_explicit(&arena->sweeps, 1, memory_order_relaxed);
    bzd_arena_cache_stop(arena);
}

void bzd_arena_end_sweep(struct bzd_arena *arena) {
    (void)atomic_fetch_sub_explicit(&arena->sweeps, 1, memory_order_relaxed);
}

/**
 * Unmaps the ready regions, which were faulted in ahead of time, if no run has been allocated for ::READY_NS.
 */
static void drop_ready_if_unused(struct bzd_arena *arena) {
    const uint64_t now_ns = arena->env->monotonic_ns(arena->env->user);
    if (arena->ready_until_ns == 0)
        arena->ready_until_ns = now_ns + READY_NS;
    if (now_ns < arena->ready_until_ns)
        return;
    bzd_region_drop_unused(arena);
    arena->ready_was_useless = true;
}

bool bzd_arena_trim(struct bzd_arena *arena) {
    bzd_arena_lock(arena);
    uint64_t before = arena->idle_bytes;
    const bool has_unmapped = arena->empty_region_count > 0 && bzd_region_review_empty(arena);
    for (unsigned i = 0; i < SWEEP_REGIONS && has_too_much_idle(arena, BZD_IDLE_SHIFT); i++) {
        if (before - arena->idle_bytes >= SWEEP_BYTES)
            break;
        trim_next(arena);
    }
    if (arena->ready_count > 0)
        drop_ready_if_unused(arena);
    bool trimmed = has_unmapped || arena->idle_bytes < before;
    bzd_arena_unlock(arena);
    return trimmed;
}

static uint64_t discard_from(struct bzd_arena *arena, struct bzd_region *region, uint64_t wanted) {
    uint64_t bytes = 0;
    unsigned end;
    for (unsigned begin = 0; begin < BZD_REGION_SPANS && bytes < wanted; begin = end) {
        end = bzd_region_next_stretch(region, &begin);
        bytes += bzd_region_discard(arena, region, begin, end);
    }
    arena->idle_bytes -= bytes;
    return bytes;
}

uint64_t bzd_arena_discard_idle(struct bzd_arena *arena, uint64_t wanted) {
    uint64_t bytes = 0;
    bzd_arena_lock(arena);
    if (!bzd_arena_wants_huge_pages(arena)) {
        bytes = arena->ready_count * bzd_region_ready_size();
        bzd_region_drop_unused(arena);
    }
    for (uint32_t i = 1;
         i < arena->index_end && bytes < wanted && arena->idle_bytes > arena->used_bytes >> SEARCH_SHIFT;
         i++) {
        struct bzd_region *region = next_region(arena);
        if (region != NULL && region->room > 0)
            bytes += discard_from(arena, region, wanted - bytes);
    }
    bzd_arena_unlock(arena);
    return bytes;
}
