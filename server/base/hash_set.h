/**
 * @file
 * @brief A set of 64-bit hashes that only grows. Unlike map.h, it needs no allocation for each member.
 *
 * The hashes must be evenly distributed. A zeroed structure is an empty set.
 */
#ifndef BLITZDB_SERVER_HASH_SET_H
#define BLITZDB_SERVER_HASH_SET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct bzs_hash_set {
    uint64_t *slots;   /**< An empty slot is 0, so the hash 0 is stored as 1. */
    size_t slot_count; /**< 0 or a power of two */
    size_t count;
};

void bzs_hash_set_deinit(struct bzs_hash_set *set);

/** Adds a hash unless the set has it. Returns false, and changes nothing, if there is no memory. */
bool bzs_hash_set_add(struct bzs_hash_set *set, uint64_t hash);

bool bzs_hash_set_contains(const struct bzs_hash_set *set, uint64_t hash);

/** Begins to load the slot at which a search for a hash starts. */
static inline void bzs_hash_set_prefetch(const struct bzs_hash_set *set, uint64_t hash) {
    if (set->slot_count > 0)
        __builtin_prefetch(&set->slots[hash & (set->slot_count - 1)]);
}

#endif
