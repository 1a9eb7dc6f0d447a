/**
 * @file
 * @brief A set of keys that stores only a keyed hash of 128 bits for each, whatever the size of the key.
 */
#ifndef BLITZDB_TRANSFER_SEEN_KEYS_H
#define BLITZDB_TRANSFER_SEEN_KEYS_H

#include "base/keyed_hash.h"
#include "entry.h"

/** A zeroed set is empty. */
struct bzx_seen_keys {
    struct bzx_seen_key *slots;
    size_t count, capacity;
    struct bzs_hash_key secrets[2];
};

/**
 * Adds the keyspace and key of an entry, and sets `is_new_out` if they are new. Returns false if memory ran
 * out.
 */
bool bzx_seen_keys_add(struct bzx_seen_keys *seen, const struct bzx_entry *entry, bool *is_new_out);

void bzx_seen_keys_deinit(struct bzx_seen_keys *seen);

#endif
