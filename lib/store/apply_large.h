/**
 * @file
 * @brief Does the slow work of applying a large change while no lock is held, so that readers keep running.
 *
 * Only the thread that applies records may call these functions, and it must hold no lock.
 */
#ifndef BZD_APPLY_LARGE_H
#define BZD_APPLY_LARGE_H

#include "store/store.h"

/** Returns true for a JOIN, and for an EDIT that removes a large range of a sorted set. */
bool bzd_record_is_large(const struct bzd_record *record);

/**
 * Applies an EDIT to a copy-on-write copy, which then replaces the collection. Returns false, and changes
 * nothing, if that is not possible. The record must then be applied in the ordinary way.
 */
bool bzd_store_apply_to_copy(struct bzd_store *store, const struct bzd_record *edit);

/**
 * Reassembles a change that was logged as several PART records and a final JOIN record. It appends the
 * contents of the parts to `records`, and frees the parts. Returns NO_MEMORY, or CORRUPT if parts are
 * missing. The caller validates the records.
 */
blitzdb_status bzd_store_join_parts(struct bzd_store *store, const struct bzd_record *join,
                                    struct bzd_buffer *records);

#endif
