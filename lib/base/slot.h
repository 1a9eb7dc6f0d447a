/**
 * @file
 * @brief The hash slot of a key, as the specification of Redis Cluster defines it.
 */
#ifndef BZD_SLOT_H
#define BZD_SLOT_H

#include "base/bytes.h"

/** Returns the CRC-16 of the key's hash tag, or of the whole key if it has none, modulo ::BLITZDB_SLOTS. */
unsigned bzd_slot_of(struct bzd_slice key);

#endif
