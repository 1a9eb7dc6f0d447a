/**
 * @file
 * @brief Writes one key without a transaction, as the fast path of SET with options, EXPIRE and INCR.
 *
 * A transaction stages a new entry for almost every change, because a later change may fail. A direct write
 * makes a single change, so it appends the record and then changes the entry in place if its layout stays the
 * same. That is the usual case in a cache, where a key with an expiry gets another value and a later expiry.
 *
 * Each function returns false, without a change, if the write needs a transaction: the key has expired, an
 * index covers it, or the write deletes it. Otherwise `status_out` receives the result of the public call.
 * The handle may be a section's, but not a scope's, and the arguments have been checked.
 */
#ifndef BZD_DIRECT_WRITE_H
#define BZD_DIRECT_WRITE_H

#include "write/core.h"

/** Implements blitzdb_set_with() for validated options. Returns false for conditions that compare values. */
bool bzd_direct_write_set(blitzdb *db, struct bzd_slice key, struct bzd_slice value,
                          const blitzdb_set_options *options, blitzdb_status *status_out);
/** Implements blitzdb_expire_at(). */
bool bzd_direct_write_expire(blitzdb *db, struct bzd_slice key, int64_t expire_at_ms, unsigned flags,
                             blitzdb_status *status_out);
/** Implements blitzdb_increment(). `result_out` may be NULL. */
bool bzd_direct_write_increment(blitzdb *db, struct bzd_slice key, int64_t delta, int64_t *result_out,
                                blitzdb_status *status_out);

#endif
