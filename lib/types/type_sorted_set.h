/**
 * @file
 * @brief Operations on the trees of a sorted set, beyond those that every type has (type.h).
 */
#ifndef BZD_TYPE_SORTED_SET_H
#define BZD_TYPE_SORTED_SET_H

#include "types/type.h"

/**
 * Returns the member with a name, or NULL. It is faster than the type's `find` for members that have long
 * names or share their score, but it leaves the places of `found_out` undefined.
 */
const blitzdb_element *bzd_sorted_set_look_up(const struct bzd_tree *trees, struct bzd_slice name,
                                              struct bzd_found *found_out);

/** Completes the result of bzd_sorted_set_look_up(), so that it equals the result of the type's `find`. */
void bzd_sorted_set_complete_find(const struct bzd_tree *trees, struct bzd_found *found);

/** A member that is in the ordered tree with both its old and its new score. */
struct bzd_score_change {
    struct bzd_slice name; /**< If the old item is in a blob, the name points into that blob. */
    uint64_t old_bits, new_bits;
    struct bzd_bookmark old_item;
    uint8_t old_name_kind, old_size_min; /**< the ::bzd_index_item_format of the old index item */
};

/**
 * Begins to change the score of a member that `find` has found, in a set that has a name index. The old item
 * stays in the ordered tree for now. Until the end of the change, members with other hashes may be added or
 * changed. The member itself may change again, unless bzd_sorted_set_has_item() is true for its new score.
 * Changes must be undone in reverse order. NO_MEMORY changes no score.
 */
blitzdb_status bzd_sorted_set_begin_change(struct bzd_tree *trees, const blitzdb_element *element,
                                           struct bzd_found *found, struct bzd_score_change *change_out);
/** Returns true if the ordered tree has an item with this name and score, including the old item of an
 * unfinished change. */
bool bzd_sorted_set_has_item(const struct bzd_tree *trees, const blitzdb_element *element);
/** Completes a change from bzd_sorted_set_begin_change(), or undoes it if `is_undone`. It cannot fail. */
void bzd_sorted_set_end_change(struct bzd_tree *trees, const struct bzd_score_change *change, bool is_undone);

/** Returns true if a CUT of this many members certainly needs no allocation for the name index. */
bool bzd_sorted_set_can_cut_in_place(const struct bzd_tree *trees, uint64_t count);

#endif
