/**
 * Defragments a tree, by moving its blocks out of the regions that their arena wants to return to the system.
 */
#include "pages/tree.h"
#include "pages/tree_balance.h"

static bool should_move(struct bzd_heap *heap, bzd_ref ref, size_t size) {
    return bzd_arena_should_move(&heap->arenas[bzd_heap_arena_of(ref)], bzd_heap_in_arena(ref), size);
}

/**
 * Moves an unshared block if its arena asks for that, and returns the bytes moved. If memory runs out, the
 * block stays where it is.
 */
static size_t move_block(struct bzd_heap *heap, bzd_ref *link, size_t size) {
    const bzd_ref old = *link;
    unsigned arena = bzd_heap_arena_of(old);
    if (!should_move(heap, old, size))
        return 0;
    void *block = bzd_heap_alloc(heap, arena, size, link);
    if (block == NULL)
        return 0;
    memcpy(block, bzd_heap_at(heap, old), size);
    bzd_heap_free(heap, old, size);
    return size;
}

/** Moves an alias and its blob, which have no other owner, by making one blob of them. Returns the bytes
 * moved. */
static size_t move_alias(struct bzd_heap *heap, uint8_t *stub) {
    const struct bzd_alias *alias = bzd_heap_at(heap, bzd_stub_ref(stub));
    const size_t size = bzd_stub_size(stub);
    bzd_ref ref = bzd_alias_blob(&alias->head);
    if (!should_move(heap, bzd_stub_ref(stub), sizeof *alias) &&
        !should_move(heap, ref, bzd_blob_size(bzd_heap_head(heap, ref), alias->blob_item_size)))
        return 0;
    struct bzd_head *blob = bzd_heap_alloc(heap, bzd_heap_arena_of(ref), sizeof *blob + size, &ref);
    if (blob == NULL)
        return 0;
    uint8_t *item = memcpy(blob + 1, alias->front, BZD_FRONT_SIZE);
    memcpy(item + BZD_FRONT_SIZE, bzd_blob_rest(alias->front) + BZD_FRONT_SIZE, size - BZD_FRONT_SIZE);
    bzd_heap_release_blobs(heap, &(uint8_t){BZD_BLOB_MARK}, 1, stub);
    (void)bzd_put_u48(stub, ref);
    return size;
}

static size_t move_blobs(const struct bzd_tree *tree, struct bzd_page *page) {
    struct bzd_heap *heap = tree->home.heap;
    const uint8_t *sizes = bzd_page_sizes(page);
    uint8_t *body = page->bytes + (bzd_page_bodies(page) - page->bytes);
    size_t bytes = 0;
    for (unsigned i = 0; i < page->head.count && bytes < BZD_DEFRAG_BYTES;
         body += bzd_body_size(sizes[i++])) {
        if (sizes[i] != BZD_BLOB_MARK || bzd_page_shares_blob(heap, body))
            continue;
        bzd_ref ref = bzd_stub_ref(body);
        if (bzd_alias_blob(bzd_heap_head(heap, ref)) != 0) {
            bytes += move_alias(heap, body);
            continue;
        }
        const uintptr_t old_address = (uintptr_t)(bzd_heap_head(heap, ref) + 1);
        bytes += move_block(heap, &ref, bzd_blob_size(bzd_heap_head(heap, ref), bzd_stub_size(body)));
        if (ref == bzd_stub_ref(body))
            continue;
        (void)bzd_put_u48(body, ref);
        if (tree->shape->blob_moved != NULL)
            tree->shape->blob_moved(tree, old_address, bzd_cell_bytes(heap, body, BZD_BLOB_MARK));
    }
    return bytes;
}

size_t bzd_tree_defrag(struct bzd_tree *tree, uint64_t *rank) {
    struct bzd_heap *heap = tree->home.heap;
    struct bzd_place place;
    size_t bytes = 0;
    bzd_place_at_rank(&place, tree, *rank);
    *rank +=
        bzd_page_is_intset(place.page) ? place.page->head.size - *rank : place.page->head.count - place.index;
    for (unsigned level = 0; level <= place.depth; level++) {
        bzd_ref *link = bzd_tree_link(tree, &place, level);
        if (bzd_head_is_shared(bzd_heap_head(heap, *link)))
            break;
        if (level == place.depth) {
            bytes += move_block(heap, link, place.page->block_size);
            bytes += move_blobs(tree, bzd_heap_at(heap, *link));
        } else if (place.slots[level] == 0) {
            bytes += move_block(heap, link, bzd_node_size(place.nodes[level]->capacity));
            place.nodes[level] = bzd_heap_at(heap, *link);
        }
    }
    return bytes;
}
