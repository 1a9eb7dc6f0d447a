/**
 * @file
 * @brief A segmented array whose elements, called places, never move. It holds the buckets or the overflow
 * nodes of a table.
 *
 * Its segments, called *slabs*, have 1, 1, 2, 4 ... 256 and then 512 places each, so a small array is small
 * and a large one is never much larger than what is used. Small slabs come from the allocator, those of a
 * page or two from the system, larger ones are lent by the arena, where they share its huge pages.
 *
 *     slabs ──> [0] [1] [2 3] [4 5 6 7] ... [512 ... 1023] [1024 ... 1535] ...
 *
 * Places come into use in order, and leave it in reverse order. A place is zeroed when it is entered; only
 * the pages of a lent slab that were entered count as memory. The array is guarded by the lock of its table.
 */
#ifndef BZD_TABLE_PLACES_H
#define BZD_TABLE_PLACES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <blitzdb/env.h>

#include "memory/arena.h"

enum {
    BZD_PLACES_SHIFT = 9, /**< large slabs have 512 places */
    BZD_PLACES_LARGE = 1 << BZD_PLACES_SHIFT,
};

/** One slab. */
struct bzd_slab {
    uint8_t *base;
    union {
        void *allocated; /**< what the allocator gave: `base` is aligned by hand; or a mapping */
        bzd_ref lent;    /**< the origin of a large slab */
    } origin;
};

struct bzd_places {
    struct bzd_slab *slabs; /**< an array */
    uint32_t slab_count;
    uint32_t slab_capacity; /**< the capacity of `slabs` */
    uint32_t place_size;    /**< 32 or 64; slabs are aligned to 64 */
    uint32_t page_size;     /**< the page size of the system */
    const blitzdb_env *env;
    struct bzd_arena *arena;
    uint64_t bytes; /**< memory of the slabs and their array */
};

/** Makes an array that holds no memory yet. */
void bzd_places_init(struct bzd_places *places, const blitzdb_env *env, struct bzd_arena *arena,
                     uint32_t place_size);
void bzd_places_deinit(struct bzd_places *places);

/** Adds a slab. Returns false if there is no memory; only the array of slabs may have grown then. */
bool bzd_places_add_slab(struct bzd_places *places);
/** Removes the last slab, whose places must no longer be in use. */
void bzd_places_drop_slab(struct bzd_places *places);

/** Begins to use the place after the last one. Its slab must exist, and its bytes are undefined. */
void bzd_places_enter(struct bzd_places *places, uint32_t index);
/** Stops using the last place. */
void bzd_places_leave(struct bzd_places *places, uint32_t index);

/**
 * Returns how much `bytes` would grow if `count` more places were entered after the first `used`, counting at
 * most one slab and one page. A count below 1 adds nothing.
 */
uint64_t bzd_places_bytes_ahead(const struct bzd_places *places, uint32_t used, int64_t count);

/** What `bytes` must be if so many places are in use. */
uint64_t bzd_places_count_bytes(const struct bzd_places *places, uint32_t used);

/** Returns the number of the segment (slab) that holds the element at `index`. */
static inline uint32_t bzd_places_slab_of(uint32_t index) {
    if (index >= BZD_PLACES_LARGE)
        return BZD_PLACES_SHIFT + (index >> BZD_PLACES_SHIFT);
    return 63u - (uint32_t)__builtin_clzll(2 * (uint64_t)index + 1);
}

/** Returns the first place of a slab. */
static inline __attribute__((always_inline)) uint32_t bzd_places_slab_begin(uint32_t slab) {
    if (slab > BZD_PLACES_SHIFT)
        return (slab - BZD_PLACES_SHIFT) << BZD_PLACES_SHIFT;
    return (UINT32_C(1) << slab) >> 1;
}

/** Returns the number of places on all slabs. */
static inline uint32_t bzd_places_capacity(const struct bzd_places *places) {
    return bzd_places_slab_begin(places->slab_count);
}

/** Returns the address of a place on one of the large slabs. */
static inline void *bzd_places_at_large(const struct bzd_places *places, uint32_t index, size_t place_size) {
    const struct bzd_slab *slabs = places->slabs + BZD_PLACES_SHIFT;
    return slabs[index >> BZD_PLACES_SHIFT].base + index % BZD_PLACES_LARGE * place_size;
}

/** Address of a place; `place_size` is the array's, given again so that the compiler knows it. */
static inline void *bzd_places_at(const struct bzd_places *places, uint32_t index, size_t place_size) {
    if (__builtin_expect(index >= BZD_PLACES_LARGE, 1))
        return bzd_places_at_large(places, index, place_size);
    uint32_t slab = bzd_places_slab_of(index);
    return places->slabs[slab].base + (index - bzd_places_slab_begin(slab)) * place_size;
}

#endif
