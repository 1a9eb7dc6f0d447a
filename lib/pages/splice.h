/**
 * @file
 * @brief Changes an unshared page in one step, instead of with several inserts, or an insert and a removal.
 */
#ifndef BZD_SPLICE_H
#define BZD_SPLICE_H

#include "pages/page.h"

/**
 * Inserts items without deadlines before the item at `index`. The page moves to a new block, which `*ref`
 * receives. Returns false, and changes nothing, if there is no memory.
 */
bool bzd_page_insert_many(struct bzd_home home, bzd_ref *ref, unsigned index, const struct bzd_item *items,
                          unsigned count);

/**
 * Overwrites the first bytes of the item at `from`, and moves it before the item that is now at `to`. The
 * page has no tags, and the item is not a blob.
 */
void bzd_page_move_item(struct bzd_page *page, unsigned from, unsigned to, struct bzd_slice front);

#endif
