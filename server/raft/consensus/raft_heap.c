#include "raft/consensus/raft_heap.h"

#include <malloc.h>
#include <pthread.h>
#include <raft.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

enum { RESERVE_UNITS = 8192 };

/** The unit before each block holds the size of that block. */
static union unit {
    size_t size;
    max_align_t alignment;
} reserve[RESERVE_UNITS];
static _Atomic size_t used_units;

static bool is_in_reserve(const void *memory) {
    return (uintptr_t)memory - (uintptr_t)reserve < sizeof(reserve);
}

static void *heap_malloc(void *data, size_t size) {
    (void)data;
    void *memory = malloc(size);
    if (memory != NULL)
        return memory;
    size_t units = 2 + size / sizeof(union unit), first = atomic_fetch_add(&used_units, units);
    if (first + units > RESERVE_UNITS) {
        (void)fputs("blitzdb-server: out of memory; this member is exiting and can be restarted\n", stderr);
        _Exit(EXIT_FAILURE);
    }
    reserve[first].size = size;
    return &reserve[first + 1];
}

static void heap_free(void *data, void *memory) {
    (void)data;
    if (!is_in_reserve(memory))
        free(memory);
}

static void *heap_calloc(void *data, size_t count, size_t size) {
    return memset(heap_malloc(data, count * size), 0, count * size);
}

static void *heap_realloc(void *data, void *memory, size_t size) {
    void *moved = heap_malloc(data, size);
    if (memory == NULL)
        return moved;
    size_t old_size = is_in_reserve(memory) ? ((union unit *)memory)[-1].size : malloc_usable_size(memory);
    memcpy(moved, memory, old_size < size ? old_size : size);
    heap_free(data, memory);
    return moved;
}

static void install(void) {
    /* The functions for aligned allocation are left out, because only libraft's own storage needs them. */
    static struct raft_heap heap;
    heap = (struct raft_heap){
        .malloc = heap_malloc, .free = heap_free, .calloc = heap_calloc, .realloc = heap_realloc};
    raft_heap_set(&heap);
}

void bzs_raft_heap_install(void) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, install);
}
