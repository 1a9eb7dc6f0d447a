/**
 * @file
 * @brief What keeps a tree in shape and leaves its items as they are: copying, sums, splitting, merging.
 *
 * The way to a place that is passed here is the tree's alone. A *level* counts from the root, 0, to the
 * page, the depth of the place.
 */
#ifndef BZD_TREE_BALANCE_H
#define BZD_TREE_BALANCE_H

#include "pages/place.h"

/** Where the reference to the block of a level stands. */
static inline bzd_ref *bzd_tree_link(struct bzd_tree *tree, const struct bzd_place *place, unsigned level) {
    return level == 0 ? &tree->root : &place->nodes[level - 1]->refs[place->slots[level - 1]];
}

/** Puts a copy in the place of a block that has other owners; false: no memory. */
bool bzd_tree_unshare(const struct bzd_tree *tree, bzd_ref *link);

/** Tells the nodes above a level that its block has changed. */
void bzd_tree_note_change(const struct bzd_tree *tree, const struct bzd_place *place, unsigned level);
/** Makes a node without children. Returns NULL, and leaves `ref_out` as it is, if there is no memory. */
struct bzd_node *bzd_node_create(const struct bzd_tree *tree, bzd_ref *ref_out);
/** Adds a last child, whose key in a hashed tree is `hash_min`. The caller calls bzd_node_add_up() later. */
void bzd_node_append(const struct bzd_tree *tree, struct bzd_node *node, bzd_ref child, uint32_t hash_min);
/** Makes the sums of a node from what it knows of its children. */
void bzd_node_add_up(struct bzd_node *node);
/** Takes a child out of a node, which has another one; the caller has its reference. */
void bzd_node_take_out(struct bzd_node *node, unsigned slot);

/** Returns the size at which a page takes no further item. */
size_t bzd_tree_page_bytes(const struct bzd_shape *shape, bool is_root, bool is_compact);
/** Whether the page of a place has to be split before it takes another item. */
bool bzd_tree_page_is_full(const struct bzd_tree *tree, const struct bzd_place *place);
/** Splits that page, or the first node that has to be split before it. False: no memory. */
bool bzd_tree_split(struct bzd_tree *tree, struct bzd_place *place);
/** Merges the block of a level with a neighbour if both are small, and so on upwards. Lack of memory is
 * harmless. */
void bzd_tree_merge(struct bzd_tree *tree, const struct bzd_place *place, unsigned level);

/** Clears ::BZD_HAS_DEADLINES in an unshared page whose last deadline is gone. Returns true if it did. */
bool bzd_tree_clear_deadline_flag(const struct bzd_tree *tree, bzd_ref page_ref);

#endif
