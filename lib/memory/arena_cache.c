#include "memory/arena_cache.h"

#include "base/alloc.h"
#include "base/prefetch.h"

void bzd_arena_cache_start(struct bzd_arena *arena) {
    if (arena->may_cache && arena->used_bytes >= BZD_CACHING_MIN && arena->scarcity == BZD_UNLIMITED &&
        arena->sweeps == 0 && bzd_arena_drain(arena) == 0 && !arena->is_evacuating && !arena->is_caching)
        arena->is_caching = true;
}

/** Gives the blocks of a class back to the arena until `kept` are left. */
static void shrink_stack(struct bzd_arena *arena, struct bzd_block_stack *stack, size_t size, size_t kept) {
    if (stack->count <= kept)
        return;
    bzd_arena_lock(arena);
    while (stack->count > kept)
        bzd_arena_free_locked(arena, stack->refs[--stack->count], size);
    bzd_arena_unlock(arena);
}

void bzd_arena_cache_stop(struct bzd_arena *arena) {
    bzd_arena_lock(arena);
    arena->is_caching = false;
    bzd_arena_unlock(arena);
    for (unsigned i = 0; i < BZD_ARENA_CACHES; i++) {
        struct bzd_arena_cache *cache = arena->caches[i];
        if (cache == NULL)
            continue;
        bzd_spin_mutex_acquire(&cache->mutex);
        for (unsigned class_index = 0; class_index < BZD_CACHED_CLASSES; class_index++)
            shrink_stack(arena, &cache->stacks[class_index], bzd_class_size(class_index), 0);
        bzd_spin_mutex_release(&cache->mutex);
    }
}

void bzd_arena_cache_destroy_all(struct bzd_arena *arena) {
    for (unsigned i = 0; i < BZD_ARENA_CACHES; i++) {
        struct bzd_arena_cache *cache = arena->caches[i];
        if (cache != NULL)
            bzd_spin_mutex_deinit(&cache->mutex);
        bzd_free(arena->env, cache);
    }
}

/** Creates a cache unless it exists. A lack of memory is harmless, because the arena works without it. */
static void create_cache(struct bzd_arena *arena, unsigned index) {
    bzd_arena_lock(arena);
    struct bzd_arena_cache *cache =
        arena->caches[index] == NULL ? bzd_alloc_zeroed(arena->env, sizeof *cache) : NULL;
    if (cache != NULL) {
        bzd_spin_mutex_init(&cache->mutex);
        bzd_arena_count(&arena->held_bytes, sizeof *cache);
        arena->caches[index] = cache;
    }
    bzd_arena_unlock(arena);
}

/** Locks the cache of this processor. Returns NULL if there is none yet, or if caching has stopped. */
static struct bzd_arena_cache *acquire_cache(struct bzd_arena *arena) {
    const unsigned index = bzd_processor_index() % BZD_ARENA_CACHES;
    struct bzd_arena_cache *cache = arena->caches[index];
    if (cache == NULL) {
        create_cache(arena, index);
        return NULL;
    }
    bzd_spin_mutex_acquire(&cache->mutex);
    if (arena->is_caching)
        return cache;
    bzd_spin_mutex_release(&cache->mutex);
    return NULL;
}

static void fill_stack(struct bzd_arena *arena, struct bzd_block_stack *stack, size_t size) {
    bzd_arena_lock(arena);
    while (stack->count < BZD_CACHE_TRANSFER &&
           bzd_arena_alloc_locked(arena, size, &stack->refs[stack->count]) == BLITZDB_OK)
        stack->count++;
    bzd_arena_unlock(arena);
}

bool bzd_arena_cache_alloc(struct bzd_arena *arena, size_t size, bzd_ref *ref_out) {
    struct bzd_arena_cache *cache = acquire_cache(arena);
    if (cache == NULL)
        return false;
    struct bzd_block_stack *stack = &cache->stacks[bzd_class_of(size)];
    if (stack->count == 0)
        fill_stack(arena, stack, size);
    const bool has_block = stack->count > 0;
    if (has_block)
        *ref_out = stack->refs[--stack->count];
    if (stack->count > 0) {
        const uint8_t *next = bzd_arena_at(arena, stack->refs[stack->count - 1]);
        bzd_prefetch_for_write(next);
        bzd_prefetch_for_write(next + 64);
    }
    bzd_spin_mutex_release(&cache->mutex);
    return has_block;
}

bool bzd_arena_cache_free(struct bzd_arena *arena, bzd_ref ref, size_t size) {
    struct bzd_arena_cache *cache = acquire_cache(arena);
    if (cache == NULL)
        return false;
    struct bzd_block_stack *stack = &cache->stacks[bzd_class_of(size)];
    const bool was_full = stack->count == BZD_CACHED_BLOCKS;
    if (was_full)
        shrink_stack(arena, stack, size, BZD_CACHED_BLOCKS - BZD_CACHE_TRANSFER);
    stack->refs[stack->count++] = ref;
    bzd_spin_mutex_release(&cache->mutex);
    if (was_full && arena->used_bytes < BZD_CACHING_MIN)
        bzd_arena_cache_stop(arena);
    return true;
}
