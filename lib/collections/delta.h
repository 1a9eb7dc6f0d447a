/**
 * @file
 * @brief Replaces a collection with an edited copy of itself, and logs only the edits, which are the *delta*.
 *
 * A result that is stored under another key is logged in full, and not as a COPY record followed by an EDIT
 * record. After a replay of those records, the result would share pages with its source. Also, a salvage that
 * has lost an earlier change of the source would skip the EDIT.
 */
#ifndef BZD_DELTA_H
#define BZD_DELTA_H

#include "collections/call.h"

/** A replica applies an EDIT record under the key's lock, so a larger change must be logged in parts. */
enum { BZD_DELTA_SIZE_MAX = 256 * 1024 };

/**
 * Stores `value` under `target` without an expiry. The edits in `delta` must turn the key's current
 * collection into `value`. `inside` is the handle of a section or transaction that has locked the key.
 */
blitzdb_status bzd_delta_store(const struct bzd_buffer *delta, const struct bzd_value *value, blitzdb *inside,
                               const blitzdb_key *target);

#endif
