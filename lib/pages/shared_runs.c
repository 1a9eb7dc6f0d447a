/**
 * Both trees are expanded level by level from their roots. A block that appears in both trees is a shared
 * run, and is not expanded. The highest blocks are expanded first, so that a shared subtree is found even if
 * the two trees have different heights.
 */
#include "pages/shared_runs.h"

#include <stdlib.h>

struct block {
    bzd_ref ref;
    uint32_t rank, count;
    uint32_t height; /**< 0 for a page */
    bool is_new;
};

static int compare_blocks(const void *left_block, const void *right_block) {
    const struct block *left = left_block, *right = right_block;
    if (left->ref != right->ref)
        return left->ref < right->ref ? -1 : 1;
    return left->is_new - right->is_new;
}

static int compare_runs(const void *left_run, const void *right_run) {
    const struct bzd_shared_run *left = left_run, *right = right_run;
    return (left->new_rank > right->new_rank) - (left->new_rank < right->new_rank);
}

static blitzdb_status add_root(struct bzd_buffer *blocks, const struct bzd_tree *tree, bool is_new) {
    const struct bzd_node *node = bzd_node_at(tree->home.heap, tree->root);
    const struct block root = {tree->root, 0, (uint32_t)bzd_tree_count(tree->home.heap, tree->root),
                               node != NULL ? node->head.size + 1u : 0, is_new};
    return bzd_buffer_append(blocks, &root, sizeof root);
}

static blitzdb_status add_children(struct bzd_buffer *blocks, const struct bzd_heap *heap,
                                   const struct block *parent) {
    const struct bzd_node *node = bzd_node_at(heap, parent->ref);
    struct block child = {.rank = parent->rank, .height = parent->height - 1, .is_new = parent->is_new};
    blitzdb_status status = BLITZDB_OK;
    for (unsigned i = 0; i < node->head.count && status == BLITZDB_OK; i++) {
        child.ref = bzd_node_refs(node)[i];
        child.count = bzd_node_counts(node)[i];
        status = bzd_buffer_append(blocks, &child, sizeof child);
        child.rank += child.count;
    }
    return status;
}

/**
 * Turns the blocks that both trees share into runs. Of the other blocks, it replaces those of this `height`
 * by their children, and keeps the lower ones for a later round.
 */
static blitzdb_status descend(struct bzd_buffer *blocks, const struct bzd_heap *heap, uint32_t height,
                              struct bzd_buffer *runs) {
    struct bzd_buffer below = {.env = blocks->env};
    const size_t count = blocks->size / sizeof(struct block);
    blitzdb_status status = BLITZDB_OK;
    qsort(blocks->data, count, sizeof(struct block), compare_blocks);
    for (size_t i = 0; i < count && status == BLITZDB_OK; i++) {
        const struct block *block = (const struct block *)(void *)blocks->data + i;
        if (i + 1 < count && block[1].ref == block->ref) {
            const struct bzd_shared_run run = {block->rank, block[1].rank, block->count, block->ref};
            status = bzd_buffer_append(runs, &run, sizeof run);
            i++;
        } else if (block->height < height) {
            status = bzd_buffer_append(&below, block, sizeof *block);
        } else if (height > 0) {
            status = add_children(&below, heap, block);
        }
    }
    bzd_buffer_deinit(blocks);
    *blocks = below;
    return status;
}

/** Sorts the runs by their place in the new tree, and drops those that would go backwards in the old one. */
static void put_in_order(struct bzd_buffer *buffer) {
    struct bzd_shared_run *runs = (void *)buffer->data;
    const size_t count = buffer->size / sizeof *runs;
    size_t kept = 0;
    qsort(runs, count, sizeof *runs, compare_runs);
    for (size_t i = 0; i < count; i++)
        if (kept == 0 || runs[i].old_rank > runs[kept - 1].old_rank)
            runs[kept++] = runs[i];
    buffer->size = kept * sizeof *runs;
}

blitzdb_status bzd_shared_runs_find(const struct bzd_tree *old_tree, const struct bzd_tree *new_tree,
                                    struct bzd_buffer *runs) {
    struct bzd_buffer blocks = {.env = runs->env};
    runs->size = 0;
    if (old_tree->root == 0 || new_tree->root == 0)
        return BLITZDB_OK;
    blitzdb_status status = add_root(&blocks, old_tree, false);
    if (status == BLITZDB_OK)
        status = add_root(&blocks, new_tree, true);
    for (uint32_t height = BZD_TREE_DEPTH_MAX; status == BLITZDB_OK && blocks.size > 0; height--)
        status = descend(&blocks, new_tree->home.heap, height, runs);
    bzd_buffer_deinit(&blocks);
    if (status == BLITZDB_OK && runs->size > 0)
        put_in_order(runs);
    return status;
}
