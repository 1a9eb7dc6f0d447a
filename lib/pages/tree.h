/**
 * @file
 * @brief Changes a tree. Each change is atomic, and is invisible to other owners of the tree's blocks.
 *
 * Shared blocks on the path are copied first (copy-on-write; O. Rodeh, "B-trees, shadowing, and clones",
 * 2008), so another owner of the root keeps an unchanged read view. Copying, splitting and merging do not
 * change the items, but they may replace the root, even if the change fails. Only one thread at a time may
 * use a `struct bzd_tree`.
 */
#ifndef BZD_TREE_H
#define BZD_TREE_H

#include "pages/place.h"

/**
 * Copies the shared blocks on the path to a place, and moves the place to the copies. It may return
 * NO_MEMORY.
 */
blitzdb_status bzd_tree_own(struct bzd_tree *tree, struct bzd_place *place);
/**
 * Copies the pages, nodes and blobs of a tree that shares its root. The tree must have no aliases.
 * Any tree that `blob_moved` writes to must be unshared first. It may return NO_MEMORY.
 */
blitzdb_status bzd_tree_unshare_all(struct bzd_tree *tree);

/**
 * Inserts an item before a place or, in a hashed tree, into the place's page. It may return NO_MEMORY, or
 * TOO_LARGE at 2^32 - 1 items. Unless the tree was empty, the place is then at the new item.
 */
blitzdb_status bzd_tree_insert(struct bzd_tree *tree, struct bzd_place *place, const struct bzd_item *item);
/** Replaces an item with an item that has the same key. It may return NO_MEMORY. */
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
 * Removes `count` items, beginning at `rank`. Whole subtrees are removed at once. After NO_MEMORY some of the
 * items may be gone, unless `count` is 1.
 */
blitzdb_status bzd_tree_cut(struct bzd_tree *tree, uint64_t rank, uint64_t count);
/** Turns a compact tree into an ordinary hashed one. If memory runs out, the tree stays compact. */
void bzd_tree_rehash(struct bzd_tree *tree);
/** Removes the expired items of one page. Returns true if another call may find more. */
bool bzd_tree_expire(struct bzd_tree *tree, int64_t now_ms);

/**
 * Compares two hashed trees of the same shape. With `wants_common`, it passes to `see` each item of `tree`
 * that `other` has too, and otherwise each item that `other` lacks. It stops when `see` returns a value other
 * than 0, and returns that value. Neither tree may be empty, be an intset, or be compact with more than one
 * page. It reads both trees completely.
 */
int bzd_tree_compare(const struct bzd_tree *tree, const struct bzd_tree *other, bool wants_common,
                     int (*see)(void *user, struct bzd_slice item), void *user);
/**
 * Works like bzd_tree_compare(), but searches `other` for each item of `tree`. The same conditions apply,
 * except that `tree` may also be compact with several pages. The searches run in batches, so that their cache
 * misses overlap.
 */
int bzd_tree_search_all(const struct bzd_tree *tree, const struct bzd_tree *other, bool wants_common,
                        int (*see)(void *user, struct bzd_slice item), void *user);

/** bzd_tree_defrag() stops moving the blobs of a page once it has moved this many bytes. */
enum { BZD_DEFRAG_BYTES = 128 * 1024 };
/**
 * Defragments one page: it moves the page that holds the item at `*rank`, its blobs and the nodes above it to
 * new memory. The item must exist. A block moves only if it is not shared and bzd_arena_should_move() returns
 * true. Returns the bytes moved, and advances `*rank` to the next page.
 */
size_t bzd_tree_defrag(struct bzd_tree *tree, uint64_t *rank);

/** Returns true if the counts, bytes, keys and deadlines of all nodes match the items. It is for tests. */
bool bzd_tree_is_valid(const struct bzd_tree *tree);

#endif
