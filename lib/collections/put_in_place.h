/**
 * @file
 * @brief Adds or updates a few elements of a large collection atomically, and copies only the pages that are
 * shared.
 *
 * Only growth needs memory. So the elements are first added, their values lengthened, their blobs allocated
 * and their new scores inserted, all of which can be undone without allocating. Once nothing can fail any
 * more, the other values are shortened, and the old blobs and scores are removed.
 */
#ifndef BZD_PUT_IN_PLACE_H
#define BZD_PUT_IN_PLACE_H

#include "collections/request.h"

/**
 * Calls `run` to make all edits of a request in place, if that is cheaper than copying pages. `run` makes at
 * most one edit for each element, by bzd_apply_put(). This returns BUSY if the caller has to make the edits
 * in another way. Unless it returns OK, no element has changed.
 */
blitzdb_status bzd_put_in_place(struct bzd_editing *editing, const struct bzd_request *request,
                                blitzdb_status (*run)(struct bzd_editing *, const struct bzd_request *));

/**
 * Implements bzd_apply_put() during bzd_put_in_place(). It may return BUSY if the name has the same hash as
 * an earlier name of the call whose edit is not finished yet.
 */
blitzdb_status bzd_put_reversibly(struct bzd_editing *editing, const struct bzd_edit *edit,
                                  struct bzd_found *found, bool is_last);

/** Returns true if bzd_put_in_place() has postponed an edit of a name with the same hash as `found`. */
bool bzd_put_is_pending(const struct bzd_editing *editing, const struct bzd_found *found);

/** Applies a PUT or an EXPIRE like bzd_editing_apply(), but may also be called during bzd_put_in_place(). */
static inline blitzdb_status bzd_apply_put(struct bzd_editing *editing, const struct bzd_edit *edit,
                                           struct bzd_found *found, bool is_last) {
    return editing->puts != NULL ? bzd_put_reversibly(editing, edit, found, is_last)
                                 : bzd_editing_apply(editing, edit, found, is_last);
}

#endif
