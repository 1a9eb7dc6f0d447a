/**
 * @file
 * @brief Admits a write before it takes any lock: the log must accept records, and there must be memory for
 * it.
 */
#ifndef BZD_ADMIT_H
#define BZD_ADMIT_H

#include "write/section.h"

/**
 * Admits a write that adds `growth` bytes of keys and values. Growth 0 stands for a write that frees memory,
 * or adds so little that it is never refused. Returns INVALID in a read-only section.
 */
blitzdb_status bzd_admit(const blitzdb *db, size_t growth);

/**
 * Makes room after a write that may have exceeded the memory limit. In a section it does nothing, because the
 * end of the section makes room.
 */
void bzd_admit_after_write(const blitzdb *db);

/**
 * Makes room after a write that set an expiry, because the first expiry in a shard allocates an index of
 * deadlines for which no room was made. `claim_before` is the store's `table_claim` before the write.
 */
void bzd_admit_after_expiry(const blitzdb *db, uint64_t claim_before);

/** Makes room, unless the handle is a section's, and returns true if a write may add memory. This is for a
 * write that learns how much it adds only under its locks. */
bool bzd_admit_may_grow(const blitzdb *db);

#endif
