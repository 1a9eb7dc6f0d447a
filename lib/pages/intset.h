/**
 * @file
 * @brief An *intset* is a tree that consists of one page of distinct integers, in ascending order.
 *
 * Each integer is stored as its distance from a base, and all distances have the same number of bits (frame
 * of reference encoding). The integers are not items of the page. A cursor (bzd_place) therefore decodes one
 * integer at a time, and presents it as an item of integer_item.h that is padded to its full size. Such a
 * tree can be read by rank, copied and freed like any other, but only the functions of this file may search
 * or change it.
 */
#ifndef BZD_INTSET_H
#define BZD_INTSET_H

#include "pages/place.h"

/** An intset is created only for at least BZD_INTSET_MIN integers, and holds at most BZD_INTSET_MAX. */
enum { BZD_INTSET_MIN = 16, BZD_INTSET_MAX = 512 };

/** Sorts numbers in ascending order, without allocating memory. */
void bzd_intset_sort(int64_t numbers[], unsigned count);

/**
 * Replaces a tree, which may be empty, with an intset of distinct integers, and sorts `numbers`. A compact
 * set must keep its insertion order, so with `is_compact` the integers must already be ascending. Returns
 * false if they are not, or if there is no memory.
 */
bool bzd_intset_create(struct bzd_tree *tree, int64_t numbers[], unsigned count, bool is_compact);
/** Returns the rank of an integer, or the rank that it would have. */
unsigned bzd_intset_rank(const struct bzd_page *page, int64_t number, bool *is_there_out);
/** Inserts an integer at its rank into an unshared intset that is not full. It may return NO_MEMORY. */
blitzdb_status bzd_intset_insert(struct bzd_tree *tree, unsigned rank, int64_t number);
/** Removes an integer from an unshared intset. */
void bzd_intset_remove(struct bzd_tree *tree, unsigned rank);

#endif
