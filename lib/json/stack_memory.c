#include "json/stack_memory.h"

#include "base/alloc.h"
#include "base/bytes.h"

static bool is_on_stack(const struct bzd_stack_memory *memory, const void *block) {
    return (uintptr_t)block - (uintptr_t)memory->words < sizeof memory->words;
}

static void *allocate(void *user, size_t size) {
    struct bzd_stack_memory *memory = user;
    const size_t words = 2 + size / sizeof *memory->words;
    if (words > sizeof memory->words / sizeof *memory->words - memory->used)
        return bzd_alloc(memory->heap, size);
    uint64_t *block = memory->words + memory->used;
    memory->used += words;
    *block = size;
    return block + 1;
}

static void *reallocate(void *user, void *block, size_t size) {
    struct bzd_stack_memory *memory = user;
    if (block != NULL && !is_on_stack(memory, block))
        return bzd_realloc(memory->heap, block, size);
    void *moved = allocate(memory, size);
    if (block == NULL || moved == NULL)
        return moved;
    const size_t old_size = (size_t)((const uint64_t *)block)[-1];
    return memcpy(moved, block, old_size < size ? old_size : size);
}

static void release(void *user, void *block) {
    const struct bzd_stack_memory *memory = user;
    if (!is_on_stack(memory, block))
        bzd_free(memory->heap, block);
}

const blitzdb_env *bzd_stack_memory_init(struct bzd_stack_memory *memory, const blitzdb_env *heap) {
    memory->env.user = memory;
    memory->env.alloc = allocate;
    memory->env.realloc = reallocate;
    memory->env.free = release;
    memory->heap = heap;
    memory->used = 0;
    return &memory->env;
}
