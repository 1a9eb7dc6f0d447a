#include "pages/tree_balance.h"

#include "base/prefetch.h"

enum {
    /* The usual size limit of a page, and so the most that an insert moves. A node spends 36 bytes per page.
     */
    PAGE_BYTES = 2048,
    /* The size limit of a page if items have no keys, or if a split would create the first node. */
    ROW_PAGE_BYTES = 4000,
    /* The size limit of a hashed tree's only page. It is large, because a single page keeps its insertion
     * order, and programs rely on that order. */
    ONLY_PAGE_BYTES = 16 * 1024,
    /*
     * Copying a page increments the reference count of each of its blobs, which is slow. A blob therefore
     * counts as this many extra bytes, which limits a page of PAGE_BYTES to about 28 blobs. Compact pages and
     * the single page of a hashed tree are exempt.
     */
    BLOB_WEIGHT = 60,
};

/** A new root has room for this many children. Its capacity doubles when it is full. */
enum { ROOT_CAPACITY_MIN = 4 };

/** Sets the number of a node's children, and marks the keys after them as unused. */
static void set_count(struct bzd_node *node, size_t count) {
    node->head.count = (uint8_t)count;
    memset(node->keys + count, UINT8_MAX, (node->capacity - count) * sizeof *node->keys);
}

/** Sets ::BZD_MAY_SHARE_BELOW in a node that was just allocated. */
static void mark_new_node(struct bzd_head *head) {
    atomic_store_explicit(&head->owners, 1 | BZD_MAY_SHARE_BELOW, memory_order_relaxed);
}

struct bzd_node *bzd_node_create(const struct bzd_tree *tree, unsigned capacity, bzd_ref *ref_out) {
    struct bzd_node *node =
        bzd_heap_alloc(tree->home.heap, tree->home.arena, bzd_node_size(capacity), ref_out);
    if (node != NULL) {
        mark_new_node(&node->head);
        node->head.flags = BZD_IS_NODE;
        node->capacity = (uint16_t)capacity;
        set_count(node, 0);
    }
    return node;
}

void bzd_node_add_up(struct bzd_node *node) {
    node->items = 0;
    node->bytes = bzd_arena_block_size(bzd_node_size(node->capacity));
    node->due_ms = BZD_NEVER;
    for (unsigned i = 0; i < node->head.count; i++) {
        node->items += bzd_node_counts(node)[i];
        node->bytes += bzd_node_children(node)[i].bytes;
        if (bzd_node_children(node)[i].due_ms < node->due_ms)
            node->due_ms = bzd_node_children(node)[i].due_ms;
    }
}

/**
 * Copies the children of `from`, beginning at `slot`, into `to`, beginning at `to_slot`. They become the last
 * children of `to`. The two nodes may be the same.
 */
static void move_tail(struct bzd_node *to, unsigned to_slot, const struct bzd_node *from, unsigned slot) {
    size_t count = from->head.count - slot;
    memmove(to->keys + to_slot, from->keys + slot, count * sizeof *to->keys);
    memmove(bzd_node_refs(to) + to_slot, bzd_node_refs(from) + slot, count * sizeof(bzd_ref));
    memmove(bzd_node_counts(to) + to_slot, bzd_node_counts(from) + slot, count * sizeof(uint32_t));
    memmove(bzd_node_children(to) + to_slot, bzd_node_children(from) + slot,
            count * sizeof(struct bzd_child));
    to->head.size = from->head.size;
    set_count(to, to_slot + count);
}

void bzd_node_take_out(struct bzd_node *node, unsigned slot) {
    move_tail(node, slot, node, slot + 1);
    bzd_node_add_up(node);
}

/** Updates the count, the bytes and the key that a node keeps for a child. */
static void describe(const struct bzd_tree *tree, struct bzd_node *node, unsigned slot) {
    const struct bzd_heap *heap = tree->home.heap;
    bzd_ref ref = bzd_node_refs(node)[slot];
    const struct bzd_node *below = bzd_node_at(heap, ref);
    bzd_node_counts(node)[slot] = below != NULL ? (uint32_t)below->items : bzd_heap_head(heap, ref)->count;
    bzd_node_children(node)[slot].bytes =
        below != NULL ? below->bytes : bzd_page_bytes(bzd_heap_at(heap, ref));
    if (!tree->shape->is_hashed && tree->shape->key != NULL)
        node->keys[slot] = below != NULL ? below->keys[0] : tree->shape->key(heap, bzd_tree_first(heap, ref));
}

void bzd_node_append(const struct bzd_tree *tree, struct bzd_node *node, bzd_ref child, uint32_t hash_min) {
    const unsigned slot = node->head.count++;
    bzd_node_refs(node)[slot] = child;
    node->keys[slot] = hash_min;
    bzd_node_children(node)[slot].due_ms =
        bzd_tree_earliest_ms(&(struct bzd_tree){tree->home, tree->shape, child});
    describe(tree, node, slot);
}

void bzd_tree_note_change(const struct bzd_tree *tree, const struct bzd_place *place, unsigned level) {
    while (level-- > 0) {
        struct bzd_node *node = place->nodes[level];
        unsigned slot = place->slots[level];
        node->items -= bzd_node_counts(node)[slot];
        node->bytes -= bzd_node_children(node)[slot].bytes;
        describe(tree, node, slot);
        node->items += bzd_node_counts(node)[slot];
        node->bytes += bzd_node_children(node)[slot].bytes;
    }
}

bool bzd_tree_clear_deadline_flag(const struct bzd_tree *tree, bzd_ref page_ref) {
    const struct bzd_heap *heap = tree->home.heap;
    struct bzd_page *page = bzd_heap_at(heap, page_ref);
    if ((page->head.flags & BZD_HAS_DEADLINES) == 0)
        return false;
    const uint8_t *sizes = bzd_page_sizes(page), *body = bzd_page_bodies(page);
    for (unsigned i = 0; i < page->head.count; body += bzd_body_size(sizes[i++]))
        if (tree->shape->deadline(bzd_cell_bytes(heap, body, sizes[i])) != 0)
            return false;
    page->head.flags &= (uint8_t)~BZD_HAS_DEADLINES;
    return true;
}

/* -- Copying ----------------------------------------------------------------------------------------- */

/**
 * Increments the reference counts of blocks. It prefetches all of them first, because the cache misses of
 * atomic increments do not overlap.
 */
static void retain_all(const struct bzd_heap *heap, const bzd_ref *refs, unsigned count) {
    for (unsigned i = 0; i < count; i++)
        bzd_prefetch(bzd_heap_at(heap, refs[i]));
    for (unsigned i = 0; i < count; i++)
        bzd_heap_retain(heap, refs[i]);
}

/** Gives the children of a node another owner. The node may be shared. */
static void retain_children(const struct bzd_heap *heap, bzd_ref ref) {
    struct bzd_node *node = bzd_heap_at(heap, ref);
    atomic_fetch_or_explicit(&node->head.owners, BZD_MAY_SHARE_BELOW, memory_order_relaxed);
    retain_all(heap, bzd_node_refs(node), node->head.count);
}

static void retain_blobs(const struct bzd_heap *heap, const struct bzd_page *page) {
    const uint8_t *sizes = bzd_page_sizes(page);
    const uint8_t *body = bzd_page_bodies(page);
    bzd_ref blobs[BZD_PAGE_ITEMS];
    unsigned count = 0;
    for (unsigned i = 0; i < page->head.count; body += bzd_body_size(sizes[i++]))
        if (sizes[i] == BZD_BLOB_MARK)
            blobs[count++] = bzd_stub_ref(body);
    retain_all(heap, blobs, count);
}

bool bzd_tree_unshare(const struct bzd_tree *tree, bzd_ref *link) {
    enum { OWNERS_SIZE = offsetof(struct bzd_head, flags) };
    struct bzd_heap *heap = tree->home.heap;
    const bzd_ref shared = *link;
    const void *block = bzd_heap_at(heap, shared);
    const struct bzd_node *node = bzd_node_at(heap, shared);
    const struct bzd_page *page = block;
    size_t size = node != NULL ? bzd_node_size(node->capacity) : page->block_size;
    void *copy = bzd_heap_alloc(heap, tree->home.arena, size, link);
    if (copy == NULL)
        return false;
    memcpy((uint8_t *)copy + OWNERS_SIZE, (const uint8_t *)block + OWNERS_SIZE, size - OWNERS_SIZE);
    if (node != NULL) {
        mark_new_node(copy);
        retain_children(heap, shared);
    } else if ((page->head.flags & BZD_HAS_BLOBS) != 0) {
        retain_blobs(heap, page);
    }
    bzd_heap_release(heap, shared);
    return true;
}

/* -- Splitting --------------------------------------------------------------------------------------- */

/** The second half of a block that was split. */
struct half {
    bzd_ref ref; /**< 0 if there was no memory and nothing was split */
    uint64_t key;
};

struct bzd_page_limit bzd_tree_page_limit(const struct bzd_shape *shape, bool is_root, bool is_compact) {
    if (shape->is_hashed && (is_root || is_compact))
        return (struct bzd_page_limit){ONLY_PAGE_BYTES, 0};
    return (struct bzd_page_limit){shape->key == NULL || is_root ? ROW_PAGE_BYTES : PAGE_BYTES, BLOB_WEIGHT};
}

bool bzd_tree_page_is_full(const struct bzd_tree *tree, const struct bzd_place *place) {
    const struct bzd_page_limit limit =
        bzd_tree_page_limit(tree->shape, place->depth == 0, bzd_page_is_compact(place->page));
    return place->page->head.count == BZD_PAGE_ITEMS ||
           bzd_page_weight(place->page, limit.blob_weight) >= limit.full;
}

/**
 * Returns a pseudo-random share of `whole` between a quarter and three quarters. After even splits, all pages
 * would grow at the same pace and pass through the allocator's size classes together, leaving the earlier
 * classes half empty.
 */
static uint64_t uneven_half(const struct bzd_place *place, uint64_t whole) {
    uint64_t dice = (bzd_place_rank(place) + 1) * UINT64_C(0x9E3779B97F4A7C15) >> 56;
    return whole * (128 + dice) / 512;
}

/**
 * Returns how many of `count` items stay in the first half of a split. For an insert at either end of the
 * tree, only one item is split off, so that a tree that grows at one end has full blocks.
 */
static unsigned split_point(const struct bzd_tree *tree, const struct bzd_place *place, unsigned count) {
    uint64_t rank = bzd_place_rank(place);
    if (tree->shape->is_hashed || (rank > 0 && rank < bzd_tree_count(place->heap, tree->root)))
        return (unsigned)uneven_half(place, count);
    return rank == 0 ? 1 : count - 1;
}

/**
 * Chooses the hash at which to split a page, and stores it in `border_out`. It moves the cells with lower
 * hashes to the front, and returns their number.
 */
static unsigned part_by_hash(const struct bzd_tree *tree, const struct bzd_place *place,
                             struct bzd_cell *cells, uint64_t *border_out) {
    const struct bzd_heap *heap = place->heap;
    const unsigned count = place->page->head.count;
    uint32_t hashes[BZD_PAGE_ITEMS], least = UINT32_MAX, most = 0;
    for (unsigned i = 0; i < count; i++) {
        hashes[i] = (uint32_t)tree->shape->key(heap, bzd_cell_bytes(heap, cells[i].body, cells[i].size));
        least = hashes[i] < least ? hashes[i] : least;
        most = hashes[i] > most ? hashes[i] : most;
    }
    *border_out = most - uneven_half(place, most - least);
    unsigned low = 0;
    for (unsigned i = 0; i < count; i++)
        if (hashes[i] < *border_out) {
            struct bzd_cell cell = cells[i];
            cells[i] = cells[low];
            cells[low++] = cell;
        }
    return low;
}

static struct half split_page(struct bzd_tree *tree, const struct bzd_place *place) {
    struct bzd_cell cells[BZD_PAGE_ITEMS];
    struct half half = {0};
    unsigned flags = place->page->head.flags;
    unsigned count = bzd_page_cells(place->page, cells);
    unsigned low = count - 1; /* a compact tree grows at its end only */
    if (!bzd_page_is_compact(place->page))
        low = tree->shape->is_hashed ? part_by_hash(tree, place, cells, &half.key)
                                     : split_point(tree, place, count);
    bzd_ref first = low > 0 ? bzd_page_create(tree->home, flags, cells, low) : 0;
    if (first != 0)
        half.ref = bzd_page_create(tree->home, flags, cells + low, count - low);
    bzd_ref *link = bzd_tree_link(tree, place, place->depth);
    bzd_heap_release(tree->home.heap, half.ref != 0 ? *link : first);
    if (half.ref != 0)
        *link = first;
    return half;
}

static struct half split_node(const struct bzd_tree *tree, const struct bzd_place *place,
                              struct bzd_node *node) {
    struct half half = {0};
    struct bzd_node *second = bzd_node_create(tree, BZD_NODE_CHILDREN, &half.ref);
    if (second == NULL)
        return half;
    unsigned low = split_point(tree, place, node->head.count);
    move_tail(second, 0, node, low);
    set_count(node, low);
    bzd_node_add_up(node);
    bzd_node_add_up(second);
    half.key = second->keys[0];
    return half;
}

/** Adds a node above the root, and extends the path of the place. Returns false if there is no memory. */
static bool add_level(struct bzd_tree *tree, struct bzd_place *place) {
    const bzd_ref only = tree->root;
    struct bzd_node *root =
        place->depth < BZD_TREE_DEPTH_MAX ? bzd_node_create(tree, ROOT_CAPACITY_MIN, &tree->root) : NULL;
    if (root == NULL)
        return false;
    root->head.size = (uint16_t)place->depth;
    bzd_node_append(tree, root, only, 0);
    bzd_node_add_up(root);
    for (unsigned level = place->depth++; level > 0; level--) {
        place->nodes[level] = place->nodes[level - 1];
        place->slots[level] = place->slots[level - 1];
    }
    place->nodes[0] = root;
    place->slots[0] = 0;
    return true;
}

/** Moves an unshared root to a node of another capacity, and returns that node. Returns NULL if there is no
 * memory. */
static struct bzd_node *resize_root(struct bzd_tree *tree, const struct bzd_node *root, unsigned capacity) {
    const bzd_ref old_root = tree->root;
    struct bzd_node *resized = bzd_node_create(tree, capacity, &tree->root);
    if (resized == NULL)
        return NULL;
    move_tail(resized, 0, root, 0);
    bzd_node_add_up(resized);
    bzd_heap_free(tree->home.heap, old_root, bzd_node_size(root->capacity));
    return resized;
}

void bzd_tree_trim_root(struct bzd_tree *tree) {
    struct bzd_heap *heap = tree->home.heap;
    const struct bzd_node *root;
    while ((root = bzd_node_at(heap, tree->root)) != NULL && root->head.count == 1) {
        bzd_ref old_root = tree->root;
        tree->root = bzd_node_refs(root)[0];
        retain_children(heap, old_root);
        bzd_heap_release(heap, old_root);
    }
    /* A root shrinks only when it is three quarters empty, so that a queue does not resize it again and
     * again. */
    if (root != NULL && root->head.count * 4 <= root->capacity && !bzd_head_is_shared(&root->head)) {
        unsigned capacity = ROOT_CAPACITY_MIN;
        while (capacity <= root->head.count)
            capacity *= 2;
        (void)resize_root(tree, root, capacity);
    }
}

bool bzd_tree_split(struct bzd_tree *tree, struct bzd_place *place) {
    unsigned level = place->depth;
    while (level > 0 && place->nodes[level - 1]->head.count == BZD_NODE_CHILDREN)
        level--;
    if (level == 0 && !add_level(tree, place))
        return false;
    level += level == 0;
    struct bzd_node *parent = place->nodes[level - 1];
    if (parent->head.count == parent->capacity &&
        (parent = place->nodes[0] = resize_root(tree, parent, 2u * parent->capacity)) == NULL)
        return false;
    struct half half =
        level == place->depth ? split_page(tree, place) : split_node(tree, place, place->nodes[level]);
    if (half.ref == 0) {
        bzd_tree_trim_root(tree);
        return false;
    }
    unsigned slot = place->slots[level - 1];
    move_tail(parent, slot + 1, parent, slot); /* Both halves inherit the deadline of the block. */
    bzd_node_refs(parent)[slot + 1] = half.ref;
    parent->keys[slot + 1] = half.key;
    for (unsigned i = slot; i <= slot + 1; i++) {
        describe(tree, parent, i);
        const struct bzd_node *below = bzd_node_at(place->heap, bzd_node_refs(parent)[i]);
        if (below != NULL)
            bzd_node_children(parent)[i].due_ms = below->due_ms;
        else if (bzd_tree_clear_deadline_flag(tree, bzd_node_refs(parent)[i]))
            bzd_node_children(parent)[i].due_ms = BZD_NEVER;
    }
    bzd_node_add_up(parent);
    bzd_tree_note_change(tree, place, level - 1);
    return true;
}

/* -- Merging ----------------------------------------------------------------------------------------- */

/** Returns how full a block is, in percent. */
static unsigned fill_of(const void *block) {
    const struct bzd_head *head = block;
    if ((head->flags & BZD_IS_NODE) != 0)
        return head->count * 100u / BZD_NODE_CHILDREN;
    unsigned by_count = head->count * 100u / BZD_PAGE_ITEMS;
    unsigned by_size = (unsigned)bzd_page_weight(block, BLOB_WEIGHT) * 100u / PAGE_BYTES;
    return by_count > by_size ? by_count : by_size;
}

static bzd_ref join_pages(const struct bzd_tree *tree, const struct bzd_page *first,
                          const struct bzd_page *second) {
    struct bzd_cell cells[BZD_PAGE_ITEMS];
    unsigned count = bzd_page_cells(first, cells);
    count += bzd_page_cells(second, cells + count);
    return bzd_page_create(tree->home, first->head.flags | second->head.flags, cells, count);
}

/** Joins two nodes into a new one. `key` is the key at which the second node begins. */
static bzd_ref join_nodes(const struct bzd_tree *tree, const bzd_ref refs[2], uint64_t key) {
    const struct bzd_heap *heap = tree->home.heap;
    bzd_ref ref;
    struct bzd_node *node = bzd_node_create(tree, BZD_NODE_CHILDREN, &ref);
    if (node == NULL)
        return 0;
    for (unsigned i = 0; i < 2; i++) {
        const unsigned slot = node->head.count;
        move_tail(node, slot, bzd_heap_at(heap, refs[i]), 0);
        retain_children(heap, refs[i]);
        if (slot > 0)
            node->keys[slot] = key;
    }
    bzd_node_add_up(node);
    return ref;
}

/**
 * Merges the child in a slot with the next child, if the result has room to spare. Returns whether it did.
 */
static bool join(const struct bzd_tree *tree, struct bzd_node *parent, unsigned slot) {
    enum { JOINED_FILL_MAX = 75 };
    struct bzd_heap *heap = tree->home.heap;
    bzd_ref *refs = &bzd_node_refs(parent)[slot];
    struct bzd_child *pair = &bzd_node_children(parent)[slot];
    const void *first = bzd_heap_at(heap, refs[0]), *second = bzd_heap_at(heap, refs[1]);
    if (fill_of(first) + fill_of(second) > JOINED_FILL_MAX)
        return false;
    bzd_ref ref = bzd_node_at(heap, refs[0]) != NULL ? join_nodes(tree, refs, parent->keys[slot + 1])
                                                     : join_pages(tree, first, second);
    if (ref == 0)
        return false;
    bzd_heap_release(heap, refs[0]);
    bzd_heap_release(heap, refs[1]);
    refs[0] = ref;
    if (pair[1].due_ms < pair[0].due_ms)
        pair[0].due_ms = pair[1].due_ms;
    describe(tree, parent, slot);
    bzd_node_take_out(parent, slot + 1);
    return true;
}

void bzd_tree_merge(struct bzd_tree *tree, const struct bzd_place *place, unsigned level) {
    enum { FILL_MIN = 30 };
    const unsigned page_level = place->depth;
    for (; level > 0 && fill_of(bzd_heap_at(place->heap, *bzd_tree_link(tree, place, level))) < FILL_MIN;
         level--) {
        struct bzd_node *parent = place->nodes[level - 1];
        unsigned slot = place->slots[level - 1];
        if ((slot > 0 && join(tree, parent, slot - 1)) ||
            (slot + 1 < parent->head.count && join(tree, parent, slot)))
            bzd_tree_note_change(tree, place, level - 1);
    }
    if (level < page_level) /* Otherwise no node has lost a child. */
        bzd_tree_trim_root(tree);
}
