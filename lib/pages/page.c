#include "pages/page.h"

#if defined(__SSE2__)
#include <emmintrin.h>
#endif

#include "base/prefetch.h"

enum { HEAD_SIZE = offsetof(struct bzd_page, bytes), FEW_ITEMS = 24, HALF_PAGE = BZD_PAGE_ITEMS / 2 };

/** Adds up eight bytes in pairs, and returns four sums of 16 bits. */
static inline uint64_t in_pairs(uint64_t word) {
    const uint64_t even = UINT64_C(0x00FF00FF00FF00FF);
    return (word & even) + (word >> 8 & even);
}

/** Returns the sum of up to 128 bytes. It reads no byte outside them. */
static inline size_t sum_of(const uint8_t *sizes, size_t count) {
    uint64_t sums = 0;
    size_t i = 0;
    if (count < 8) {
        while (i < count)
            sums += sizes[i++];
        return (size_t)sums;
    }
#if defined(__SSE2__)
    __m128i halves = _mm_setzero_si128();
    for (; i + 16 < count; i += 16)
        halves = _mm_add_epi64(halves,
                               _mm_sad_epu8(_mm_loadu_si128((const void *)(sizes + i)), _mm_setzero_si128()));
    sums = (uint64_t)_mm_cvtsi128_si32(halves) + (uint64_t)_mm_extract_epi16(halves, 4);
#endif
    for (; i + 8 < count; i += 8)
        sums += in_pairs(bzd_load_u64(sizes + i));
    sums += in_pairs(bzd_load_u64(sizes + count - 8) >> 8 * (i + 8 - count));
    return (size_t)(sums * UINT64_C(0x0001000100010001) >> 48);
}

/**
 * Works like sum_of() for up to HALF_PAGE bytes, but may read that many. It masks out the extra bytes instead
 * of looping, because the end of a loop over `count` bytes would usually be mispredicted.
 */
static inline size_t masked_sum_of(const uint8_t *sizes, unsigned count) {
#if defined(__SSE2__)
    __m128i halves = _mm_setzero_si128(), left = _mm_set1_epi8((char)count);
    const __m128i lanes = _mm_setr_epi8(0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15);
    for (size_t i = 0; i < HALF_PAGE; i += 16, left = _mm_sub_epi8(left, _mm_set1_epi8(16))) {
        const __m128i wanted =
            _mm_and_si128(_mm_cmpgt_epi8(left, lanes), _mm_loadu_si128((const void *)(sizes + i)));
        halves = _mm_add_epi64(halves, _mm_sad_epu8(wanted, _mm_setzero_si128()));
    }
    return (size_t)_mm_cvtsi128_si32(halves) + (size_t)_mm_extract_epi16(halves, 4);
#else
    return sum_of(sizes, count);
#endif
}

/** Loads from 1 to 8 size bytes of a page. The last of them must not be the first byte of the page. */
static inline uint64_t load_last_sizes(const uint8_t *sizes, unsigned count) {
    /* This word may begin in the page's head, but not in its reference count, which other threads change. */
    return bzd_load_u64(sizes + count - 8) >> 8 * (8 - count);
}

/** Returns the sum of bzd_body_size() over `count` size bytes of a page. */
static size_t sum_of_bodies(const uint8_t *sizes, unsigned count) {
    uint64_t sums = 0;
    if (count < 2)
        return count == 0 ? 0 : bzd_body_size(*sizes);
    for (; count > 8; count -= 8, sizes += 8)
        sums += in_pairs(bzd_body_sizes(bzd_load_u64(sizes)));
    sums += in_pairs(bzd_body_sizes(load_last_sizes(sizes, count)));
    return (size_t)(sums * UINT64_C(0x0001000100010001) >> 48);
}

const uint8_t *bzd_page_body(const struct bzd_page *page, unsigned index) {
    const uint8_t *sizes = bzd_page_sizes(page);
    const uint8_t *body = bzd_page_bodies(page), *end = page->bytes + page->head.size;
    if (index + 1 >= page->head.count) /* This is a shortcut for the tail of a queue. */
        return index == page->head.count ? end : end - bzd_body_size(sizes[index]);
    if ((page->head.flags & BZD_HAS_BLOBS) != 0)
        return body + sum_of_bodies(sizes, index);
    /* A loop is faster in a small page, and at the head of a queue. */
    if (index <= 1 || page->head.count <= FEW_ITEMS || end - sizes < index + HALF_PAGE)
        return body + sum_of(sizes, index);
    /*
     * Up to HALF_PAGE, the result is `body` plus the sizes before `index`. After that, it is `end` minus the
     * other sizes. A mask selects the case, because a branch would often be mispredicted.
     */
    const size_t mask = 0 - (size_t)(index > HALF_PAGE);
    const size_t sum =
        masked_sum_of(sizes + (index & mask), index + ((page->head.count - 2 * index) & (unsigned)mask));
    return body + (sum + (((size_t)(end - body) - 2 * sum) & mask));
}

void bzd_page_prefetch(const struct bzd_page *page) {
    /* Three lines in each step take fewer instructions. The last step may prefetch beyond the page. */
    for (const uint8_t *line = page->bytes + 64, *end = page->bytes + page->head.size; line < end;
         line += 3 * 64) {
        bzd_prefetch(line);
        bzd_prefetch(line + 64);
        bzd_prefetch(line + 128);
    }
}

uint64_t bzd_page_bytes_with(const struct bzd_page *page, unsigned index, const uint8_t *body,
                             unsigned count) {
    uint64_t bytes = page->block_size;
    if ((page->head.flags & BZD_HAS_BLOBS) == 0)
        return bytes;
    const uint8_t *sizes = bzd_page_sizes(page);
    for (unsigned i = index; i < index + count; body += bzd_body_size(sizes[i++]))
        if (sizes[i] == BZD_BLOB_MARK)
            bytes += bzd_arena_block_size(sizeof(struct bzd_head) + bzd_stub_size(body));
    return bytes;
}

unsigned bzd_page_count_blobs(const struct bzd_page *page) {
    const uint8_t *sizes = bzd_page_sizes(page);
    unsigned count = page->head.count;
    uint64_t marks = 0;
    if (count == 1)
        return *sizes == BZD_BLOB_MARK;
    for (; count > 8; count -= 8, sizes += 8)
        marks += bzd_blob_marks(bzd_load_u64(sizes));
    marks += bzd_blob_marks(load_last_sizes(sizes, count));
    return (unsigned)(marks * UINT64_C(0x0101010101010101) >> 56);
}

__attribute__((cold)) bool bzd_page_shares_blob(const struct bzd_heap *heap, const uint8_t *stub) {
    const struct bzd_head *head = bzd_heap_head(heap, bzd_stub_ref(stub));
    const bzd_ref blob = bzd_alias_blob(head);
    return bzd_head_is_shared(head) || (blob != 0 && bzd_head_is_shared(bzd_heap_head(heap, blob)));
}

__attribute__((cold)) uint64_t bzd_page_shared_bytes(const struct bzd_heap *heap,
                                                     const struct bzd_page *page) {
    const uint8_t *sizes = bzd_page_sizes(page), *body = bzd_page_bodies(page);
    uint64_t bytes = 0;
    for (unsigned i = 0; i < page->head.count; body += bzd_body_size(sizes[i++]))
        if (sizes[i] == BZD_BLOB_MARK && bzd_page_shares_blob(heap, body))
            bytes += bzd_arena_block_size(sizeof(struct bzd_head) + bzd_stub_size(body));
    return bytes;
}

unsigned bzd_page_cells(const struct bzd_page *page, struct bzd_cell *cells_out) {
    const uint8_t *sizes = bzd_page_sizes(page);
    const uint8_t *body = bzd_page_bodies(page);
    for (unsigned i = 0; i < page->head.count; body += bzd_body_size(sizes[i++]))
        cells_out[i] = (struct bzd_cell){body, sizes[i], page->bytes[i]};
    return page->head.count;
}

/** Returns the bytes that an item takes in addition to its body. */
static size_t index_size(unsigned flags) {
    return (flags & BZD_HAS_TAGS) != 0 ? 2 : 1;
}

static __attribute__((noinline)) struct bzd_page *allocate(struct bzd_home home, size_t size,
                                                           bzd_ref *ref_out) {
    size_t block_size = bzd_arena_block_size(HEAD_SIZE + size);
    struct bzd_page *page = bzd_heap_alloc(home.heap, home.arena, block_size, ref_out);
    if (page != NULL)
        page->block_size = (uint16_t)block_size;
    return page;
}

static void write_head(struct bzd_page *page, unsigned flags, unsigned count, size_t size) {
    page->head.flags = (uint8_t)flags;
    page->head.count = (uint8_t)count;
    page->head.size = (uint16_t)size;
}

/** Writes the tag and the size of an item. */
static inline void write_index(struct bzd_page *page, unsigned index, const struct bzd_cell *cell) {
    page->bytes[index] = cell->tag; /* In a page without tags, the size overwrites this. */
    page->bytes[(size_t)(bzd_page_sizes(page) - page->bytes) + index] = cell->size;
    if (cell->size == BZD_BLOB_MARK)
        page->head.flags |= BZD_HAS_BLOBS;
}

/** Writes an item, with its body at offset `at` of the page's bytes. */
static void write_cell(struct bzd_page *page, unsigned index, size_t at, const struct bzd_cell *cell) {
    write_index(page, index, cell);
    memmove(page->bytes + at, cell->body, bzd_body_size(cell->size));
}

bzd_ref bzd_page_create(struct bzd_home home, unsigned flags, const struct bzd_cell *cells, unsigned count) {
    size_t at = count * index_size(flags);
    size_t size = at;
    for (unsigned i = 0; i < count; i++)
        size += bzd_body_size(cells[i].size);
    bzd_ref ref;
    struct bzd_page *page = allocate(home, size, &ref);
    if (page == NULL)
        return 0;
    write_head(page, flags & ~(unsigned)(BZD_HAS_BLOBS | BZD_HAS_GAP), count, size);
    for (unsigned i = 0; i < count; at += bzd_body_size(cells[i++].size)) {
        write_cell(page, i, at, &cells[i]);
        if (cells[i].size == BZD_BLOB_MARK)
            bzd_heap_retain(home.heap, bzd_stub_ref(cells[i].body));
    }
    return ref;
}

/* -- Changing ---------------------------------------------------------------------------------------- */

/** Returns true if a page that shrinks to `size` bytes would leave too much of its block unused. */
static inline bool is_wasteful(const struct bzd_page_change *change, size_t size) {
    enum { SLACK = 64 };
    const size_t block_size = change->page->block_size;
    return block_size - HEAD_SIZE - size > SLACK + block_size / 8 + change->spare_max;
}

/**
 * Returns the block for a page whose items will take `size` bytes, or NULL if there is no memory. A page that
 * still fits keeps its block if the page grows, if it leaves little of the block unused, or if no smaller
 * block is available. So a queue that grows and shrinks by a few items does not move.
 */
static inline struct bzd_page *block_for(const struct bzd_page_change *change, size_t size, bool grows) {
    struct bzd_page *page = change->page;
    const size_t spare_max = change->spare_max;
    bool fits = HEAD_SIZE + size <= page->block_size;
    if (fits && (grows || !is_wasteful(change, size)))
        return page;
    struct bzd_page *other =
        allocate(change->home, ((HEAD_SIZE + size + spare_max) & ~spare_max) - HEAD_SIZE, change->ref);
    return other == NULL && fits ? page : other;
}

/** The bytes of a page that a change keeps and adds. Differences are modulo SIZE_MAX + 1. */
struct change_sizes {
    size_t before, after; /**< the bodies before and after the changed items */
    size_t index_growth;  /**< the difference in the tags and size bytes */
    size_t body_growth;   /**< the difference in the bodies */
    size_t total;         /**< the size of all items after the change */
};

/**
 * Chooses the gap of a changed page, which will be in `block`. If possible, the gap makes up for the change,
 * so that only the bodies before the changed items or only those after them move, whichever are fewer.
 */
static inline size_t choose_gap(const struct bzd_page *old, const struct bzd_page *block,
                                const struct change_sizes *sizes) {
    /* If all bodies have to move, 1/GAP_SHARE of the unused bytes is kept for new tags and size bytes. */
    enum { GAP_SHARE = 8 };
    const size_t unused = block->block_size - HEAD_SIZE - sizes->total;
    const size_t gap_max = unused < UINT8_MAX ? unused : UINT8_MAX;
    const size_t gap_if_back_moves = bzd_page_gap(old) - sizes->index_growth;
    const size_t gap_if_front_moves = gap_if_back_moves - sizes->body_growth;
    if (block == old && sizes->before < sizes->after && gap_if_front_moves <= gap_max)
        return gap_if_front_moves;
    const bool inserts_without_tag = sizes->index_growth == 1;
    if (sizes->before == 0) /* A queue that changes at its head will probably do the same again. */
        return inserts_without_tag ? gap_max : 0;
    return block == old && gap_if_back_moves <= gap_max ? gap_if_back_moves : gap_max / GAP_SHARE;
}

static inline void move_bytes(uint8_t *to, const uint8_t *from, size_t size) {
    if (size > 0 && to != from)
        memmove(to, from, size);
}

/** Removes some items, and puts at most one new item in their place. Returns false if there is no memory. */
static bool exchange(struct bzd_page_change *change, unsigned removed, const struct bzd_cell *cell) {
    const bzd_ref old_ref = *change->ref;
    const struct bzd_page *old = change->page;
    const unsigned index = change->index, flags = old->head.flags, added = cell != NULL;
    const size_t count = old->head.count, new_count = count + added - removed, tags = index_size(flags) - 1;
    const uint8_t *from = old->bytes, *sizes = from + count * tags, *body = change->body;
    const uint8_t *bodies = bzd_page_bodies(old);
    const uint8_t *rest = removed == 1   ? body + bzd_body_size(sizes[index])
                          : removed == 0 ? body
                                         : bzd_page_body(old, index + removed);
    const size_t body_size = added ? bzd_body_size(cell->size) : 0, index_end = new_count * (tags + 1);
    struct change_sizes kept = {.before = (size_t)(body - bodies),
                                .after = (size_t)(from + old->head.size - rest),
                                .index_growth = (new_count - count) * (tags + 1),
                                .body_growth = body_size - (size_t)(rest - body)};
    kept.total = index_end + kept.before + body_size + kept.after;
    struct bzd_page *page = block_for(change, kept.total, added && body + body_size >= rest);
    if (page == NULL)
        return false;
    const size_t gap = choose_gap(old, page, &kept);
    if ((flags & BZD_HAS_BLOBS) != 0)
        bzd_heap_release_blobs(change->home.heap, sizes + index, removed, body);
    uint8_t *to = page->bytes, *new_bodies = to + index_end + gap, *new_body = new_bodies + kept.before;
    /*
     * Up to four ranges move: the tags after the change with the size bytes before it, the size bytes after
     * it, and the bodies before and after it. A range must not overwrite one that has yet to move.
     */
    const size_t middle_size = tags * (count - removed), sizes_after = count - removed - index;
    move_bytes(to, from, index);
    if (added <= removed) {
        move_bytes(to + index + added, from + index + removed, middle_size);
        move_bytes(to + index_end - sizes_after, sizes + index + removed, sizes_after);
    }
    if (page != old) {
        bzd_copy_long(new_bodies, bodies, kept.before);
        bzd_copy_long(new_body + body_size, rest, kept.after);
    } else {
        const bool moves_left = new_bodies < bodies;
        if (moves_left)
            move_bytes(new_bodies, bodies, kept.before);
        move_bytes(new_body + body_size, rest, kept.after);
        if (!moves_left)
            move_bytes(new_bodies, bodies, kept.before);
    }
    if (added > removed) {
        move_bytes(to + index_end - sizes_after, sizes + index, sizes_after);
        move_bytes(to + index + 1, from + index, middle_size);
    }
    write_head(page, gap > 0 ? flags | BZD_HAS_GAP : flags & ~(unsigned)BZD_HAS_GAP, (unsigned)new_count,
               kept.total + gap);
    if (gap > 0)
        to[index_end] = (uint8_t)gap;
    if (cell != NULL)
        write_cell(page, index, (size_t)(new_body - to), cell);
    if (page != old)
        bzd_heap_free(change->home.heap, old_ref, old->block_size);
    change->page = page;
    change->body = new_body;
    return true;
}

/**
 * Appends an item, if the gap and the end of the block have room for it, so that no body has to move. At
 * least one byte of the gap must remain, because it stores the size of the gap.
 */
static inline bool append_in_place(struct bzd_page_change *change, const struct bzd_cell *cell) {
    struct bzd_page *page = change->page;
    const unsigned count = page->head.count, gap = bzd_page_gap(page), end = page->head.size;
    const unsigned index_growth = (unsigned)index_size(page->head.flags),
                   size = end + bzd_body_size(cell->size);
    if (change->index < count || gap <= index_growth || HEAD_SIZE + size > page->block_size)
        return false;
    if (index_growth > 1)
        memmove(page->bytes + count + 1, page->bytes + count, count);
    write_head(page, page->head.flags, count + 1, size);
    page->bytes[(count + 1) * index_growth] = (uint8_t)(gap - index_growth);
    write_cell(page, count, end, cell);
    return true;
}

/** Removes the last item by widening the gap, unless the item is a blob or the page should be rearranged. */
static inline bool truncate_in_place(const struct bzd_page_change *change) {
    struct bzd_page *page = change->page;
    const unsigned count = change->index, index_growth = (unsigned)index_size(page->head.flags);
    const unsigned gap = bzd_page_gap(page) + index_growth, size = (unsigned)(change->body - page->bytes);
    if (count + 1 < page->head.count || bzd_page_sizes(page)[count] == BZD_BLOB_MARK || gap > UINT8_MAX ||
        is_wasteful(change, size - gap))
        return false;
    if (index_growth > 1)
        memmove(page->bytes + count, page->bytes + count + 1, count);
    write_head(page, page->head.flags | BZD_HAS_GAP, count, size);
    page->bytes[count * index_growth] = (uint8_t)gap;
    return true;
}

static inline void concatenate(const struct bzd_item *item, uint8_t *to) {
    for (unsigned i = 0; i < 3; to += item->parts[i++].size)
        if (item->parts[i].size > 0)
            bzd_copy_long(to, item->parts[i].data, item->parts[i].size);
}

bool bzd_item_assemble(struct bzd_home home, const struct bzd_item *item, uint8_t *body,
                       struct bzd_cell *cell_out) {
    size_t size = item->parts[0].size + item->parts[1].size + item->parts[2].size;
    *cell_out = (struct bzd_cell){body, bzd_item_size_byte(item), (uint8_t)item->hash};
    if (item->stub != NULL) {
        cell_out->size = BZD_BLOB_MARK;
        bzd_heap_retain(home.heap, bzd_stub_ref(memcpy(body, item->stub, BZD_STUB_SIZE)));
        return true;
    }
    if (cell_out->size == BZD_BLOB_MARK) {
        bzd_ref ref;
        struct bzd_head *blob = bzd_heap_alloc_blob(home.heap, home.arena, size, &ref);
        if (blob == NULL)
            return false;
        (void)bzd_put_u32(bzd_put_u48(body, ref), (uint32_t)size);
        body = (uint8_t *)(blob + 1);
    }
    concatenate(item, body);
    return true;
}

size_t bzd_item_weight(const struct bzd_item *item, unsigned flags, size_t blob_weight) {
    const size_t size = bzd_item_size_byte(item);
    return index_size(flags) + (size < BZD_BLOB_MARK ? size : BZD_STUB_SIZE + blob_weight);
}

bzd_ref bzd_page_create_of(struct bzd_home home, unsigned flags, const struct bzd_item *items,
                           unsigned count) {
    size_t size = 0, at = count * index_size(flags);
    for (unsigned i = 0; i < count; i++) {
        size += bzd_item_weight(&items[i], flags, 0);
        flags |= items[i].deadline_ms != 0 ? BZD_HAS_DEADLINES : 0u;
    }
    bzd_ref ref;
    struct bzd_page *page = allocate(home, size, &ref);
    if (page == NULL)
        return 0;
    write_head(page, flags, count, size);
    for (unsigned i = 0; i < count; i++) {
        struct bzd_cell cell;
        if (!bzd_item_assemble(home, &items[i], page->bytes + at, &cell)) {
            bzd_heap_release_blobs(home.heap, bzd_page_sizes(page), i, bzd_page_bodies(page));
            bzd_heap_free(home.heap, ref, page->block_size);
            return 0;
        }
        write_index(page, i, &cell);
        at += bzd_body_size(cell.size);
    }
    return ref;
}

/**
 * Writes a new item over the blob of a stub. Returns false, and changes nothing, if the blob is
 * shared or an alias, if the new item needs a block of another size, or if one of its parts points into the
 * blob.
 */
static bool overwrite_blob(struct bzd_heap *heap, uint8_t *stub, const struct bzd_item *item) {
    const size_t size = item->parts[0].size + item->parts[1].size + item->parts[2].size;
    struct bzd_head *blob = bzd_heap_head(heap, bzd_stub_ref(stub));
    const size_t block_size = bzd_arena_block_size(sizeof *blob + bzd_stub_size(stub));
    if (size < BZD_BLOB_MARK || bzd_arena_block_size(sizeof *blob + size) != block_size || blob->flags != 0 ||
        bzd_head_is_shared(blob))
        return false;
    for (unsigned i = 0; i < 3; i++)
        if ((uintptr_t)item->parts[i].data - (uintptr_t)blob < block_size)
            return false;
    concatenate(item, (uint8_t *)(blob + 1));
    (void)bzd_put_u32(stub + 6, (uint32_t)size);
    return true;
}

blitzdb_status bzd_page_put(struct bzd_page_change *change, bool replaces, const struct bzd_item *item) {
    uint8_t body[BZD_BLOB_MARK];
    struct bzd_cell cell;
    struct bzd_heap *heap = change->home.heap;
    const int old_size = replaces ? bzd_page_sizes(change->page)[change->index] : -1;
    if (old_size == BZD_BLOB_MARK && item->deadline_ms == 0 && overwrite_blob(heap, change->body, item))
        return BLITZDB_OK;
    if (!bzd_item_assemble(change->home, item, body, &cell))
        return BLITZDB_NO_MEMORY;
    if (cell.size == old_size) {
        if (old_size == BZD_BLOB_MARK)
            bzd_heap_release_blobs(heap, &cell.size, 1, change->body);
        bzd_copy_short(change->body, body, bzd_body_size(cell.size));
    } else if (!append_in_place(change, &cell) && !exchange(change, replaces, &cell)) {
        bzd_heap_release_blobs(heap, &cell.size, 1, body);
        return BLITZDB_NO_MEMORY;
    }
    if (item->deadline_ms != 0)
        change->page->head.flags |= BZD_HAS_DEADLINES;
    return BLITZDB_OK;
}

/** Replaces a blob or an alias with an alias that has a new front. Returns false if there is no memory. */
static bool make_alias(struct bzd_home home, uint8_t *stub, size_t old_front_size, struct bzd_slice front) {
    const struct bzd_alias *old = bzd_heap_at(home.heap, bzd_stub_ref(stub));
    const bool was_alias = bzd_alias_blob(&old->head) != 0;
    const uint8_t *rest = bzd_blob_rest((const uint8_t *)(&old->head + 1)) + old_front_size - front.size;
    const size_t size = bzd_stub_size(stub) - old_front_size + front.size;
    bzd_ref ref;
    struct bzd_alias *alias = bzd_heap_alloc(home.heap, home.arena, sizeof *alias, &ref);
    if (alias == NULL)
        return false;
    alias->head.flags = BZD_IS_ALIAS;
    memcpy(alias->front, front.data, front.size);
    memcpy(alias->front + front.size, rest + front.size, sizeof alias->front - front.size);
    alias->blob_item_size = was_alias ? old->blob_item_size : (uint32_t)bzd_stub_size(stub);
    (void)bzd_put_u48(alias->blob_ref, was_alias ? bzd_alias_blob(&old->head) : bzd_stub_ref(stub));
    memcpy(alias->rest, (const void *)&rest, sizeof rest);
    bzd_heap_retain(home.heap, bzd_alias_blob(&alias->head));
    bzd_heap_release_blobs(home.heap, &(uint8_t){BZD_BLOB_MARK}, 1, stub);
    (void)bzd_put_u32(bzd_put_u48(stub, ref), (uint32_t)size);
    return true;
}

__attribute__((cold)) bool bzd_page_replace_front(const struct bzd_page_change *change, size_t old_front_size,
                                                  struct bzd_slice front) {
    struct bzd_head *head = bzd_heap_head(change->home.heap, bzd_stub_ref(change->body));
    if (front.size != old_front_size || bzd_head_is_shared(head))
        return make_alias(change->home, change->body, old_front_size, front);
    memcpy(head + 1, front.data, front.size);
    return true;
}

void bzd_page_remove(struct bzd_page_change *change, unsigned count) {
    if (!truncate_in_place(change))
        (void)exchange(change, count, NULL); /* This cannot fail, because the rest fits into the block. */
}

void bzd_page_remove_unordered(struct bzd_page_change *change) {
    struct bzd_page *page = change->page;
    const unsigned last = page->head.count - 1u, size = bzd_page_sizes(page)[last];
    if (size == bzd_page_sizes(page)[change->index] && size != BZD_BLOB_MARK) {
        uint8_t *last_body = page->bytes + page->head.size - size;
        page->bytes[change->index] = page->bytes[last];
        memmove(change->body, last_body, size);
        change->index = last;
        change->body = last_body;
    }
    bzd_page_remove(change, 1);
}
