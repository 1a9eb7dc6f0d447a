/**
 * Finds the items that two hashed trees share, or do not share. Both are ordered by the same hash, so they
 * can be compared page by page. If one is much larger, it is searched for the items of the other instead.
 */
#include "pages/tree.h"

#include "pages/tree_prefetch.h"

/** The items of a page, chained by tag. A link is an index plus 1. */
struct tag_lookup {
    unsigned count;
    struct bzd_cell cells[BZD_PAGE_ITEMS];
    uint8_t first[256];
    uint8_t next[BZD_PAGE_ITEMS];
    bool is_common[BZD_PAGE_ITEMS];
};

static void fill(struct tag_lookup *tag_lookup, const struct bzd_page *page) {
    tag_lookup->count = bzd_page_cells(page, tag_lookup->cells);
    memset(tag_lookup->first, 0, sizeof tag_lookup->first);
    memset(tag_lookup->is_common, 0, sizeof tag_lookup->is_common);
    for (unsigned i = 0, count = tag_lookup->count; i < count; i++) {
        tag_lookup->next[i] = tag_lookup->first[page->bytes[i]];
        tag_lookup->first[page->bytes[i]] = (uint8_t)(i + 1);
    }
}

static struct bzd_slice bytes_of(const struct bzd_heap *heap, const struct bzd_cell *cell) {
    return bzd_cell_bytes(heap, cell->body, cell->size);
}

/**
 * Marks the items of the lookup table that also occur in `page`. Candidates with a matching tag are picked
 * without a branch, because one item in three matches, which would defeat branch prediction.
 */
static void mark(struct tag_lookup *tag_lookup, const struct bzd_heap *heap, const struct bzd_page *page) {
    struct bzd_cell picked[BZD_PAGE_ITEMS];
    const uint8_t *sizes = bzd_page_sizes(page), *body = bzd_page_bodies(page);
    unsigned count = 0;
    for (unsigned i = 0, end = page->head.count; i < end; body += bzd_body_size(sizes[i++])) {
        picked[count] = (struct bzd_cell){body, sizes[i], page->bytes[i]};
        count += tag_lookup->first[page->bytes[i]] != 0;
    }
    for (unsigned i = 0; i < count; i++)
        for (unsigned link = tag_lookup->first[picked[i].tag]; link != 0; link = tag_lookup->next[link - 1])
            tag_lookup->is_common[link - 1] |=
                bzd_slice_equal(bytes_of(heap, &picked[i]), bytes_of(heap, &tag_lookup->cells[link - 1]));
}

/** Returns an upper bound of the hashes in a page. */
static uint64_t last_hash(const struct bzd_place *place) {
    return bzd_place_next_hash(place) - 1;
}

int bzd_tree_compare(const struct bzd_tree *tree, const struct bzd_tree *other, bool wants_common,
                     int (*see)(void *user, struct bzd_slice item), void *user) {
    struct bzd_place here, there;
    struct tag_lookup tag_lookup;
    int answer = 0;
    bzd_place_at_rank(&here, tree, 0);
    bzd_place_at_rank(&there, other, 0);
    do {
        fill(&tag_lookup, here.page);
        do
            mark(&tag_lookup, here.heap, there.page);
        while (last_hash(&there) < last_hash(&here) && bzd_place_turn_page(&there, false));
        for (unsigned i = 0; i < tag_lookup.count && answer == 0; i++)
            if (tag_lookup.is_common[i] == wants_common)
                answer = see(user, bytes_of(here.heap, &tag_lookup.cells[i]));
    } while (answer == 0 && bzd_place_turn_page(&here, false));
    return answer;
}

int bzd_tree_search_all(const struct bzd_tree *tree, const struct bzd_tree *other, bool wants_common,
                        int (*see)(void *user, struct bzd_slice item), void *user) {
    const struct bzd_heap *heap = tree->home.heap;
    struct bzd_slice items[BZD_PREFETCH_BATCH_MAX];
    struct bzd_descent searches[BZD_PREFETCH_BATCH_MAX];
    struct bzd_place here, there = {.heap = heap}; /* A match in one page needs no path. */
    int answer = 0;
    bzd_place_at_rank(&here, tree, 0);
    for (bool has_more = true; has_more && answer == 0;) {
        unsigned count = 0;
        for (; has_more && count < BZD_PREFETCH_BATCH_MAX; count++) {
            items[count] = bzd_place_item(&here);
            searches[count].key = tree->shape->key(heap, items[count]);
            has_more = bzd_place_step(&here, false);
        }
        bzd_tree_descend(other, searches, count);
        for (unsigned i = 0; i < count && answer == 0; i++) {
            there.page = (struct bzd_page *)searches[i].block;
            if (bzd_place_match_name(&there, (uint32_t)searches[i].key, items[i].size,
                                     bzd_item_unescaped(items[i])) == wants_common)
                answer = see(user, items[i]);
        }
    }
    return answer;
}
