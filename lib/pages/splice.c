#include "pages/splice.h"

/**
 * A page consists of the tags, the sizes and the bodies of its items. The gap of the old page is kept,
 * because it lies in the range of bytes from the sizes after the new items to the bodies before them.
 */
enum { SECTIONS = 3 };

/** Finds the position of an item in each section. `index` may equal the count, for their ends. */
static void find_sections(const struct bzd_page *page, unsigned index,
                          const uint8_t *positions_out[SECTIONS]) {
    positions_out[0] = page->bytes + ((page->head.flags & BZD_HAS_TAGS) != 0 ? index : 0);
    positions_out[1] = bzd_page_sizes(page) + index;
    positions_out[2] = bzd_page_body(page, index);
}

bool bzd_page_insert_many(struct bzd_home home, bzd_ref *ref, unsigned index, const struct bzd_item *items,
                          unsigned count) {
    const bzd_ref old_ref = *ref;
    const struct bzd_page *old = bzd_heap_at(home.heap, old_ref);
    const bzd_ref added_ref = bzd_page_create_of(home, old->head.flags & BZD_HAS_TAGS, items, count);
    if (added_ref == 0)
        return false;
    const struct bzd_page *added = bzd_heap_at(home.heap, added_ref);
    const size_t size = (size_t)old->head.size + added->head.size;
    const size_t block_size = bzd_arena_block_size(offsetof(struct bzd_page, bytes) + size);
    struct bzd_page *page = bzd_heap_alloc(home.heap, home.arena, block_size, ref);
    if (page == NULL) {
        bzd_heap_release(home.heap, added_ref);
        return false;
    }
    page->block_size = (uint16_t)block_size;
    page->head.flags = old->head.flags | added->head.flags;
    page->head.count = (uint8_t)(old->head.count + count);
    page->head.size = (uint16_t)size;
    const uint8_t *splits[SECTIONS], *ends[SECTIONS], *from_old = old->bytes, *from_added = added->bytes;
    uint8_t *to = page->bytes;
    find_sections(old, index, splits);
    find_sections(added, count, ends);
    for (unsigned i = 0; i < SECTIONS; from_old = splits[i], from_added = ends[i++]) {
        memcpy(to, from_old, (size_t)(splits[i] - from_old));
        to += splits[i] - from_old;
        memcpy(to, from_added, (size_t)(ends[i] - from_added));
        to += ends[i] - from_added;
    }
    memcpy(to, from_old, (size_t)(page->bytes + size - to));
    /* The new page has taken over the blobs of both. */
    bzd_heap_free(home.heap, added_ref, added->block_size);
    bzd_heap_free(home.heap, old_ref, old->block_size);
    return true;
}

/** Moves `size` bytes from the offset `from` to before the byte that is now at the offset `to`. */
static void rotate(uint8_t *bytes, size_t from, size_t to, size_t size) {
    uint8_t moved[BZD_BLOB_MARK];
    memcpy(moved, bytes + from, size);
    if (to < from) {
        memmove(bytes + to + size, bytes + to, from - to);
    } else {
        to -= size;
        memmove(bytes + from, bytes + from + size, to - from);
    }
    memcpy(bytes + to, moved, size);
}

void bzd_page_move_item(struct bzd_page *page, unsigned from, unsigned to, struct bzd_slice front) {
    const size_t body = (size_t)(bzd_page_body(page, from) - page->bytes);
    memcpy(page->bytes + body, front.data, front.size);
    if (to == from || to == from + 1)
        return;
    rotate(page->bytes, body, (size_t)(bzd_page_body(page, to) - page->bytes), page->bytes[from]);
    rotate(page->bytes, from, to, 1);
}
