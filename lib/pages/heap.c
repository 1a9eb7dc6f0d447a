#include "pages/heap.h"

#include <blitzdb/types.h>

#include "base/prefetch.h"
#include "memory/arena_class.h"
#include "os/mapping.h"

/* One call frees at most this many blocks, plus the blobs of the last page that it frees. */
enum { BLOCKS_AT_ONCE = 48 };
enum { LARGE_BLOCK_MIN = 4096 };
/* A blob of this size has no size class, and consists of whole pages. */
enum { SPARE_BLOB_MIN = BZD_CLASS_SIZE_MAX + 1 };
/* A smaller block has too few pages to be worth a system call. */
enum { PREFAULT_MIN = 32 * 1024 };

/** The work that one call has done so far to free blocks. */
struct freeing {
    struct bzd_heap *heap;
    unsigned blocks;
    uint64_t bytes;
    /** Keep large blobs as spares, because a later edit will probably need blobs of that size. */
    bool keeps_spares;
    bool is_new_tree; /**< None of the tree's nodes has been dropped yet. */
};

blitzdb_status bzd_heap_init(struct bzd_heap *heap, struct bzd_arena *arenas,
                             const struct bzd_hash_key *hash_key) {
    *heap = (struct bzd_heap){.arenas = arenas, .hash_key = hash_key};
    bzd_heap_set_compact_limit(heap, BLITZDB_TYPE_HASH, 0, 0);
    bzd_heap_set_compact_limit(heap, BLITZDB_TYPE_SET, 0, 0);
    bzd_heap_limit_spares(heap, 0, false);
    return bzd_mutex_init(&heap->mutex);
}

void bzd_heap_set_compact_limit(struct bzd_heap *heap, unsigned type, uint32_t length_max,
                                uint32_t size_max) {
    enum { HASH_LENGTH = 512, SET_LENGTH = 128, SIZE = 64 };
    const bool is_hash = type == BLITZDB_TYPE_HASH;
    struct bzd_compact_limit *limit = is_hash ? &heap->hash_limit : &heap->set_limit;
    limit->length_max = length_max != 0 ? length_max : is_hash ? HASH_LENGTH : SET_LENGTH;
    limit->size_max = size_max != 0 ? size_max : SIZE;
}

void bzd_heap_deinit(struct bzd_heap *heap) {
    bzd_mutex_deinit(&heap->mutex);
}

/**
 * Allocates a large block, and may change `*arena` for that. An arena cuts blocks of one size class from a
 * *run*, and runs of large blocks take much memory. Each class therefore starts its runs in a single arena,
 * so that few runs are partly filled.
 *
 * Under a memory limit, all classes start their runs in arena 0, so that one class can reuse the pages that
 * another has freed. Runs that were started before the limit was set are filled first. Otherwise their free
 * blocks would be wasted until a compaction pass over all keys.
 */
static blitzdb_status alloc_large_block(struct bzd_heap *heap, size_t size, unsigned *arena,
                                        bzd_ref *ref_out) {
    if (size <= BZD_CLASS_SIZE_MAX)
        *arena = bzd_class_of(size) % BZD_HEAP_ARENAS;
    if (heap->arenas[*arena].scarcity != BZD_UNLIMITED) {
        if (*arena > 0 && bzd_arena_alloc_in_run(&heap->arenas[*arena], size, ref_out))
            return BLITZDB_OK;
        *arena = 0;
    }
    return bzd_arena_alloc(&heap->arenas[*arena], size, ref_out);
}

void *bzd_heap_alloc(struct bzd_heap *heap, unsigned arena, size_t size, bzd_ref *ref_out) {
    bzd_ref ref;
    blitzdb_status status = size > LARGE_BLOCK_MIN ? alloc_large_block(heap, size, &arena, &ref)
                                                   : bzd_arena_alloc(&heap->arenas[arena], size, &ref);
    if (status != BLITZDB_OK)
        return NULL;
    *ref_out = ref | (bzd_ref)arena << BZD_HEAP_ARENA_SHIFT;
    struct bzd_head *head = bzd_heap_head(heap, *ref_out);
    *head = (struct bzd_head){.owners = 1};
    return head;
}

static uint64_t held_bytes(const struct bzd_heap *heap) {
    uint64_t bytes = 0;
    for (unsigned i = 0; i < BZD_HEAP_ARENAS; i++)
        bytes += atomic_load_explicit(&heap->arenas[i].held_bytes, memory_order_relaxed);
    return bytes;
}

void *bzd_heap_alloc_to_fill(struct bzd_heap *heap, unsigned arena, size_t size, size_t filled,
                             bzd_ref *ref_out) {
    if (filled < PREFAULT_MIN)
        return bzd_heap_alloc(heap, arena, size, ref_out);
    const uint64_t held_before = held_bytes(heap);
    void *block = bzd_heap_alloc(heap, arena, size, ref_out);
    /* Prefault only if the arenas grew, because reused memory already has its pages. Another thread can make
     * this test wrong, which costs only time. */
    if (block != NULL && held_bytes(heap) >= held_before + PREFAULT_MIN)
        bzd_mapping_prefault(block, filled);
    return block;
}

struct bzd_head *bzd_heap_alloc_blob(struct bzd_heap *heap, unsigned arena, size_t item_size,
                                     bzd_ref *ref_out) {
    const size_t size = sizeof(struct bzd_head) + item_size, block_size = bzd_arena_block_size(size);
    struct bzd_spare spare = {.size = block_size};
    if (size < SPARE_BLOB_MIN || !bzd_heap_take_spare(heap, &spare, 0))
        return bzd_heap_alloc_to_fill(heap, arena, size, size, ref_out);
    *ref_out = spare.ref;
    struct bzd_head *head = bzd_heap_head(heap, spare.ref);
    *head = (struct bzd_head){.owners = 1, .size = (uint16_t)((spare.size - block_size) / BZD_SURPLUS_UNIT)};
    return head;
}

void bzd_heap_free(struct bzd_heap *heap, bzd_ref ref, size_t size) {
    bzd_arena_free(&heap->arenas[bzd_heap_arena_of(ref)], bzd_heap_in_arena(ref), size);
}

static bool loses_last_owner(const struct bzd_heap *heap, bzd_ref ref) {
    const uint32_t owners =
        atomic_fetch_sub_explicit(&bzd_heap_head(heap, ref)->owners, 1, memory_order_acq_rel);
    return (owners & ~BZD_MAY_SHARE_BELOW) == 1;
}

static void free_block(struct freeing *freeing, bzd_ref ref, size_t size) {
    const struct bzd_arena *arena = &freeing->heap->arenas[bzd_heap_arena_of(ref)];
    uint64_t mappings = bzd_arena_mappings(arena);
    bzd_heap_free(freeing->heap, ref, size);
    freeing->blocks += bzd_arena_mappings(arena) == mappings
                           ? 1
                           : BLOCKS_AT_ONCE; /* Unmapping a region uses up the call's budget. */
    freeing->bytes += size;
}

static void release_blob(struct freeing *freeing, bzd_ref ref, size_t item_size) {
    if (!loses_last_owner(freeing->heap, ref))
        return;
    const struct bzd_alias *alias = bzd_heap_at(freeing->heap, ref);
    const bzd_ref blob = bzd_alias_blob(&alias->head);
    if (blob != 0)
        release_blob(freeing, blob, alias->blob_item_size);
    const size_t size = blob != 0 ? sizeof *alias : bzd_blob_size(&alias->head, item_size);
    if (freeing->keeps_spares && size >= SPARE_BLOB_MIN)
        bzd_heap_keep_spare(freeing->heap,
                            (struct bzd_spare){.ref = ref, .size = bzd_arena_block_size(size)});
    else
        free_block(freeing, ref, size);
}

static void release_blobs(struct freeing *freeing, const uint8_t *sizes, unsigned count,
                          const uint8_t *body) {
    for (unsigned i = 0; i < count; body += bzd_body_size(sizes[i++]))
        if (sizes[i] == BZD_BLOB_MARK)
            release_blob(freeing, bzd_stub_ref(body), bzd_stub_size(body));
}

void bzd_heap_release_blobs(struct bzd_heap *heap, const uint8_t *sizes, unsigned count,
                            const uint8_t *body) {
    release_blobs(&(struct freeing){.heap = heap, .keeps_spares = true}, sizes, count, body);
}

static void drop(struct freeing *freeing, bzd_ref ref) {
    struct bzd_heap *heap = freeing->heap;
    struct bzd_node *node = bzd_heap_at(heap, ref);
    bzd_mutex_acquire(&heap->mutex);
    node->next_dropped = atomic_exchange_explicit(&heap->dropped, ref, memory_order_relaxed);
    heap->dropped_count++;
    heap->pending_trees += freeing->is_new_tree;
    bzd_mutex_release(&heap->mutex);
    freeing->is_new_tree = false;
}

/**
 * Counts a dropped node as freed. Nodes do not know their tree, so all pending trees count as freed once no
 * dropped node is left.
 */
static void count_collected(struct bzd_heap *heap) {
    bzd_mutex_acquire(&heap->mutex);
    if (--heap->dropped_count == 0) {
        heap->freed_trees += heap->pending_trees;
        heap->pending_trees = 0;
    }
    bzd_mutex_release(&heap->mutex);
}

static void free_page(struct freeing *freeing, bzd_ref ref) {
    const struct bzd_page *page = bzd_heap_at(freeing->heap, ref);
    /*
     * If the page is the first block freed, it is usually a whole small collection. A cache or a queue soon
     * replaces such a collection, so its large blobs are kept as spares.
     */
    freeing->keeps_spares = freeing->blocks == 0;
    if ((page->head.flags & BZD_HAS_BLOBS) != 0)
        release_blobs(freeing, bzd_page_sizes(page), page->head.count, bzd_page_bodies(page));
    free_block(freeing, ref, page->block_size);
}

/**
 * Frees a page or a node that has no owner. Once the call has freed BLOCKS_AT_ONCE blocks, the node and its
 * remaining children go to the `dropped` list, to be freed later.
 */
static void free_tree(struct freeing *freeing, bzd_ref ref) {
    struct bzd_heap *heap = freeing->heap;
    if ((bzd_heap_head(heap, ref)->flags & BZD_IS_NODE) == 0) {
        free_page(freeing, ref);
        return;
    }
    struct bzd_node *node = bzd_heap_at(heap, ref);
    for (unsigned i = 0; i < node->head.count; i++)
        bzd_prefetch(bzd_heap_at(heap, bzd_node_refs(node)[i]));
    while (node->head.count > 0 && freeing->blocks < BLOCKS_AT_ONCE) {
        bzd_ref child = bzd_node_refs(node)[--node->head.count];
        if (loses_last_owner(heap, child))
            free_tree(freeing, child);
    }
    if (node->head.count > 0)
        drop(freeing, ref);
    else
        free_block(freeing, ref, bzd_node_size(node->capacity));
}

void bzd_heap_release(struct bzd_heap *heap, bzd_ref ref) {
    if (ref != 0 && loses_last_owner(heap, ref))
        free_tree(&(struct freeing){.heap = heap, .is_new_tree = true}, ref);
}

uint64_t bzd_heap_collect(struct bzd_heap *heap) {
    if (!bzd_heap_has_dropped(heap))
        return 0;
    bzd_mutex_acquire(&heap->mutex);
    bzd_ref ref = heap->dropped;
    if (ref != 0)
        heap->dropped = ((const struct bzd_node *)bzd_heap_at(heap, ref))->next_dropped;
    bzd_mutex_release(&heap->mutex);
    struct freeing freeing = {.heap = heap};
    if (ref == 0)
        return 0;
    free_tree(&freeing, ref);
    count_collected(heap);
    return freeing.bytes;
}

void bzd_heap_collect_bytes(struct bzd_heap *heap, uint64_t bytes) {
    for (uint64_t freed = 0; freed < bytes && bzd_heap_has_dropped(heap);)
        freed += bzd_heap_collect(heap);
}

/* -- Spares: large blocks that are kept for reuse ----------------------------------------------------- */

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
    heap->has_memory_limit = memory_limit != 0;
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

/** Returns true if a reader still uses the string that a spare has held. */
static bool is_pinned(struct bzd_heap *heap, const struct bzd_spare *spare) {
    return bzd_arena_is_pinned(&heap->arenas[bzd_heap_arena_of(spare->ref)], bzd_heap_in_arena(spare->ref),
                               spare->size);
}

/** Finds the smallest spare that has `size` to `most` bytes, and takes it if `taken_out` is not NULL. */
static bool find(struct bzd_heap *heap, size_t size, size_t most, struct bzd_spare *taken_out) {
    if (size < SPARE_SIZE_MIN || bzd_heap_spare_bytes(heap) == 0)
        return false;
    unsigned best = BZD_HEAP_SPARES;
    bzd_mutex_acquire(&heap->mutex);
    for (unsigned i = 0; i < heap->spare_count; i++) {
        if (heap->spares[i].size >= size && heap->spares[i].size <= most &&
            !is_pinned(heap, &heap->spares[i])) {
            most = heap->spares[i].size;
            best = i;
        }
    }
    if (best < BZD_HEAP_SPARES && taken_out != NULL)
        *taken_out = take_out(heap, best);
    bzd_mutex_release(&heap->mutex);
    return best < BZD_HEAP_SPARES;
}

bool bzd_heap_take_spare(struct bzd_heap *heap, struct bzd_spare *block, size_t useful_size) {
    const size_t most = bzd_heap_fitting_size_max(block->size);
    const bool takes_more = useful_size > most && !heap->has_memory_limit;
    return find(heap, block->size, takes_more ? useful_size : most, block);
}

bool bzd_heap_has_spare(struct bzd_heap *heap, size_t least, size_t most) {
    return find(heap, least, most, NULL);
}

/** Frees the oldest spare if it has been kept for at least this many rounds, and returns whether it did. */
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
