/**
 * @file
 * @brief A lock-free pool of a codec's idle contexts.
 *
 * Each thread begins its search at a slot that its id selects, so it usually gets the context that is in its
 * processor's cache.
 */
#ifndef BZD_CONTEXT_POOL_H
#define BZD_CONTEXT_POOL_H

#include <stdatomic.h>

enum { BZD_CONTEXT_SLOT_BITS = 4, BZD_CONTEXT_SLOTS = 1 << BZD_CONTEXT_SLOT_BITS };

/** A zeroed pool is empty. */
struct bzd_context_pool {
    struct {
        void *_Atomic context;
        char rest_of_cache_line[64 - sizeof(void *)];
    } slots[BZD_CONTEXT_SLOTS];
};

/** Takes a context out of a pool, or returns NULL if the pool is empty. */
void *bzd_context_pool_take(struct bzd_context_pool *pool);
/**
 * Puts a context back into a pool. Returns NULL or, if the pool is full, a context that the caller must free.
 */
void *bzd_context_pool_return(struct bzd_context_pool *pool, void *context);

#endif
