/**
 * @file
 * @brief Keeps a tree balanced without changing its items: copies, splits and merges blocks, and updates
 * sums.
 *
 * The path to a place that is passed to these functions is not shared. A *level* counts from the root, which
 * is 0, to the page, whose level is the depth of the place.
 */
#ifndef BZD_TREE_BALANCE_H
#define BZD_TREE_BALANCE_H

#include "pages/place.h"

/** Returns the address of the reference to the block at a level. */
static inline bzd_ref *bzd_tree_link(struct bzd_tree *tree, const struct bzd_place *place, unsigned level) {
    return level == 0 ? &tree->root : &bzd_node_refs(place->nodes[level - 1])[place->slots[level - 1]];
}

/** Replaces a shared block with a private copy. Returns false if there is no memory. */
bool bzd_tree_unshare(const struct bzd_tree *tree, bzd_ref *link);

/** Updates the nodes above a level after the block at that level has changed. */
void bzd_tree_note_change(const struct bzd_tree *tree, const struct bzd_place *place, unsigned level);
/** Makes a node without children. Returns NULL, and leaves `ref_out` as it is, if there is no memory. */
struct bzd_node *bzd_node_create(const struct bzd_tree *tree, unsigned capacity, bzd_ref *ref_out);
/** Adds a last child, whose key in a hashed tree is `hash_min`. The caller calls bzd_node_add_up() later. */
void bzd_node_append(const struct bzd_tree *tree, struct bzd_node *node, bzd_ref child, uint32_t hash_min);
/** Computes the sums of a node from its data about its children. */
void bzd_node_add_up(struct bzd_node *node);
/** Removes a child from a node that has at least one other. The caller takes over the child's reference. */
void bzd_node_take_out(struct bzd_node *node, unsigned slot);

/** Removes roots that have only one child, and shrinks a root that is mostly empty. The tree is not empty. */
void bzd_tree_trim_root(struct bzd_tree *tree);

/** A page is full when its bzd_page_weight() with this `blob_weight` reaches `full`. */
struct bzd_page_limit {
    size_t full, blob_weight;
};

/** Returns the limit of a page in a tree of this shape. */
struct bzd_page_limit bzd_tree_page_limit(const struct bzd_shape *shape, bool is_root, bool is_compact);
/** Returns true if the page of a place has to be split before it takes another item. */
bool bzd_tree_page_is_full(const struct bzd_tree *tree, const struct bzd_place *place);
/**
 * Splits the page of a place, or the highest node that has to be split first. Returns false if there is no
 * memory.
 */
bool bzd_tree_split(struct bzd_tree *tree, struct bzd_place *place);
/**
 * Merges the block at a level with a neighbour if both are small, and continues upwards. If memory runs out,
 * the blocks stay unmerged, which is harmless.
 */
void bzd_tree_merge(struct bzd_tree *tree, const struct bzd_place *place, unsigned level);

/** Clears ::BZD_HAS_DEADLINES in an unshared page whose last deadline is gone. Returns true if it did. */
bool bzd_tree_clear_deadline_flag(const struct bzd_tree *tree, bzd_ref page_ref);

#endif
