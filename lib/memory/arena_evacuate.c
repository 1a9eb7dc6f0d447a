/**
 * Chooses the runs (see arena_region.h) to evacuate during compaction. A run can be emptied if its blocks fit
 * into the free blocks of other runs.
 */
#include "memory/arena_region.h"

/** Totals for the runs of one size class that are not full. `used` and `free` are numbers of blocks. */
struct class_occupancy {
    uint64_t runs;
    uint64_t used;
    uint64_t free;
};

struct occupancy {
    struct class_occupancy classes[BZD_ARENA_CLASSES];
    uint64_t gain_bytes;
};

typedef void (*run_fn)(struct bzd_arena *arena, struct bzd_region *region, struct bzd_run *run,
                       struct occupancy *occupancy);

static void visit_region(struct bzd_arena *arena, struct bzd_region *region, run_fn visit,
                         struct occupancy *occupancy) {
    for (unsigned span = 0; span < BZD_REGION_SPANS;) {
        struct bzd_run *run = &region->spans[span];
        if (run->span_count > 0 && run->class_index < BZD_ARENA_CLASSES && !bzd_run_is_full(region, run))
            visit(arena, region, run, occupancy);
        span += run->span_count > 0 ? run->span_count : 1;
    }
}

/** Visits the runs that are not full, last region first. It locks the mutex for one region at a time. */
static void visit_runs(struct bzd_arena *arena, run_fn visit, struct occupancy *occupancy) {
    for (uint32_t index = BZD_REGION_INDEX_END; index > 0;) {
        bzd_arena_lock(arena);
        index = index < arena->index_end ? index : arena->index_end;
        struct bzd_region *region = index > 0 && --index > 0 ? bzd_region_find(arena, index) : NULL;
        if (region != NULL && !region->is_large)
            visit_region(arena, region, visit, occupancy);
        bzd_arena_unlock(arena);
    }
}

static size_t held_bytes_of(const struct bzd_region *region, const struct bzd_run *run) {
    unsigned span = (unsigned)(run - region->spans);
    return bzd_region_touched_bytes(region, span, span + run->span_count);
}

/** Returns how many blocks the run can hold without touching another page. */
static size_t capacity_of(const struct bzd_region *region, const struct bzd_run *run) {
    return held_bytes_of(region, run) / bzd_class_size(run->class_index);
}

static void set_evacuated(struct bzd_run *run, bool is_evacuated) {
    for (unsigned i = 0; i < run->span_count; i++)
        atomic_store_explicit(&run[i].is_evacuated, is_evacuated, memory_order_relaxed);
}

static void count_run(struct bzd_arena *arena, struct bzd_region *region, struct bzd_run *run,
                      struct occupancy *occupancy) {
    struct class_occupancy *sums = &occupancy->classes[run->class_index];
    bzd_region_discard_tail(arena, region, run, (size_t)run->fresh * BZD_UNIT_SIZE);
    sums->runs++;
    sums->used += run->used_count;
    sums->free += capacity_of(region, run) - run->used_count;
}

/**
 * Returns the bytes that emptying a run would free, or 0 if the run should stay. A run is emptied if it is no
 * fuller than the average and the other runs have room for its blocks, or if a new run would need at most
 * three quarters of its pages.
 */
static size_t gain_of(const struct bzd_region *region, const struct bzd_run *run,
                      struct class_occupancy *sums) {
    size_t capacity = capacity_of(region, run), held = held_bytes_of(region, run);
    if (capacity <= sums->free && run->used_count * sums->runs < sums->used + sums->runs) {
        sums->free -= capacity;
        return held;
    }
    size_t needed = bzd_region_large_size(run->used_count * bzd_class_size(run->class_index));
    if (4 * needed > 3 * held)
        return 0;
    sums->free -= capacity - run->used_count < sums->free ? capacity - run->used_count : sums->free;
    return held - needed;
}

static void choose_run(struct bzd_arena *arena, struct bzd_region *region, struct bzd_run *run,
                       struct occupancy *occupancy) {
    if (!arena->is_evacuating || run->used_count == 0)
        return;
    size_t gain = gain_of(region, run, &occupancy->classes[run->class_index]);
    if (gain == 0)
        return;
    occupancy->gain_bytes += gain;
    bzd_run_unlink(arena, run);
    set_evacuated(run, true);
}

static void keep_run(struct bzd_arena *arena, struct bzd_region *region, struct bzd_run *run,
                     struct occupancy *occupancy) {
    (void)occupancy;
    if (!run->is_evacuated)
        return;
    set_evacuated(run, false);
    bzd_run_link(arena, region, run);
}

uint64_t bzd_arena_begin_evacuation(struct bzd_arena *arena) {
    struct occupancy occupancy = {0};
    bzd_arena_lock(arena);
    bzd_drain_end(arena);
    arena->is_evacuating = true;
    bzd_arena_unlock(arena);
    visit_runs(arena, count_run, &occupancy);
    visit_runs(arena, choose_run, &occupancy);
    return occupancy.gain_bytes;
}

void bzd_arena_end_evacuation(struct bzd_arena *arena) {
    if (!arena->is_evacuating)
        return;
    visit_runs(arena, keep_run, NULL);
    arena->is_evacuating = false;
}

void bzd_evacuation_cancel(struct bzd_arena *arena) {
    for (uint32_t index = 1; index < arena->index_end; index++) {
        struct bzd_region *region = bzd_region_find(arena, index);
        if (region != NULL && !region->is_large)
            visit_region(arena, region, keep_run, NULL);
    }
    arena->is_evacuating = false;
}
