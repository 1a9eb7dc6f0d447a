/**
 * @file
 * @brief An allocator for the temporary buffers of one call, which takes its first blocks from the stack.
 *
 * A call on a small document would otherwise spend a tenth of its time in malloc() and free().
 */
#ifndef BZD_STACK_MEMORY_H
#define BZD_STACK_MEMORY_H

#include <stdint.h>

#include <blitzdb/env.h>

/**
 * The state of the allocator, which must not be moved once it is initialized. It needs no cleanup, but its
 * blocks must be freed as usual.
 */
struct bzd_stack_memory {
    blitzdb_env env; /**< Only `user`, `alloc`, `realloc` and `free` are set. */
    const blitzdb_env *heap;
    size_t used;
    uint64_t words[512]; /**< Each block is preceded by a word with its size. */
};

/** Returns the environment that allocates from `memory`, and from `heap` once that is used up. */
const blitzdb_env *bzd_stack_memory_init(struct bzd_stack_memory *memory, const blitzdb_env *heap);

#endif
