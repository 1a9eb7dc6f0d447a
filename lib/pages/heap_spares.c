/** Keeps large blocks for reuse, because faulting in their pages costs more than copying a value. */
#include "pages/heap.h"

enum {
    SPARE_SIZE_MIN = 16 * 1024, /* The size classes recycle smaller blocks well enough. */
    SPARE_ROUNDS = 10,          /* the rounds of maintenance for which a spare is kept: about a second */
    SPARE_BYTES_MAX = 64 * 1024 * 1024,
};

static uint64_t share_of(uint64_t memory_limit, unsigned divisor) {
    return memory_limit != 0 && memory_limit / divisor < SPARE_BYTES_MAX ? memory_limit / divisor
                                                                         : SPARE_BYTES_MAX;
}

void bzd_heap_limit_spares(struct bzd_heap *heap, uint64_t memory_limit, bool reclaimed) {
    heap->spare_bytes_max = share_of(memory_limit, reclaimed ? 4 : 64);
    heap->buffer_bytes_max = share_of(memory_limit, 64) / 2;
}

/** Removes the spare at `index` from the list and returns it. The mutex is held. */
static struct bzd_spare take_out(struct bzd_heap *heap, unsigned index) {
    const struct bzd_spare spare = heap->spares[index];
    memmove(&heap->spares[index], &heap->spares[index + 1], (--heap->spare_count - index) * sizeof spare);
    atomic_fetch_sub_explicit(&heap->spare_bytes, spare.size, memory_order_relaxed);
    return spare;
}

/** Finds the smallest spare that has `size` bytes or up to a quarter more, and takes it if `taken_out` is not
 * NULL. */
static bool find(struct bzd_heap *heap, size_t size, struct bzd_spare *taken_out) {
    if (size < SPARE_SIZE_MIN || bzd_heap_spare_bytes(heap) == 0)
        return false;
    unsigned best = BZD_HEAP_SPARES;
    size_t most = size + size / 4;
    bzd_mutex_acquire(&heap->mutex);
    for (unsigned i = 0; i < heap->spare_count; i++) {
        if (heap->spares[i].size >= size && heap->spares[i].size <= most) {
            most = heap->spares[i].size;
            best = i;
        }
    }
    if (best < BZD_HEAP_SPARES && taken_out != NULL)
        *taken_out = take_out(heap, best);
    bzd_mutex_release(&heap->mutex);
    return best < BZD_HEAP_SPARES;
}

bool bzd_heap_take_spare(struct bzd_heap *heap, struct bzd_spare *block) {
    return find(heap, block->size, block);
}

bool bzd_heap_has_spare(struct bzd_heap *heap, size_t size) {
    return find(heap, size, NULL);
}

/** Frees the oldest spare if it has been kept for at least so many rounds, and returns whether it did. */
static bool free_oldest(struct bzd_heap *heap, unsigned rounds_min) {
    struct bzd_spare spare = {0};
    bzd_mutex_acquire(&heap->mutex);
    if (heap->spare_count > 0 && heap->spare_round - heap->spares[0].round >= rounds_min)
        spare = take_out(heap, 0);
    bzd_mutex_release(&heap->mutex);
    if (spare.ref != 0)
        bzd_heap_free(heap, spare.ref, spare.size);
    return spare.ref != 0;
}

bool bzd_heap_free_oldest_spare(struct bzd_heap *heap) {
    return free_oldest(heap, 0);
}

/** Appends a block to the list, and returns false if there is no room for it. */
static bool append(struct bzd_heap *heap, struct bzd_spare block) {
    bzd_mutex_acquire(&heap->mutex);
    const bool fits = heap->spare_count < BZD_HEAP_SPARES &&
                      bzd_heap_spare_bytes(heap) + block.size <= heap->spare_bytes_max;
    if (fits) {
        block.round = heap->spare_round;
        heap->spares[heap->spare_count++] = block;
        atomic_fetch_add_explicit(&heap->spare_bytes, block.size, memory_order_relaxed);
    }
    bzd_mutex_release(&heap->mutex);
    return fits;
}

void bzd_heap_keep_spare(struct bzd_heap *heap, struct bzd_spare block) {
    if (block.size < SPARE_SIZE_MIN ||
        !(append(heap, block) || (free_oldest(heap, 0) && append(heap, block))))
        bzd_heap_free(heap, block.ref, block.size);
}

void bzd_heap_free_spares(struct bzd_heap *heap, bool only_old) {
    heap->spare_round++;
    for (unsigned i = 0; i < BZD_HEAP_SPARES && free_oldest(heap, only_old ? SPARE_ROUNDS + 1 : 0); i++)
        continue;
}
