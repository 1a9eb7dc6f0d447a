#include "api/order_entries.h"

#include "api/entry_read.h"
#include "write/spot.h"

enum { FETCHED_AT_ONCE = 128, PROBED_AT_ONCE = 64, KEY_BYTES_AT_ONCE = 4096 };

/** Keys whose entries are looked up together, so that the cache misses overlap. */
struct fetching {
    const blitzdb *db;
    struct bzd_store *store;
    unsigned keyspace;
    uint32_t flags;
    uint32_t locked_shards;   /**< The shards below this index stay locked until the walk has ended. */
    bool was_busy;            /**< The lock of a shard could not be taken. */
    bool has_time;            /**< An entry has needed the clock, so `now_ms` is set. */
    int64_t now_ms;           /**< the time at which expiry is judged */
    struct bzd_key_walk walk; /**< the walk that supplies the keys */
    blitzdb_scan_fn fn;       /**< the caller's callback */
    void *user;
    size_t count;
    size_t key_locks; /**< The first `key_locks` keys each hold one read lock on their shard. */
    struct bzd_slice keys[FETCHED_AT_ONCE];
    struct bzd_shard *shards[FETCHED_AT_ONCE];
    struct bzd_probe probes[FETCHED_AT_ONCE];
    uint8_t key_bytes[KEY_BYTES_AT_ONCE + BZD_KEY_ROOM];
};

/** Finds the hash and the shard of each fetched key. */
static void hash_keys(struct fetching *fetching) {
    const struct bzd_store *store = fetching->store;
    struct bzd_shard *const *shards = store->shard_at;
    const uint32_t shard_mask = store->shard_count - 1;
    const unsigned keyspace = fetching->keyspace;
    for (size_t i = 0, count = fetching->count; i < count; i++) {
        const uint64_t hash = fetching->probes[i].hash = bzd_store_hash(store, keyspace, fetching->keys[i]);
        fetching->shards[i] = shards[bzd_shard_bits(hash) & shard_mask];
    }
}

/** Takes one read lock per key, so a shard may be locked several times. Returns false if a shard is busy. */
static bool lock_shards_of_keys(struct fetching *fetching) {
    const size_t count = fetching->count;
    size_t locked = 0;
    while (locked < count && bzd_rwlock_read_try(&fetching->shards[locked]->lock))
        locked++;
    fetching->key_locks = locked;
    return locked == count;
}

/** Locks all shards that are not locked yet. Returns false if one of them is busy. */
static bool lock_all_shards(struct fetching *fetching) {
    struct bzd_store *store = fetching->store;
    for (; fetching->locked_shards < store->shard_count; fetching->locked_shards++)
        if (!bzd_rwlock_read_try(&store->shards[fetching->locked_shards].lock))
            return false;
    return true;
}

/**
 * Starts the lookups of the fetched keys. Each step has a short loop of its own, because only the misses of
 * instructions that are close together overlap.
 */
static void begin_lookups(struct fetching *fetching) {
    struct bzd_probe *const probes = fetching->probes;
    const size_t count = fetching->count;
    const unsigned keyspace = fetching->keyspace;
    for (size_t i = 0; i < count; i++)
        bzd_probe_begin(&probes[i], bzd_shard_table(fetching->shards[i], keyspace), probes[i].hash);
    for (size_t begin = 0; begin < count; begin += PROBED_AT_ONCE)
        bzd_probe_entries(probes + begin, count - begin < PROBED_AT_ONCE ? count - begin : PROBED_AT_ONCE);
    /* A processor may drop some of so many prefetches, so they are repeated. */
    const size_t reach = probes->table->entry_reach;
    for (size_t i = 0; i < count; i++) {
        const uint8_t *block = probes[i].block;
        bzd_prefetch(block);
        bzd_prefetch(block + reach / 2);
        bzd_prefetch(block + reach);
    }
}

/** Returns true if an entry holds a small string without an expiry. */
static inline bool is_plain(const uint8_t *block) {
    return block[0] <= BZD_ENTRY_KEYSPACE_MASK;
}

/** Stores the entry of each fetched key in its probe. Returns true if all entries are plain. */
static bool finish_lookups(struct fetching *fetching) {
    bool are_plain = true;
    for (size_t i = 0, count = fetching->count; i < count; i++) {
        struct bzd_probe *probe = &fetching->probes[i];
        const struct bzd_slice key = fetching->keys[i];
        const uint8_t *block = probe->block;
        BZD_ASSERT(probe->ref != 0);
        if (__builtin_expect(is_plain(block) &&
                                 bzd_slice_equal(bzd_slice_of(block + BZD_ENTRY_SMALL_HEADER, block[1]), key),
                             1))
            continue;
        (void)bzd_probe_finish(probe, key, &probe->block);
        are_plain &= is_plain(probe->block);
    }
    return are_plain;
}

static bool has_expired(const struct fetching *fetching, size_t i) {
    const uint8_t *block = fetching->probes[i].block;
    return bzd_shard_may_expire(fetching->shards[i], block) &&
           bzd_shard_has_expired(fetching->shards[i], block, fetching->now_ms);
}

/** Returns true if the walk has reached its limit, but has to go on to replace a key that has expired. */
static bool needs_more_keys(const struct fetching *fetching) {
    if (fetching->walk.left > 0 || (fetching->flags & BLITZDB_KEYS_WITH_EXPIRED) != 0)
        return false;
    for (size_t i = 0; i < fetching->count; i++)
        if (has_expired(fetching, i))
            return true;
    return false;
}

/**
 * Locks shards and finds the entries of the fetched keys. Returns false if a shard is busy. It locks all
 * shards if more keys may follow. Expiry is judged at a time at which all of the walk's locks are held.
 */
static bool find_entries(struct fetching *fetching, bool is_last) {
    const bool needs_all = !is_last || fetching->locked_shards == fetching->store->shard_count;
    hash_keys(fetching);
    if (!(needs_all ? lock_all_shards(fetching) : lock_shards_of_keys(fetching)))
        return false;
    begin_lookups(fetching);
    if (finish_lookups(fetching) || fetching->has_time)
        return true;
    fetching->has_time = true;
    fetching->now_ms = bzd_clock_ms(fetching->db);
    if (needs_all || !needs_more_keys(fetching))
        return true;
    const bool is_locked = lock_all_shards(fetching);
    fetching->now_ms = bzd_clock_ms(fetching->db); /* More keys may have expired meanwhile. */
    return is_locked;
}

/** Passes any kind of entry to the caller, unless it has expired. */
static __attribute__((noinline)) void show_any(struct fetching *fetching, size_t i) {
    struct bzd_entry entry;
    bzd_entry_decode(fetching->probes[i].block, &entry);
    if (has_expired(fetching, i)) {
        entry.expire_at_ms = -1;
        if ((fetching->flags & BLITZDB_KEYS_WITH_EXPIRED) == 0) {
            fetching->walk.left++;
            return;
        }
    }
    fetching->walk.status =
        bzd_scan_entry(fetching->shards[i], &entry, (fetching->flags & BLITZDB_KEYS_WITH_VALUES) != 0,
                       fetching->fn, fetching->user);
}

/**
 * Passes the entries of the fetched keys to the caller. If the shards were locked once for each key, each
 * lock is released after that key's callback.
 */
static void show_fetched(struct fetching *fetching, bool is_last) {
    const bool with_values = (fetching->flags & BLITZDB_KEYS_WITH_VALUES) != 0;
    fetching->key_locks = 0;
    if (!find_entries(fetching, is_last)) {
        fetching->was_busy = true;
        fetching->walk.left = fetching->count = 0;
    }
    const size_t count = fetching->walk.status == BLITZDB_OK ? fetching->count : 0;
    const size_t key_locks = fetching->key_locks;
    size_t i = 0;
    for (; i < count; i++) {
        const uint8_t *block = fetching->probes[i].block, *key = block + BZD_ENTRY_SMALL_HEADER;
        if (__builtin_expect(with_values && is_plain(block), 1)) {
            fetching->fn(fetching->user, &(blitzdb_scan_entry){key, block[1], key + block[1], block[2], 0});
        } else {
            show_any(fetching, i);
            if (fetching->walk.status != BLITZDB_OK)
                break;
        }
        if (key_locks > 0)
            bzd_rwlock_read_release(&fetching->shards[i]->lock);
    }
    for (; i < key_locks; i++)
        bzd_rwlock_read_release(&fetching->shards[i]->lock);
    fetching->count = 0;
    fetching->walk.room = fetching->key_bytes;
}

/** Keeps a key where the walk has put it. Reading it now would wait until the walk's stores are complete. */
static void fetch_key(void *user, const blitzdb_scan_entry *entry) {
    struct fetching *fetching = user;
    struct bzd_key_walk *walk = &fetching->walk;
    fetching->keys[fetching->count++] = bzd_slice_of(entry->key, entry->key_size);
    if (entry->key == walk->room)
        walk->room += entry->key_size;
    if (fetching->count == FETCHED_AT_ONCE || walk->left == 0 ||
        walk->room > fetching->key_bytes + KEY_BYTES_AT_ONCE)
        show_fetched(fetching, walk->left == 0);
}

bool bzd_order_walk_entries(const blitzdb *db, unsigned keyspace, uint32_t flags, struct bzd_key_walk *walk,
                            uint32_t *locked_shards) {
    struct fetching fetching; /* An initializer would clear the large arrays. */
    fetching.db = db;
    fetching.store = &db->core->store;
    fetching.keyspace = keyspace;
    fetching.flags = flags;
    fetching.locked_shards = *locked_shards;
    fetching.was_busy = fetching.has_time = false;
    fetching.now_ms = 0;
    fetching.walk = *walk;
    fetching.walk.fn = fetch_key;
    fetching.walk.user = &fetching;
    fetching.walk.room = fetching.key_bytes;
    fetching.fn = walk->fn;
    fetching.user = walk->user;
    fetching.count = 0;
    bzd_key_tree_walk(&db->core->orders.trees[keyspace], &fetching.walk);
    if (fetching.count > 0)
        show_fetched(&fetching, true);
    *locked_shards = fetching.locked_shards;
    if (fetching.was_busy)
        return false;
    walk->left = fetching.walk.left;
    walk->status = fetching.walk.status;
    return true;
}
