/**
 * @file
 * @brief The heap holds the collections and large strings of a database, in reference-counted blocks.
 *
 * A block belongs to no shard, so a collection can change its key without moving. A reference has the number
 * of its arena above its low 40 bits. Releasing a tree frees a few dozen blocks at once, and *drops* the
 * remaining nodes: they wait in a list, and count as used, until bzd_heap_collect() frees them. So the time
 * of a call does not grow with the size of a tree.
 *
 * These functions are thread-safe. No other lock is taken while the mutex of the list is held.
 */
#ifndef BZD_HEAP_H
#define BZD_HEAP_H

#include "base/hash.h"
#include "pages/layout.h"

enum { BZD_HEAP_ARENAS = 4, BZD_HEAP_ARENA_SHIFT = 40, BZD_HEAP_SPARES = 16 };

/** A large block without an owner that is kept for reuse. */
struct bzd_spare {
    bzd_ref ref;
    size_t size;
    unsigned round; /**< the round of maintenance in which the block became a spare */
};

/** The size up to which a hashed tree stays compact (place.h). It may be changed at any time. */
struct bzd_compact_limit {
    _Atomic uint32_t length_max; /**< the most elements */
    _Atomic uint32_t size_max;   /**< the most bytes of each name and of each value */
};

struct bzd_dictionary;
struct bzd_string_buffer;

struct bzd_heap {
    /* These fields are constant after init. */
    struct bzd_arena *arenas; /**< a borrowed array of ::BZD_HEAP_ARENAS arenas */
    const struct bzd_hash_key *hash_key;
    struct bzd_dictionary *dictionaries; /**< borrowed; see types/compressed.h */
    struct bzd_mutex mutex;
    /* These fields are changed under `mutex`. */
    _Atomic bzd_ref dropped;
    uint64_t dropped_count;         /**< the nodes that are in the list `dropped` or are being freed */
    _Atomic uint64_t pending_trees; /**< trees that have had nodes dropped since `dropped_count` was last 0 */
    _Atomic uint64_t freed_trees;   /**< trees that were pending earlier and are now completely freed */
    struct bzd_spare spares[BZD_HEAP_SPARES]; /**< the oldest first */
    unsigned spare_count;
    struct bzd_string_buffer *buffers; /**< see types/string_buffer.h */
    _Atomic uint64_t buffer_bytes;
    _Atomic uint64_t spare_bytes; /**< including `buffer_bytes` */
    _Atomic uint64_t spare_bytes_max, buffer_bytes_max;
    /* These fields are atomic and need no lock. */
    _Atomic unsigned spare_round;
    _Atomic bool has_memory_limit;
    struct bzd_compact_limit hash_limit, set_limit;
};

blitzdb_status bzd_heap_init(struct bzd_heap *heap, struct bzd_arena *arenas,
                             const struct bzd_hash_key *hash_key);
/** Sets the compact limit of hashes or of sets. Zero selects the default, which is that of Redis. */
void bzd_heap_set_compact_limit(struct bzd_heap *heap, unsigned type, uint32_t length_max, uint32_t size_max);
/** Destroys the heap. Its blocks are freed with the arenas. */
void bzd_heap_deinit(struct bzd_heap *heap);

static inline unsigned bzd_heap_arena_of(bzd_ref ref) {
    return (unsigned)(ref >> BZD_HEAP_ARENA_SHIFT);
}

static inline bzd_ref bzd_heap_in_arena(bzd_ref ref) {
    return ref & (((bzd_ref)1 << BZD_HEAP_ARENA_SHIFT) - 1);
}

static inline void *bzd_heap_at(const struct bzd_heap *heap, bzd_ref ref) {
    return bzd_arena_at(&heap->arenas[bzd_heap_arena_of(ref)], bzd_heap_in_arena(ref));
}

static inline struct bzd_head *bzd_heap_head(const struct bzd_heap *heap, bzd_ref ref) {
    return bzd_heap_at(heap, ref);
}

/** Returns the hash of an element's name. */
static inline uint32_t bzd_heap_hash(const struct bzd_heap *heap, struct bzd_slice name) {
    return (uint32_t)bzd_hash(heap->hash_key, 0, name);
}

/** Allocates a block with one owner and an empty head. Returns NULL if there is no memory. */
void *bzd_heap_alloc(struct bzd_heap *heap, unsigned arena, size_t size, bzd_ref *ref_out);
/**
 * Works like bzd_heap_alloc() for a block whose first `filled` bytes are about to be written. If those bytes
 * lie in freshly mapped memory, it prefaults them with a single system call.
 */
void *bzd_heap_alloc_to_fill(struct bzd_heap *heap, unsigned arena, size_t size, size_t filled,
                             bzd_ref *ref_out);
/**
 * Allocates a blob with one owner for an item. A blob that is too large for a size class may
 * reuse a slightly larger spare block. `size` in its head then holds the *surplus*, which is the excess size
 * in units of 4 KiB.
 */
struct bzd_head *bzd_heap_alloc_blob(struct bzd_heap *heap, unsigned arena, size_t item_size,
                                     bzd_ref *ref_out);

enum { BZD_SURPLUS_UNIT = 4096 };

/** Returns the size of a blob's block, including its surplus. */
static inline size_t bzd_blob_size(const struct bzd_head *blob, size_t item_size) {
    return sizeof *blob + item_size + (size_t)blob->size * BZD_SURPLUS_UNIT;
}

/** Frees a block, but not the blocks that it refers to. */
void bzd_heap_free(struct bzd_heap *heap, bzd_ref ref, size_t size);

/** Increments the reference count of a block that already has an owner. `ref` may be 0. */
static inline void bzd_heap_retain(const struct bzd_heap *heap, bzd_ref ref) {
    if (ref != 0)
        atomic_fetch_add_explicit(&bzd_heap_head(heap, ref)->owners, 1, memory_order_relaxed);
}

static inline bool bzd_head_is_shared(const struct bzd_head *head) {
    return (atomic_load_explicit(&head->owners, memory_order_acquire) & (BZD_MAY_SHARE_BELOW - 2)) != 0;
}

/** Decrements the reference count of a page or node, and frees it with its last owner. `ref` may be 0. */
void bzd_heap_release(struct bzd_heap *heap, bzd_ref ref);
/** Drops the references to the blobs among `count` items of a page. The items' bodies begin at `body`. */
void bzd_heap_release_blobs(struct bzd_heap *heap, const uint8_t *sizes, unsigned count, const uint8_t *body);

static inline bool bzd_heap_has_dropped(const struct bzd_heap *heap) {
    return atomic_load_explicit(&heap->dropped, memory_order_relaxed) != 0;
}

/** Frees a few dozen dropped blocks. Returns their bytes, or 0 if none were waiting. */
uint64_t bzd_heap_collect(struct bzd_heap *heap);
/** Frees dropped blocks until it has freed this many bytes, or none are left. */
void bzd_heap_collect_bytes(struct bzd_heap *heap, uint64_t bytes);

/** Returns the size of the largest spare that is a close fit for `size` bytes. */
static inline size_t bzd_heap_fitting_size_max(size_t size) {
    return size + size / 8;
}

/**
 * Takes a spare that has at least `block->size` bytes and at most an eighth more, and stores it in `block`.
 * Returns false if there is none. If memory is not limited, the spare may also have up to `useful_size`
 * bytes.
 */
bool bzd_heap_take_spare(struct bzd_heap *heap, struct bzd_spare *block, size_t useful_size);
/** Returns true if a spare of `least` to `most` bytes is ready for reuse. */
bool bzd_heap_has_spare(struct bzd_heap *heap, size_t least, size_t most);
/** Frees the oldest spare. Returns false if there is none. */
bool bzd_heap_free_oldest_spare(struct bzd_heap *heap);
/**
 * Keeps a block as a spare. It frees the block instead if it is too small or there is no room for it. A
 * pinned block (bzd_arena_pin()) is reused only after its last pin has been released.
 */
void bzd_heap_keep_spare(struct bzd_heap *heap, struct bzd_spare block);
/**
 * Frees all spares or, with `only_old`, those that have been unused for several rounds of maintenance. Each
 * call counts as one round.
 */
void bzd_heap_free_spares(struct bzd_heap *heap, bool only_old);
/**
 * Sets the size limits of the spares and the string buffers. `memory_limit` is 0 if memory is not limited. If
 * `reclaimed` is true, a write frees spares when it needs their memory, so the spares may take a larger share
 * of the limit.
 */
void bzd_heap_limit_spares(struct bzd_heap *heap, uint64_t memory_limit, bool reclaimed);

/** Returns the bytes of the string buffers that no write has stored yet. */
static inline uint64_t bzd_heap_buffer_bytes(const struct bzd_heap *heap) {
    return atomic_load_explicit(&heap->buffer_bytes, memory_order_relaxed);
}

/** Returns the bytes of the spares plus bzd_heap_buffer_bytes(). The arenas count all of them as used. */
static inline uint64_t bzd_heap_spare_bytes(const struct bzd_heap *heap) {
    return atomic_load_explicit(&heap->spare_bytes, memory_order_relaxed);
}

#endif
