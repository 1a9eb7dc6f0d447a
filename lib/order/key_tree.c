#include "order/key_tree.h"

#include "base/prefetch.h"

/** Follows a link, and prefetches enough bytes to cover a typical leaf. */
static struct bzd_key_node *load_key_node(const struct bzd_heap *heap, const uint8_t *link) {
    struct bzd_key_node *node = bzd_key_node_at(heap, link);
    for (uintptr_t at = 0; at < 640; at += 64)
        bzd_prefetch((const void *)((uintptr_t)node + at));
    return node;
}

/** Returns true if the cell at index `rank - 1` exists and holds this key. */
static bool follows_key(const struct bzd_heap *heap, struct bzd_key_node *leaf, unsigned rank,
                        struct bzd_slice key) {
    struct bzd_key_cell cell;
    if (rank == 0)
        return false;
    bzd_key_node_read(leaf, rank - 1, &cell);
    return bzd_slice_compare(bzd_key_cell_key(&cell, heap), key) == 0;
}

/** Reads the separator key for the cells from `index` on. For a leaf, it is shortened as far as possible. */
static void read_separator(struct bzd_key_node *node, unsigned index, struct bzd_key_cell *cell_out) {
    struct bzd_key_cell before;
    bzd_key_node_read(node, index - 1, &before);
    bzd_key_node_read(node, index, cell_out);
    size_t shared = bzd_key_cell_shares(cell_out, before.bytes, before.size);
    if (node->link_size == 0 && shared < BZD_KEY_INLINE)
        cell_out->size = shared + 1;
}

/**
 * Splits a full child of the node at `link` in half. Returns false, and changes nothing, if there is no
 * memory.
 */
static bool split_key_child(struct bzd_heap *heap, uint8_t *link, unsigned index,
                            struct bzd_key_node *child) {
    enum { HALF = BZD_KEY_CELLS / 2 };
    struct bzd_key_cell cell;
    bzd_ref lower = bzd_key_node_pack(heap, (struct bzd_key_run[2]){{child, 0, HALF}}, NULL);
    bzd_ref upper = bzd_key_node_pack(heap, (struct bzd_key_run[2]){{child, HALF, BZD_KEY_CELLS}}, NULL);
    read_separator(child, HALF, &cell);
    bzd_put_u64(cell.bytes + cell.size, upper);
    if (lower == 0 || upper == 0 || bzd_key_node_put(heap, link, index + 1, &cell) != BLITZDB_OK) {
        bzd_key_node_free(heap, lower);
        bzd_key_node_free(heap, upper);
        return false;
    }
    bzd_key_node_replace(heap, bzd_key_node_link(bzd_key_node_at(heap, link), index), lower);
    return true;
}

/** Makes sure that there is a root, and that it is not full. Returns false if there is no memory. */
static bool prepare_key_root(struct bzd_key_tree *tree) {
    bzd_ref old = bzd_load_u64(tree->root);
    if (old != 0 && bzd_key_node_at(tree->heap, tree->root)->count < BZD_KEY_CELLS)
        return true;
    bzd_ref ref = bzd_key_node_create(tree->heap, old == 0);
    if (ref == 0)
        return false;
    struct bzd_key_cell empty = {0};
    bzd_put_u64(empty.bytes, old);
    bzd_put_u64(tree->root, ref);
    if (old != 0)
        (void)bzd_key_node_put(tree->heap, tree->root, 0,
                               &empty); /* This cannot fail, because every new node has room for one cell. */
    return true;
}

static blitzdb_status put_key(struct bzd_heap *heap, uint8_t *link, unsigned index, struct bzd_slice key) {
    struct bzd_key_cell cell;
    blitzdb_status status = bzd_key_cell_init(&cell, heap, key);
    if (status != BLITZDB_OK)
        return status;
    status = bzd_key_node_put(heap, link, index, &cell);
    bzd_key_cell_count(&cell, heap, -1);
    return status;
}

blitzdb_status bzd_key_tree_add(struct bzd_key_tree *tree, struct bzd_slice key) {
    const struct bzd_key_bound after = {key, BZD_KEY_BOUND_AFTER};
    struct bzd_heap *heap = tree->heap;
    uint8_t *link = tree->root;
    for (bool has_room = prepare_key_root(tree); has_room;) {
        struct bzd_key_node *node = bzd_key_node_at(heap, link);
        unsigned rank = bzd_key_node_rank(node, heap, &after);
        if (node->link_size == 0)
            return follows_key(heap, node, rank, key) ? BLITZDB_OK : put_key(heap, link, rank, key);
        uint8_t *below = bzd_key_node_link(node, rank - 1);
        struct bzd_key_node *child = load_key_node(heap, below);
        if (child->count < BZD_KEY_CELLS)
            link = below;
        else
            has_room = split_key_child(heap, link, rank - 1, child);
    }
    return BLITZDB_NO_MEMORY;
}

/**
 * Merges a child with the next one if they fit into one node. If memory runs out, the merge is skipped. That
 * is harmless, because the tree tolerates underfull and even empty leaves.
 */
static void merge_key_children(struct bzd_heap *heap, struct bzd_key_node *node, unsigned index) {
    uint8_t *links[] = {bzd_key_node_link(node, index), bzd_key_node_link(node, index + 1)};
    struct bzd_key_node *lower = bzd_key_node_at(heap, links[0]), *upper = bzd_key_node_at(heap, links[1]);
    const struct bzd_key_run runs[] = {{lower, 0, lower->count}, {upper, 0, upper->count}};
    bzd_ref ref = lower->count + upper->count <= BZD_KEY_CELLS ? bzd_key_node_pack(heap, runs, NULL) : 0;
    if (ref == 0)
        return;
    bzd_key_node_replace(heap, links[0], ref);
    bzd_key_node_replace(heap, links[1], 0);
    bzd_key_node_cut(node, heap, index + 1);
}

/** Removes a key from the subtree at `link`, and returns the number of cells that its top node has left. */
static unsigned remove_key_below(struct bzd_heap *heap, const uint8_t *link,
                                 const struct bzd_key_bound *after) {
    struct bzd_key_node *node = load_key_node(heap, link);
    unsigned rank = bzd_key_node_rank(node, heap, after);
    if (node->link_size > 0) {
        unsigned rest = remove_key_below(heap, bzd_key_node_link(node, rank - 1), after);
        if (rest < BZD_KEY_CELLS / 4 && node->count > 1)
            merge_key_children(heap, node, rank > 1 ? rank - 2 : 0);
    } else if (follows_key(heap, node, rank, after->key)) {
        bzd_key_node_cut(node, heap, rank - 1);
    }
    return node->count;
}

void bzd_key_tree_remove(struct bzd_key_tree *tree, struct bzd_slice key) {
    if (bzd_load_u64(tree->root) == 0)
        return;
    unsigned rest =
        remove_key_below(tree->heap, tree->root, &(struct bzd_key_bound){key, BZD_KEY_BOUND_AFTER});
    struct bzd_key_node *root = bzd_key_node_at(tree->heap, tree->root);
    if (rest == 0)
        bzd_key_node_replace(tree->heap, tree->root, 0);
    else if (rest == 1 && root->link_size > 0)
        bzd_key_node_replace(tree->heap, tree->root, bzd_load_u64(bzd_key_node_link(root, 0)));
}

/** Frees the nodes below a link until `*leaves_left` is 0. The link to each freed node is set to 0. */
static void free_keys_below(struct bzd_heap *heap, uint8_t *link, size_t *leaves_left) {
    struct bzd_key_node *node = load_key_node(heap, link);
    struct bzd_key_cell cell;
    for (unsigned i = 0; node->link_size > 0 && i < node->count; i++) {
        uint8_t *below = bzd_key_node_link(node, i);
        if (bzd_load_u64(below) != 0 && *leaves_left > 0)
            free_keys_below(heap, below, leaves_left);
        if (bzd_load_u64(below) != 0)
            return;
    }
    for (unsigned i = 0; i < node->count; i++)
        if (node->starts[0] + node->starts[i + 1] - node->starts[i] > BZD_KEY_INLINE) {
            bzd_key_node_read(node, i, &cell);
            bzd_key_cell_count(&cell, heap, -1);
        }
    *leaves_left -= node->link_size == 0;
    bzd_key_node_replace(heap, link, 0);
}

void bzd_key_tree_free(struct bzd_key_tree *tree, size_t leaves) {
    if (bzd_load_u64(tree->root) != 0)
        free_keys_below(tree->heap, tree->root, &leaves);
}

/** Copies a part of a key. It needs a single instruction for most parts, and then copies a few bytes more. */
static inline __attribute__((always_inline)) void copy_key_part(uint8_t *to, const uint8_t *from,
                                                                size_t size) {
    if (__builtin_expect(size <= BZD_KEY_STRIDE, 1))
        memcpy(to, from, BZD_KEY_STRIDE);
    else
        memcpy(to, from, size);
}

/** Passes the keys of a leaf to the callback. */
static void walk_key_leaf(const struct bzd_heap *heap, struct bzd_key_run run, struct bzd_key_walk *walk) {
    const uint8_t *text = bzd_key_node_text(run.node);
    const uint16_t *starts = run.node->starts;
    size_t prefix = starts[0], step = walk->is_reverse ? SIZE_MAX : 1;
    size_t i = walk->is_reverse ? run.end - 1 : run.begin, stop = i + step * (run.end - run.begin);
    blitzdb_scan_entry entry = {.value = ""};
    for (; i != stop && walk->left > 0; i += step) {
        size_t start = starts[i], size = starts[i + 1] - start;
        struct bzd_slice key = {walk->room, prefix + size};
        copy_key_part(walk->room, text, prefix);
        copy_key_part(walk->room + prefix, text + start, size);
        if (__builtin_expect(key.size > BZD_KEY_INLINE, 0))
            key = bzd_key_rest(heap, key.data, key.size, 0);
        entry.key = key.data;
        entry.key_size = key.size;
        walk->left--;
        walk->fn(walk->user, &entry);
    }
}

/**
 * Visits the keys under `node` that are within the bounds of the walk. Only the nodes at the two edges of the
 * range are searched for the bounds.
 */
static void walk_keys_below(const struct bzd_heap *heap, struct bzd_key_node *node, bool has_low,
                            bool has_high, struct bzd_key_walk *walk) {
    unsigned begin = has_low ? bzd_key_node_rank(node, heap, &walk->low) : 0;
    unsigned end = has_high ? bzd_key_node_rank(node, heap, &walk->high) : node->count;
    if (node->link_size == 0) {
        walk_key_leaf(heap, (struct bzd_key_run){node, begin, end}, walk);
        return;
    }
    begin -= begin > 0;
    for (unsigned done = 0; begin + done < end && walk->left > 0; done++) {
        unsigned i = walk->is_reverse ? end - 1 - done : begin + done;
        struct bzd_key_node *child = load_key_node(heap, bzd_key_node_link(node, i));
        if (begin + done + 1 < end)
            (void)load_key_node(heap, bzd_key_node_link(node, walk->is_reverse ? i - 1 : i + 1));
        walk_keys_below(heap, child, has_low && i == begin, has_high && i == end - 1, walk);
    }
}

void bzd_key_tree_walk(const struct bzd_key_tree *tree, struct bzd_key_walk *walk) {
    if (bzd_load_u64(tree->root) != 0 && bzd_key_bound_precedes(&walk->low, &walk->high))
        walk_keys_below(tree->heap, bzd_key_node_at(tree->heap, tree->root), true, true, walk);
}
