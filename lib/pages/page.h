/**
 * @file
 * @brief A page holds up to 128 byte strings, its *items*, in one block that is just large enough for them.
 *
 * The type of the collection gives the items their meaning. layout.h describes the layout.
 */
#ifndef BZD_PAGE_H
#define BZD_PAGE_H

#include "pages/heap.h"

/**
 * An item that is to be written. Its bytes are the concatenation of the parts, which may lie in the target
 * page.
 */
struct bzd_item {
    struct bzd_slice parts[3];
    uint32_t hash;       /**< used in a hashed tree; its lowest byte is the tag */
    bool needs_blob;     /**< The item is put into a blob even if it would fit into the page. */
    int64_t deadline_ms; /**< 0 if there is none */
    /**
     * If this is not NULL, the item shares the blob of this stub, and `parts` is not copied. The page takes a
     * reference of its own, so the caller keeps its reference.
     */
    const uint8_t *stub;
};

/**
 * Initializes an item of two parts. Items are written in place and never returned by value, because copying a
 * structure that was just written stalls the processor.
 */
static inline void bzd_item_init(struct bzd_item *item, struct bzd_slice first, struct bzd_slice second) {
    *item = (struct bzd_item){0};
    item->parts[0] = first;
    item->parts[1] = second;
}

/** Returns the size of an item, or ::BZD_BLOB_MARK if it needs a blob. */
static inline uint8_t bzd_item_size_byte(const struct bzd_item *item) {
    const size_t size = item->parts[0].size + item->parts[1].size + item->parts[2].size;
    return size < BZD_BLOB_MARK && !item->needs_blob ? (uint8_t)size : BZD_BLOB_MARK;
}

/** An item as it is stored in a page. */
struct bzd_cell {
    const uint8_t *body;
    uint8_t size;
    uint8_t tag;
};

/** The heap and the arena from which new blocks are allocated. */
struct bzd_home {
    struct bzd_heap *heap;
    unsigned arena;
};

/**
 * Returns the bytes of an item, which are in its page or in its blob. For an alias (layout.h), only the first
 * BZD_FRONT_SIZE bytes of the result are valid, and bzd_blob_rest() locates the others.
 */
static inline struct bzd_slice bzd_cell_bytes(const struct bzd_heap *heap, const uint8_t *body,
                                              uint8_t size) {
    if (__builtin_expect(size != BZD_BLOB_MARK, 1))
        return bzd_slice_of(body, size);
    return bzd_slice_of(bzd_heap_head(heap, bzd_stub_ref(body)) + 1, bzd_stub_size(body));
}

/** Returns the address of an item's body. `index` may equal the count, for the end of the page. */
const uint8_t *bzd_page_body(const struct bzd_page *page, unsigned index);
/** Prefetches the whole page. */
void bzd_page_prefetch(const struct bzd_page *page);
/** Returns the memory of a page, including the blobs of `count` items from `index` on, which begin at `body`.
 */
uint64_t bzd_page_bytes_with(const struct bzd_page *page, unsigned index, const uint8_t *body,
                             unsigned count);

/** Returns the memory of a page, including all its blobs. */
static inline uint64_t bzd_page_bytes(const struct bzd_page *page) {
    return bzd_page_bytes_with(page, 0, bzd_page_bodies(page), page->head.count);
}

/** Returns true if another page shares the blob that a stub refers to. */
bool bzd_page_shares_blob(const struct bzd_heap *heap, const uint8_t *stub);
/** Returns the memory of those blobs of a page that other pages share. */
uint64_t bzd_page_shared_bytes(const struct bzd_heap *heap, const struct bzd_page *page);
/** Lists the items of a page, and returns their number. */
unsigned bzd_page_cells(const struct bzd_page *page, struct bzd_cell *cells_out);

/**
 * Concatenates the parts of an item in `body`, or in a blob whose stub it writes to `body`. Returns false if
 * there is no memory.
 */
bool bzd_item_assemble(struct bzd_home home, const struct bzd_item *item, uint8_t *body,
                       struct bzd_cell *cell_out);
/** Creates a page from copies of items of other pages. Returns 0 if there is no memory. */
bzd_ref bzd_page_create(struct bzd_home home, unsigned flags, const struct bzd_cell *cells, unsigned count);
/** Makes a page of one or more new items. Returns 0 if there is no memory. */
bzd_ref bzd_page_create_of(struct bzd_home home, unsigned flags, const struct bzd_item *items,
                           unsigned count);
/** Returns the bytes that an item adds to a page with these flags, plus `blob_weight` if it is a blob. */
size_t bzd_item_weight(const struct bzd_item *item, unsigned flags, size_t blob_weight);
/** Returns the number of items of a page that are blobs. */
unsigned bzd_page_count_blobs(const struct bzd_page *page);

/** Returns the sum of bzd_item_weight() over the items of a page. */
static inline size_t bzd_page_weight(const struct bzd_page *page, size_t blob_weight) {
    const bool has_blobs = (page->head.flags & BZD_HAS_BLOBS) != 0;
    return page->head.size - bzd_page_gap(page) + (has_blobs ? bzd_page_count_blobs(page) * blob_weight : 0);
}

/** The position of a change in a page that has a single owner. If the page moves, the position is updated. */
struct bzd_page_change {
    struct bzd_home home;
    bzd_ref *ref;
    struct bzd_page *page;
    uint8_t *body; /**< the body of the item at `index` */
    unsigned index;
    /** The size of a new block is rounded up by at most this many bytes, which is one less than a power of
     * two. */
    size_t spare_max;
};

/** Inserts an item before the one at a position, or replaces that one. If it returns NO_MEMORY, nothing has
 * changed. */
blitzdb_status bzd_page_put(struct bzd_page_change *change, bool replaces, const struct bzd_item *item);
/**
 * Replaces the first `old_front_size` bytes of an item in a blob with `front`, which may be at most 8 bytes
 * longer. The rest of the item is not copied. Returns false if there is no memory.
 */
bool bzd_page_replace_front(const struct bzd_page_change *change, size_t old_front_size,
                            struct bzd_slice front);
void bzd_page_remove(struct bzd_page_change *change, unsigned count);
/** Removes one item of a page with tags. A last item of the same size moves into the freed position. */
void bzd_page_remove_unordered(struct bzd_page_change *change);

#endif
