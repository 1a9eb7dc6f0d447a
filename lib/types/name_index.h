/**
 * @file
 * @brief The name index of a sorted set: a hashed tree that leads from a name to its member in the ordered
 * tree.
 *
 * A sorted set has this index once it has had more than 128 members. A scan visits the index in the order of
 * the hashes, so each item must identify its member without knowing the name. The score is enough for the
 * first member with that score. Every other member also needs a *separator*, which is a prefix of its name
 * that sorts after the name of the previous member, as in a prefix B-tree. A search for the score and the
 * separator therefore ends at the member. Removing a member leaves all separators valid, and inserting one
 * can lengthen only the separator of the next member.
 *
 * Names such as URLs begin alike, which would make their separators long. An index of long names therefore
 * keeps one name as a *sample*, and a separator omits the first bytes that it shares with the sample. The
 * sample is chosen when the index is built, and never changes. Its item has the hash 0 and a score that is
 * not a number.
 *
 *     | 4 bytes: hash of the name | score: big-endian; trailing zeros are optional |
 *     | 4 bytes: hash of the name | 8 bytes: score | 1 byte: a flag and the omitted size | separator |
 *
 * All functions take both trees of the set.
 */
#ifndef BZD_NAME_INDEX_H
#define BZD_NAME_INDEX_H

#include "types/load.h"
#include "types/sorted_set_items.h"

/** bzd_name_index_cut() looks up each member if it removes at most this many. */
enum { BZD_NAME_INDEX_FEW = 64 };

/** The sizes that an index item has, or is to have. */
struct bzd_index_item_sizes {
    uint32_t separator; /**< includes the bytes that are omitted */
    uint32_t item_min;  /**< An item without a separator is padded to this size. */
};

/**
 * Looks up a name, and sets the hash and the place in the index. If it returns true, it also sets the
 * element, and with `needs_place` the place in the ordered tree.
 */
bool bzd_name_index_find(const struct bzd_tree *trees, struct bzd_slice name, bool needs_place,
                         struct bzd_found *out);
/**
 * Finds the index item that leads to a place in the ordered tree. Only a failed load or cut, or a change that
 * has not ended, can leave a member without one.
 */
bool bzd_name_index_find_item(const struct bzd_tree *trees, const struct bzd_place *member_place,
                              struct bzd_found *out);
/** Implements `follow` of the type (type.h). */
struct bzd_slice bzd_name_index_follow(const struct bzd_tree *trees, struct bzd_slice item,
                                       uint8_t scratch[BZD_FOLLOW_SCRATCH]);
/** Returns the sizes of an item that has just been found. */
struct bzd_index_item_sizes bzd_name_index_sizes(const struct bzd_found *found);

/** Returns the size of the separator that distinguishes a name from that of a neighbour with the same score.
 */
uint32_t bzd_name_index_separator_size(struct bzd_slice name, struct bzd_slice neighbour);
/**
 * Prepares the insertion of a member at a place of the ordered tree. It lengthens the next member's separator
 * if necessary, which may move a page of the index, and raises `*separator_size` to what the new member
 * needs. It may return NO_MEMORY.
 */
blitzdb_status bzd_name_index_prepare_insert(struct bzd_tree *trees, const struct bzd_place *place,
                                             struct member member, uint32_t *separator_size);
/** Writes a member's item where the search for it has ended, even if that page has moved since. It may return
 * NO_MEMORY. */
blitzdb_status bzd_name_index_put(struct bzd_tree *trees, struct member member,
                                  struct bzd_index_item_sizes sizes, struct bzd_found *found);
/** Removes the items of `count` members from `place` on, which is at `rank`. After NO_MEMORY some may be
 * gone. */
blitzdb_status bzd_name_index_cut(struct bzd_tree *trees, struct bzd_place *place, uint64_t rank,
                                  uint64_t count);

/** Builds the index. Lack of memory is harmless, because searches only take longer until the next attempt. */
void bzd_name_index_build(struct bzd_tree *trees);
/**
 * Adds the sorted members of a bulk load, whose marks are the sizes of their separators. After NO_MEMORY, an
 * index that existed before may have some of them.
 */
blitzdb_status bzd_name_index_load(const struct bzd_load *load);
/** Frees the index, if there is one. */
void bzd_name_index_drop(struct bzd_tree *trees);

#endif
