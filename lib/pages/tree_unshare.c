/** Gives a tree its own copy of every block that it shares with another tree. */
#include <assert.h>

#include "pages/tree.h"
#include "pages/tree_balance.h"

static blitzdb_status copy_blob(const struct bzd_tree *tree, uint8_t *stub) {
    struct bzd_heap *heap = tree->home.heap;
    const struct bzd_head *old = bzd_heap_head(heap, bzd_stub_ref(stub));
    const size_t size = bzd_stub_size(stub);
    assert(bzd_alias_blob(old) == 0);
    bzd_ref ref;
    struct bzd_head *copy = bzd_heap_alloc_blob(heap, tree->home.arena, size, &ref);
    if (copy == NULL)
        return BLITZDB_NO_MEMORY;
    memcpy(copy + 1, old + 1, size);
    if (tree->shape->blob_moved != NULL)
        tree->shape->blob_moved(tree, (uintptr_t)(old + 1), bzd_slice_of(copy + 1, size));
    bzd_heap_release_blobs(heap, &(uint8_t){BZD_BLOB_MARK}, 1, stub);
    (void)bzd_put_u48(stub, ref);
    return BLITZDB_OK;
}

static blitzdb_status copy_blobs(const struct bzd_tree *tree, struct bzd_page *page) {
    const uint8_t *sizes = bzd_page_sizes(page);
    uint8_t *body = page->bytes + (bzd_page_bodies(page) - page->bytes);
    for (unsigned i = 0; i < page->head.count; body += bzd_body_size(sizes[i++]))
        if (sizes[i] == BZD_BLOB_MARK && copy_blob(tree, body) != BLITZDB_OK)
            return BLITZDB_NO_MEMORY;
    return BLITZDB_OK;
}

blitzdb_status bzd_tree_unshare_all(struct bzd_tree *tree) {
    const struct bzd_heap *heap = tree->home.heap;
    blitzdb_status status = BLITZDB_OK;
    for (uint64_t rank = 0; status == BLITZDB_OK && rank < bzd_tree_count(heap, tree->root);) {
        struct bzd_place place;
        bzd_place_at_rank(&place, tree, rank);
        rank += bzd_page_is_intset(place.page) ? place.page->head.size : place.page->head.count;
        status = bzd_tree_own(tree, &place);
        if (status == BLITZDB_OK && (place.page->head.flags & BZD_HAS_BLOBS) != 0)
            status = copy_blobs(tree, bzd_heap_at(heap, *bzd_tree_link(tree, &place, place.depth)));
    }
    return status;
}
