/**
 * @file
 * @brief An ordered set of keys, stored as a B+tree of the nodes in key_node.h. These functions take no lock.
 *
 * In an inner node, each link has a separator key. The separator is less than or equal to all keys in the
 * link's subtree, and greater than all keys in the previous subtree. If the child is not a leaf, the
 * separator also equals the child's first key, so nodes of all levels are split and merged in the same way.
 */
#ifndef BZD_KEY_TREE_H
#define BZD_KEY_TREE_H

#include <blitzdb/scan.h>

#include "order/key_node.h"

enum { BZD_KEY_ROOM = BZD_KEY_INLINE + sizeof(bzd_ref) + BZD_KEY_STRIDE };

struct bzd_key_tree {
    struct bzd_heap *heap;
    uint8_t root[sizeof(bzd_ref)]; /**< a link, which is zero if the tree is empty */
};

/**
 * An iteration over the keys between two positions (`struct bzd_key_bound`). The starting bound is no longer
 * used once the first key has been passed to `fn`.
 */
struct bzd_key_walk {
    struct bzd_key_bound low, high;
    bool is_reverse;
    /**
     * The number of keys that may still be passed to `fn`. It is decremented before each call, and `fn` may
     * increase it.
     */
    size_t left;
    blitzdb_scan_fn fn; /**< The bytes of a long key stay valid until the tree changes. */
    void *user;
    /**
     * The ::BZD_KEY_ROOM bytes in which the next key is assembled, unless it is long. To keep a key without
     * copying it, `fn` points this field to other memory.
     */
    uint8_t *room;
    blitzdb_status status; /**< The caller sets this if it fails to read a key's value. */
};

/** Adds a key unless the tree already contains it. If it returns NO_MEMORY, the keys are unchanged. */
blitzdb_status bzd_key_tree_add(struct bzd_key_tree *tree, struct bzd_slice key);
/** Removes a key if the tree contains it. */
void bzd_key_tree_remove(struct bzd_key_tree *tree, struct bzd_slice key);
/**
 * Frees a part of the tree with at most `leaves` leaves. `leaves` must be at least 1. If the root is not 0
 * afterwards, the only valid use of the tree is another call of this function.
 */
void bzd_key_tree_free(struct bzd_key_tree *tree, size_t leaves);
void bzd_key_tree_walk(const struct bzd_key_tree *tree, struct bzd_key_walk *walk);

#endif
