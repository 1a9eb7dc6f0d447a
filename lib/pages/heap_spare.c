/** Keeps a few large blocks for a moment after they were replaced, so that the next write of a large value
 * finds memory that is already mapped and touched. */
#include "pages/heap.h"

enum {
    SPARE_SIZE_MIN = 16 * 1024, /* the size classes recycle smaller blocks well enough */
    SPARE_ROUNDS = 10,          /* the rounds of maintenance for which a spare is kept: about a second */
};

/** Empties a slot and returns what it held. The mutex is held. */
static struct bzd_spare take_out(struct bzd_heap *heap, unsigned slot) {
    const struct bzd_spare spare = heap->spares[slot];
    heap->spares[slot] = (struct bzd_spare){0};
    atomic_fetch_sub_explicit(&heap->spare_bytes, spare.size, memory_order_relaxed);
    return spare;
}

static void free_spare(struct bzd_heap *heap, struct bzd_spare spare) {
    if (spare.ref != 0)
        bzd_heap_free(heap, spare.ref, spare.size);
}

bool bzd_heap_take_spare(struct bzd_heap *heap, struct bzd_spare *block) {
    if (block->size < SPARE_SIZE_MIN || bzd_heap_spare_bytes(heap) == 0)
        return false;
    unsigned slot = 0;
    bzd_mutex_acquire(&heap->mutex);
    while (slot < BZD_HEAP_SPARES &&
           (heap->spares[slot].size < block->size || heap->spares[slot].size > block->size + block->size / 4))
        slot++;
    if (slot < BZD_HEAP_SPARES)
        *block = take_out(heap, slot);
    bzd_mutex_release(&heap->mutex);
    return slot < BZD_HEAP_SPARES;
}

/** Returns an empty slot, or else the slot of the oldest spare. The mutex is held. */
static unsigned choose_slot(struct bzd_heap *heap) {
    unsigned oldest = 0;
    for (unsigned slot = 0; slot < BZD_HEAP_SPARES; slot++) {
        if (heap->spares[slot].ref == 0)
            return slot;
        if (++heap->spares[slot].age > heap->spares[oldest].age)
            oldest = slot;
    }
    return oldest;
}

void bzd_heap_keep_spare(struct bzd_heap *heap, struct bzd_spare block) {
    struct bzd_spare displaced = {0};
    if (block.size >= SPARE_SIZE_MIN) {
        bzd_mutex_acquire(&heap->mutex);
        unsigned slot = choose_slot(heap);
        displaced = take_out(heap, slot);
        if (bzd_heap_spare_bytes(heap) + block.size <= heap->spare_bytes_max) {
            heap->spares[slot] = block;
            atomic_fetch_add_explicit(&heap->spare_bytes, block.size, memory_order_relaxed);
            block.ref = 0;
        }
        bzd_mutex_release(&heap->mutex);
    }
    free_spare(heap, displaced);
    free_spare(heap, block);
}

void bzd_heap_free_spares(struct bzd_heap *heap, bool only_old) {
    for (unsigned slot = 0; slot < BZD_HEAP_SPARES && bzd_heap_spare_bytes(heap) > 0; slot++) {
        struct bzd_spare spare = {0};
        bzd_mutex_acquire(&heap->mutex);
        if (!only_old || ++heap->spares[slot].age > SPARE_ROUNDS)
            spare = take_out(heap, slot);
        bzd_mutex_release(&heap->mutex);
        free_spare(heap, spare);
    }
}
