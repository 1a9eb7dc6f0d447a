/**
 * @file
 * @brief Adds or updates a few elements of a large collection atomically, and copies only the pages that are
 * shared.
 *
 * Only growth needs memory. So the elements are first added, their values lengthened and their new scores
 * inserted, all of which can be undone without allocating. Once nothing can fail any more, the other values
 * are shortened and the old scores are removed.
 */
#ifndef BZD_PUT_IN_PLACE_H
#define BZD_PUT_IN_PLACE_H

#include "collections/editing.h"

/**
 * Returns true if the ::blitzdb_element_flags let an element with this score replace `old`, which may be
 * NULL.
 */
bool bzd_conditions_allow(unsigned flags, const blitzdb_element *old, double score);

/**
 * Puts several elements into a large hash, set or sorted set, as the only edits of a call. It returns BUSY if
 * the caller has to add them in another way. After that, and after NO_MEMORY, no element has changed.
 */
blitzdb_status bzd_put_in_place(struct bzd_editing *editing, const blitzdb_element elements[], size_t count,
                                unsigned flags);

#endif
