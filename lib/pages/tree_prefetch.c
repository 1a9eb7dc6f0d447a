#include "pages/tree_prefetch.h"

#include "base/prefetch.h"

void bzd_block_prefetch(const void *block) {
    for (size_t at = 0; at < 2 * (size_t)BZD_PAGE_ITEMS; at += 64)
        bzd_prefetch((const uint8_t *)block + at);
}

void bzd_tree_descend(const struct bzd_tree *tree, struct bzd_descent *descents, size_t count) {
    const struct bzd_heap *heap = tree->home.heap;
    const struct bzd_head *root = bzd_heap_head(heap, tree->root);
    for (size_t i = 0; i < count; i++) {
        descents[i].block = root;
        descents[i].ref = descents[i].parent = tree->root;
    }
    /* All pages of a tree have the same depth, and a node's `size` is the number of node levels below it. */
    for (unsigned levels = (root->flags & BZD_IS_NODE) != 0 ? root->size + 1u : 0; levels > 0; levels--)
        for (struct bzd_descent *descent = descents; descent < descents + count; descent++) {
            const struct bzd_node *node = descent->block;
            const unsigned slot = bzd_node_last_below(node, descent->key + 1);
            descent->parent = descent->ref;
            descent->ref = bzd_node_refs(node)[slot];
            descent->block = bzd_heap_at(heap, descent->ref);
            bzd_block_prefetch(descent->block);
        }
}

bool bzd_tree_is_worth_prefetching(const struct bzd_tree *tree) {
    /* The bytes include blobs, which searches rarely read, so they are not enough to judge by. */
    enum { ITEMS_MIN = 8 * 1024 };
    const struct bzd_node *root =
        tree->shape->is_hashed && tree->root != 0 ? bzd_node_at(tree->home.heap, tree->root) : NULL;
    return root != NULL && root->items >= ITEMS_MIN && root->bytes >= BZD_UNCACHED_TREE_BYTES;
}

static void prefetch_matches(const struct bzd_page *page, uint32_t hash) {
    const uint8_t *tag = page->bytes, *const end = tag + page->head.count;
    for (; (tag = memchr(tag, (uint8_t)hash, (size_t)(end - tag))) != NULL; tag++) {
        const unsigned index = (unsigned)(tag - page->bytes);
        const uint8_t *body = bzd_page_body(page, index);
        bzd_prefetch(body);
        bzd_prefetch(body + bzd_body_size(bzd_page_sizes(page)[index]));
    }
}

void bzd_tree_prefetch_hashes(const struct bzd_tree *tree, struct bzd_descent *descents, size_t count) {
    bzd_tree_descend(tree, descents, count);
    for (size_t i = 0; i < count; i++)
        prefetch_matches(descents[i].block, (uint32_t)descents[i].key);
}
