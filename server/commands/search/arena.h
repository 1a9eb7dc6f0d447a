/**
 * @file
 * @brief An arena: many allocations that are freed together. A zeroed arena is empty.
 */
#ifndef BLITZDB_SERVER_ARENA_H
#define BLITZDB_SERVER_ARENA_H

#include "base/slice.h"

/** The allocations of one command. */
struct bzs_arena {
    struct bzs_arena_block *top;
};

/** Returns a zeroed array that is aligned for any type, or NULL if memory runs out. */
void *bzs_arena_alloc(struct bzs_arena *arena, size_t count, size_t item_size);

/** Returns a zero-terminated copy, or NULL if memory runs out. */
char *bzs_arena_copy(struct bzs_arena *arena, struct bzs_slice text);

/** Frees all allocations. */
void bzs_arena_deinit(struct bzs_arena *arena);

#endif
