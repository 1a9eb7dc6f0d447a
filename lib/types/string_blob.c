#include "types/string_blob.h"

#include "base/alloc.h"
#include "base/invariant.h"
#include "memory/arena_region.h"
#include "os/mapping.h"

void bzd_patch_write(uint8_t *string, size_t size, struct bzd_patch patch) {
    if (patch.offset > size)
        memset(string + size, 0, patch.offset - size);
    memmove(string + patch.offset, patch.bytes.data, patch.bytes.size);
}

static bzd_ref ref_of(const struct bzd_string_blob *blob) {
    return bzd_load_u64(blob->ref);
}

static struct bzd_arena *arena_of(struct bzd_heap *heap, const struct bzd_string_blob *blob) {
    return &heap->arenas[bzd_heap_arena_of(ref_of(blob))];
}

/** Returns the size of the largest spare block that a fast-growing string of `size` bytes may take. */
static size_t useful_size_of(size_t size) {
    return 5 * size / 2;
}

/**
 * Limits the spare blocks that the copies of slowly growing strings leave behind. The limit is lower for a
 * blob with a mapping of its own, because such a blob grows in place and will not need a spare.
 */
static void limit_spares(struct bzd_heap *heap, size_t block_size) {
    if (bzd_heap_spare_bytes(heap) > (block_size > BZD_RUN_SIZE_MAX ? 2 : 4) * block_size)
        (void)bzd_heap_free_oldest_spare(heap);
}

/** Allocates new memory for a blob, whose first `written` bytes are about to be written. */
static bool allocate_block(struct bzd_home home, struct bzd_spare *block, size_t written, bool is_growing) {
    /*
     * A very large string asks for room to grow from the start, because copying it later would take
     * milliseconds. A growing string gets no huge pages, because it may be a bitmap of which few pages are
     * ever touched.
     */
    if ((is_growing || block->size > BZD_REGION_SIZE) &&
        bzd_arena_alloc_growable(&home.heap->arenas[home.arena], block->size, !is_growing, &block->ref)) {
        block->ref |= (bzd_ref)home.arena << BZD_HEAP_ARENA_SHIFT;
        bzd_mapping_prefault(bzd_heap_at(home.heap, block->ref), written);
        return true;
    }
    return bzd_heap_alloc_to_fill(home.heap, home.arena, block->size, written, &block->ref) != NULL;
}

/** Makes a block a blob with one owner and `size` undefined bytes. */
static struct bzd_string_blob *init_blob(struct bzd_heap *heap, struct bzd_spare block, size_t size) {
    struct bzd_string_blob *blob = bzd_heap_at(heap, block.ref);
    BZD_ASSERT(sizeof *blob + size <= block.size);
    blob->head = (struct bzd_head){.owners = 1};
    blob->size = (uint32_t)size;
    blob->capacity = (uint32_t)(block.size - sizeof *blob);
    (void)bzd_put_u64(blob->ref, block.ref);
    return blob;
}

static size_t block_size_of(size_t capacity) {
    return bzd_arena_block_size(sizeof(struct bzd_string_blob) + capacity);
}

struct bzd_string_blob *bzd_string_blob_create_unfilled(struct bzd_home home, size_t size) {
    struct bzd_spare block = {.size = block_size_of(size)};
    /* The bytes may arrive slowly, so at most one region's size of a very large blob is faulted in now. */
    const size_t written = size < BZD_REGION_SIZE ? size : BZD_REGION_SIZE;
    if (!bzd_heap_take_spare(home.heap, &block, 0) && !allocate_block(home, &block, written, false))
        return NULL;
    return init_blob(home.heap, block, size);
}

struct bzd_string_blob *bzd_string_blob_create_patched(struct bzd_home home, struct bzd_slice value,
                                                       struct bzd_patch patch, size_t capacity) {
    const size_t size = bzd_patched_size(value.size, patch);
    BZD_ASSERT(size <= capacity);
    const bool has_gap = patch.offset > value.size, grows = capacity > size;
    const bool grows_fast = grows && bzd_string_blob_grows_fast(home.heap, patch);
    struct bzd_spare block = {.size = block_size_of(capacity)};
    const bool is_spare = bzd_heap_take_spare(home.heap, &block, grows_fast ? useful_size_of(size) : 0);
    /* For a string of a megabyte, even a large piece may be a small step. */
    const bool is_small_step = !grows_fast || (size > BZD_RUN_SIZE_MAX && patch.bytes.size < size / 16);
    if (!is_spare && grows && is_small_step)
        limit_spares(home.heap, block.size);
    if (!is_spare && !allocate_block(home, &block, has_gap ? value.size : size, grows))
        return NULL;
    struct bzd_string_blob *blob = init_blob(home.heap, block, size);
    bzd_copy_long(blob->bytes, value.data, value.size);
    /* A new mapping is already zeroed. Touching all its pages would hold the caller's lock for too long. */
    const bool is_zeroed = !is_spare && bzd_string_blob_bytes(blob) > BZD_REGION_SIZE;
    bzd_patch_write(blob->bytes, is_zeroed ? size : value.size, patch);
    return blob;
}

struct bzd_string_blob *bzd_string_blob_create(struct bzd_home home, struct bzd_slice value,
                                               size_t capacity) {
    return bzd_string_blob_create_patched(home, value, (struct bzd_patch){.bytes.data = ""}, capacity);
}

bool bzd_string_blob_prefers_spare(struct bzd_heap *heap, struct bzd_patch patch) {
    const size_t size = bzd_patch_end(patch);
    /* The copy must be short, and must save the page faults of at least half as many bytes. */
    return size < BZD_REGION_SIZE && bzd_string_blob_grows_fast(heap, patch) &&
           bzd_heap_has_spare(heap, size + size / 2, useful_size_of(size));
}

bool bzd_string_blob_grow(struct bzd_heap *heap, struct bzd_string_blob *blob, size_t capacity) {
    const size_t old_size = bzd_string_blob_bytes(blob), size = block_size_of(capacity);
    if (!bzd_arena_grow(arena_of(heap, blob), bzd_heap_in_arena(ref_of(blob)), size))
        return false;
    bzd_mapping_prefault((uint8_t *)blob + old_size, size - old_size);
    blob->capacity = (uint32_t)(size - sizeof *blob);
    return true;
}

void bzd_string_blob_release(struct bzd_heap *heap, struct bzd_string_blob *blob) {
    if (atomic_fetch_sub_explicit(&blob->head.owners, 1, memory_order_acq_rel) == 1)
        bzd_heap_free(heap, ref_of(blob), bzd_string_blob_bytes(blob));
}

void bzd_string_blob_recycle(struct bzd_heap *heap, struct bzd_string_blob *blob) {
    if (atomic_fetch_sub_explicit(&blob->head.owners, 1, memory_order_acq_rel) == 1)
        bzd_heap_keep_spare(heap,
                            (struct bzd_spare){.ref = ref_of(blob), .size = bzd_string_blob_bytes(blob)});
}

bool bzd_string_blob_is_private(struct bzd_heap *heap, const struct bzd_string_blob *blob, unsigned owners) {
    return atomic_load_explicit(&blob->head.owners, memory_order_acquire) == owners &&
           !bzd_arena_is_pinned(arena_of(heap, blob), bzd_heap_in_arena(ref_of(blob)),
                                bzd_string_blob_bytes(blob));
}

void bzd_string_blob_write(struct bzd_string_blob *blob, struct bzd_patch patch) {
    bzd_string_blob_rewrite(blob, patch, bzd_patched_size(blob->size, patch));
}

void bzd_string_blob_rewrite(struct bzd_string_blob *blob, struct bzd_patch patch, size_t size) {
    BZD_ASSERT(bzd_patch_end(patch) <= size && size <= blob->capacity);
    bzd_patch_write(blob->bytes, blob->size, patch);
    blob->size = (uint32_t)size;
}

struct bzd_region *bzd_string_blob_pin(struct bzd_heap *heap, const struct bzd_string_blob *blob,
                                       struct bzd_arena **arena_out) {
    *arena_out = arena_of(heap, blob);
    return bzd_arena_pin(*arena_out, bzd_heap_in_arena(ref_of(blob)), bzd_string_blob_bytes(blob));
}

bool bzd_string_blob_should_move(struct bzd_heap *heap, const struct bzd_string_blob *blob) {
    return !bzd_head_is_shared(&blob->head) &&
           bzd_arena_should_move(arena_of(heap, blob), bzd_heap_in_arena(ref_of(blob)),
                                 bzd_string_blob_bytes(blob));
}

blitzdb_status bzd_undo_push(struct bzd_undo **log, const blitzdb_env *env,
                             const struct bzd_string_blob *blob, struct bzd_patch patch) {
    size_t begin = patch.offset < blob->size ? patch.offset : blob->size;
    size_t end = bzd_patch_end(patch) < blob->size ? bzd_patch_end(patch) : blob->size;
    struct bzd_undo *undo = bzd_alloc(env, sizeof *undo + (end - begin));
    if (undo == NULL)
        return BLITZDB_NO_MEMORY;
    *undo = (struct bzd_undo){*log, blob->size, (uint32_t)begin, (uint32_t)(end - begin)};
    memcpy(undo->bytes, blob->bytes + begin, end - begin);
    *log = undo;
    return BLITZDB_OK;
}

void bzd_undo_pop(struct bzd_undo **log, const blitzdb_env *env) {
    struct bzd_undo *undo = *log;
    *log = undo->next;
    bzd_free(env, undo);
}

void bzd_undo_clear(struct bzd_undo **log, const blitzdb_env *env) {
    while (*log != NULL)
        bzd_undo_pop(log, env);
}

static void swap_one(struct bzd_undo *undo, struct bzd_string_blob *blob) {
    bzd_swap_bytes(blob->bytes + undo->offset, undo->bytes, undo->size);
    const uint32_t size = blob->size;
    blob->size = undo->blob_size;
    undo->blob_size = size;
}

size_t bzd_undo_swap(struct bzd_undo **log, struct bzd_string_blob *blob) {
    struct bzd_undo *reversed = NULL;
    size_t cost = 0;
    for (struct bzd_undo *undo = *log, *next; undo != NULL; undo = next) {
        swap_one(undo, blob);
        cost += bzd_undo_cost(undo);
        next = undo->next;
        undo->next = reversed;
        reversed = undo;
    }
    *log = reversed;
    return cost;
}

struct bzd_string_blob *bzd_undo_copy_blob(const struct bzd_undo *log, struct bzd_home home,
                                           const struct bzd_string_blob *blob) {
    uint32_t extent = blob->size;
    for (; log != NULL; log = log->next)
        extent = log->blob_size > extent ? log->blob_size : extent;
    struct bzd_string_blob *copy = bzd_string_blob_create(home, bzd_slice_of(blob->bytes, extent), extent);
    if (copy != NULL)
        copy->size = blob->size;
    return copy;
}
