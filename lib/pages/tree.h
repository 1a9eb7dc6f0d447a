/**
 * @file
 * @brief Changes a tree. Each change is atomic, and is invisible to other owners of the tree's blocks.
 *
 * Shared blocks on the path are copied first (copy-on-write; O. Rodeh, "B-trees, shadowing, and clones",
 * 2008), so another owner of the root has a read view. Copying, splitting and merging do not change the
 * items, but they may replace the root, even if the change fails. Only one thread at a time may use a `struct
 * bzd_tree`.
 */
#ifndef BZD_TREE_H
#define BZD_TREE_H

#include "pages/place.h"

/**
 * Copies the shared blocks on the path to a place, which can then still be used for a change. It may return
 * NO_MEMORY.
 */
blitzdb_status bzd_tree_own(struct bzd_tree *tree, struct bzd_place *place);

/**
 * Inserts an item before a place or, in a hashed tree, into the place's page. It may return NO_MEMORY, or
 * TOO_LARGE at 2^32 - 1 items.
 */
blitzdb_status bzd_tree_insert(struct bzd_tree *tree, struct bzd_place *place, const struct bzd_item *item);
/**
 * Replaces an item with one that has the same key. The page may move, so other places can no longer be read.
 * Unless the shape starts compact, they can still be used for a change. It may return NO_MEMORY.
 */
blitzdb_status bzd_tree_replace(struct bzd_tree *tree, struct bzd_place *place, const struct bzd_item *item);
/**
 * Gives an item in a blob a new deadline (0 for none), and replaces its first bytes with `front`, which
 * encodes that deadline. The rest of the item is not copied, even if it is shared. It may return NO_MEMORY.
 */
blitzdb_status bzd_tree_change_deadline(struct bzd_tree *tree, struct bzd_place *place, size_t old_front_size,
                                        struct bzd_slice front, int64_t deadline_ms);
/**
 * Removes an item. It may return NO_MEMORY, but not if bzd_tree_own() was called for the item's path, even if
 * items were inserted, replaced or removed since then.
 */
blitzdb_status bzd_tree_remove(struct bzd_tree *tree, struct bzd_place *place);
/**
 * Removes `count` items from a rank on, whole subtrees at once. After NO_MEMORY some of the items may be
 * gone, unless `count` is 1.
 */
blitzdb_status bzd_tree_cut(struct bzd_tree *tree, uint64_t rank, uint64_t count);
/** Turns a compact tree into an ordinary hashed one. If memory runs out, the tree stays compact. */
void bzd_tree_rehash(struct bzd_tree *tree);
/** Removes the expired items of one page that is due. Returns true if another call may find more. */
bool bzd_tree_expire(struct bzd_tree *tree, int64_t now_ms);

/**
 * Passes to `see` the items of a hashed tree that another tree of the same shape also has. It stops when
 * `see` returns a value other than 0, and returns that value. Neither tree may be empty or have several
 * compact pages. It reads all of both trees.
 */
int bzd_tree_show_common(const struct bzd_tree *tree, const struct bzd_tree *other,
                         int (*see)(void *user, struct bzd_slice item), void *user);

/** One call stops moving the blobs of a page once it has moved this many bytes. */
enum { BZD_TIDY_BYTES = 128 * 1024 };
/**
 * Moves the page that holds the item at `*rank`, which must exist, with its blobs and the nodes above it. A
 * block moves only if it is not shared and bzd_arena_should_move() says so. Returns the bytes moved, and
 * advances `*rank` to the next page.
 */
size_t bzd_tree_tidy(struct bzd_tree *tree, uint64_t *rank);

/** Returns true if the counts, bytes, keys and deadlines of all nodes match the items. It is for tests. */
bool bzd_tree_is_valid(const struct bzd_tree *tree);

#endif
