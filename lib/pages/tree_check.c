/** Checks a whole tree. */
#include "pages/tree.h"

/** The bounds that the nodes above a block set for its items. */
struct claim {
    uint64_t key_min, key_max;
    int64_t due_ms;
    bool is_compact;
    bool is_below_shared; /**< A node above has other owners. */
    bool is_unshared;     /**< A node above says that no block below it has other owners. */
};

static const uint8_t *bodies_end(const struct bzd_page *page) {
    const uint8_t *end = bzd_page_bodies(page);
    for (unsigned i = 0; i < page->head.count; i++)
        end += bzd_body_size(bzd_page_sizes(page)[i]);
    return end;
}

static bool page_is_valid(const struct bzd_tree *tree, const struct bzd_page *page, struct claim claim) {
    const struct bzd_shape *shape = tree->shape;
    const struct bzd_head *head = &page->head;
    bool is_valid = head->count > 0 && head->count <= BZD_PAGE_ITEMS &&
                    bzd_page_is_compact(page) == claim.is_compact &&
                    bodies_end(page) == page->bytes + head->size &&
                    offsetof(struct bzd_page, bytes) + head->size <= page->block_size;
    bool has_deadlines = false;
    for (unsigned i = 0; is_valid && shape->key != NULL && i < head->count; i++) {
        struct bzd_slice item =
            bzd_cell_bytes(tree->home.heap, bzd_page_body(page, i), bzd_page_sizes(page)[i]);
        uint64_t key = shape->key(tree->home.heap, item);
        int64_t deadline_ms = shape->deadline != NULL ? shape->deadline(item) : 0;
        is_valid =
            key >= claim.key_min && key <= claim.key_max &&
            (!shape->is_hashed || page->bytes[i] == (uint8_t)key) &&
            (deadline_ms == 0 || (deadline_ms >= claim.due_ms && (head->flags & BZD_HAS_DEADLINES) != 0));
        if (!shape->is_hashed)
            claim.key_min = key;
        has_deadlines |= deadline_ms != 0;
    }
    return is_valid && has_deadlines == ((head->flags & BZD_HAS_DEADLINES) != 0);
}

static bool intset_is_valid(const struct bzd_page *page) {
    bool is_valid = page->head.size > 0;
    for (unsigned i = 1; i < page->head.size; i++)
        is_valid &= bzd_intset_at(page, i - 1) < bzd_intset_at(page, i);
    return is_valid;
}

static struct claim claim_on_child(const struct bzd_tree *tree, const struct bzd_node *node, unsigned slot,
                                   struct claim claim) {
    const uint32_t owners = atomic_load_explicit(&node->head.owners, memory_order_acquire);
    claim.is_below_shared |= (owners & ~BZD_MAY_SHARE_BELOW) > 1;
    claim.is_unshared |= owners == 1 && !claim.is_below_shared;
    if (slot > 0)
        claim.key_min = node->keys[slot];
    if (slot + 1 < node->head.count && !claim.is_compact)
        claim.key_max = node->keys[slot + 1] - tree->shape->is_hashed;
    claim.due_ms = node->due_ms > claim.due_ms ? node->due_ms : claim.due_ms;
    claim.due_ms = bzd_node_children(node)[slot].due_ms > claim.due_ms ? bzd_node_children(node)[slot].due_ms
                                                                       : claim.due_ms;
    return claim;
}

static bool is_valid(const struct bzd_tree *tree, bzd_ref ref, struct claim claim) {
    const struct bzd_heap *heap = tree->home.heap;
    const struct bzd_node *node = bzd_node_at(heap, ref);
    if (claim.is_unshared && bzd_head_is_shared(bzd_heap_head(heap, ref)))
        return false;
    if (node == NULL)
        return page_is_valid(tree, bzd_heap_at(heap, ref), claim);
    bool is_ordered = !tree->shape->is_hashed && tree->shape->key != NULL;
    uint64_t items = 0, bytes = bzd_arena_block_size(bzd_node_size(node->capacity));
    for (unsigned i = 0; i < node->head.count; i++) {
        const struct bzd_child *child = &bzd_node_children(node)[i];
        if (!is_valid(tree, bzd_node_refs(node)[i], claim_on_child(tree, node, i, claim)) ||
            bzd_node_counts(node)[i] != bzd_tree_count(heap, bzd_node_refs(node)[i]) ||
            child->bytes != bzd_tree_bytes(heap, bzd_node_refs(node)[i]) ||
            (claim.is_compact && node->keys[i] != 0) ||
            (is_ordered &&
             node->keys[i] != tree->shape->key(heap, bzd_tree_first(heap, bzd_node_refs(node)[i]))))
            return false;
        items += bzd_node_counts(node)[i];
        bytes += child->bytes;
    }
    for (unsigned i = node->head.count; i < node->capacity; i++)
        if (node->keys[i] != UINT64_MAX)
            return false;
    return node->head.count <= node->capacity && (ref == tree->root || node->capacity == BZD_NODE_CHILDREN) &&
           items > 0 && items == node->items && bytes == node->bytes;
}

bool bzd_tree_is_valid(const struct bzd_tree *tree) {
    if (bzd_tree_is_intset(tree))
        return intset_is_valid(bzd_heap_at(tree->home.heap, tree->root));
    return tree->root == 0 ||
           is_valid(tree, tree->root,
                    (struct claim){.key_max = UINT64_MAX, .is_compact = bzd_tree_is_compact(tree)});
}
