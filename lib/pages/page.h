/**
 * @file
 * @brief A page: up to 128 strings of bytes, its *items*, in one block that is no larger than they are.
 *
 * What an item means is the business of its type. The layout is in layout.h.
 */
#ifndef BZD_PAGE_H
#define BZD_PAGE_H

#include "pages/heap.h"

/** An item to be written: its bytes are these parts in a row. They may lie in the page that takes them. */
struct bzd_item {
    struct bzd_slice parts[3];
    uint32_t hash;       /**< in a hashed tree; its lowest byte is the tag */
    uint32_t room;       /**< bytes for items that are about to follow, if it is the first of its tree */
    int64_t deadline_ms; /**< 0: none */
};

/** An item as a page has it. */
struct bzd_cell {
    const uint8_t *body;
    uint8_t size;
    uint8_t tag;
};

/** Where new blocks come from. */
struct bzd_home {
    struct bzd_heap *heap;
    unsigned arena;
};

/** The bytes of an item, in its page or in its blob. Of an alias only the front can be read there: the type
 * that makes aliases finds the other bytes with bzd_blob_rest(). */
static inline struct bzd_slice bzd_cell_bytes(const struct bzd_heap *heap, const uint8_t *body,
                                              uint8_t size) {
    if (__builtin_expect(size != BZD_BLOB_MARK, 1))
        return bzd_slice_of(body, size);
    return bzd_slice_of(bzd_heap_head(heap, bzd_stub_ref(body)) + 1, bzd_stub_size(body));
}

/** Where the body of an item begins; `index` may be the count. */
const uint8_t *bzd_page_body(const struct bzd_page *page, unsigned index);
/** Starts loading all of it. */
void bzd_page_prefetch(const struct bzd_page *page);
/** Its memory, blobs included. */
uint64_t bzd_page_bytes(const struct bzd_page *page);
/** Returns true if another page has the bytes of the blob that a stub leads to. */
bool bzd_page_shares_blob(const struct bzd_heap *heap, const uint8_t *stub);
/** That of its blobs which other pages have too. */
uint64_t bzd_page_shared_bytes(const struct bzd_heap *heap, const struct bzd_page *page);
/** Lists its items; returns their number. */
unsigned bzd_page_cells(const struct bzd_page *page, struct bzd_cell *cells_out);

/** Makes a page of items that other pages keep; 0: no memory. */
bzd_ref bzd_page_create(struct bzd_home home, unsigned flags, const struct bzd_cell *cells, unsigned count);
/** Makes a page of one new item. NO_MEMORY. */
blitzdb_status bzd_page_create_with(struct bzd_home home, unsigned flags, const struct bzd_item *item,
                                    bzd_ref *ref_out);
/** Makes a page of new items that have no deadline. Returns 0 if there is no memory. */
bzd_ref bzd_page_create_of(struct bzd_home home, unsigned flags, const struct bzd_item *items,
                           unsigned count);
/** Returns the bytes that an item adds to a page with these flags. */
size_t bzd_item_size_in_page(const struct bzd_item *item, unsigned flags);

/* These change a page that has one owner, and may move it. */

/** Writes an item before the one at `index`, or in its place. BLITZDB_NO_MEMORY changes nothing. */
blitzdb_status bzd_page_put(struct bzd_home home, bzd_ref *ref, unsigned index, bool replaces,
                            const struct bzd_item *item);
/** Replaces the first bytes of an item in a blob by at most 8 more, and copies nothing else. False: no
 * memory. */
bool bzd_page_replace_front(struct bzd_home home, struct bzd_page *page, unsigned index,
                            size_t old_front_size, struct bzd_slice front);
void bzd_page_remove(struct bzd_home home, bzd_ref *ref, unsigned index, unsigned count);

#endif
