/**
 * @file
 * @brief Bulk changes to a tree, which avoid rewriting the same page several times. The rules of tree.h
 *     apply.
 */
#ifndef BZD_TREE_BULK_H
#define BZD_TREE_BULK_H

#include "pages/tree.h"

/**
 * Returns true if no block that holds one of `count` items from a rank on is shared. bzd_tree_cut() cannot
 * fail then. It visits each page of the range.
 */
bool bzd_tree_owns_range(const struct bzd_tree *tree, uint64_t rank, uint64_t count);
/**
 * Returns true if it can prove that no node or page of a tree is shared. It clears ::BZD_MAY_SHARE_BELOW in
 * the nodes that it has checked, and later calls skip them. Only the thread that may change the tree may
 * call it.
 *
 * To limit its cost, it returns false after it has visited ::BZD_TREE_DEPTH_MAX nodes for each of the
 * `change_count` items that the caller wants to change. That is more than the caller will mark again by
 * copying the paths to those items, so repeated calls succeed in the end.
 */
bool bzd_tree_owns_all(const struct bzd_tree *tree, size_t change_count);

/**
 * Removes the items for which `is_removed` returns true, in one pass over a tree without deadlines. After
 * NO_MEMORY some of them may be gone.
 */
blitzdb_status bzd_tree_filter(struct bzd_tree *tree,
                               bool (*is_removed)(const void *user, struct bzd_slice item), const void *user);

/** Calls bzd_page_move_item() at a place whose path is not shared, and updates the keys of the nodes. */
void bzd_tree_move_in_page(struct bzd_tree *tree, const struct bzd_place *place, unsigned to,
                           struct bzd_slice front);

#endif
