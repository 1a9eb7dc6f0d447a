/**
 * @file
 * @brief Caches of free blocks, one for each processor, for an arena that several threads use at once.
 *
 * An allocation changes the arena's mutex, its counters, a region and a run. If threads take turns, each of
 * these cache lines has to move between their processors, which takes longer than the rest of a write. A
 * cache therefore keeps the blocks that were freed on its processor for the next allocations there, and
 * exchanges blocks with the arena only in groups.
 *
 * Caching starts when an allocation has to wait for the arena's mutex, so a program with one thread never has
 * a cache. To the rest of the arena, cached blocks are in use. Caching therefore stops, and the caches are
 * emptied, for a sweep, under a memory limit, when the arena becomes small, and before a run is visited.
 *
 * The mutex of a cache is taken before the mutex of its arena.
 */
#ifndef BZD_ARENA_CACHE_H
#define BZD_ARENA_CACHE_H

#include "memory/arena_region.h"

enum {
    BZD_CACHED_SIZE_MAX = 512,
    BZD_CACHED_CLASSES = 80,           /**< the classes up to ::BZD_CACHED_SIZE_MAX */
    BZD_CACHED_BLOCKS = 31,            /**< the most blocks of one class in a cache */
    BZD_CACHE_TRANSFER = 16,           /**< the blocks that move to or from the arena at once */
    BZD_CACHING_MIN = BZD_REGION_SIZE, /**< An arena with fewer bytes in use does not cache. */
};

/** The cached blocks of one size class. */
struct bzd_block_stack {
    size_t count;
    bzd_ref refs[BZD_CACHED_BLOCKS];
};

struct bzd_arena_cache {
    struct bzd_spin_mutex mutex;
    struct bzd_block_stack stacks[BZD_CACHED_CLASSES];
};

/** Starts caching if the state of the arena allows it. The caller holds the arena's mutex. */
void bzd_arena_cache_start(struct bzd_arena *arena);
/** Stops caching, and frees all cached blocks. The caller holds no mutex of the arena. */
void bzd_arena_cache_stop(struct bzd_arena *arena);
/** Frees the caches of an arena that is being destroyed. */
void bzd_arena_cache_destroy_all(struct bzd_arena *arena);

/** Allocates a block through this processor's cache. Returns false if the caller has to use the arena. */
bool bzd_arena_cache_alloc(struct bzd_arena *arena, size_t size, bzd_ref *ref_out);
/** Frees a block into this processor's cache. Returns false if the caller has to use the arena. */
bool bzd_arena_cache_free(struct bzd_arena *arena, bzd_ref ref, size_t size);

#endif
