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
    struct bzd_shard_set *locked; /**< NULL once all shards are locked */
    bool was_busy;                /**< The lock of a shard could not be taken. */
    int64_t now_ms;
    struct bzd_key_walk walk; /**< the walk that supplies the keys */
    blitzdb_scan_fn fn;       /**< the caller's callback */
    void *user;
    size_t count;
    struct bzd_slice keys[FETCHED_AT_ONCE];
    struct bzd_probe probes[FETCHED_AT_ONCE];
    uint8_t key_bytes[KEY_BYTES_AT_ONCE + BZD_KEY_ROOM];
};

/** Locks all shards, or only those of the fetched keys. Returns false if one of them is busy. */
static bool lock_shards(struct fetching *fetching, bool needs_all) {
    struct bzd_store *store = fetching->store;
    struct bzd_shard_set wanted = {0};
    if (fetching->locked == NULL)
        return true;
    for (size_t i = 0, count = needs_all ? store->shard_count : fetching->count; i < count; i++)
        bzd_shard_set_add(&wanted,
                          needs_all ? (uint32_t)i : bzd_store_shard_index(store, fetching->probes[i].hash));
    fetching->was_busy = !bzd_store_read_try(store, &wanted, fetching->locked);
    if (needs_all)
        fetching->locked = NULL;
    fetching->now_ms = bzd_clock_ms(fetching->db);
    return !fetching->was_busy;
}

/**
 * Starts the lookups of the fetched keys. Each step has a short loop of its own, because only the misses of
 * instructions that are close together overlap.
 */
static void begin_lookups(struct fetching *fetching) {
    struct bzd_probe *const probes = fetching->probes, *const end = probes + fetching->count;
    for (struct bzd_probe *probe = probes; probe < end; probe++)
        bzd_probe_begin(probe, bzd_store_table(fetching->store, fetching->keyspace, probe->hash),
                        probe->hash);
    for (size_t begin = 0, count; begin < fetching->count; begin += count) {
        count = fetching->count - begin < PROBED_AT_ONCE ? fetching->count - begin : PROBED_AT_ONCE;
        bzd_probe_entries(probes + begin, count);
    }
    /* A processor may drop some of so many prefetches, so they are repeated. */
    for (const struct bzd_probe *probe = probes; probe < end; probe++) {
        bzd_prefetch(probe->block);
        bzd_prefetch(probe->block + 64);
        bzd_prefetch(probe->block + probe->table->entry_reach);
    }
}

/** Returns true if an entry holds a small string without an expiry. */
static bool is_plain(const uint8_t *block) {
    return block[0] <= BZD_ENTRY_KEYSPACE_MASK;
}

static const struct bzd_shard *shard_of(const struct fetching *fetching, const struct bzd_probe *probe) {
    return &fetching->store->shards[bzd_store_shard_index(fetching->store, probe->hash)];
}

static bool has_expired(const struct fetching *fetching, const struct bzd_probe *probe) {
    const struct bzd_shard *shard = shard_of(fetching, probe);
    return bzd_shard_may_expire(shard, probe->block) &&
           bzd_shard_has_expired(shard, probe->block, fetching->now_ms);
}

/**
 * Stores the entry of each fetched key in its probe. Returns false if a shard is busy. It locks all shards if
 * more keys may follow. That includes the case where a later key must replace an expired key.
 */
static bool find_entries(struct fetching *fetching, bool is_last) {
    struct bzd_probe *probes = fetching->probes;
    const bool replaces_expired =
        fetching->walk.left == 0 && (fetching->flags & BLITZDB_KEYS_WITH_EXPIRED) == 0;
    bool needs_more_keys = false;
    for (size_t i = 0; i < fetching->count; i++)
        probes[i].hash = bzd_store_hash(fetching->store, fetching->keyspace, fetching->keys[i]);
    if (!lock_shards(fetching, !is_last))
        return false;
    begin_lookups(fetching);
    for (size_t i = 0; i < fetching->count; i++) {
        const bzd_ref ref = bzd_probe_finish(&probes[i], fetching->keys[i], &probes[i].block);
        BZD_ASSERT(ref != 0);
        (void)ref;
        needs_more_keys |=
            !is_plain(probes[i].block) && replaces_expired && has_expired(fetching, &probes[i]);
    }
    return !needs_more_keys || lock_shards(fetching, true);
}

/** Passes any kind of entry to the caller, unless it has expired. */
static void show_any(struct fetching *fetching, const struct bzd_probe *probe) {
    struct bzd_entry entry;
    bzd_entry_decode(probe->block, &entry);
    if (has_expired(fetching, probe)) {
        entry.expire_at_ms = -1;
        if ((fetching->flags & BLITZDB_KEYS_WITH_EXPIRED) == 0) {
            fetching->walk.left++;
            return;
        }
    }
    fetching->walk.status =
        bzd_scan_entry(shard_of(fetching, probe), &entry, (fetching->flags & BLITZDB_KEYS_WITH_VALUES) != 0,
                       fetching->fn, fetching->user);
}

static void show_fetched(struct fetching *fetching, bool is_last) {
    const bool with_values = (fetching->flags & BLITZDB_KEYS_WITH_VALUES) != 0;
    if (!find_entries(fetching, is_last))
        fetching->walk.left = fetching->count = 0;
    for (size_t i = 0; i < fetching->count && fetching->walk.status == BLITZDB_OK; i++) {
        const uint8_t *block = fetching->probes[i].block, *key = block + BZD_ENTRY_SMALL_HEADER;
        if (with_values && is_plain(block))
            fetching->fn(fetching->user, &(blitzdb_scan_entry){key, block[1], key + block[1], block[2], 0});
        else
            show_any(fetching, &fetching->probes[i]);
    }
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
                            struct bzd_shard_set *locked) {
    struct fetching fetching; /* An initializer would clear the large arrays. */
    fetching.db = db;
    fetching.store = &db->core->store;
    fetching.keyspace = keyspace;
    fetching.flags = flags;
    fetching.locked = locked;
    fetching.was_busy = false;
    fetching.now_ms = locked == NULL ? bzd_clock_ms(db) : 0;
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
    if (fetching.was_busy)
        return false;
    walk->left = fetching.walk.left;
    walk->status = fetching.walk.status;
    return true;
}
