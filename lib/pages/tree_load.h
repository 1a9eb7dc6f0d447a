/**
 * @file
 * @brief Bulk loading: adds items that are already in their order to a tree, a page at a time.
 */
#ifndef BZD_TREE_LOAD_H
#define BZD_TREE_LOAD_H

#include "pages/place.h"

/** The size of the buffer for those bytes of an item that a source has to compute. */
enum { BZD_ITEM_SCRATCH = 32 };

/**
 * Builds the item at `index`, whose parts may point into `scratch`. It may be called again for the same
 * index.
 */
typedef void (*bzd_item_at_fn)(const void *user, size_t index, uint8_t scratch[BZD_ITEM_SCRATCH],
                               struct bzd_item *out);

/** The items to add. They may have deadlines only if the tree is empty. */
struct bzd_item_source {
    size_t count;    /**< from 1 to 2^32 - 1 */
    bool is_compact; /**< The tree is to be a compact hashed tree; see place.h. */
    bzd_item_at_fn at;
    const void *user;
    /**
     * Finds the insert position of item `index` in a tree that is neither empty nor hashed. Returns how many
     * consecutive items, beginning with that item, belong at this position, or 0 if there is no memory. The
     * item is fetched after this call.
     */
    size_t (*seek)(const void *user, size_t index, struct bzd_place *place_out);
};

/** Returns true if bzd_tree_load() would put all items into one page. */
bool bzd_tree_load_fits_page(const struct bzd_tree *tree, const struct bzd_item_source *source);
/**
 * Adds the items to a tree that is empty or not compact. The items of a hashed tree come in the order of
 * their hashes, unless the tree is compact or they fit into one page. After NO_MEMORY an empty tree is still
 * empty. Any other tree may have some of the items, in pages that are not shared.
 */
blitzdb_status bzd_tree_load(struct bzd_tree *tree, const struct bzd_item_source *source);

#endif
