/**
 * @file
 * @brief Changes of a tree: each takes place as a whole or not at all, and no other owner notices it.
 *
 * Blocks on the way that have other owners are copied first (O. Rodeh, "B-trees, shadowing, and clones",
 * 2008), so another owner of the root has a frozen view. Copying, splitting and merging leave the items as
 * they are; the root may be another one afterwards, even if the change fails. One thread at a time for one
 * `struct bzd_tree`.
 */
#ifndef BZD_TREE_H
#define BZD_TREE_H

#include "pages/place.h"

/** Makes the way to a place this tree's alone. The place can still be used for a change. NO_MEMORY. */
blitzdb_status bzd_tree_own(struct bzd_tree *tree, struct bzd_place *place);

/** Puts an item before a place; in a hashed tree, into its page. NO_MEMORY; TOO_LARGE at 2^32 - 1 items. */
blitzdb_status bzd_tree_insert(struct bzd_tree *tree, struct bzd_place *place, const struct bzd_item *item);
/** Puts one with the same key in the place of another. Other places can still be used for a change.
 * NO_MEMORY. */
blitzdb_status bzd_tree_replace(struct bzd_tree *tree, struct bzd_place *place, const struct bzd_item *item);
/** Gives an item in a blob a new deadline (0: none), and writes `front`, which says so, in the place of its
 * first bytes. The rest of the item is not copied, whoever shares it. NO_MEMORY. */
blitzdb_status bzd_tree_change_deadline(struct bzd_tree *tree, struct bzd_place *place, size_t old_front_size,
                                        struct bzd_slice front, int64_t deadline_ms);
/** Removes an item. NO_MEMORY, but not if the way to it was owned before, inserts in between or not. */
blitzdb_status bzd_tree_remove(struct bzd_tree *tree, struct bzd_place *place);
/** Removes items from a rank on, whole branches at once. NO_MEMORY: of more than one, some may be gone. */
blitzdb_status bzd_tree_cut(struct bzd_tree *tree, uint64_t rank, uint64_t count);
/** Turns a compact tree into an ordinary hashed one. If memory runs out, the tree stays compact. */
void bzd_tree_rehash(struct bzd_tree *tree);
/** Removes the expired items of one page that is due; returns whether another call may find more. */
bool bzd_tree_expire(struct bzd_tree *tree, int64_t now_ms);

/** Shows the items of a hashed tree that another of its shape has too, until `see` returns something else
 * than 0, and returns that. Neither is empty or has several compact pages; all of both is read. */
int bzd_tree_show_common(const struct bzd_tree *tree, const struct bzd_tree *other,
                         int (*see)(void *user, struct bzd_slice item), void *user);

/** No more blobs of a page are moved in one call when so many bytes were. */
enum { BZD_TIDY_BYTES = 128 * 1024 };
/** Moves the page of a rank that exists, its blobs and the nodes above it, as far as they are not shared and
 * bzd_arena_should_move(). Returns their bytes; `rank` goes to the next page. */
size_t bzd_tree_tidy(struct bzd_tree *tree, uint64_t *rank);

/** Counts, bytes, keys and deadlines of all nodes agree with the items. For tests. */
bool bzd_tree_is_valid(const struct bzd_tree *tree);

#endif
