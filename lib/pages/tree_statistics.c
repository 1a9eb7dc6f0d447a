/** The functions of place.h that may read many pages of a tree, to find its deadlines or shared bytes. */
#include "pages/place.h"

uint64_t bzd_tree_shared_bytes(const struct bzd_heap *heap, bzd_ref root, bool may_be_shared) {
    if (root == 0 || (may_be_shared && bzd_head_is_shared(bzd_heap_head(heap, root))))
        return bzd_tree_bytes(heap, root);
    const struct bzd_node *node = bzd_node_at(heap, root);
    if (node == NULL)
        return bzd_page_shared_bytes(heap, bzd_heap_at(heap, root));
    uint64_t bytes = 0;
    for (unsigned i = 0; i < node->head.count; i++)
        bytes += bzd_tree_shared_bytes(heap, bzd_node_refs(node)[i], true);
    return bytes;
}

/** The deadlines of a page at some time. */
struct page_deadlines {
    uint64_t expired; /**< the number of deadlines at or before that time */
    int64_t next_ms;  /**< the earliest deadline after that time, or ::BZD_NEVER */
};

/** Reads the deadlines of a tree or subtree that is a single page. */
static struct page_deadlines read_deadlines(const struct bzd_tree *tree, int64_t now_ms) {
    const struct bzd_heap *heap = tree->home.heap;
    const struct bzd_page *page = bzd_heap_at(heap, tree->root);
    const uint8_t *sizes = bzd_page_sizes(page), *body = bzd_page_bodies(page);
    struct page_deadlines found = {.next_ms = BZD_NEVER};
    for (const uint8_t *end = sizes + page->head.count; sizes < end; body += bzd_body_size(*sizes++)) {
        const int64_t deadline_ms = tree->shape->deadline(bzd_cell_bytes(heap, body, *sizes));
        if (deadline_ms == 0)
            continue;
        if (deadline_ms <= now_ms)
            found.expired++;
        else if (deadline_ms < found.next_ms)
            found.next_ms = deadline_ms;
    }
    return found;
}

int64_t bzd_tree_earliest_after_ms(const struct bzd_tree *tree, int64_t after_ms) {
    int64_t earliest_ms = bzd_tree_due_ms(tree->home.heap, tree->root);
    if (earliest_ms == BZD_NEVER)
        return earliest_ms;
    const struct bzd_node *node = bzd_node_at(tree->home.heap, tree->root);
    if (node == NULL)
        return read_deadlines(tree, after_ms).next_ms;
    if (earliest_ms > after_ms)
        return earliest_ms;
    earliest_ms = BZD_NEVER;
    for (unsigned i = 0; i < node->head.count; i++) {
        int64_t due_ms = bzd_node_children(node)[i].due_ms;
        if (due_ms <= after_ms)
            due_ms = bzd_tree_earliest_after_ms(
                &(struct bzd_tree){tree->home, tree->shape, bzd_node_refs(node)[i]}, after_ms);
        earliest_ms = due_ms < earliest_ms ? due_ms : earliest_ms;
    }
    return earliest_ms;
}

int64_t bzd_tree_earliest_ms(const struct bzd_tree *tree) {
    return bzd_tree_earliest_after_ms(tree, INT64_MIN);
}

uint64_t bzd_tree_count_expired(const struct bzd_tree *tree, int64_t now_ms) {
    const struct bzd_heap *heap = tree->home.heap;
    uint64_t count = 0;
    if (bzd_tree_due_ms(heap, tree->root) > now_ms)
        return 0;
    const struct bzd_node *node = bzd_node_at(heap, tree->root);
    if (node == NULL)
        return read_deadlines(tree, now_ms).expired;
    for (unsigned i = 0; i < node->head.count; i++)
        if (bzd_node_children(node)[i].due_ms <= now_ms)
            count += bzd_tree_count_expired(
                &(struct bzd_tree){tree->home, tree->shape, bzd_node_refs(node)[i]}, now_ms);
    return count;
}
