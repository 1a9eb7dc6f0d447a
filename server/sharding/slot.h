/**
 * @file
 * @brief The slot of a key, as the specification of Redis Cluster defines it.
 */
#ifndef BLITZDB_SERVER_SLOT_H
#define BLITZDB_SERVER_SLOT_H

#include <blitzdb/keyspace.h>

#include "base/slice.h"

enum { BZS_SLOTS = BLITZDB_SLOTS, BZS_NO_SLOT = -1 };

/**
 * Returns the slot of a key, from the CRC-16/XMODEM of the key or of its hash tag. The hash tag is the text
 * between the first '{' and the next '}', unless that is empty.
 */
int bzs_slot_of(struct bzs_slice key);

/**
 * Returns the slot of every key that a SORT pattern can produce, or ::BZS_NO_SLOT if the slot depends on what
 * replaces the '*'.
 */
int bzs_slot_of_pattern(struct bzs_slice pattern);

#endif
