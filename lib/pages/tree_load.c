#include "pages/tree_load.h"

#include "pages/splice.h"
#include "pages/tree.h"
#include "pages/tree_balance.h"

struct load {
    const struct bzd_tree *tree;
    const struct bzd_item_source *source;
    size_t next;      /**< the first item that is in no page yet */
    bool is_one_page; /**< The page that is being filled is to be the root. */
};

/** The items of one page, and the item that follows them. */
struct page_items {
    struct bzd_item items[BZD_PAGE_ITEMS + 1];
    uint8_t scratch[BZD_PAGE_ITEMS + 1][BZD_ITEM_SCRATCH];
};

/** A newly built page or node. */
struct subtree {
    bzd_ref ref;       /**< 0 if there was no memory */
    uint32_t hash_min; /**< the hash of its first item */
};

static unsigned page_flags(const struct load *load) {
    return (load->tree->shape->is_hashed ? BZD_HAS_TAGS : 0u) |
           (load->source->is_compact ? BZD_IS_COMPACT : 0u);
}

/**
 * Fetches the items of the next page and returns their number. Items with the same hash must share a page, so
 * the result is 0 if they do not fit into one page. A root page takes as many items as single inserts would
 * put there. Any other page ends before the item that would fill it, so that the next insert need not split
 * it.
 */
static unsigned gather(const struct load *load, struct page_items *page) {
    const struct bzd_item_source *source = load->source;
    const bool is_by_hash = load->tree->shape->is_hashed && !source->is_compact;
    unsigned border = 0; /* the last place at which the page may end */
    const struct bzd_page_limit limit =
        bzd_tree_page_limit(load->tree->shape, load->is_one_page, source->is_compact);
    size_t size = load->is_one_page ? 0 : sizeof(struct bzd_page);
    for (unsigned i = 0; load->next + i < source->count; i++) {
        source->at(source->user, load->next + i, page->scratch[i], &page->items[i]);
        if (i == 0 || !is_by_hash || page->items[i].hash != page->items[i - 1].hash)
            border = i;
        const size_t next_size = size + bzd_item_weight(&page->items[i], page_flags(load), limit.blob_weight);
        if (i == BZD_PAGE_ITEMS || (border == i && (load->is_one_page ? size : next_size) >= limit.full))
            return border;
        size = next_size;
    }
    return (unsigned)(source->count - load->next);
}

/**
 * Builds one page from the next items. This function is not inlined, so that its large stack frame is not
 * repeated at every level of the recursion.
 */
static __attribute__((noinline)) struct subtree load_page(struct load *load) {
    struct page_items page;
    unsigned count = gather(load, &page);
    if (load->is_one_page && count < load->source->count) {
        load->is_one_page = false;
        count = gather(load, &page);
    }
    if (count == 0)
        return (struct subtree){0};
    load->next += count;
    return (struct subtree){bzd_page_create_of(load->tree->home, page_flags(load), page.items, count),
                            page.items[0].hash};
}

static struct subtree load_subtree(struct load *load, unsigned levels);

/**
 * Creates a node with `first` as its first child, and fills it with further subtrees that each have `levels`
 * levels of nodes, as `first` has. After a failure, `first` is freed.
 */
static struct subtree load_node(struct load *load, struct subtree first, unsigned levels) {
    struct subtree parent = {.hash_min = first.hash_min};
    struct bzd_node *node =
        first.ref != 0 ? bzd_node_create(load->tree, BZD_NODE_CHILDREN, &parent.ref) : NULL;
    if (node == NULL) {
        bzd_heap_release(load->tree->home.heap, first.ref);
        return parent;
    }
    const bool is_by_hash = load->tree->shape->is_hashed && !load->source->is_compact;
    node->head.size = (uint16_t)levels;
    for (struct subtree child = first; child.ref != 0; child = load_subtree(load, levels)) {
        bzd_node_append(load->tree, node, child.ref, is_by_hash ? child.hash_min : 0);
        if (node->head.count == BZD_NODE_CHILDREN || load->next == load->source->count) {
            bzd_node_add_up(node);
            return parent;
        }
    }
    bzd_heap_release(load->tree->home.heap, parent.ref);
    return (struct subtree){0};
}

static struct subtree load_subtree(struct load *load, unsigned levels) {
    return levels == 0 ? load_page(load) : load_node(load, load_subtree(load, levels - 1), levels - 1);
}

bool bzd_tree_load_fits_page(const struct bzd_tree *tree, const struct bzd_item_source *source) {
    const struct load load = {tree, source, 0, true};
    struct page_items page;
    return source->count <= BZD_PAGE_ITEMS && gather(&load, &page) == source->count;
}

/** Inserts the next items that belong at the same place, as far as its page has room for them. */
static __attribute__((noinline)) blitzdb_status insert_run(struct bzd_tree *tree, struct load *load) {
    const struct bzd_item_source *source = load->source;
    struct page_items page;
    struct bzd_place place;
    struct bzd_item *items = page.items;
    size_t most = source->count - load->next;
    if (!tree->shape->is_hashed && (most = source->seek(source->user, load->next, &place)) == 0)
        return BLITZDB_NO_MEMORY;
    source->at(source->user, load->next, page.scratch[0], &items[0]);
    uint64_t last_hash = UINT64_MAX;
    if (tree->shape->is_hashed) {
        bzd_place_at_hash(&place, tree, items[0].hash);
        place.index = place.page->head.count;
        last_hash = bzd_place_next_hash(&place) - 1;
    }
    const struct bzd_page_limit limit = bzd_tree_page_limit(tree->shape, place.depth == 0, false);
    unsigned count = 1;
    for (size_t size = bzd_page_weight(place.page, limit.blob_weight);
         count < most && place.page->head.count + count < BZD_PAGE_ITEMS; count++) {
        size += bzd_item_weight(&items[count - 1], page_flags(load), limit.blob_weight);
        source->at(source->user, load->next + count, page.scratch[count], &items[count]);
        if (size >= limit.full || items[count].hash > last_hash ||
            (items[count].hash < items->hash && place.depth > 0))
            break;
    }
    load->next += count;
    if (count == 1) /* This also splits a full page. */
        return bzd_tree_insert(tree, &place, items);
    if (bzd_tree_own(tree, &place) != BLITZDB_OK ||
        !bzd_page_insert_many(tree->home, bzd_tree_link(tree, &place, place.depth), place.index, items,
                              count))
        return BLITZDB_NO_MEMORY;
    bzd_tree_note_change(tree, &place, place.depth);
    return BLITZDB_OK;
}

blitzdb_status bzd_tree_load(struct bzd_tree *tree, const struct bzd_item_source *source) {
    struct load load = {tree, source, 0, source->count <= BZD_PAGE_ITEMS};
    if (tree->root != 0) {
        blitzdb_status status = BLITZDB_OK;
        while (status == BLITZDB_OK && load.next < source->count)
            status = insert_run(tree, &load);
        return status;
    }
    struct subtree root = load_page(&load);
    root.hash_min = 0; /* Every lower hash belongs to the first page too. */
    for (unsigned levels = 0; root.ref != 0 && load.next < source->count; levels++)
        root = load_node(&load, root, levels);
    tree->root = root.ref;
    if (root.ref == 0)
        return BLITZDB_NO_MEMORY;
    bzd_tree_trim_root(tree);
    return BLITZDB_OK;
}
