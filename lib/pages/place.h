/**
 * @file
 * @brief A tree of pages, and the ways to a place in it: by rank, by hash, by order, by deadline. Reads only.
 *
 * Every collection is a B+tree whose nodes count the items of each child; a small one is a single page. The
 * *shape* says what the keys of its nodes are:
 *
 *     hashed    the least hash that belongs to a child; in a page the items stand as they came, with tags
 *     ordered   the key of a child's first item; between equal keys the items themselves decide
 *     neither   nothing: items stand where they were put
 *
 * A hashed tree may be *compact*: its items are in insertion order across all pages, as in a Redis listpack.
 * All keys of its nodes are then 0, so every hash leads to the last page. New items are appended there, and a
 * search continues through the tags of the earlier pages. bzd_tree_rehash() ends this state for good.
 *
 * Whoever owns the root, or holds the lock of one who does, may read. A change ends all places of that tree.
 */
#ifndef BZD_PLACE_H
#define BZD_PLACE_H

#include "pages/page.h"

enum { BZD_TREE_DEPTH_MAX = 12 };

struct bzd_shape {
    bool is_hashed;
    bool starts_compact; /**< a new tree of this hashed shape is compact */
    uint64_t (*key)(const struct bzd_heap *heap, struct bzd_slice item); /**< NULL: there are none */
    int64_t (*deadline)(struct bzd_slice item); /**< answers 0 for none; NULL: no item has one */
};

struct bzd_tree {
    struct bzd_home home;
    const struct bzd_shape *shape;
    bzd_ref root; /**< 0: empty. No page of a tree is. */
};

/** An item, or the end of a page. */
struct bzd_place {
    const struct bzd_heap *heap;
    const struct bzd_page *page; /**< NULL: the tree is empty */
    const uint8_t *body;
    unsigned index;
    unsigned depth; /**< nodes on the way */
    uint8_t slots[BZD_TREE_DEPTH_MAX];
    struct bzd_node *nodes[BZD_TREE_DEPTH_MAX];
};

/** The node behind a reference; NULL: it is a page. */
static inline struct bzd_node *bzd_node_at(const struct bzd_heap *heap, bzd_ref ref) {
    return (bzd_heap_head(heap, ref)->flags & BZD_IS_NODE) != 0 ? bzd_heap_at(heap, ref) : NULL;
}

/* Of a tree, or of a part of it: its items, its memory, and a time that no deadline is before. */
uint64_t bzd_tree_count(const struct bzd_heap *heap, bzd_ref root);
uint64_t bzd_tree_bytes(const struct bzd_heap *heap, bzd_ref root);
int64_t bzd_tree_due_ms(const struct bzd_heap *heap, bzd_ref root);
/** The memory that other trees have too. Unless the root `may_be_shared`, its own owners are ignored. */
uint64_t bzd_tree_shared_bytes(const struct bzd_heap *heap, bzd_ref root, bool may_be_shared);
/** Its first item; there is one. */
struct bzd_slice bzd_tree_first(const struct bzd_heap *heap, bzd_ref root);
/** Returns true if the tree is compact. An empty tree is not. */
bool bzd_tree_is_compact(const struct bzd_tree *tree);
/** Returns the same as bzd_tree_due_ms(), except that a tree of a single page is read to get the exact time.
 */
int64_t bzd_tree_earliest_ms(const struct bzd_tree *tree);
/** Items whose deadline has come. Looks into the pages that are due. */
uint64_t bzd_tree_count_expired(const struct bzd_tree *tree, int64_t now_ms);

static inline bool bzd_is_past(int64_t deadline_ms, int64_t now_ms) {
    return deadline_ms != 0 && deadline_ms <= now_ms;
}

/** Goes to the item of a rank; the count is the end of the last page. */
void bzd_place_at_rank(struct bzd_place *place, const struct bzd_tree *tree, uint64_t rank);
/** Goes to the beginning of the page that a hash belongs to. */
void bzd_place_at_hash(struct bzd_place *place, const struct bzd_tree *tree, uint32_t hash);
/** Goes to the beginning of the first page that is due; false: none is. */
bool bzd_place_at_due(struct bzd_place *place, const struct bzd_tree *tree, int64_t now_ms);

/** A point in an ordered tree. */
struct bzd_bound {
    uint64_t key;
    bool (*is_before)(const struct bzd_bound *bound, struct bzd_slice item); /**< asked at an equal key */
    struct bzd_slice bytes;                                                  /**< for that function */
};

/** Goes to the first item that is not before a bound; false: there is none, and it is the end of the tree. */
bool bzd_place_at_bound(struct bzd_place *place, const struct bzd_tree *tree, const struct bzd_bound *bound);

/** Counts the items that `is_before` puts before a bound, by binary search. The keys are ignored. */
uint64_t bzd_tree_count_before(const struct bzd_tree *tree, const struct bzd_bound *bound);

/** Goes to the first item of the page from `index` on that has the tag of a hash; false: there is none. In a
 * compact tree the search continues in the earlier pages. */
bool bzd_place_match(struct bzd_place *place, unsigned index, uint32_t hash);
/** The least hash of the next page; 0: this is the last one. */
uint64_t bzd_place_next_hash(const struct bzd_place *place);
uint64_t bzd_place_rank(const struct bzd_place *place);
/** Whether a block on the way to an item has other owners. */
bool bzd_place_is_shared(const struct bzd_place *place);

/** Goes to the nearest item of the next page, or of the one before; false: there is none. */
bool bzd_place_turn_page(struct bzd_place *place, bool backwards);

/** Goes to the next item, or to the one before; false: there is none, and the place stays. */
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

#endif
