/**
 * @file
 * @brief Marks the unused bytes of a region for AddressSanitizer. In other builds, it does nothing.
 *
 * To the sanitizer, a region is one valid mapping. So the arena poisons each run when it creates it, and
 * unpoisons a block for as long as the block is allocated. The sanitizer then reports an access to any other
 * part of a run. There are no red zones and no quarantine, so it misses an overrun into a neighbor that is in
 * use, and a stale pointer to a block that has been allocated again. Blocks with a region of their own are
 * never poisoned, and neither are the free blocks in a cache (arena_cache.h).
 *
 * The arena's mutex is held for all calls, except for a region that is being unmapped.
 */
#ifndef BZD_POISON_H
#define BZD_POISON_H

#include "memory/arena_region.h"

#ifdef __has_feature
#if __has_feature(address_sanitizer)
#define BZD_POISONS
#endif
#endif
#if defined(__SANITIZE_ADDRESS__) && !defined(BZD_POISONS)
#define BZD_POISONS
#endif

#ifdef BZD_POISONS
#include <sanitizer/asan_interface.h>

static inline void bzd_poison(struct bzd_region *region, uint32_t unit, size_t size) {
    const size_t end = ((size_t)unit * BZD_UNIT_SIZE + size + BZD_SPAN_SIZE - 1) / BZD_SPAN_SIZE;
    if (end > region->poisoned_spans)
        region->poisoned_spans = (uint8_t)end;
    ASAN_POISON_MEMORY_REGION(bzd_region_at(region, unit), size);
}

static inline void bzd_unpoison(const struct bzd_region *region, uint32_t unit, size_t size) {
    ASAN_UNPOISON_MEMORY_REGION(bzd_region_at(region, unit), size);
}

#define BZD_READS_POISON __attribute__((no_sanitize_address))
#else
#define bzd_poison(region, unit, size) ((void)0)
#define bzd_unpoison(region, unit, size) ((void)0)
#define BZD_READS_POISON
#endif

/**
 * Gives pages without a live block back to the system. The pages are unpoisoned during the call, because the
 * environment's `discard` may write to them.
 */
static inline void bzd_discard_poisoned(const blitzdb_env *host, struct bzd_region *region, uint32_t unit,
                                        size_t size) {
    bzd_unpoison(region, unit, size);
    host->discard(host->user, bzd_region_at(region, unit), size);
    bzd_poison(region, unit, size);
}

/** Returns the next block in a run's free list. The link is stored in the freed block, which is poisoned. */
BZD_READS_POISON static inline uint32_t bzd_next_free_block(const struct bzd_region *region, uint32_t unit) {
    typedef uint32_t __attribute__((may_alias)) link;
    return *(const link *)(const void *)bzd_region_at(region, unit);
}

#endif
