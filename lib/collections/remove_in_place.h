/**
 * @file
 * @brief Removes several elements of a collection atomically, without copying pages.
 *
 * A removal needs memory only if its page is shared. So the pages are checked and room in the log is reserved
 * before the first element is removed.
 */
#ifndef BZD_REMOVE_IN_PLACE_H
#define BZD_REMOVE_IN_PLACE_H

#include "collections/request.h"

/**
 * Removes the elements that a request names, as the only edits of a call. The request's callback, if it has
 * one, receives each element before its removal, or NULL for an absent name. This returns BUSY if the caller
 * has to remove the elements from a copy instead. Unless it returns OK, no element has changed, and the
 * callback was not called.
 */
blitzdb_status bzd_remove_in_place(struct bzd_editing *editing, const struct bzd_request *request);

#endif
