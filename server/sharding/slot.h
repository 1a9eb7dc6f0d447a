/**
 * @file
 * @brief The slot of a key, as the specification of Redis Cluster defines it.
 */
#ifndef BLITZDB_SERVER_SLOT_H
#define BLITZDB_SERVER_SLOT_H

#include <blitzdb/keyspace.h>

#include "base/slice.h"

enum { BZS_SLOTS = BLITZDB_SLOTS, BZS_NO_SLOT = -1 };

/** CRC-16/XMODEM of the key, or of its tag: what stands between the first '{' and the next '}', if any. */
int bzs_slot_of(struct bzs_slice key);

/** The slot of all keys that come of a pattern of SORT, whatever replaces its '*'; or ::BZS_NO_SLOT. */
int bzs_slot_of_pattern(struct bzs_slice pattern);

#endif
