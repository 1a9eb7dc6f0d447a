/**
 * @file
 * @brief The name index of a sorted set: a hashed tree that leads from a name to its member in the ordered
 * tree.
 *
 * A sorted set gets this index when it has more than 128 members, or more than 16 long ones, and keeps it
 * until the set is built again. A scan visits the index in the order of the hashes, so each item must
 * identify its member without knowing the name. The score is enough for the first member with that score. The
 * item of every other member also needs the name. A short name is copied. A member with a longer name is put
 * into a blob instead, and the item holds the address of its name. bzd_name_index_choose_kind() has the
 * limits. A member that is already in a page when another member gets the same score stays there, and its
 * name is copied.
 *
 * Every member in a blob has an item with an address. The ordered tree owns the blob, so a reader of the
 * index must own both trees, and an item must not be decoded after its member has been removed.
 *
 *     | 4 bytes: hash of the name | score: big-endian; trailing zeros are optional |
 *     | 4 bytes: hash of the name | 8 bytes: score | BZD_NAME_COPY | name |
 *     | 4 bytes: hash of the name | 8 bytes: score | BZD_NAME_ADDRESS | 4 bytes: size | address |
 *
 * All functions take both trees of the set.
 */
#ifndef BZD_NAME_INDEX_H
#define BZD_NAME_INDEX_H

#include "pages/tree_prefetch.h"
#include "types/load.h"
#include "types/sorted_set_items.h"

/** How an index item identifies its member. */
enum bzd_name_kind { BZD_NAME_ABSENT, BZD_NAME_COPY, BZD_NAME_ADDRESS };

/** The format that an index item has, or is to have. */
struct bzd_index_item_format {
    enum bzd_name_kind kind;
    uint32_t size_min; /**< An item without a name is padded to this size. */
};

/** Chooses the kind of item for a new member or a new score. With ::BZD_NAME_ADDRESS, the member must be put
 * into a blob. */
enum bzd_name_kind bzd_name_index_choose_kind(size_t name_size, bool is_tied, bool is_new);

/**
 * Looks up a name, and sets the hash and the place in the index. If it returns true, it also sets the
 * element, and with `needs_place` the place in the ordered tree.
 */
bool bzd_name_index_find(const struct bzd_tree *trees, struct bzd_slice name, bool needs_place,
                         struct bzd_found *out);
/** Sets the place in the ordered tree for a member that bzd_name_index_find() has found without it. */
void bzd_name_index_find_place(const struct bzd_tree *trees, struct bzd_found *found);
/**
 * Finds the index item that leads to a place in the ordered tree. Only a failed load or cut, or a change that
 * has not ended, can leave a member without one.
 */
bool bzd_name_index_find_item(const struct bzd_tree *trees, const struct bzd_place *member_place,
                              struct bzd_found *out);
/**
 * Continues a batch of searches that have reached their pages in the index, and prefetches the pages of their
 * members if the set is very large. It compares no names.
 */
void bzd_name_index_prefetch_members(const struct bzd_tree *trees, struct bzd_descent *descents,
                                     size_t count);
/** Implements bzd_value_look_up_batch() for a set whose index is worth prefetching. */
uint32_t bzd_name_index_find_batch(const struct bzd_tree *trees, blitzdb_element members[], size_t count);
/** Implements `follow` of the type (type.h). */
void bzd_name_index_follow(const struct bzd_tree *trees, struct bzd_slice item, blitzdb_element *member_out);
/** Returns the format of an item that has just been found. */
struct bzd_index_item_format bzd_name_index_format(const struct bzd_found *found);

/**
 * Prepares the insertion of a member at a place of the ordered tree. It adds the next member's name to the
 * index if necessary, and sets `*is_tied_out` if the new member has the score of a neighbour. `index_place`
 * is NULL, or a place in the index that is to stay valid. It may return NO_MEMORY.
 */
blitzdb_status bzd_name_index_prepare_insert(struct bzd_tree *trees, const struct bzd_place *place,
                                             uint64_t score_bits, struct bzd_place *index_place,
                                             bool *is_tied_out);
/**
 * Writes a member's item where the search for it has ended. With ::BZD_NAME_ADDRESS, the name must point into
 * the member's blob. It may return NO_MEMORY.
 */
blitzdb_status bzd_name_index_put(struct bzd_tree *trees, const struct member *member,
                                  struct bzd_index_item_format format, struct bzd_found *found);
/** Implements `blob_moved` of the ordered tree's shape (pages/place.h). */
void bzd_name_index_blob_moved(const struct bzd_tree *trees, uintptr_t old_address, struct bzd_slice item);
/** Removes the items of `count` members from `place` on, which is at `rank`. After NO_MEMORY some may be
 * gone. */
blitzdb_status bzd_name_index_cut(struct bzd_tree *trees, struct bzd_place *place, uint64_t rank,
                                  uint64_t count);
/** Returns true if bzd_name_index_cut() certainly needs no memory to remove this many members. */
bool bzd_name_index_can_cut_in_place(const struct bzd_tree *trees, uint64_t count);

/**
 * Builds the index. If memory runs out, the set stays without an index, and searches are slower until the
 * next attempt.
 */
void bzd_name_index_build(struct bzd_tree *trees);
/**
 * Adds the sorted members of a bulk load, which are in the ordered tree already. The mark of each is its
 * ::bzd_name_kind. After NO_MEMORY, an index that existed before may have some of them.
 */
blitzdb_status bzd_name_index_load(const struct bzd_load *load);
/** Frees the index, if there is one. */
void bzd_name_index_drop(struct bzd_tree *trees);

#endif
