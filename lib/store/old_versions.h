/**
 * @file
 * @brief The old versions of keys that a read view has saved from one partition, in a chained hash table.
 *
 * The low bits of a hash choose the chain, as they choose the bucket in the partition's table. A scan can
 * therefore go through both tables side by side. The lock of the partition's shard guards everything here.
 */
#ifndef BZD_OLD_VERSIONS_H
#define BZD_OLD_VERSIONS_H

#include "types/value.h"

/** A copy of an entry. It holds a reference to the entry's collection or large string. */
struct bzd_old_version {
    struct bzd_old_version *next;
    uint64_t hash;
    uint64_t held_bytes;   /**< an upper estimate of the heap memory that only this version still needs */
    uint32_t measured_kib; /**< the KiB that the last measurement of `held_bytes` had to read */
    uint8_t entry[];
};

/** A zeroed table is empty. */
struct bzd_old_versions {
    struct bzd_old_version **chains;
    uint32_t chain_count; /**< 0 or a power of two */
    uint32_t next_chain;  /**< where bzd_old_versions_any() looks first */
    uint64_t count;
};

/** Returns the memory of a version and its share of the table, without `held_bytes`. */
uint64_t bzd_old_version_bytes(const uint8_t *entry);

/** Saves a copy of an entry whose key is not in the table. Returns NULL if there is no memory. */
struct bzd_old_version *bzd_old_versions_add(struct bzd_old_versions *all, struct bzd_heap *heap,
                                             uint64_t hash, const uint8_t *entry);
/** Returns the version of a key, or NULL. */
struct bzd_old_version *bzd_old_versions_find(const struct bzd_old_versions *all, uint64_t hash,
                                              struct bzd_slice key);
/** Returns any version, or NULL if the table is empty. Removing all of them this way takes linear time. */
struct bzd_old_version *bzd_old_versions_any(struct bzd_old_versions *all);
/** Removes and frees a version. The table frees its own memory with its last version. */
void bzd_old_versions_remove(struct bzd_old_versions *all, struct bzd_heap *heap,
                             struct bzd_old_version *version);

/** Returns the first version in the chain of a hash, or NULL. */
static inline struct bzd_old_version *bzd_old_versions_chain(const struct bzd_old_versions *all,
                                                             uint64_t hash) {
    return all->count > 0 ? all->chains[hash & (all->chain_count - 1)] : NULL;
}

#endif
