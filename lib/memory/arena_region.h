/**
 * @file
 * @brief Regions of an arena: mappings that are handed out as runs of 16 KiB spans, and taken back.
 *
 * What a region consists of is noted apart from it, so that it can be filled from end to end. Its pages are
 * touched lowest first, as they are needed: a small arena is small. `touched` remembers for every page of 4
 * KiB whether it was used since it was mapped or given back, and `held_bytes` counts those; where the
 * system has pages of 16 or 64 KiB, 4 or 16 of them come and go together. Where huge pages are at work the
 * system may hold more than was touched, but no more than the free part of the regions filled last. Spans
 * that became free stay touched ("idle") up to a limit (see also `kept_idle_bytes`); beyond it their pages
 * are given back. In huge regions of a large arena that limit is higher: a huge page with a hole is slower,
 * and the system may fill it again. Those are rather given back as a whole, see arena_drain.c.
 *
 * Everything here but bzd_arena_lock() is called with the arena's mutex held.
 */
#ifndef BZD_ARENA_REGION_H
#define BZD_ARENA_REGION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "memory/arena.h"
#include "memory/arena_class.h"

enum {
    BZD_PAGE_SIZE = 4096,
    BZD_SPAN_PAGES = BZD_SPAN_SIZE / BZD_PAGE_SIZE,
    BZD_SPAN_ID_BITS = BZD_REGION_BITS - BZD_SPAN_BITS,
    BZD_REGION_SIZE = 1 << BZD_REGION_BITS,
    /* Above, a block is a region of its own. Four such runs fit into a region, so that at most a fifth of one
     * is lost to blocks that do not fit any more. */
    BZD_RUN_SIZE_MAX = BZD_REGION_SIZE / 4,
    BZD_IDLE_SHIFT = 5,             /**< Idle pages may be this part (1/32) of the bytes in use. */
    BZD_REGION_INDEX_END = 1 << 21, /**< what fits above the offset in 40 bits */
    /* An arena of so many is worth huge pages, of which the last ones are half empty. */
    BZD_HUGE_FROM_REGIONS = 16,
    /** Near a memory limit, huge pages must be a smaller share of the arena. */
    BZD_HUGE_FROM_REGIONS_IF_FULL = 128,
    BZD_BATCH_REGIONS = 8, /**< the regions with huge pages that are mapped together */
};

/** Ends a chain of freed blocks. */
#define BZD_UNIT_NONE UINT32_MAX

/** Describes a span; the first one of a run describes the run. Blocks are named by units. */
struct bzd_run {
    uint32_t previous;   /**< in the list of runs of a class with room, by `region << 7 | span`; 0: none */
    uint32_t next;       /**< the same */
    uint32_t free_block; /**< first of the freed blocks; their first bytes chain them */
    /**
     * The first block that was never used. In a run of a single block, it is the end of that block's pages.
     */
    uint32_t fresh;
    uint16_t used_count; /**< blocks in use */
    uint16_t class_index;
    uint8_t span_count;        /**< in every span of the run; 0: the span is free */
    uint8_t distance;          /**< spans back to the first of the run */
    uint8_t touched;           /**< one bit for each page of this span; kept while the span is free */
    _Atomic bool is_evacuated; /**< It is set in every span of the run, which is then in no list. */
};

struct bzd_region {
    uint8_t *base;      /**< of the mapping */
    size_t size;        /**< the bytes of the mapping that may be used */
    size_t mapped_size; /**< It exceeds `size` only if a large block has room to grow. */
    uint32_t index;
    uint32_t previous;   /**< in the list of regions with the same room, 0: none */
    uint32_t next;       /**< the same, or in the list of regions being emptied */
    uint32_t used_bytes; /**< blocks in use, as the arena counts them */
    uint16_t room;       /**< longest stretch of free spans */
    uint16_t used_spans; /**< spans in runs */
    uint8_t use;         /**< ::bzd_region_use */
    bool is_large;       /**< one large block, no spans */
    bool is_huge;        /**< mapped for huge pages */
    bool is_drained;     /**< being emptied: in no list by room, its runs in none of theirs */
    bool is_gone;        /**< freed while it was pinned: in no table, unmapped with the last pin */
    /** No span from this index on has poisoned bytes; see poison.h. */
    uint8_t poisoned_spans;
    uint32_t pin_count;                /**< readers of a large block that keep it, see bzd_arena_pin() */
    struct bzd_region *next_destroyed; /**< in the arena's list `destroyed` */
    /** A span's bit is set while it belongs to a run, so a search for free spans reads no descriptors. */
    uint64_t used_bitmap[BZD_REGION_SPANS / 64];
    struct bzd_run spans[];
};

_Static_assert(BZD_REGION_SPANS == 1 << BZD_SPAN_ID_BITS, "span numbers fill their bits");
_Static_assert(sizeof(struct bzd_region) + BZD_REGION_SPANS * sizeof(struct bzd_run) <= BZD_PAGE_SIZE,
               "a header fits into a page");
_Static_assert(sizeof(struct bzd_run) == 24, "what a region is described by stays near 3 KiB");

/** The region with this index, NULL if there is none. */
struct bzd_region *bzd_region_find(const struct bzd_arena *arena, uint32_t index);
/** Bytes of memory that describe a region. */
size_t bzd_region_header_size(bool is_large, bool is_huge);
/** Returns the bytes that a ready region adds to `held_bytes`. */
size_t bzd_region_ready_size(void);
/** Returns the bytes of table k of the regions; see arena.h. */
size_t bzd_region_table_size(unsigned table);

/** Maps a region for one block of `size` bytes; NULL: no memory. The mapping counts as held as a whole. */
struct bzd_region *bzd_region_create_large(struct bzd_arena *arena, size_t size);
/**
 * Works like bzd_region_create_large(), but reserves addresses after the block, which do not count as
 * held. It also returns NULL if addresses or mappings may be scarce.
 */
struct bzd_region *bzd_region_create_growable(struct bzd_arena *arena, size_t size, bool allows_huge);
/** Allocates a block that has a region of its own. The mutex is held. */
blitzdb_status bzd_arena_alloc_large(struct bzd_arena *arena, size_t size, bzd_ref *ref_out);
/** Returns the bytes of the region for a large block. */
size_t bzd_region_large_size(size_t size);
/**
 * Removes a region that nobody uses any more. It is unmapped by bzd_arena_unlock(), after its last pin has
 * been taken back.
 */
void bzd_region_destroy(struct bzd_arena *arena, struct bzd_region *region);

/** Takes the arena's mutex, which the caller does not hold. */
void bzd_arena_lock(struct bzd_arena *arena);
/**
 * Releases the arena's mutex, and then unmaps the destroyed regions. They are unmapped only now, because the
 * last keys of a flush empty all regions at once, and writers must not wait for so many system calls.
 */
void bzd_arena_unlock(struct bzd_arena *arena);
/** Implements bzd_arena_unlock() if there are destroyed regions. */
void bzd_region_unlock_and_unmap(struct bzd_arena *arena);

/** Allocates a block of a size class. */
blitzdb_status bzd_arena_alloc_locked(struct bzd_arena *arena, size_t size, bzd_ref *ref_out);
/** Frees a block of any size. */
void bzd_arena_free_locked(struct bzd_arena *arena, bzd_ref ref, size_t size);

/** Unmaps all of them, the pinned ones later, and frees the region tables. */
void bzd_region_destroy_all(struct bzd_arena *arena);
/** Takes one pin back. */
void bzd_region_unpin(struct bzd_arena *arena, struct bzd_region *region);

/**
 * Takes a run of `span_count` spans, of which the first `size` bytes will be used, from the region of this
 * use where it fits most tightly, or from a new one; NULL: no memory. Pages behind these bytes are untouched.
 * Of the descriptor, `span_count`, `distance` and `touched` are set.
 */
struct bzd_region *bzd_region_take(struct bzd_arena *arena, enum bzd_region_use use, unsigned span_count,
                                   size_t size, unsigned *span_out);
/** Gives a run back; `span` is its first. The region may be gone afterwards. */
void bzd_region_release(struct bzd_arena *arena, struct bzd_region *region, unsigned span);
/** Gives the touched pages of some spans back, as far as the system takes them. Returns their bytes. */
size_t bzd_region_discard(struct bzd_arena *arena, struct bzd_region *region, unsigned begin, unsigned end);
/**
 * Gives back the pages of a run that lie after an offset in the region, if an earlier run has touched them.
 * They are neither in use nor counted as idle, so nothing else would release them.
 */
void bzd_region_discard_tail(struct bzd_arena *arena, struct bzd_region *region, const struct bzd_run *run,
                             size_t offset);
/** Gives surplus idle pages back, first in this region and then in a few others, which take turns. */
void bzd_region_trim(struct bzd_arena *arena, struct bzd_region *region);
/** Unmaps the regions that were made ready, and the rest of the current batch. */
void bzd_region_drop_unused(struct bzd_arena *arena);
/** Marks bytes of a run as about to be used, together with the system pages that contain them. */
void bzd_region_touch(struct bzd_arena *arena, struct bzd_region *region, size_t offset, size_t size);

/** Puts a region into the list of its room, if it has room, or of those being emptied; takes it out again. */
void bzd_region_link(struct bzd_arena *arena, struct bzd_region *region);
void bzd_region_unlink(struct bzd_arena *arena, struct bzd_region *region);

/** Puts a run into the list of its class, and takes it out. It has room. */
void bzd_run_link(struct bzd_arena *arena, struct bzd_region *region, struct bzd_run *run);
void bzd_run_unlink(struct bzd_arena *arena, struct bzd_run *run);
/** Ends a drain; the mutex is held. */
void bzd_drain_end(struct bzd_arena *arena);
/** Ends an evacuation at once. */
void bzd_evacuation_cancel(struct bzd_arena *arena);

/** Unmaps one empty region if the arena keeps more than it should, and returns whether it did. */
bool bzd_region_review_empty(struct bzd_arena *arena);
/** Returns how many idle bytes the arena keeps because it will probably reuse them; see ::bzd_arena_reuse. */
uint64_t bzd_arena_reusable_bytes(const struct bzd_arena *arena);
/** Counts a run of `bytes` that was allocated. `touched_bytes` of it were idle, and the rest is fresh. */
void bzd_arena_count_taken(struct bzd_arena *arena, size_t bytes, size_t touched_bytes);
/** Counts idle bytes that were returned to the system. */
void bzd_arena_count_returned(struct bzd_arena *arena, size_t bytes);

/** Finds the next stretch of free spans from `*begin` on. Returns its end, or `*begin` if there is none. */
unsigned bzd_region_next_stretch(const struct bzd_region *region, unsigned *begin);
/** Length of the longest stretch of free spans. */
unsigned bzd_region_longest_stretch(const struct bzd_region *region);
/** Bytes of the touched pages among some spans. */
size_t bzd_region_touched_bytes(const struct bzd_region *region, unsigned begin, unsigned end);

/** Returns true if a new region would ask for huge pages. */
static inline bool bzd_arena_wants_huge_pages(const struct bzd_arena *arena) {
    if (arena->scarcity != BZD_UNLIMITED && arena->leaves_pages)
        return false;
    return arena->region_count >=
           (arena->scarcity == BZD_NEARLY_FULL ? BZD_HUGE_FROM_REGIONS_IF_FULL : BZD_HUGE_FROM_REGIONS);
}

/** Returns true if the run is in the list of its class whenever it has room. */
static inline bool bzd_run_is_offered(const struct bzd_region *region, const struct bzd_run *run) {
    return !region->is_drained && !atomic_load_explicit(&run->is_evacuated, memory_order_relaxed);
}

/** Where a span begins. */
static inline uint32_t bzd_span_unit(unsigned span) {
    return (uint32_t)span << (BZD_SPAN_BITS - BZD_UNIT_BITS);
}

/** Address of a block. */
static inline uint8_t *bzd_region_at(const struct bzd_region *region, uint32_t unit) {
    return region->base + (size_t)unit * BZD_UNIT_SIZE;
}

/** Whether a run of a class has no room for another block. */
static inline bool bzd_run_is_full(const struct bzd_region *region, const struct bzd_run *run) {
    uint32_t end = bzd_span_unit((unsigned)(run - region->spans) + run->span_count);
    return run->free_block == BZD_UNIT_NONE &&
           run->fresh + bzd_class_size(run->class_index) / BZD_UNIT_SIZE > end;
}

/** Whether so little is in use that every page counts. */
static inline bool bzd_arena_is_small(const struct bzd_arena *arena) {
    return atomic_load_explicit(&arena->used_bytes, memory_order_relaxed) <
           (uint64_t)BZD_HUGE_FROM_REGIONS * BZD_REGION_SIZE;
}

/** Adds to a counter that is written under the mutex only: no read-modify-write is needed. */
static inline void bzd_arena_count(_Atomic uint64_t *counter, uint64_t difference) {
    uint64_t now = atomic_load_explicit(counter, memory_order_relaxed);
    atomic_store_explicit(counter, now + difference, memory_order_relaxed);
}

#endif
