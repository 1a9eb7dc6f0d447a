#include "commands/search/arena.h"

#include <stdint.h>
#include <stdlib.h>

struct bzs_arena_block {
    struct bzs_arena_block *next;
    max_align_t items[];
};

void *bzs_arena_alloc(struct bzs_arena *arena, size_t count, size_t item_size) {
    if (count > SIZE_MAX / 2 / item_size)
        return NULL;
    struct bzs_arena_block *block = calloc(1, sizeof(*block) + count * item_size);
    if (block == NULL)
        return NULL;
    block->next = arena->top;
    arena->top = block;
    return block->items;
}

char *bzs_arena_copy(struct bzs_arena *arena, struct bzs_slice text) {
    char *copy = bzs_arena_alloc(arena, text.size + 1, 1);
    if (copy != NULL && text.size > 0)
        memcpy(copy, text.data, text.size);
    return copy;
}

void bzs_arena_deinit(struct bzs_arena *arena) {
    while (arena->top != NULL) {
        struct bzs_arena_block *block = arena->top;
        arena->top = block->next;
        free(block);
    }
}
