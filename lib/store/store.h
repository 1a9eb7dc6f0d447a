/**
 * @file
 * @brief The data in memory: all shards, their arenas, the hash key and the keyspace map. No log, no files.
 *
 * A key's hash picks its shard by the top bits. Keyspaces as users number them are *selected* ones; entries
 * and records carry *stored* ones; the map (four bits per selected number) ties them, so that exchanging two
 * keyspaces changes one word. The map changes only while every shard is locked for writing.
 *
 * Point operations lock one shard. Operations on several keys collect their shards in a bzd_shard_set and
 * take the locks in ascending order, which is what makes deadlock impossible.
 */
#ifndef BZD_STORE_H
#define BZD_STORE_H

#include "store/attachment.h"
#include "store/shard.h"

enum {
    BZD_SHARDS_MAX = 1024,
    BZD_SHARDS_DEFAULT = 128,
    BZD_ENTRY_ARENAS = 4, /**< those of the heap follow */
    BZD_ARENAS = BZD_ENTRY_ARENAS + BZD_HEAP_ARENAS,
};

/** A collection that PART records have built, and that waits for its key. */
struct bzd_parts {
    struct bzd_parts *next;
    uint64_t number;
    struct bzd_value value;
};

struct bzd_store {
    /* constant after init */
    const blitzdb_env *env;
    struct bzd_hash_key hash_key;
    uint32_t shard_count;
    struct bzd_shard *shards;
    struct bzd_shard **shard_at; /**< the address of each */
    void *shards_memory;
    /* atomic; changes under all write locks. Every call reads it: it stands apart from what calls write. */
    _Atomic uint64_t keyspace_map;
    struct bzd_arena arenas[BZD_ARENAS];
    struct bzd_heap heap;
    struct bzd_parts *parts; /**< a list, while records are applied; see apply.h */
    /* changes under all write locks */
    struct bzd_attachment *attachments;
    struct bzd_followers followers;
    /* atomic; changes when a table grows or shrinks */
    _Atomic uint64_t table_claim; /**< bytes of all tables and followers, and what tables are about to take */
    _Atomic uint64_t follower_bytes;
    _Atomic uint64_t retired_bytes; /**< kept for the guard's readers: no eviction would free them */
};

/** Which shards an operation locks. */
struct bzd_shard_set {
    uint64_t words[BZD_SHARDS_MAX / 64];
};

blitzdb_status bzd_store_init(struct bzd_store *store, const blitzdb_env *env, uint32_t shard_count);
void bzd_store_deinit(struct bzd_store *store);

static inline uint64_t bzd_store_map(const struct bzd_store *store) {
    return atomic_load_explicit(&store->keyspace_map, memory_order_acquire);
}

/** Stored keyspace of a selected one. */
static inline unsigned bzd_map_keyspace(uint64_t map, unsigned selected) {
    return (unsigned)(map >> (4 * selected)) & 15u;
}

/** Every selected keyspace is stored under its own number. */
#define BZD_MAP_IDENTITY UINT64_C(0xFEDCBA9876543210)

/** True if each stored keyspace occurs exactly once. */
bool bzd_map_is_valid(uint64_t map);

static inline uint64_t bzd_store_hash(const struct bzd_store *store, unsigned stored_keyspace,
                                      struct bzd_slice key) {
    return bzd_hash(&store->hash_key, stored_keyspace, key);
}

/** The bits of a hash that choose the shard. */
static inline uint32_t bzd_shard_bits(uint64_t hash) {
    return (uint32_t)(hash >> 54);
}

/** How many of them tell the shards apart. */
static inline unsigned bzd_store_shard_bits(const struct bzd_store *store) {
    return (unsigned)__builtin_ctz(store->shard_count);
}

static inline uint32_t bzd_store_shard_index(const struct bzd_store *store, uint64_t hash) {
    return bzd_shard_bits(hash) & (store->shard_count - 1);
}

/** The place of a key. */
struct bzd_spot {
    struct bzd_shard *shard;
    unsigned keyspace; /**< as stored */
    uint64_t hash;
};

/** Finds the place of a key under a keyspace map: it holds as long as the map does. */
static inline __attribute__((always_inline)) void bzd_store_find_spot(const struct bzd_store *store,
                                                                      uint64_t map, unsigned selected,
                                                                      struct bzd_slice key,
                                                                      struct bzd_spot *spot_out) {
    unsigned keyspace = bzd_map_keyspace(map, selected);
    uint64_t hash = bzd_store_hash(store, keyspace, key);
    struct bzd_shard *shard = &store->shards[bzd_store_shard_index(store, hash)];
    *spot_out = (struct bzd_spot){shard, keyspace, hash};
}

static inline void bzd_shard_set_add(struct bzd_shard_set *set, uint32_t index) {
    set->words[index / 64] |= (uint64_t)1 << (index % 64);
}

static inline bool bzd_shard_set_has(const struct bzd_shard_set *set, uint32_t index) {
    return (set->words[index / 64] >> (index % 64) & 1) != 0;
}

/* Take and give back the locks of a set, in ascending order. */
void bzd_store_read_acquire(struct bzd_store *store, const struct bzd_shard_set *set);
void bzd_store_read_release(struct bzd_store *store, const struct bzd_shard_set *set);
void bzd_store_write_acquire(struct bzd_store *store, const struct bzd_shard_set *set);
void bzd_store_write_release(struct bzd_store *store, const struct bzd_shard_set *set);
void bzd_store_write_acquire_all(struct bzd_store *store);
void bzd_store_write_release_all(struct bzd_store *store);

/** Frees what a link of the list of parts points to, if anything. */
void bzd_store_drop_parts(struct bzd_store *store, struct bzd_parts **link);
void bzd_store_drop_all_parts(struct bzd_store *store);
/** Frees what no key has: parts, and all that the heap has dropped. No other thread applies records. */
void bzd_store_clear_away(struct bzd_store *store);
/** Makes the tables ready for so many entries, as far as there is memory. No other thread uses the store. */
void bzd_store_expect(struct bzd_store *store, uint64_t entries);
/** Empties stored keyspaces given as a bit set. Every shard is locked for writing by the caller. */
void bzd_store_flush(struct bzd_store *store, uint64_t keyspaces);

/** Tells who watches keys of two selected keyspaces that these were exchanged. Every shard is locked for
 * writing by the caller. */
void bzd_store_note_exchange(struct bzd_store *store, unsigned first, unsigned second);

/** Entries in a stored keyspace; expired ones that were not reclaimed included. No lock. */
uint64_t bzd_store_count(const struct bzd_store *store, unsigned stored_keyspace, uint64_t *expiring_out);
/** Bytes of entries, and of the blocks of collections. No lock. */
uint64_t bzd_store_data_bytes(const struct bzd_store *store);
/** Changes by callers since open. No lock. */
uint64_t bzd_store_count_writes(const struct bzd_store *store);
/** Bytes of entries, rounded to their blocks, of tables, and what the tables are about to take: what a write
 * is measured by, so that a table that grows does not pass the memory limit. A few loads, no lock. */
uint64_t bzd_store_claimed_bytes(const struct bzd_store *store);

#endif
