/**
 * @file
 * @brief Admits a write before it takes any lock: the log must accept records, and there must be memory for
 * it.
 */
#ifndef BZD_ADMIT_H
#define BZD_ADMIT_H

#include "write/section.h"

/**
 * Checks that a write may proceed, and makes room for the `growth` bytes of keys and values that it adds. A
 * `growth` of 0 means that the write frees memory, or adds so little that it is never refused for memory.
 * Returns MEMORY_LIMIT if there is no room, INVALID in a read-only section, or the error with which the log
 * refuses records.
 */
blitzdb_status bzd_admit(const blitzdb *db, size_t growth);

/**
 * Evicts keys, if necessary, after a write that may have exceeded the memory limit. Inside a section (a
 * transaction of blitzdb/section.h) nothing is evicted until the section ends.
 */
void bzd_admit_after_write(const blitzdb *db);

/**
 * Makes room after a write that set an expiry, because the first expiry in a shard allocates an index of
 * deadlines for which no room was made. `claim_before` is the store's `table_claim` before the write.
 */
void bzd_admit_after_expiry(const blitzdb *db, uint64_t claim_before);

/**
 * Evicts down to the memory limit, unless the handle belongs to a section. Returns true if a write may add
 * memory. This is for a write that learns how much it adds only under its locks.
 */
bool bzd_admit_may_grow(const blitzdb *db);

#endif
