/**
 * @file
 * @brief A set of keys in order: a B+tree of the nodes of key_node.h. Nothing here locks.
 *
 * The key beside a link is no greater than any below it, and greater than all below the link before; it is
 * also the first key of a child that is no leaf. So nodes of all levels are split and merged alike.
 */
#ifndef BZD_KEY_TREE_H
#define BZD_KEY_TREE_H

#include <blitzdb/scan.h>

#include "order/key_node.h"

struct bzd_key_tree {
    struct bzd_heap *heap;
    uint8_t root[sizeof(bzd_ref)]; /**< a link; zeroed: there is no key */
};

/** A walk over the keys between two gaps. The one where it begins is not read after the first key. */
struct bzd_key_walk {
    struct bzd_key_gap low, high;
    bool is_reverse;
    size_t left;        /**< keys still to be shown; counted down before `fn`, which may raise it */
    blitzdb_scan_fn fn; /**< the bytes of a long key stay as long as the tree does not change */
    void *user;
};

/** Adds a key unless it is there. NO_MEMORY: the keys are as they were. */
blitzdb_status bzd_key_tree_add(struct bzd_key_tree *tree, struct bzd_slice key);
/** Removes a key if it is there. */
void bzd_key_tree_remove(struct bzd_key_tree *tree, struct bzd_slice key);
/** Frees up to so many leaves, at least one. If the root is not 0 afterwards, the rest can only be freed. */
void bzd_key_tree_free(struct bzd_key_tree *tree, size_t leaves);
void bzd_key_tree_walk(const struct bzd_key_tree *tree, struct bzd_key_walk *walk);

#endif
