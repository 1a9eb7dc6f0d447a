/**
 * @file
 * @brief The sweep: gives back the memory of expired entries and moves others together.
 */
#ifndef BZD_EXPIRE_H
#define BZD_EXPIRE_H

#include "write/core.h"

/** Sweeps some buckets, for half a millisecond or so; returns true if more should follow at once. No lock is
 * held. */
bool bzd_expire_sweep(struct bzd_core *core);

/** Sweeps all shards where elements may have expired to their ends, behind a recovery: that has brought them
 * back, and with them a large collection that has no others. */
void bzd_expire_elements(struct bzd_core *core);

#endif
