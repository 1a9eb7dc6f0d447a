/**
 * @file
 * @brief Bulk loading: makes a tree from items that are already in their order, writing each page once.
 */
#ifndef BZD_TREE_LOAD_H
#define BZD_TREE_LOAD_H

#include "pages/place.h"

/** The bytes of an item that a source may have to compute, because they are not stored anywhere. */
enum { BZD_ITEM_SCRATCH = 16 };

/** The items of a new tree. None has a deadline. */
struct bzd_item_source {
    size_t count;    /**< from 1 to 2^32 - 1 */
    bool is_compact; /**< The tree is to be a compact hashed tree; see place.h. */
    /** Returns an item, whose parts may point into `scratch`. It may be asked for the same index again. */
    struct bzd_item (*at)(const void *user, size_t index, uint8_t scratch[BZD_ITEM_SCRATCH]);
    const void *user;
};

/** Returns true if bzd_tree_load() would put all items into one page. */
bool bzd_tree_load_fits_page(const struct bzd_tree *tree, const struct bzd_item_source *source);
/** Fills an empty tree. The items of a hashed tree come in the order of their hashes, unless the tree is
 * compact or they fit into one page. After NO_MEMORY the tree is empty. */
blitzdb_status bzd_tree_load(struct bzd_tree *tree, const struct bzd_item_source *source);

#endif
