/**
 * @file
 * @brief Reads a tree of pages. A *place* is a cursor, which seeks by rank, hash, order or deadline.
 *
 * Every collection is a B+tree whose nodes count the items of each child; a small one is a single page. The
 * *shape* says what the keys of its nodes are:
 *
 *     hashed    the least hash that belongs to a child; the items of a page are unordered, and have tags
 *     ordered   the key of a child's first item; between equal keys the items themselves decide
 *     neither   nothing: items stay where they were put
 *
 * A hashed tree may be *compact*: its items are in insertion order across all pages, as in a Redis listpack.
 * All keys of its nodes are then 0, so every hash leads to the last page. New items are appended there, and a
 * search continues through the tags of the earlier pages. bzd_tree_rehash() ends this state permanently.
 *
 * A thread may read a tree if it owns the root, or holds the lock of an entry that does. A change to a tree
 * invalidates all its places.
 */
#ifndef BZD_PLACE_H
#define BZD_PLACE_H

#include "pages/integer_item.h"

enum { BZD_TREE_DEPTH_MAX = 12 };
/** A tree with at least this much memory is unlikely to be in the processor's cache. */
enum { BZD_UNCACHED_TREE_BYTES = 512 * 1024 };

struct bzd_tree;

struct bzd_shape {
    bool is_hashed;
    bool starts_compact; /**< a new tree of this hashed shape is compact */
    /**
     * Searches usually go to random items, so they use interpolation, or else prefetch the items that they
     * may compare.
     */
    bool has_random_searches;
    uint64_t (*key)(const struct bzd_heap *heap, struct bzd_slice item); /**< NULL if items have no keys */
    /** Returns 0 for an item without a deadline. It is NULL if no item has one. */
    int64_t (*deadline)(struct bzd_slice item);
    /** This function is called when an item that is in a blob gets a new address. It may be NULL. */
    void (*blob_moved)(const struct bzd_tree *tree, uintptr_t old_address, struct bzd_slice item);
};

struct bzd_tree {
    struct bzd_home home;
    const struct bzd_shape *shape;
    bzd_ref root; /**< 0 if the tree is empty. A page is never empty. */
};

/** A cursor, which points to an item or to the end of a page, and remembers the path from the root. */
struct bzd_place {
    const struct bzd_heap *heap;
    const struct bzd_page *page; /**< NULL if the tree is empty */
    const uint8_t *body;
    unsigned index;
    unsigned depth; /**< the number of nodes on the path */
    uint8_t slots[BZD_TREE_DEPTH_MAX];
    unsigned arena; /**< the arena in which the next block is expected */
    struct bzd_node *nodes[BZD_TREE_DEPTH_MAX];
    /* In an intset, `index` is always 0 and `body` points to `intset_item`. */
    unsigned intset_rank;
    uint8_t intset_item[BZD_INTEGER_ITEM_MAX];
};

/** Returns the node that a reference points to, or NULL if it points to a page. */
static inline struct bzd_node *bzd_node_at(const struct bzd_heap *heap, bzd_ref ref) {
    return (bzd_heap_head(heap, ref)->flags & BZD_IS_NODE) != 0 ? bzd_heap_at(heap, ref) : NULL;
}

static inline bool bzd_tree_is_intset(const struct bzd_tree *tree) {
    return tree->root != 0 && (bzd_heap_head(tree->home.heap, tree->root)->flags & BZD_IS_INTSET) != 0;
}

/*
 * For a tree or a subtree, these functions return the number of items, the memory in bytes, and a lower bound
 * of the items' deadlines.
 */
uint64_t bzd_tree_count(const struct bzd_heap *heap, bzd_ref root);
uint64_t bzd_tree_bytes(const struct bzd_heap *heap, bzd_ref root);
int64_t bzd_tree_due_ms(const struct bzd_heap *heap, bzd_ref root);
/**
 * Returns the memory that is shared with other trees. Other owners of the root itself count only if
 * `may_be_shared` is true.
 */
uint64_t bzd_tree_shared_bytes(const struct bzd_heap *heap, bzd_ref root, bool may_be_shared);
/** Returns the first item of a tree that is not empty. */
struct bzd_slice bzd_tree_first(const struct bzd_heap *heap, bzd_ref root);
/** Returns true if the tree is compact. An empty tree is not. */
bool bzd_tree_is_compact(const struct bzd_tree *tree);
/** Returns the same as bzd_tree_due_ms(), except that a tree of a single page is read to get the exact time.
 */
int64_t bzd_tree_earliest_ms(const struct bzd_tree *tree);
/**
 * Returns the earliest deadline after `after_ms`, or ::BZD_NEVER. It has to read each page that has a
 * deadline at or before `after_ms`.
 */
int64_t bzd_tree_earliest_after_ms(const struct bzd_tree *tree, int64_t after_ms);
/** Counts the items that have expired at `now_ms`. It reads only the pages that may contain such items. */
uint64_t bzd_tree_count_expired(const struct bzd_tree *tree, int64_t now_ms);

static inline bool bzd_is_past(int64_t deadline_ms, int64_t now_ms) {
    return deadline_ms != 0 && deadline_ms <= now_ms;
}

/** Moves to the item at a rank. A rank that equals the count means the end of the last page. */
void bzd_place_at_rank(struct bzd_place *place, const struct bzd_tree *tree, uint64_t rank);
/** Moves to the beginning of the page to which a hash belongs. */
void bzd_place_at_hash(struct bzd_place *place, const struct bzd_tree *tree, uint32_t hash);
/**
 * Moves to the beginning of the first page that may contain an expired item. Returns false if there is none.
 */
bool bzd_place_at_due(struct bzd_place *place, const struct bzd_tree *tree, int64_t now_ms);

/** The path to an item. After a change to the tree, it may lead to another item or to none. */
struct bzd_bookmark {
    uint8_t slots[BZD_TREE_DEPTH_MAX];
    uint8_t depth, index;
};

static inline void bzd_place_bookmark(const struct bzd_place *place, struct bzd_bookmark *out) {
    memcpy(out->slots, place->slots, sizeof out->slots);
    out->depth = (uint8_t)place->depth;
    out->index = (uint8_t)place->index;
}

/** Follows a bookmark in a tree that is not empty. Returns false if it leads to no item. */
bool bzd_place_at_bookmark(struct bzd_place *place, const struct bzd_tree *tree,
                           const struct bzd_bookmark *bookmark);

/** A position to search for in an ordered tree. */
struct bzd_bound {
    uint64_t key;
    /** Returns true if an item is before the bound. It is called only for items whose key equals `key`. */
    bool (*is_before)(const struct bzd_bound *bound, struct bzd_slice item);
    struct bzd_slice bytes; /**< an argument for `is_before` */
};

/**
 * Moves to the first item that is not before a bound. If there is none, it moves to the end and returns
 * false.
 */
bool bzd_place_at_bound(struct bzd_place *place, const struct bzd_tree *tree, const struct bzd_bound *bound);

/**
 * Moves to the item whose blob contains the address `bound->bytes.data`, without reading the other blobs of
 * its page. The wanted item must be the last one before the bound, and the tree must not be empty. Returns
 * false if there is no such item.
 */
bool bzd_place_at_blob(struct bzd_place *place, const struct bzd_tree *tree, const struct bzd_bound *bound);

/** Counts the items that `is_before` puts before a bound, in logarithmic time. The keys are ignored. */
uint64_t bzd_tree_count_before(const struct bzd_tree *tree, const struct bzd_bound *bound);

/**
 * Moves to the first item at or after `index` in the current page whose tag equals the lowest byte of `hash`.
 * Returns false if there is none. In a compact tree the search continues in the earlier pages.
 */
bool bzd_place_match(struct bzd_place *place, unsigned index, uint32_t hash);
/**
 * Moves forwards or backwards to the nearest item that equals `name`, beginning with the current item. `name`
 * was encoded by bzd_item_of_name(). It examines at most `*left` items, and subtracts the number examined
 * from `*left`. Returns false if it finds no match.
 */
bool bzd_place_find(struct bzd_place *place, const struct bzd_item *name, bool backwards, uint64_t *left);
/** Returns the smallest hash of the next page, or 0 if this is the last page. */
uint64_t bzd_place_next_hash(const struct bzd_place *place);

/** Returns true if the page's parent node records `hash` as the lowest hash of the page's range. */
static inline bool bzd_place_page_begins_at(const struct bzd_place *place, uint32_t hash) {
    const unsigned slot = place->depth > 0 ? place->slots[place->depth - 1] : 0;
    return slot > 0 && place->nodes[place->depth - 1]->keys[slot] == hash;
}

uint64_t bzd_place_rank(const struct bzd_place *place);
/** Returns true if a block on the path to the place has other owners. */
bool bzd_place_is_shared(const struct bzd_place *place);

/** Moves to the nearest item of the next or the previous page. Returns false if there is no such page. */
bool bzd_place_turn_page(struct bzd_place *place, bool backwards);

/** Moves to the next or the previous item. If there is none, it returns false and does not move. */
static inline bool bzd_place_step(struct bzd_place *place, bool backwards) {
    if (backwards ? place->index == 0 : place->index + 1 >= place->page->head.count)
        return bzd_place_turn_page(place, backwards);
    const uint8_t *sizes = bzd_page_sizes(place->page);
    if (backwards)
        place->body -= bzd_body_size(sizes[--place->index]);
    else
        place->body += bzd_body_size(sizes[place->index++]);
    return true;
}

static inline struct bzd_slice bzd_place_item(const struct bzd_place *place) {
    return bzd_cell_bytes(place->heap, place->body, bzd_page_sizes(place->page)[place->index]);
}

/**
 * Finds a member of a set, starting at the place that bzd_place_at_hash() has set. `size` is the size of the
 * item with its escape byte (integer_item.h), and `bytes` is the item without it. Returns false if the member
 * is absent.
 */
static inline bool bzd_place_match_name(struct bzd_place *place, uint32_t hash, size_t size,
                                        struct bzd_slice bytes) {
    for (unsigned i = 0; bzd_place_match(place, i, hash); i = place->index + 1) {
        const struct bzd_slice item = bzd_place_item(place);
        if (item.size == size && bzd_slice_equal(bzd_item_unescaped(item), bytes))
            return true;
    }
    return false;
}

#endif
