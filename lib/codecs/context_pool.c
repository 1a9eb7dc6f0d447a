#include "codecs/context_pool.h"

#include <stddef.h>

#include "os/lock.h"

static unsigned first_slot(void) {
    return (unsigned)(bzd_thread_id() * UINT64_C(0x9E3779B97F4A7C15) >> (64 - BZD_CONTEXT_SLOT_BITS));
}

void *bzd_context_pool_take(struct bzd_context_pool *pool) {
    void *context = NULL;
    for (unsigned i = 0, first = first_slot(); i < BZD_CONTEXT_SLOTS && context == NULL; i++)
        if (atomic_load_explicit(&pool->slots[first ^ i].context, memory_order_relaxed) != NULL)
            context = atomic_exchange(&pool->slots[first ^ i].context, NULL);
    return context;
}

void *bzd_context_pool_return(struct bzd_context_pool *pool, void *context) {
    for (unsigned i = 0, first = first_slot(); i < BZD_CONTEXT_SLOTS && context != NULL; i++)
        context = atomic_exchange(&pool->slots[first ^ i].context, context);
    return context;
}
