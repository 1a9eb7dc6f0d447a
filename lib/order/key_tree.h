/**
 * @file
 * @brief An ordered set of keys, stored as a B+tree of the nodes in key_node.h. These functions take no lock.
 *
 * The key beside a link is at most the smallest key below that link, and greater than all keys below the
 * previous link. If the child is not a leaf, it is also the child's first key. So nodes of all levels are
 * split and merged in the same way.
 */
#ifndef BZD_KEY_TREE_H
#define BZD_KEY_TREE_H

#include <blitzdb/scan.h>

#include "order/key_node.h"

struct bzd_key_tree {
    struct bzd_heap *heap;
    uint8_t root[sizeof(bzd_ref)]; /**< a link, which is zero if the tree is empty */
};

/**
 * A walk over the keys between two gaps. The gap at which it begins is not read again after the first key.
 */
struct bzd_key_walk {
    struct bzd_key_gap low, high;
    bool is_reverse;
    /** The keys that are yet to be passed on. It is decremented before `fn` runs, which may raise it. */
    size_t left;
    blitzdb_scan_fn fn; /**< The bytes of a long key stay valid until the tree changes. */
    void *user;
    blitzdb_status status; /**< The caller sets this if it could not show a value. */
};

/** Adds a key unless it is there. If it returns NO_MEMORY, the keys are unchanged. */
blitzdb_status bzd_key_tree_add(struct bzd_key_tree *tree, struct bzd_slice key);
/** Removes a key if it is there. */
void bzd_key_tree_remove(struct bzd_key_tree *tree, struct bzd_slice key);
/**
 * Frees at most `leaves` leaves, but at least one. If the root is not 0 afterwards, the tree may only be
 * passed to this function again.
 */
void bzd_key_tree_free(struct bzd_key_tree *tree, size_t leaves);
void bzd_key_tree_walk(const struct bzd_key_tree *tree, struct bzd_key_walk *walk);

#endif
