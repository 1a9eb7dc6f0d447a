/**
 * @file
 * @brief A pile: memory that is taken piece by piece and given back at once. All zeros is an empty one.
 */
#ifndef BLITZDB_SERVER_ARENA_H
#define BLITZDB_SERVER_ARENA_H

#include "base/slice.h"

/** The pieces of one command. */
struct bzs_arena {
    struct bzs_arena_block *top;
};

/** An array of zeros, aligned for anything; NULL: no memory. */
void *bzs_arena_alloc(struct bzs_arena *arena, size_t count, size_t item_size);

/** A copy with a zero behind it; NULL: no memory. */
char *bzs_arena_copy(struct bzs_arena *arena, struct bzs_slice text);

/** Gives everything back. */
void bzs_arena_deinit(struct bzs_arena *arena);

#endif
