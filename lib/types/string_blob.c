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

/**
 * Returns the size of the largest spare block that a string should take when a patch grows it to `size`
 * bytes. A string that is built from large pieces will probably fill a much larger block. For other strings
 * the result is 0.
 */
static size_t useful_size_of(size_t size, struct bzd_patch patch) {
    return patch.bytes.size >= BZD_LARGE_PIECE ? 5 * size / 2 : 0;
}

/**
 * Limits the spare blocks that the copies of slowly growing strings leave behind. A string with a mapping of
 * its own grows in place from now on, so it needs fewer.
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

/** Allocates a blob of `size` undefined bytes, of which the caller is about to write the first `written`. */
static struct bzd_string_blob *allocate(struct bzd_home home, size_t written, size_t size, size_t capacity,
                                        size_t useful_size, bool *is_spare_out) {
    struct bzd_string_blob *blob;
    struct bzd_spare block = {.size = bzd_arena_block_size(sizeof *blob + capacity)};
    BZD_ASSERT(written <= size);
    BZD_ASSERT(size <= capacity);
    *is_spare_out = bzd_heap_take_spare(home.heap, &block, useful_size);
    if (!*is_spare_out && capacity > size && useful_size == 0)
        limit_spares(home.heap, block.size);
    if (!*is_spare_out && !allocate_block(home, &block, written, capacity > size))
        return NULL;
    blob = bzd_heap_at(home.heap, block.ref);
    blob->head = (struct bzd_head){.owners = 1};
    blob->size = (uint32_t)size;
    blob->capacity = (uint32_t)(block.size - sizeof *blob);
    (void)bzd_put_u64(blob->ref, block.ref);
    return blob;
}

struct bzd_string_blob *bzd_string_blob_create_unfilled(struct bzd_home home, size_t size) {
    bool is_spare;
    /* The bytes may arrive slowly, so at most one region's size of a very large blob is faulted in now. */
    return allocate(home, size < BZD_REGION_SIZE ? size : BZD_REGION_SIZE, size, size, 0, &is_spare);
}

struct bzd_string_blob *bzd_string_blob_create_patched(struct bzd_home home, struct bzd_slice value,
                                                       struct bzd_patch patch, size_t capacity) {
    const size_t size = bzd_patched_size(value.size, patch);
    const bool has_gap = patch.offset > value.size;
    const size_t useful_size = capacity > size ? useful_size_of(size, patch) : 0;
    bool is_spare;
    struct bzd_string_blob *blob =
        allocate(home, has_gap ? value.size : size, size, capacity, useful_size, &is_spare);
    if (blob == NULL)
        return NULL;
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
    return size < BZD_REGION_SIZE && heap->arenas->scarcity == BZD_UNLIMITED &&
           bzd_heap_has_spare(heap, size + size / 2, useful_size_of(size, patch));
}

bool bzd_string_blob_grow(struct bzd_heap *heap, struct bzd_string_blob *blob, size_t capacity) {
    const size_t old_size = bzd_string_blob_bytes(blob), size = bzd_arena_block_size(sizeof *blob + capacity);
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
