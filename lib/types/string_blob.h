/**
 * @file
 * @brief The bytes of a large string: a reference-counted block of the heap, which entries point to.
 *
 * Changing the expiry or the key of a large string makes a new entry that shares the blob. The bytes are
 * changed in place only under the write lock of the one key that owns the blob, and never while a reader has
 * pinned it or the WAL refers to it. Any other writer makes a copy first (copy-on-write).
 */
#ifndef BZD_STRING_BLOB_H
#define BZD_STRING_BLOB_H

#include "pages/page.h"

/** A longer string is stored in a blob. */
enum { BZD_INLINE_STRING_MAX = 4096 };

struct bzd_string_blob {
    struct bzd_head head;
    uint32_t size;
    uint32_t capacity;
    uint8_t ref[8]; /**< the reference of this block, stored as bytes because blocks are aligned to only 4 */
    uint8_t bytes[];
};

_Static_assert(sizeof(struct bzd_string_blob) == offsetof(struct bzd_string_blob, bytes),
               "a blob is found by its bytes");

/** Bytes that are written into a string. */
struct bzd_patch {
    size_t offset;
    struct bzd_slice bytes;
};

static inline size_t bzd_patch_end(struct bzd_patch patch) {
    return patch.offset + patch.bytes.size;
}

/** Returns the size that a string of `size` bytes has after a patch. */
static inline size_t bzd_patched_size(size_t size, struct bzd_patch patch) {
    return bzd_patch_end(patch) > size ? bzd_patch_end(patch) : size;
}

/**
 * Applies a patch to a string of `size` bytes, whose memory must be large enough for the result. A gap before
 * the patch is filled with zeros. The patch may overlap the string.
 */
void bzd_patch_write(uint8_t *string, size_t size, struct bzd_patch patch);

/** After an append of at least this size, a string will probably soon be much larger. */
enum { BZD_LARGE_PIECE = 8 * 1024 };

/**
 * Returns true if a string that a patch extends should get a much larger block. That needs a large piece, and
 * a heap without a memory limit.
 */
static inline bool bzd_string_blob_grows_fast(const struct bzd_heap *heap, struct bzd_patch patch) {
    return patch.bytes.size >= BZD_LARGE_PIECE && !heap->has_memory_limit;
}

/** Makes a blob with one owner that holds a copy of `value`. Returns NULL if there is no memory. */
struct bzd_string_blob *bzd_string_blob_create(struct bzd_home home, struct bzd_slice value, size_t capacity);
/** Works like bzd_string_blob_create(), but applies a patch to the copy. */
struct bzd_string_blob *bzd_string_blob_create_patched(struct bzd_home home, struct bzd_slice value,
                                                       struct bzd_patch patch, size_t capacity);
/** Makes a blob of `size` undefined bytes, which the caller fills. Returns NULL if there is no memory. */
struct bzd_string_blob *bzd_string_blob_create_unfilled(struct bzd_home home, size_t size);

static inline void bzd_string_blob_retain(struct bzd_string_blob *blob) {
    atomic_fetch_add_explicit(&blob->head.owners, 1, memory_order_relaxed);
}

void bzd_string_blob_release(struct bzd_heap *heap, struct bzd_string_blob *blob);
/** Drops a reference to a blob. If it was the last, the heap may keep the memory for the next large value. */
void bzd_string_blob_recycle(struct bzd_heap *heap, struct bzd_string_blob *blob);

static inline struct bzd_slice bzd_string_blob_value(const struct bzd_string_blob *blob) {
    return bzd_slice_of(blob->bytes, blob->size);
}

/** Returns the bytes of memory that a blob takes, or 0 if `blob` is NULL. */
static inline size_t bzd_string_blob_bytes(const struct bzd_string_blob *blob) {
    return blob != NULL ? sizeof *blob + blob->capacity : 0;
}

/**
 * Returns true if the blob is *private*: its reference count equals `owners`, which is the number of
 * references that the caller accounts for, and no reader has pinned it.
 */
bool bzd_string_blob_is_private(struct bzd_heap *heap, const struct bzd_string_blob *blob, unsigned owners);
/**
 * Returns true if a string that a patch extends should be copied into a spare block instead of growing in
 * place. The spare has its pages already, and a copy takes far less time than the faults of fresh pages.
 */
bool bzd_string_blob_prefers_spare(struct bzd_heap *heap, struct bzd_patch patch);
/**
 * Raises the capacity of a private blob without moving it, and returns whether that was possible. The blob
 * needs a block from bzd_arena_alloc_growable() for that.
 */
bool bzd_string_blob_grow(struct bzd_heap *heap, struct bzd_string_blob *blob, size_t capacity);
/** Patches a private blob that has the capacity for it. */
void bzd_string_blob_write(struct bzd_string_blob *blob, struct bzd_patch patch);

/** Patches a private blob and sets its size, which may be smaller than before. */
void bzd_string_blob_rewrite(struct bzd_string_blob *blob, struct bzd_patch patch, size_t size);

/** Pins the blob as bzd_arena_pin() does. `arena_out` receives the arena that is needed to unpin it. */
struct bzd_region *bzd_string_blob_pin(struct bzd_heap *heap, const struct bzd_string_blob *blob,
                                       struct bzd_arena **arena_out);
/** Returns true if moving the blob helps its arena to give memory back. */
bool bzd_string_blob_should_move(struct bzd_heap *heap, const struct bzd_string_blob *blob);

/** What one patch has overwritten in a blob. A list of these, newest first, is an undo log. */
struct bzd_undo {
    struct bzd_undo *next;
    uint32_t blob_size; /**< the size of the blob before the patch */
    uint32_t offset, size;
    uint8_t bytes[];
};

/**
 * Returns the cost of applying an undo log entry, as the number of bytes that could be copied in the same
 * time.
 */
static inline size_t bzd_undo_cost(const struct bzd_undo *undo) {
    return 64 + (size_t)undo->size;
}

/** Adds the bytes that a patch is about to overwrite to an undo log. It may return NO_MEMORY. */
blitzdb_status bzd_undo_push(struct bzd_undo **log, const blitzdb_env *env,
                             const struct bzd_string_blob *blob, struct bzd_patch patch);
/** Removes the newest entry of an undo log without applying it. */
void bzd_undo_pop(struct bzd_undo **log, const blitzdb_env *env);
/** Empties an undo log without applying it. */
void bzd_undo_clear(struct bzd_undo **log, const blitzdb_env *env);
/**
 * Reverts all patches in a private blob and turns the log into a redo log, so that a second call reapplies
 * them. Appended bytes stay in the blob's memory, beyond its size. Returns the sum of bzd_undo_cost() over
 * the log.
 */
size_t bzd_undo_swap(struct bzd_undo **log, struct bzd_string_blob *blob);
/** Returns a private copy of a blob to which the log can be applied, or NULL if there is no memory. */
struct bzd_string_blob *bzd_undo_copy_blob(const struct bzd_undo *log, struct bzd_home home,
                                           const struct bzd_string_blob *blob);

#endif
