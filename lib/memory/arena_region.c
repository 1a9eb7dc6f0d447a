#include "memory/arena_region.h"

#include "base/alloc.h"
#include "base/invariant.h"
#include "memory/poison.h"
#include "os/mapping.h"

enum {
    /*
     * The most large blocks that are aligned for huge pages. The system counts each of them as a mapping, and
     * allows a process 65530 mappings. Unaligned blocks without gaps between them count as one.
     */
    ALIGNED_MAX = 4096,
    /*
     * The next region is made ready when no other region has this much room, which leaves enough time at a
     * few million new keys a second. After a ready region went unused, writers are assumed to be slow.
     */
    READY_ROOM = BZD_REGION_SPANS / 4,
    READY_ROOM_SLOW = BZD_REGION_SPANS / 16,
    BATCH_SIZE = BZD_BATCH_REGIONS * BZD_REGION_SIZE, /* the size and the alignment of a batch of regions */
};

/* -- The tables of regions ------------------------------------------------------------------------- */

static unsigned table_of(uint32_t index) {
    return 31u - (unsigned)__builtin_clz(index);
}

/** The place of an index in its table. */
static uint32_t place_of(uint32_t index) {
    return index - (UINT32_C(1) << table_of(index));
}

struct bzd_region *bzd_region_find(const struct bzd_arena *arena, uint32_t index) {
    struct bzd_region **table = arena->regions[table_of(index)];
    return table == NULL ? NULL : table[place_of(index)];
}

/** The lowest index that is free; indexes stay small so that the tables stay dense. */
static uint32_t free_index(struct bzd_arena *arena) {
    uint32_t index = arena->index_low > 0 ? arena->index_low : 1;
    while (index < arena->index_end && bzd_region_find(arena, index) != NULL)
        index++;
    arena->index_low = index;
    return index;
}

size_t bzd_region_table_size(unsigned table) {
    return (sizeof(struct bzd_region *) + 2 * sizeof(uint8_t *)) << table;
}

/** Makes the tables that an index belongs to; false: no memory. */
static bool reserve_tables(struct bzd_arena *arena, uint32_t index) {
    unsigned table = table_of(index);
    if (arena->regions[table] != NULL)
        return true;
    size_t count = (size_t)1 << table;
    size_t size = bzd_region_table_size(table);
    struct bzd_region **regions = bzd_alloc_zeroed(arena->env, size);
    if (regions == NULL)
        return false;
    uint8_t **bases = (uint8_t **)(void *)(regions + count);
    if (table > 0)
        memcpy(bases, arena->bases, count * sizeof *bases);
    arena->regions[table] = regions;
    atomic_store_explicit(&arena->bases, bases, memory_order_release);
    bzd_arena_count(&arena->held_bytes, size);
    return true;
}

static void enter_region(struct bzd_arena *arena, struct bzd_region *region) {
    uint32_t index = region->index;
    arena->bases[index] = region->base;
    arena->regions[table_of(index)][place_of(index)] = region;
    arena->region_count++;
    arena->large_count += region->is_large;
    if (index >= arena->index_end)
        arena->index_end = index + 1;
}

static void leave_region(struct bzd_arena *arena, const struct bzd_region *region) {
    uint32_t index = region->index;
    arena->bases[index] = NULL;
    arena->regions[table_of(index)][place_of(index)] = NULL;
    arena->region_count--;
    arena->large_count -= region->is_large;
    if (index < arena->index_low)
        arena->index_low = index;
}

/* -- Mappings -------------------------------------------------------------------------------------- */

/** Whether the header is a mapping of its own: an allocator would keep many of them in its pool for ever. */
static bool header_is_mapped(bool is_large, bool is_huge) {
    return !is_large && is_huge && bzd_page_size() == BZD_PAGE_SIZE;
}

size_t bzd_region_header_size(bool is_large, bool is_huge) {
    size_t spans = is_large ? 0 : BZD_REGION_SPANS;
    size_t size = sizeof(struct bzd_region) + spans * sizeof(struct bzd_run);
    return header_is_mapped(is_large, is_huge) ? BZD_PAGE_SIZE : size;
}

static struct bzd_region *create_header(const struct bzd_arena *arena, bool is_large, bool is_huge) {
    size_t size = bzd_region_header_size(is_large, is_huge);
    struct bzd_region *region = header_is_mapped(is_large, is_huge)
                                    ? arena->env->map(arena->env->user, size, BZD_PAGE_SIZE, 0)
                                    : bzd_alloc_zeroed(arena->env, size);
    if (region == NULL)
        return NULL;
    region->is_large = is_large;
    region->is_huge = is_huge;
    return region;
}

static void destroy_header(const struct bzd_arena *arena, struct bzd_region *region) {
    if (header_is_mapped(region->is_large, region->is_huge))
        arena->env->unmap(arena->env->user, region, BZD_PAGE_SIZE);
    else
        bzd_free(arena->env, region);
}

/** Returns false for a program's own `map`, which would have to provide unused addresses as real memory. */
static bool may_map_ahead(const struct bzd_arena *arena) {
    return arena->env->map == blitzdb_env_default()->map && sizeof(size_t) >= 8;
}

/** Sets `mapped_ahead`, and unmaps the rest of the batch to which it pointed. `next` may be a batch's end. */
static void set_mapped_ahead(struct bzd_arena *arena, uint8_t *next) {
    uint8_t *rest = atomic_exchange(&arena->mapped_ahead, (uintptr_t)next % BATCH_SIZE != 0 ? next : NULL);
    if (rest != NULL)
        bzd_mapping_destroy(rest, BATCH_SIZE - (uintptr_t)rest % BATCH_SIZE);
}

/**
 * Returns the memory for a region with huge pages, or NULL. It is cut from a batch, because Linux merges a
 * new mapping with its neighbor, and for that waits for all page faults there. On a virtual machine, the
 * fault of a huge page can take milliseconds.
 */
static uint8_t *take_from_batch(struct bzd_arena *arena) {
    if (!may_map_ahead(arena) || arena->env->unmap != blitzdb_env_default()->unmap)
        return NULL; /* A program's own `unmap` expects whole mappings. */
    uint8_t *base = atomic_exchange(&arena->mapped_ahead, NULL);
    if (base == NULL)
        base = bzd_mapping_create(BATCH_SIZE, BATCH_SIZE, BLITZDB_MAP_HUGE | BZD_MAP_AHEAD);
    if (base != NULL)
        set_mapped_ahead(arena, base + BZD_REGION_SIZE);
    return base;
}

/** Maps a region that is not entered yet; NULL: no memory. Needs no mutex. */
static struct bzd_region *map_region(struct bzd_arena *arena, size_t size, bool is_large, unsigned flags) {
    const bool is_huge = (flags & BLITZDB_MAP_HUGE) != 0;
    bool is_aligned = size >= BZD_REGION_SIZE && !(is_large && arena->large_count >= ALIGNED_MAX);
    size_t alignment = is_aligned ? BZD_REGION_SIZE : BZD_PAGE_SIZE;
    struct bzd_region *region = create_header(arena, is_large, is_huge);
    if (region == NULL)
        return NULL;
    region->size = region->mapped_size = size;
    region->base = is_huge && !is_large ? take_from_batch(arena) : NULL;
    if (region->base == NULL)
        region->base = arena->env->map(arena->env->user, size, alignment, flags);
    if (region->base != NULL)
        return region;
    destroy_header(arena, region);
    return NULL;
}

static void unmap_region(const struct bzd_arena *arena, struct bzd_region *region) {
    bzd_unpoison(region, 0, (size_t)region->poisoned_spans * BZD_SPAN_SIZE);
    arena->env->unmap(arena->env->user, region->base, region->mapped_size);
    destroy_header(arena, region);
}

/** Enters a region under the lowest free index; false: no memory. */
static bool enter_mapped(struct bzd_arena *arena, struct bzd_region *region) {
    uint32_t index = free_index(arena);
    /* The tables come last of all that can fail: once they are longer they stay so. */
    if (index >= BZD_REGION_INDEX_END || !reserve_tables(arena, index))
        return false;
    region->index = index;
    enter_region(arena, region);
    bzd_arena_count(&arena->held_bytes, bzd_region_header_size(region->is_large, region->is_huge));
    bzd_arena_count(&arena->mappings, 1);
    return true;
}

/**
 * Takes a ready region, or returns NULL if there is none. From now on its pages count only once they are
 * used, as in any other region with huge pages, although the system already holds all of them.
 */
static struct bzd_region *take_ready(struct bzd_arena *arena) {
    if (arena->ready_count == 0)
        return NULL;
    bzd_arena_count(&arena->held_bytes, (uint64_t)0 - bzd_region_ready_size());
    return arena->ready[--arena->ready_count];
}

void bzd_region_drop_unused(struct bzd_arena *arena) {
    while (arena->ready_count > 0)
        unmap_region(arena, take_ready(arena));
    set_mapped_ahead(arena, NULL);
}

static unsigned map_flags(const struct bzd_arena *arena) {
    return bzd_arena_wants_huge_pages(arena) ? BLITZDB_MAP_HUGE : 0;
}

/** Maps a region and enters it; NULL: no memory. */
static struct bzd_region *create_region(struct bzd_arena *arena, size_t size, bool is_large) {
    const unsigned flags = map_flags(arena);
    struct bzd_region *region = is_large ? NULL : take_ready(arena);
    if (region == NULL)
        region = map_region(arena, size, is_large, flags);
    if (region == NULL && (arena->ready_count > 0 || arena->mapped_ahead != NULL)) {
        bzd_region_drop_unused(arena); /* This may free the memory that was missing. */
        region = map_region(arena, size, is_large, flags);
    }
    if (region == NULL || enter_mapped(arena, region))
        return region;
    unmap_region(arena, region);
    return NULL;
}

size_t bzd_region_large_size(size_t size) {
    const size_t mask = bzd_page_size() - 1;
    return (size + mask) & ~mask;
}

struct bzd_region *bzd_region_create_large(struct bzd_arena *arena, size_t size) {
    struct bzd_region *region = create_region(arena, bzd_region_large_size(size), true);
    if (region != NULL)
        bzd_arena_count(&arena->held_bytes, region->size);
    return region;
}

struct bzd_region *bzd_region_create_growable(struct bzd_arena *arena, size_t size, bool allows_huge) {
    enum { GROWTH_FACTOR = 4 };
    if (!may_map_ahead(arena) || arena->large_count >= ALIGNED_MAX)
        return NULL;
    size = bzd_region_large_size(size);
    struct bzd_region *region =
        map_region(arena, size * GROWTH_FACTOR, true, BZD_MAP_RESERVE | (allows_huge ? map_flags(arena) : 0));
    if (region == NULL)
        return NULL;
    if (!bzd_mapping_commit(region->base, size) || !enter_mapped(arena, region)) {
        unmap_region(arena, region);
        return NULL;
    }
    region->size = size;
    bzd_arena_count(&arena->held_bytes, region->size);
    return region;
}

size_t bzd_region_touched_bytes(const struct bzd_region *region, unsigned begin, unsigned end) {
    size_t pages = 0;
    for (unsigned span = begin; span < end; span++)
        pages += (unsigned)__builtin_popcount(region->spans[span].touched);
    return pages * BZD_PAGE_SIZE;
}

size_t bzd_region_ready_size(void) {
    return BZD_REGION_SIZE + bzd_region_header_size(false, true);
}

static void unmap_later(struct bzd_arena *arena, struct bzd_region *region) {
    region->next_destroyed = arena->destroyed;
    arena->destroyed = region;
}

void bzd_region_unlock_and_unmap(struct bzd_arena *arena) {
    struct bzd_region *region = arena->destroyed;
    arena->destroyed = NULL;
    bzd_spin_mutex_release(&arena->mutex);
    for (struct bzd_region *next; region != NULL; region = next) {
        next = region->next_destroyed;
        unmap_region(arena, region);
    }
}

/** The mapping of a pinned region stays, and counts, until nobody reads it any more. */
static void let_go(struct bzd_arena *arena, struct bzd_region *region) {
    region->is_gone = true;
    arena->gone_bytes += region->size + bzd_region_header_size(true, region->is_huge);
}

void bzd_region_unpin(struct bzd_arena *arena, struct bzd_region *region) {
    BZD_ASSERT(region->pin_count > 0);
    if (--region->pin_count > 0 || !region->is_gone)
        return;
    size_t held = region->size + bzd_region_header_size(true, region->is_huge);
    arena->gone_bytes -= held;
    bzd_arena_count(&arena->held_bytes, (uint64_t)0 - held);
    bzd_arena_count(&arena->mappings, 1);
    unmap_later(arena, region);
}

void bzd_region_destroy(struct bzd_arena *arena, struct bzd_region *region) {
    if (region->pin_count > 0) {
        leave_region(arena, region);
        let_go(arena, region);
        return;
    }
    size_t held = region->is_large ? region->size : bzd_region_touched_bytes(region, 0, BZD_REGION_SPANS);
    held += bzd_region_header_size(region->is_large, region->is_huge);
    bzd_arena_count(&arena->held_bytes, (uint64_t)0 - held);
    bzd_arena_count(&arena->mappings, 1);
    leave_region(arena, region);
    unmap_later(arena, region);
}

void bzd_region_destroy_all(struct bzd_arena *arena) {
    bzd_region_drop_unused(arena);
    for (uint32_t index = 1; index < arena->index_end; index++) {
        struct bzd_region *region = bzd_region_find(arena, index);
        if (region != NULL && region->pin_count > 0)
            let_go(arena, region);
        else if (region != NULL)
            unmap_region(arena, region);
    }
    for (unsigned table = 0; table < BZD_REGION_TABLES; table++)
        bzd_free(arena->env, arena->regions[table]);
    arena->bases = NULL;
    memset(arena->regions, 0, sizeof arena->regions);
}

/* -- Free spans ----------------------------------------------------------------------------------- */

/** Head of the list a region belongs to, NULL: it is in none. */
static uint32_t *list_of(struct bzd_arena *arena, const struct bzd_region *region) {
    if (region->is_drained)
        return &arena->drained_regions;
    return region->room == 0 ? NULL : &arena->regions_by_room[region->use][region->room];
}

void bzd_region_unlink(struct bzd_arena *arena, struct bzd_region *region) {
    uint32_t *head = list_of(arena, region);
    if (head == NULL)
        return;
    if (region->previous != 0)
        bzd_region_find(arena, region->previous)->next = region->next;
    else
        *head = region->next;
    if (region->next != 0)
        bzd_region_find(arena, region->next)->previous = region->previous;
}

void bzd_region_link(struct bzd_arena *arena, struct bzd_region *region) {
    uint32_t *head = list_of(arena, region);
    if (head == NULL)
        return;
    region->previous = 0;
    region->next = *head;
    if (region->next != 0)
        bzd_region_find(arena, region->next)->previous = region->index;
    *head = region->index;
}

/** Returns the first used or free span from `span` on, or ::BZD_REGION_SPANS if there is none. */
static unsigned find_span(const struct bzd_region *region, unsigned span, bool is_used) {
    for (; span < BZD_REGION_SPANS; span = (span | 63) + 1) {
        const uint64_t word = region->used_bitmap[span / 64];
        const uint64_t matches = (is_used ? word : ~word) >> span % 64;
        if (matches != 0)
            return span + (unsigned)__builtin_ctzll(matches);
    }
    return BZD_REGION_SPANS;
}

/** Marks a span as used if it was free, and as free if it was used. */
static void toggle_span(struct bzd_region *region, unsigned span) {
    region->used_bitmap[span / 64] ^= UINT64_C(1) << span % 64;
}

unsigned bzd_region_next_stretch(const struct bzd_region *region, unsigned *begin) {
    *begin = find_span(region, *begin, false);
    return find_span(region, *begin, true);
}

unsigned bzd_region_longest_stretch(const struct bzd_region *region) {
    unsigned longest = 0;
    for (unsigned begin = 0, end; begin + longest < BZD_REGION_SPANS; begin = end) {
        end = bzd_region_next_stretch(region, &begin);
        longest = end - begin > longest ? end - begin : longest;
    }
    return longest;
}

/** The first stretch that is long enough; the caller knows that there is one. */
static unsigned first_fit(const struct bzd_region *region, unsigned span_count) {
    for (unsigned begin = 0, end;; begin = end) {
        end = bzd_region_next_stretch(region, &begin);
        if (end - begin >= span_count)
            return begin;
    }
}

/** Files a region under its present room. */
static void update_room(struct bzd_arena *arena, struct bzd_region *region) {
    unsigned room = bzd_region_longest_stretch(region);
    if (room == region->room)
        return;
    bzd_region_unlink(arena, region);
    region->room = (uint16_t)room;
    bzd_region_link(arena, region);
}

/** Returns an empty region, whatever it was used for, or NULL if there is none. */
static struct bzd_region *find_empty(struct bzd_arena *arena) {
    for (unsigned use = 0; use < BZD_REGION_USES; use++)
        if (arena->regions_by_room[use][BZD_REGION_SPANS] != 0)
            return bzd_region_find(arena, arena->regions_by_room[use][BZD_REGION_SPANS]);
    return NULL;
}

/** A region with that much room: the one where it fits most tightly, so that others can become empty. */
static struct bzd_region *region_with_room(struct bzd_arena *arena, enum bzd_region_use use,
                                           unsigned span_count) {
    for (unsigned room = span_count; room < BZD_REGION_SPANS; room++)
        if (arena->regions_by_room[use][room] != 0)
            return bzd_region_find(arena, arena->regions_by_room[use][room]);

    struct bzd_region *region = find_empty(arena);
    if (region != NULL) {
        bzd_region_unlink(arena, region);
    } else {
        region = create_region(arena, BZD_REGION_SIZE, false);
        if (region == NULL)
            return NULL;
        region->room = BZD_REGION_SPANS;
        arena->empty_region_count++;
        arena->ready_was_useless = false;
    }
    region->use = (uint8_t)use;
    bzd_region_link(arena, region);
    return region;
}

/* -- The next region ------------------------------------------------------------------------------- */

/** Returns true if the regions that serve `use` are filling up, and a new region would have huge pages. */
static bool is_filling_up(const struct bzd_arena *arena, enum bzd_region_use use) {
    if (!bzd_arena_wants_huge_pages(arena) || arena->empty_region_count > 0)
        return false;
    unsigned enough = arena->ready_was_useless ? READY_ROOM_SLOW : READY_ROOM;
    for (unsigned room = enough; room <= BZD_REGION_SPANS; room++)
        if (arena->regions_by_room[use][room] != 0)
            return false;
    return true;
}

/**
 * Asks for a region to be made ready in advance, one for each ::bzd_region_use whose regions are filling up.
 */
static void look_ahead(struct bzd_arena *arena, enum bzd_region_use use) {
    uint32_t bit = UINT32_C(1) << use;
    arena->ready_until_ns = 0;
    arena->filling_uses = is_filling_up(arena, use) ? arena->filling_uses | bit : arena->filling_uses & ~bit;
    if ((uint32_t)__builtin_popcount(arena->filling_uses) <= arena->ready_count)
        return;
    if (!atomic_exchange(&arena->wants_region, true) && arena->call != NULL)
        bzd_condition_signal_all(arena->call);
    if (arena->call == NULL && arena->is_contended && arena->writer_request != NULL)
        atomic_store(arena->writer_request, true);
}

void bzd_arena_set_call(struct bzd_arena *arena, struct bzd_condition *call) {
    bzd_arena_lock(arena);
    arena->call = call;
    bzd_arena_unlock(arena);
}

bool bzd_arena_prepare(struct bzd_arena *arena) {
    if (!bzd_arena_wants_region(arena) || !atomic_exchange(&arena->wants_region, false))
        return false;
    struct bzd_region *region = map_region(arena, BZD_REGION_SIZE, false, BLITZDB_MAP_HUGE);
    if (region == NULL)
        return false;
    for (size_t page = 0; page < BZD_REGION_SIZE; page += BZD_PAGE_SIZE)
        *(volatile uint8_t *)(region->base + page) = 0;
    bzd_arena_lock(arena);
    bool is_kept = arena->ready_count < BZD_REGION_USES;
    if (is_kept) {
        arena->ready[arena->ready_count++] = region;
        arena->ready_until_ns = 0;
        bzd_arena_count(&arena->held_bytes, bzd_region_ready_size());
        arena->wants_region = false; /* This region also serves any request that came meanwhile. */
    }
    bzd_arena_unlock(arena);
    if (!is_kept)
        unmap_region(arena, region);
    return true;
}

/* -- Runs ----------------------------------------------------------------------------------------- */

struct bzd_region *bzd_region_take(struct bzd_arena *arena, enum bzd_region_use use, unsigned span_count,
                                   size_t size, unsigned *span_out) {
    if (use == BZD_REGION_BLOCKS)
        arena->leaves_pages = size + BZD_PAGE_SIZE <= (size_t)span_count * BZD_SPAN_SIZE;
    struct bzd_region *region = region_with_room(arena, use, span_count);
    if (region == NULL)
        return NULL;
    unsigned span = first_fit(region, span_count);
    for (unsigned i = 0; i < span_count; i++) {
        region->spans[span + i].span_count = (uint8_t)span_count;
        region->spans[span + i].distance = (uint8_t)i;
        toggle_span(region, span + i);
    }
    if (region->used_spans == 0)
        arena->empty_region_count--;
    region->used_spans = (uint16_t)(region->used_spans + span_count);
    update_room(arena, region);
    bzd_arena_count_taken(arena, (size_t)span_count * BZD_SPAN_SIZE,
                          bzd_region_touched_bytes(region, span, span + span_count));
    bzd_region_discard_tail(arena, region, &region->spans[span], (size_t)span * BZD_SPAN_SIZE + size);
    look_ahead(arena, use);
    *span_out = span;
    return region;
}

/** Destroys a region without a block, which is in no list any more. */
static void destroy_empty(struct bzd_arena *arena, struct bzd_region *region) {
    bzd_arena_count_returned(arena, bzd_region_touched_bytes(region, 0, BZD_REGION_SPANS));
    bzd_region_destroy(arena, region);
}

/**
 * Returns true if an empty region may stay mapped beside `others`. Any number may stay while the arena keeps
 * their pages for reuse. Otherwise one may stay, unless it has huge pages, which would be much for the arena.
 */
static bool may_keep_empty(const struct bzd_arena *arena, const struct bzd_region *region, uint32_t others) {
    uint64_t used = atomic_load_explicit(&arena->used_bytes, memory_order_relaxed);
    return arena->idle_bytes < bzd_arena_reusable_bytes(arena) ||
           (others == 0 && (!region->is_huge || used >> BZD_IDLE_SHIFT >= BZD_REGION_SIZE));
}

bool bzd_region_review_empty(struct bzd_arena *arena) {
    struct bzd_region *region = find_empty(arena);
    if (region == NULL || may_keep_empty(arena, region, arena->empty_region_count - 1))
        return false;
    bzd_region_unlink(arena, region);
    destroy_empty(arena, region);
    arena->empty_region_count--;
    return true;
}

/** Keeps or destroys a region that has lost its last block. */
static void settle_empty(struct bzd_arena *arena, struct bzd_region *region) {
    bzd_region_unlink(arena, region);
    (void)bzd_region_review_empty(arena);
    if (region->is_drained || !may_keep_empty(arena, region, arena->empty_region_count)) {
        destroy_empty(arena, region);
        if (arena->drained_regions == 0)
            bzd_drain_end(arena);
        return;
    }
    bzd_region_link(arena, region);
    arena->empty_region_count++;
    bzd_region_trim(arena, region);
}

void bzd_region_release(struct bzd_arena *arena, struct bzd_region *region, unsigned span) {
    unsigned span_count = region->spans[span].span_count;
    arena->idle_bytes += bzd_region_touched_bytes(region, span, span + span_count);
    for (unsigned i = 0; i < span_count; i++) {
        region->spans[span + i].span_count = 0;
        region->spans[span + i].distance = 0;
        toggle_span(region, span + i);
        atomic_store_explicit(&region->spans[span + i].is_evacuated, false, memory_order_relaxed);
    }
    region->used_spans = (uint16_t)(region->used_spans - span_count);
    update_room(arena, region);
    if (region->used_spans == 0)
        settle_empty(arena, region);
    else
        bzd_region_trim(arena, region);
}

void bzd_region_touch(struct bzd_arena *arena, struct bzd_region *region, size_t offset, size_t size) {
    const size_t mask = arena->page_parts - 1; /* The system may have larger pages. */
    const size_t last = (offset + size - 1) / BZD_PAGE_SIZE | mask;
    for (size_t page = offset / BZD_PAGE_SIZE & ~mask; page <= last; page++) {
        struct bzd_run *run = &region->spans[page / BZD_SPAN_PAGES];
        unsigned bit = 1u << page % BZD_SPAN_PAGES;
        if ((run->touched & bit) == 0) {
            run->touched = (uint8_t)(run->touched | bit);
            bzd_arena_count(&arena->held_bytes, BZD_PAGE_SIZE);
            bzd_arena_count(&arena->idle_bytes, run->span_count == 0 ? BZD_PAGE_SIZE : 0);
        }
    }
}
