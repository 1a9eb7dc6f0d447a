#include "pages/tree_bulk.h"

#include "pages/splice.h"
#include "pages/tree_balance.h"

bool bzd_tree_owns_range(const struct bzd_tree *tree, uint64_t rank, uint64_t count) {
    struct bzd_place place;
    bzd_place_at_rank(&place, tree, rank);
    for (count += place.index; !bzd_place_is_shared(&place); (void)bzd_place_turn_page(&place, false)) {
        if (count <= place.page->head.count)
            return true;
        count -= place.page->head.count;
    }
    return false;
}

static bool owns_block(const struct bzd_heap *heap, bzd_ref ref, size_t *nodes_left) {
    const uint32_t owners = atomic_load_explicit(&bzd_heap_head(heap, ref)->owners, memory_order_acquire);
    if (owners != (1 | BZD_MAY_SHARE_BELOW) || *nodes_left == 0)
        return owners == 1;
    struct bzd_node *node = bzd_heap_at(heap, ref);
    --*nodes_left;
    for (unsigned i = 0; i < node->head.count; i++)
        if (!owns_block(heap, bzd_node_refs(node)[i], nodes_left))
            return false;
    atomic_fetch_and_explicit(&node->head.owners, ~BZD_MAY_SHARE_BELOW, memory_order_relaxed);
    return true;
}

bool bzd_tree_owns_all(const struct bzd_tree *tree, size_t change_count) {
    size_t nodes_left = BZD_TREE_DEPTH_MAX * change_count;
    return tree->root == 0 || owns_block(tree->home.heap, tree->root, &nodes_left);
}

/**
 * Replaces the page of a place with a page that has only the given cells. There must be at least one cell.
 */
static blitzdb_status shrink_page(struct bzd_tree *tree, struct bzd_place *place,
                                  const struct bzd_cell *cells, unsigned count) {
    const bzd_ref ref = bzd_page_create(tree->home, place->page->head.flags, cells, count);
    if (ref == 0 || bzd_tree_own(tree, place) != BLITZDB_OK) {
        bzd_heap_release(tree->home.heap, ref);
        return BLITZDB_NO_MEMORY;
    }
    bzd_ref *link = bzd_tree_link(tree, place, place->depth);
    bzd_heap_release(tree->home.heap, *link);
    *link = ref;
    bzd_tree_note_change(tree, place, place->depth);
    bzd_tree_merge(tree, place, place->depth);
    return BLITZDB_OK;
}

blitzdb_status bzd_tree_filter(struct bzd_tree *tree,
                               bool (*is_removed)(const void *user, struct bzd_slice item),
                               const void *user) {
    const struct bzd_heap *heap = tree->home.heap;
    blitzdb_status status = BLITZDB_OK;
    for (uint64_t rank = 0; status == BLITZDB_OK && rank < bzd_tree_count(heap, tree->root);) {
        struct bzd_place place;
        struct bzd_cell cells[BZD_PAGE_ITEMS];
        bzd_place_at_rank(&place, tree, rank);
        const unsigned count = bzd_page_cells(place.page, cells);
        unsigned kept = place.index; /* After a merge, the page begins with items that were already kept. */
        for (unsigned i = kept; i < count; i++) {
            cells[kept] = cells[i];
            kept += !is_removed(user, bzd_cell_bytes(heap, cells[i].body, cells[i].size));
        }
        rank += kept - place.index;
        if (kept < count)
            status = kept > 0 ? shrink_page(tree, &place, cells, kept) : bzd_tree_cut(tree, rank, count);
    }
    return status;
}

void bzd_tree_move_in_page(struct bzd_tree *tree, const struct bzd_place *place, unsigned to,
                           struct bzd_slice front) {
    bzd_page_move_item(bzd_heap_at(place->heap, *bzd_tree_link(tree, place, place->depth)), place->index, to,
                       front);
    if (place->index == 0 || to == 0)
        bzd_tree_note_change(tree, place, place->depth);
}
