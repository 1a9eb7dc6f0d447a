/**
 * @file
 * @brief A keyed hash for untrusted input. Its secret key prevents deliberate collisions.
 *
 * It is the library's SipHash-1-3 (blitzdb_siphash()). The function is pure, and any thread may call it.
 */
#ifndef BLITZDB_SERVER_KEYED_HASH_H
#define BLITZDB_SERVER_KEYED_HASH_H

#include <stddef.h>
#include <stdint.h>

/** The secret. */
struct bzs_hash_key {
    uint64_t words[2];
};

/** Takes a secret from the system; if that fails, from the clock and an address. */
void bzs_hash_key_init(struct bzs_hash_key *key);

uint64_t bzs_hash(const struct bzs_hash_key *key, const void *data, size_t size);

#endif
