#include "pages/tree.h"

#include "base/invariant.h"
#include "pages/intset.h"
#include "pages/tree_balance.h"

/**
 * Returns true if a place still has the addresses of the blocks on its path. It is used only in invariant
 * checks.
 */
static __attribute__((unused)) bool has_current_path(struct bzd_tree *tree, const struct bzd_place *place) {
    for (unsigned level = 0; level < place->depth; level++)
        if (place->nodes[level] != bzd_heap_at(place->heap, *bzd_tree_link(tree, place, level)))
            return false;
    return place->page == bzd_heap_at(place->heap, *bzd_tree_link(tree, place, place->depth));
}

static __attribute__((noinline)) blitzdb_status copy_path(struct bzd_tree *tree, struct bzd_place *place) {
    for (unsigned level = 0; level <= place->depth; level++) {
        bzd_ref *link = bzd_tree_link(tree, place, level);
        const struct bzd_head *head = level < place->depth ? &place->nodes[level]->head : &place->page->head;
        if (!bzd_head_is_shared(head))
            continue;
        if (!bzd_tree_unshare(tree, link))
            return BLITZDB_NO_MEMORY;
        void *copy = bzd_heap_at(place->heap, *link);
        if (level < place->depth)
            place->nodes[level] = copy;
        else
            place->page = copy;
    }
    if (!bzd_page_is_intset(place->page))
        place->body = bzd_page_body(place->page, place->index);
    return BLITZDB_OK;
}

blitzdb_status bzd_tree_own(struct bzd_tree *tree, struct bzd_place *place) {
    BZD_INVARIANT(has_current_path(tree, place));
    return bzd_place_is_shared(place) ? copy_path(tree, place) : BLITZDB_OK;
}

/**
 * Adds `items` and `bytes`, modulo 2^64, to the sums of the nodes above a changed page. If the first item of
 * the page has changed, the keys of the nodes are updated too.
 */
static void note_page_change(const struct bzd_tree *tree, const struct bzd_place *place, uint64_t items,
                             uint64_t bytes) {
    if (place->index == 0 && !tree->shape->is_hashed && tree->shape->key != NULL) {
        bzd_tree_note_change(tree, place, place->depth);
        return;
    }
    for (unsigned level = 0; level < place->depth; level++) {
        struct bzd_node *node = place->nodes[level];
        node->items += items;
        node->bytes += bytes;
        bzd_node_counts(node)[place->slots[level]] += (uint32_t)items;
        bzd_node_children(node)[place->slots[level]].bytes += bytes;
    }
}

static void note_deadline(const struct bzd_place *place, int64_t deadline_ms) {
    for (unsigned level = 0; level < place->depth; level++) {
        struct bzd_node *node = place->nodes[level];
        struct bzd_child *child = &bzd_node_children(node)[place->slots[level]];
        child->due_ms = deadline_ms < child->due_ms ? deadline_ms : child->due_ms;
        node->due_ms = deadline_ms < node->due_ms ? deadline_ms : node->due_ms;
    }
}

/** Sets the exact earliest deadline of a page in the nodes above it. */
static void renew_due(const struct bzd_place *place, int64_t due_ms) {
    for (unsigned level = place->depth; level-- > 0;) {
        bzd_node_children(place->nodes[level])[place->slots[level]].due_ms = due_ms;
        bzd_node_add_up(place->nodes[level]);
        due_ms = place->nodes[level]->due_ms;
    }
}

/** Returns true if the item at a place has a deadline. */
static bool has_deadline(const struct bzd_tree *tree, const struct bzd_place *place) {
    return (place->page->head.flags & BZD_HAS_DEADLINES) != 0 &&
           tree->shape->deadline(bzd_place_item(place)) != 0;
}

/**
 * Clears the deadline in the nodes above an unshared page if the page has lost its last deadline, so that the
 * root shows exactly whether any deadline is left.
 */
static void note_lost_deadline(struct bzd_tree *tree, const struct bzd_place *place) {
    if (bzd_tree_clear_deadline_flag(tree, *bzd_tree_link(tree, place, place->depth)))
        renew_due(place, BZD_NEVER);
}

/**
 * Returns the memory of the place's page, plus that of the blobs among the `count` items at the place. It
 * returns 0 for a root page, because no parent node tracks its size.
 */
static inline uint64_t bytes_at(const struct bzd_place *place, unsigned count) {
    const struct bzd_page *page = place->page;
    if (place->depth == 0)
        return 0;
    return (page->head.flags & BZD_HAS_BLOBS) != 0
               ? bzd_page_bytes_with(page, place->index, place->body, count)
               : page->block_size;
}

/** Returns true if a place is in the first or the last page of a tree that has nodes. */
static bool is_in_end_page(const struct bzd_place *place) {
    for (unsigned level = 0; level < place->depth; level++)
        if (place->slots[level] != (place->slots[0] == 0 ? 0 : place->nodes[level]->head.count - 1))
            return false;
    return true;
}

/**
 * Returns how many spare bytes the page of a place may have, because a page of the exact size would move with
 * almost every new item. Queues, streams and time series change at their ends, so the two end pages may each
 * waste up to 1/32 of the tree's memory, but less than 1 KiB. Other pages may waste 1/8 of their own size. A
 * split or a bulk load leaves pages of the exact size.
 */
static size_t spare_max_at(const struct bzd_tree *tree, const struct bzd_place *place) {
    enum { TREE_SHARE = 32, PAGE_SHARE = 8, SPARE_MAX = 1023 };
    if (place->depth == 0)
        return 0;
    const uint64_t share = !tree->shape->is_hashed && is_in_end_page(place)
                               ? place->nodes[0]->bytes / TREE_SHARE
                               : place->page->block_size / PAGE_SHARE;
    const uint64_t power_of_two = UINT64_C(1) << (63 - __builtin_clzll(share | 1));
    return (power_of_two - 1) & SPARE_MAX;
}

/** Describes a change at a place whose path is not shared. */
static inline struct bzd_page_change change_at(struct bzd_tree *tree, const struct bzd_place *place) {
    BZD_INVARIANT(has_current_path(tree, place));
    BZD_INVARIANT(place->body == bzd_page_body(place->page, place->index));
    return (struct bzd_page_change){.home = tree->home,
                                    .ref = bzd_tree_link(tree, place, place->depth),
                                    .page = (struct bzd_page *)(uintptr_t)place->page,
                                    .body = (uint8_t *)(uintptr_t)place->body,
                                    .index = place->index,
                                    .spare_max = spare_max_at(tree, place)};
}

/** Writes an item at a place whose path is not shared. The place is updated if its page moves. */
static blitzdb_status put(struct bzd_tree *tree, struct bzd_place *place, bool replaces,
                          const struct bzd_item *item) {
    struct bzd_page_change change = change_at(tree, place);
    const uint64_t old_bytes = bytes_at(place, replaces);
    const bool loses_deadline = replaces && item->deadline_ms == 0 && has_deadline(tree, place);
    blitzdb_status status = bzd_page_put(&change, replaces, item);
    if (status != BLITZDB_OK)
        return status;
    place->page = change.page;
    place->body = change.body;
    const uint64_t bytes = bytes_at(place, 1) - old_bytes;
    if (!replaces || bytes != 0)
        note_page_change(tree, place, !replaces, bytes);
    if (item->deadline_ms != 0)
        note_deadline(place, item->deadline_ms);
    else if (loses_deadline)
        note_lost_deadline(tree, place);
    return BLITZDB_OK;
}

/** Unshares the path to a place, and splits its page until it has room. */
static blitzdb_status make_room(struct bzd_tree *tree, struct bzd_place *place, uint32_t hash) {
    blitzdb_status status = bzd_tree_own(tree, place);
    while (status == BLITZDB_OK && bzd_tree_page_is_full(tree, place)) {
        uint64_t rank = bzd_place_rank(place);
        if (!bzd_tree_split(tree, place))
            return BLITZDB_NO_MEMORY;
        if (tree->shape->is_hashed)
            bzd_place_at_hash(place, tree, hash);
        else
            bzd_place_at_rank(place, tree, rank);
        status = bzd_tree_own(tree, place);
    }
    return status;
}

blitzdb_status bzd_tree_insert(struct bzd_tree *tree, struct bzd_place *place, const struct bzd_item *item) {
    if (tree->root == 0) {
        const unsigned flags = (tree->shape->is_hashed ? BZD_HAS_TAGS : 0u) |
                               (tree->shape->starts_compact ? BZD_IS_COMPACT : 0u);
        tree->root = bzd_page_create_of(tree->home, flags, item, 1);
        return tree->root != 0 ? BLITZDB_OK : BLITZDB_NO_MEMORY;
    }
    if (bzd_tree_count(place->heap, tree->root) == UINT32_MAX)
        return BLITZDB_TOO_LARGE;
    /* A compact tree appends to its last page, but a search may have moved the place to an earlier page. */
    if (place->depth > 0 && bzd_page_is_compact(place->page))
        bzd_place_at_hash(place, tree, item->hash);
    blitzdb_status status = make_room(tree, place, item->hash);
    if (status != BLITZDB_OK)
        return status;
    if (tree->shape->is_hashed) {
        place->index = place->page->head.count;
        place->body = place->page->bytes + place->page->head.size;
    }
    return put(tree, place, false, item);
}

blitzdb_status bzd_tree_replace(struct bzd_tree *tree, struct bzd_place *place, const struct bzd_item *item) {
    if (!bzd_place_is_shared(place))
        return put(tree, place, true, item);
    /* Hold a reference to the shared page, because the new item may point into it, and its other owners could
     * free it once this tree has copied it. */
    const bzd_ref held = *bzd_tree_link(tree, place, place->depth);
    bzd_heap_retain(place->heap, held);
    blitzdb_status status = bzd_tree_own(tree, place);
    if (status == BLITZDB_OK)
        status = put(tree, place, true, item);
    bzd_heap_release(tree->home.heap, held);
    return status;
}

blitzdb_status bzd_tree_change_deadline(struct bzd_tree *tree, struct bzd_place *place, size_t old_front_size,
                                        struct bzd_slice front, int64_t deadline_ms) {
    if (bzd_tree_own(tree, place) != BLITZDB_OK)
        return BLITZDB_NO_MEMORY;
    const struct bzd_page_change change = change_at(tree, place);
    if (!bzd_page_replace_front(&change, old_front_size, front))
        return BLITZDB_NO_MEMORY;
    if (front.size != old_front_size)
        bzd_tree_note_change(tree, place, place->depth);
    if (deadline_ms == 0) {
        note_lost_deadline(tree, place);
    } else {
        change.page->head.flags |= BZD_HAS_DEADLINES;
        note_deadline(place, deadline_ms);
    }
    return BLITZDB_OK;
}

/** Inserts a copy of an item of another tree into a hashed tree. */
static blitzdb_status insert_copy(struct bzd_tree *tree, struct bzd_slice bytes) {
    const struct bzd_shape *shape = tree->shape;
    struct bzd_item item = {.parts = {bytes},
                            .hash = (uint32_t)shape->key(tree->home.heap, bytes),
                            .deadline_ms = shape->deadline != NULL ? shape->deadline(bytes) : 0};
    if (bytes.size >= BZD_BLOB_MARK) {
        item.parts[0].size = BZD_FRONT_SIZE;
        item.parts[1] = bzd_slice_of(bzd_blob_rest(bytes.data) + BZD_FRONT_SIZE, bytes.size - BZD_FRONT_SIZE);
    }
    struct bzd_place place;
    bzd_place_at_hash(&place, tree, item.hash);
    return bzd_tree_insert(tree, &place, &item);
}

void bzd_tree_rehash(struct bzd_tree *tree) {
    struct bzd_head *root = bzd_heap_head(tree->home.heap, tree->root);
    /* A single page is valid as a compact tree and as a hashed tree. */
    if ((root->flags & BZD_IS_NODE) == 0 && !bzd_head_is_shared(root)) {
        root->flags &= (uint8_t)~BZD_IS_COMPACT;
        return;
    }
    struct bzd_shape shape = *tree->shape;
    struct bzd_tree hashed = {tree->home, &shape, 0};
    struct bzd_place place;
    blitzdb_status status;
    shape.starts_compact = false;
    bzd_place_at_rank(&place, tree, 0);
    do
        status = insert_copy(&hashed, bzd_place_item(&place));
    while (status == BLITZDB_OK && bzd_place_step(&place, false));
    bzd_heap_release(tree->home.heap, status == BLITZDB_OK ? tree->root : hashed.root);
    if (status == BLITZDB_OK)
        tree->root = hashed.root;
}

/* -- Removing ---------------------------------------------------------------------------------------- */

/**
 * Removes the largest subtree that begins with the page of a place and has at most `count` items. Returns the
 * number of items removed.
 */
static uint64_t remove_branch(struct bzd_tree *tree, const struct bzd_place *place, uint64_t count) {
    unsigned level = place->depth;
    while (level > 0 && place->slots[level - 1] == 0 && place->nodes[level - 1]->items <= count)
        level--;
    bzd_ref *link = bzd_tree_link(tree, place, level);
    uint64_t removed = bzd_tree_count(place->heap, *link);
    bzd_heap_release(tree->home.heap, *link);
    *link = 0;
    if (level > 0) {
        bzd_node_take_out(place->nodes[level - 1], place->slots[level - 1]);
        bzd_tree_note_change(tree, place, level - 1);
        bzd_tree_merge(tree, place, level - 1);
    }
    return removed;
}

/** Removes from 1 to `count` items at a place whose path is not shared. Returns how many it removed. */
static uint64_t remove_some(struct bzd_tree *tree, const struct bzd_place *place, uint64_t count) {
    unsigned left = place->page->head.count - place->index;
    const bool loses_deadline = count > 1 || has_deadline(tree, place);
    if (place->index == 0 && count >= left) {
        if ((place->page->head.flags & BZD_HAS_DEADLINES) != 0)
            renew_due(place, BZD_NEVER);
        return remove_branch(tree, place, count);
    }
    unsigned removed = count < left ? (unsigned)count : left;
    struct bzd_page_change change = change_at(tree, place);
    const uint64_t old_bytes = bytes_at(place, removed);
    if (count == 1 && place->depth > 0 && tree->shape->is_hashed && !bzd_page_is_compact(place->page))
        bzd_page_remove_unordered(&change);
    else
        bzd_page_remove(&change, removed);
    if (loses_deadline)
        note_lost_deadline(tree, place);
    if (place->depth > 0) {
        note_page_change(tree, place, 0 - (uint64_t)removed, change.page->block_size - old_bytes);
        bzd_tree_merge(tree, place, place->depth);
    }
    return removed;
}

blitzdb_status bzd_tree_remove(struct bzd_tree *tree, struct bzd_place *place) {
    blitzdb_status status = bzd_tree_own(tree, place);
    if (status == BLITZDB_OK && bzd_page_is_intset(place->page))
        bzd_intset_remove(tree, place->intset_rank);
    else if (status == BLITZDB_OK)
        (void)remove_some(tree, place, 1);
    return status;
}

blitzdb_status bzd_tree_cut(struct bzd_tree *tree, uint64_t rank, uint64_t count) {
    while (count > 0) {
        struct bzd_place place;
        bzd_place_at_rank(&place, tree, rank);
        blitzdb_status status = bzd_tree_own(tree, &place);
        if (status != BLITZDB_OK)
            return status;
        count -= remove_some(tree, &place, count);
    }
    return BLITZDB_OK;
}

/* -- Expiry ------------------------------------------------------------------------------------------ */

/** The items of a page that have not expired. */
struct survivors {
    unsigned count;
    int64_t due_ms;
    struct bzd_cell cells[BZD_PAGE_ITEMS];
};

static void find_survivors(const struct bzd_tree *tree, const struct bzd_page *page, int64_t now_ms,
                           struct survivors *out) {
    out->count = 0;
    out->due_ms = BZD_NEVER;
    for (unsigned i = 0, count = bzd_page_cells(page, out->cells); i < count; i++) {
        struct bzd_cell cell = out->cells[i];
        int64_t deadline_ms = tree->shape->deadline(bzd_cell_bytes(tree->home.heap, cell.body, cell.size));
        if (bzd_is_past(deadline_ms, now_ms))
            continue;
        out->cells[out->count++] = cell;
        if (deadline_ms != 0 && deadline_ms < out->due_ms)
            out->due_ms = deadline_ms;
    }
}

/** Removes the expired items of an unshared page. Returns false if there is no memory. */
static bool expire_page(struct bzd_tree *tree, const struct bzd_place *place, int64_t now_ms) {
    struct survivors left;
    find_survivors(tree, place->page, now_ms, &left);
    bzd_ref *link = bzd_tree_link(tree, place, place->depth);
    if (left.count > 0 && left.count < place->page->head.count) {
        unsigned flags = place->page->head.flags;
        if (left.due_ms == BZD_NEVER)
            flags &= ~(unsigned)BZD_HAS_DEADLINES;
        bzd_ref ref = bzd_page_create(tree->home, flags, left.cells, left.count);
        if (ref == 0)
            return false;
        bzd_heap_release(tree->home.heap, *link);
        *link = ref;
        bzd_tree_note_change(tree, place, place->depth);
    }
    renew_due(place, left.due_ms);
    if (left.count == 0)
        (void)remove_branch(tree, place, place->page->head.count);
    else
        bzd_tree_merge(tree, place, place->depth);
    return true;
}

bool bzd_tree_expire(struct bzd_tree *tree, int64_t now_ms) {
    struct bzd_place place;
    if (!bzd_place_at_due(&place, tree, now_ms))
        return false;
    if (place.depth == 0 && bzd_tree_count_expired(tree, now_ms) == 0)
        return false; /* A root page has no parent that records its earliest deadline. */
    return bzd_tree_own(tree, &place) == BLITZDB_OK && expire_page(tree, &place, now_ms);
}
