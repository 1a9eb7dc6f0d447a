/**
 * @file
 * @brief The data in memory: all shards, their arenas, the hash key and the keyspaces. No log, no files.
 *
 * A key's hash picks its shard by the top bits, and its keyspace picks the partition in that shard
 * (keyspaces.h).
 *
 * Point operations lock one shard. Operations on several keys collect their shards in a bzd_shard_set and
 * take the locks in ascending order, which is what makes deadlock impossible.
 */
#ifndef BZD_STORE_H
#define BZD_STORE_H

#include "store/attachment.h"
#include "store/dictionaries.h"
#include "store/shard.h"

enum {
    BZD_SHARDS_MAX = 1024,
    BZD_SHARDS_DEFAULT = 128,
    BZD_ENTRY_ARENAS = 4, /**< In `arenas`, the heap's arenas come after the arenas of entries. */
    BZD_ARENAS = BZD_ENTRY_ARENAS + BZD_HEAP_ARENAS,
};

/** A collection that PART records have built, and that waits for its ADOPT or JOIN record. */
struct bzd_parts {
    struct bzd_parts *next;
    uint64_t number;
    struct bzd_value value;
};

struct bzd_store {
    /* constant after init */
    const blitzdb_env *env;
    uint32_t shard_count;
    /** An arena asks the writers for a region. Unlike its neighbors, this flag changes, but rarely. */
    _Atomic bool wants_regions;
    struct bzd_shard *shards;
    struct bzd_shard **shard_at; /**< the address of each shard */
    void *shards_memory;
    struct bzd_hash_key hash_key;
    struct bzd_keyspaces keyspaces;
    struct bzd_arena arenas[BZD_ARENAS];
    struct bzd_heap heap;
    struct bzd_parts *parts; /**< a list that is used while records are applied; see apply.h */
    /* These fields change under the write locks of all shards. */
    struct bzd_attachments attachments;
    struct bzd_observers observers;
    struct bzd_read_view *views; /**< the open read views, newest first */
    /* atomic; changes when a table grows or shrinks */
    /** The bytes of all tables and observers, plus the bytes that growing tables are about to allocate. */
    _Atomic uint64_t table_claim;
    _Atomic uint64_t observer_bytes;
    /** Memory that is kept only for read views and running queries. Eviction cannot free it. */
    _Atomic uint64_t retired_bytes;
    _Atomic uint64_t view_bytes; /**< the memory that read views have allocated outside the arenas */
    /** The tables that wait to be freed after a flush (flush.h). */
    struct {
        struct bzd_mutex mutex;
        struct bzd_detached_list queue; /**< guarded by `mutex`; lacks the tables that are being worked on */
        _Atomic uint64_t table_count;   /**< in the queue or being worked on */
        /** The sums over all detached tables, including those that readers hold. */
        _Atomic uint64_t table_bytes, keys;
        _Atomic uint64_t freed_keys;
    } detached;
    struct bzd_dictionaries dictionaries; /**< those of compression.h, with their own locks */
};

/** Which shards an operation locks. */
struct bzd_shard_set {
    uint64_t words[BZD_SHARDS_MAX / 64];
};

blitzdb_status bzd_store_init(struct bzd_store *store, const blitzdb_env *env, uint32_t shard_count,
                              bool counts_slots);
/** Frees the store. No detached table may be left; see bzd_flush_free_all(). */
void bzd_store_deinit(struct bzd_store *store);

/** Sets `kept_idle_bytes` in all arenas. `memory_limit` is 0 if memory is not limited. */
void bzd_store_limit_idle_pages(struct bzd_store *store, uint64_t memory_limit);
/** Calls bzd_arena_allow_reuse() for all arenas. */
void bzd_store_allow_reuse(struct bzd_store *store, bool is_allowed);
/** Returns the pages to the system that the arenas were keeping for reuse, but may not keep any more. */
void bzd_store_return_kept_pages(struct bzd_store *store);
/** Calls bzd_arena_prepare() for all arenas. The caller holds no lock. */
void bzd_store_prepare_regions(struct bzd_store *store);

/**
 * Lets a writer prepare regions if several threads allocate and no background thread does it. Otherwise one
 * writer would fault in a huge page under its locks, and the others would wait. The caller holds no lock.
 */
static inline void bzd_store_prepare_if_asked(struct bzd_store *store) {
    if (atomic_load_explicit(&store->wants_regions, memory_order_relaxed))
        bzd_store_prepare_regions(store);
}

/** Returns a number that changes whenever the keyspace map does. */
static inline __attribute__((always_inline)) uint64_t bzd_store_map_version(const struct bzd_store *store) {
    return atomic_load_explicit(&store->keyspaces.version, memory_order_acquire);
}

/** Returns the stored keyspace of a selected one. The result stays valid while any shard is locked. */
static inline unsigned bzd_store_keyspace(const struct bzd_store *store, unsigned selected) {
    return bzd_keyspaces_stored(&store->keyspaces, selected);
}

static inline uint64_t bzd_store_hash(const struct bzd_store *store, unsigned stored_keyspace,
                                      struct bzd_slice key) {
    return bzd_hash(&store->hash_key, stored_keyspace, key);
}

/** Returns the bits of a hash that choose the shard. */
static inline uint32_t bzd_shard_bits(uint64_t hash) {
    return (uint32_t)(hash >> 54);
}

/** Returns how many bits of bzd_shard_bits() the store needs to tell its shards apart. */
static inline unsigned bzd_store_shard_bits(const struct bzd_store *store) {
    return (unsigned)__builtin_ctz(store->shard_count);
}

static inline uint32_t bzd_store_shard_index(const struct bzd_store *store, uint64_t hash) {
    return bzd_shard_bits(hash) & (store->shard_count - 1);
}

/** The location of a key: its shard, its stored keyspace and its hash. */
struct bzd_spot {
    struct bzd_shard *shard;
    unsigned keyspace; /**< as stored */
    uint64_t hash;
};

/** Returns the table at a key's location. Its shard is locked. */
static inline struct bzd_table *bzd_spot_table(const struct bzd_spot *spot) {
    return bzd_shard_table(spot->shard, spot->keyspace);
}

/** Returns the table in which a key with this hash is. Its shard is locked. */
static inline struct bzd_table *bzd_store_table(const struct bzd_store *store, unsigned stored_keyspace,
                                                uint64_t hash) {
    return bzd_shard_table(&store->shards[bzd_store_shard_index(store, hash)], stored_keyspace);
}

/** Finds the location of a key, which is valid until the keyspace map changes. */
static inline __attribute__((always_inline)) void bzd_store_find_spot(const struct bzd_store *store,
                                                                      unsigned selected, struct bzd_slice key,
                                                                      struct bzd_spot *spot_out) {
    unsigned keyspace = bzd_store_keyspace(store, selected);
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

/* These functions lock and unlock a set of shards, or all shards. They lock in ascending order. */
void bzd_store_read_acquire(struct bzd_store *store, const struct bzd_shard_set *set);
void bzd_store_read_release(struct bzd_store *store, const struct bzd_shard_set *set);
void bzd_store_write_acquire(struct bzd_store *store, const struct bzd_shard_set *set);
void bzd_store_write_release(struct bzd_store *store, const struct bzd_shard_set *set);
void bzd_store_write_acquire_all(struct bzd_store *store);
void bzd_store_write_release_all(struct bzd_store *store);

/**
 * Returns the list pointer that points to the parts with this number, or else the NULL pointer at the end.
 */
struct bzd_parts **bzd_store_parts_link(struct bzd_store *store, uint64_t number);
/**
 * Adds a read view of each collection in `store->parts` to the list `views`. The caller must free that list
 * even after NO_MEMORY. Every shard is locked.
 */
blitzdb_status bzd_store_view_parts(const struct bzd_store *store, struct bzd_parts **views);
/** Removes and frees the parts that a link points to, if there are any. */
void bzd_store_drop_parts(struct bzd_store *store, struct bzd_parts **link);
void bzd_store_drop_all_parts(struct bzd_store *store);
/**
 * Frees the data that belongs to no key: `parts` and the heap's dropped nodes. No other thread may be
 * applying records.
 */
void bzd_store_clear_away(struct bzd_store *store);
/**
 * Grows the tables of keyspace 0 for this many entries, as far as memory allows. No other thread uses the
 * store.
 */
void bzd_store_expect(struct bzd_store *store, uint64_t entries);

/**
 * Notifies the watches on keys in two selected keyspaces that the keyspaces were swapped. The caller has
 * locked every shard for writing.
 */
void bzd_store_note_exchange(struct bzd_store *store, unsigned first, unsigned second);

/**
 * Returns the number of entries in a stored keyspace, including expired ones that have not been removed yet.
 * `expiring_out`, which may be NULL, receives the number that have an expiry. It needs no lock.
 */
uint64_t bzd_store_count(const struct bzd_store *store, unsigned stored_keyspace, uint64_t *expiring_out);
/**
 * Returns the first shard from `index` on in which a selected keyspace was written since its last flush, or
 * the number of shards. It takes no lock, so it cannot rely on a key count of 0: a transaction may have
 * removed a key that it is about to write again.
 */
uint32_t bzd_store_next_used(const struct bzd_store *store, unsigned selected, uint32_t index);
/** Counts the entries of all keyspaces, as bzd_store_count() does for one. */
uint64_t bzd_store_count_all(const struct bzd_store *store, uint64_t *expiring_out);
/** Returns the bytes of all tables with their indexes of deadlines. It needs no lock. */
uint64_t bzd_store_table_bytes(const struct bzd_store *store);
/** Returns the bytes of all entries and of the blocks of collections. It needs no lock. */
uint64_t bzd_store_data_bytes(const struct bzd_store *store);
/** Returns the number of changes that callers have made since the database was opened. It needs no lock. */
uint64_t bzd_store_count_writes(const struct bzd_store *store);
/**
 * Returns the *claimed bytes*, which writes compare with the memory limit. They are all blocks in use plus
 * `table_claim`, less `retired_bytes` and the blocks that the heap keeps for reuse. Tables are counted before
 * they grow, so that their growth cannot exceed the limit. It takes a few loads and no lock.
 */
uint64_t bzd_store_claimed_bytes(const struct bzd_store *store);

#endif
