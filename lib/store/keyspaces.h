/**
 * @file
 * @brief The keyspaces of a store: where their partitions are, and how users' keyspace numbers map to them.
 *
 * A keyspace has two numbers. Users choose it by its *selected* number, as with SELECT, while entries and
 * records contain its *stored* number. The *map* translates between the two, so that swapping two keyspaces
 * moves no key. The map changes only while every shard is locked for writing. A caller that has to hash a key
 * before it has a lock reads the version of the map first, and starts again if the version differs once it
 * has the lock.
 *
 * A store can always hold ::BLITZDB_KEYSPACES_MAX keyspaces, so it can apply any record. A keyspace takes
 * memory from its first key on. The option `keyspaces` only limits the numbers that callers may select.
 */
#ifndef BZD_KEYSPACES_H
#define BZD_KEYSPACES_H

#include "store/partition.h"
#include "types/record.h"

/** One stored keyspace. It lives until the database is closed. */
struct bzd_keyspace {
    /** The number of keys in each hash slot, or NULL if they are not counted. */
    _Atomic uint32_t *slot_counts;
    /** Indexed by shard; NULL if the keyspace never had a key there. */
    struct bzd_partition *_Atomic partitions[];
};

struct bzd_keyspaces {
    /* These fields are constant after open. */
    const blitzdb_env *env;
    uint32_t shard_count;
    bool counts_slots;
    /** This empty partition is used in place of any that does not exist. It is never written. */
    struct bzd_partition none;
    /* These fields are changed under the write locks of all shards. */
    _Atomic uint64_t version;
    unsigned map_end; /**< Keyspaces from this number on map to themselves. */
    /* Each element is the mapped number XOR its own index, so that all zeros are the identity map. */
    _Atomic uint16_t to_stored[BLITZDB_KEYSPACES_MAX];
    uint16_t to_selected[BLITZDB_KEYSPACES_MAX];
    /* These fields are atomic and need no lock. */
    _Atomic uint32_t end; /**< No keyspace with this stored number or a higher one has been created. */
    /** Indexed by stored number; NULL if the keyspace was never used. */
    struct bzd_keyspace *_Atomic all[BLITZDB_KEYSPACES_MAX];
};

/** The identity map as a MAP record encodes it: four bits for each of the first 16 keyspaces. */
#define BZD_MAP_IDENTITY UINT64_C(0xFEDCBA9876543210)

/** The maximum size of the (selected, stored) pairs in a WIDE_MAP record. */
enum { BZD_MAP_BYTES_MAX = 4 * BLITZDB_KEYSPACES_MAX };

/** Initializes zeroed keyspaces; it allocates nothing. */
void bzd_keyspaces_init(struct bzd_keyspaces *keyspaces, const blitzdb_env *env, uint32_t shard_count);
/** Frees the keyspaces, but not their partitions, which belong to the shards. */
void bzd_keyspaces_deinit(struct bzd_keyspaces *keyspaces);

/** Returns the stored keyspace of a selected one. The result stays valid while any shard is locked. */
static inline __attribute__((always_inline)) unsigned
bzd_keyspaces_stored(const struct bzd_keyspaces *keyspaces, unsigned selected) {
    return selected ^ atomic_load_explicit(&keyspaces->to_stored[selected], memory_order_relaxed);
}

/** Returns the number under which users see a stored keyspace. The caller has locked any shard. */
static inline unsigned bzd_keyspaces_selected(const struct bzd_keyspaces *keyspaces, unsigned stored) {
    return stored ^ keyspaces->to_selected[stored];
}

/** Returns a stored keyspace, or NULL if it was never used. It needs no lock. */
static inline struct bzd_keyspace *bzd_keyspaces_find(const struct bzd_keyspaces *keyspaces,
                                                      unsigned stored) {
    return atomic_load_explicit(&keyspaces->all[stored], memory_order_acquire);
}

/** Returns a stored keyspace and creates it if need be, or NULL if there is no memory. It needs no lock. */
struct bzd_keyspace *bzd_keyspaces_create(struct bzd_keyspaces *keyspaces, unsigned stored);

/**
 * Returns the partition of a keyspace in a shard, or NULL if there is none or `keyspace` is NULL. It needs no
 * lock.
 */
static inline struct bzd_partition *bzd_keyspace_partition(const struct bzd_keyspace *keyspace,
                                                           uint32_t shard_index) {
    return keyspace != NULL ? atomic_load_explicit(&keyspace->partitions[shard_index], memory_order_acquire)
                            : NULL;
}

/**
 * Returns true if `map`, the `number` field of a MAP record, holds each of the values 0 to 15 exactly once.
 */
bool bzd_map_is_valid(uint64_t map);
/** Returns true if a MAP or WIDE_MAP record gives each stored keyspace exactly one number. */
bool bzd_map_record_is_valid(const struct bzd_record *record);
/** Replaces the map by that of a valid record. */
void bzd_keyspaces_apply_map(struct bzd_keyspaces *keyspaces, const struct bzd_record *record);
/**
 * Returns a record of the map as it would be after swapping the selected keyspaces `first` and `second`. Pass
 * the same number twice to get the current map. It is a MAP if the first 16 keyspaces suffice, and otherwise
 * a WIDE_MAP whose pairs are in `room`.
 */
struct bzd_record bzd_keyspaces_map_record(const struct bzd_keyspaces *keyspaces, unsigned first,
                                           unsigned second, uint8_t room[BZD_MAP_BYTES_MAX]);
/**
 * Returns the map in the form that a snapshot's header stores. If the map needs a WIDE_MAP record, it does
 * not fit there, and this returns the identity map.
 */
uint64_t bzd_keyspaces_header_map(const struct bzd_keyspaces *keyspaces);

#endif
