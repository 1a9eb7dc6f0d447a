/**
 * The calls of order.h: turning the key order on or off, and scanning a range atomically.
 *
 * A scan reads only the order tree if no values are wanted and nothing can expire. Otherwise all shards are
 * locked.
 */
#include "api/db_order.h"

#include "api/entry_read.h"
#include "base/struct_size.h"
#include "write/spot.h"

blitzdb_status blitzdb_order_set(blitzdb *db, uint32_t mode) {
    blitzdb_status status = mode <= BLITZDB_ORDER_BACKGROUND ? bzd_enter_outside(db) : BLITZDB_INVALID;
    if (status != BLITZDB_OK)
        return status;
    bzd_orders_choose(&db->core->orders, db->keyspace, mode != BLITZDB_ORDER_OFF);
    bzd_core_free_detached(db->core);
    return mode == BLITZDB_ORDER_ON ? bzd_orders_sort(&db->core->orders, SIZE_MAX, true) : BLITZDB_OK;
}

blitzdb_status bzd_key_range_read(const blitzdb_key_range *given, blitzdb_key_range *range_out) {
    blitzdb_key_range *range = memset(range_out, 0, sizeof *range);
    if (!bzd_struct_copy(range, given, sizeof *range))
        return BLITZDB_INVALID;
    range->struct_size = sizeof *range;
    if (range->limit == 0)
        range->limit = SIZE_MAX;
    bool is_valid = range->flags < 2 * BLITZDB_KEYS_WITH_EXPIRED && range->reserved == 0 &&
                    bzd_size_is_valid(range->prefix, range->prefix_size) &&
                    bzd_size_is_valid(range->low, range->low_size) &&
                    bzd_size_is_valid(range->high, range->high_size) &&
                    bzd_size_is_valid(range->after, range->after_size);
    return is_valid ? BLITZDB_OK : BLITZDB_INVALID;
}

/** Moves the low or high bound of a walk to `key`, unless `key` is NULL or the range would become wider. */
static void narrow_walk(struct bzd_key_walk *walk, struct bzd_slice key, bool is_high, bool is_left_out) {
    const struct bzd_key_bound bound = {key,
                                        is_high == is_left_out ? BZD_KEY_BOUND_BEFORE : BZD_KEY_BOUND_AFTER};
    struct bzd_key_bound *end = is_high ? &walk->high : &walk->low;
    if (key.data != NULL && bzd_key_bound_precedes(&bound, end) == is_high)
        *end = bound;
}

static void aim_walk(struct bzd_key_walk *walk, const blitzdb_key_range *range) {
    const struct bzd_slice prefix = {range->prefix != NULL ? range->prefix : "", range->prefix_size};
    uint32_t flags = range->flags;
    walk->low = (struct bzd_key_bound){prefix, BZD_KEY_BOUND_BEFORE};
    walk->high = (struct bzd_key_bound){prefix, BZD_KEY_BOUND_AFTER_PREFIX};
    walk->is_reverse = (flags & BLITZDB_KEYS_REVERSE) != 0;
    walk->left = range->limit;
    narrow_walk(walk, bzd_slice_of(range->low, range->low_size), false, flags & BLITZDB_KEYS_WITHOUT_LOW);
    narrow_walk(walk, bzd_slice_of(range->high, range->high_size), true, flags & BLITZDB_KEYS_WITHOUT_HIGH);
    narrow_walk(walk, bzd_slice_of(range->after, range->after_size), walk->is_reverse, true);
}

enum { FETCHED_AT_ONCE = 128, PROBED_AT_ONCE = 64, KEY_BYTES_AT_ONCE = 4096 };

/** Keys whose entries are looked up together, so that the cache misses overlap. */
struct fetching {
    const struct bzd_store *store;
    unsigned keyspace; /**< the stored keyspace number (see store/keyspaces.h) */
    uint32_t flags;
    int64_t now_ms;
    struct bzd_key_walk *walk; /**< the walk that supplies the keys */
    blitzdb_scan_fn fn;        /**< the caller's callback */
    void *user;
    size_t count;
    struct bzd_slice keys[FETCHED_AT_ONCE];
    struct bzd_probe probes[FETCHED_AT_ONCE];
    uint8_t key_bytes[KEY_BYTES_AT_ONCE + BZD_KEY_ROOM];
};

/** Passes any kind of entry to the caller, unless it has expired. */
static void show_any(struct fetching *fetching, uint64_t hash, const uint8_t *block) {
    const struct bzd_shard *shard = fetching->store->shard_at[bzd_store_shard_index(fetching->store, hash)];
    struct bzd_entry entry;
    bzd_entry_decode(block, &entry);
    if (bzd_shard_may_expire(shard, block) && bzd_shard_has_expired(shard, block, fetching->now_ms)) {
        entry.expire_at_ms = -1;
        if ((fetching->flags & BLITZDB_KEYS_WITH_EXPIRED) == 0) {
            fetching->walk->left++;
            return;
        }
    }
    fetching->walk->status = bzd_scan_entry(shard, &entry, (fetching->flags & BLITZDB_KEYS_WITH_VALUES) != 0,
                                            fetching->fn, fetching->user);
}

/**
 * Starts the lookups of the fetched keys. Each step has a short loop of its own, because only the misses of
 * instructions that are close together overlap.
 */
static void probe_fetched(struct fetching *fetching) {
    const struct bzd_store *store = fetching->store;
    struct bzd_probe *const probes = fetching->probes, *const end = probes + fetching->count;
    for (size_t i = 0; i < fetching->count; i++)
        probes[i].hash = bzd_store_hash(store, fetching->keyspace, fetching->keys[i]);
    for (struct bzd_probe *probe = probes; probe < end; probe++)
        bzd_probe_begin(probe, bzd_store_table(store, fetching->keyspace, probe->hash), probe->hash);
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

static void show_fetched(struct fetching *fetching) {
    const struct bzd_probe *probes = fetching->probes;
    const bool with_values = (fetching->flags & BLITZDB_KEYS_WITH_VALUES) != 0;
    probe_fetched(fetching);
    for (size_t i = 0; i < fetching->count && fetching->walk->status == BLITZDB_OK; i++) {
        const uint8_t *block = probes[i].block;
        (void)bzd_probe_finish(&probes[i], fetching->keys[i], &block);
        BZD_ASSERT(block != NULL);
        const uint8_t *key = block + BZD_ENTRY_SMALL_HEADER;
        if (with_values && block[0] <= BZD_ENTRY_KEYSPACE_MASK) /* a small string without an expiry */
            fetching->fn(fetching->user, &(blitzdb_scan_entry){key, block[1], key + block[1], block[2], 0});
        else
            show_any(fetching, probes[i].hash, block);
    }
    fetching->count = 0;
    fetching->walk->room = fetching->key_bytes;
}

/** Keeps a key where the walk has put it. Reading it now would wait until the walk's stores are complete. */
static void fetch_key(void *user, const blitzdb_scan_entry *entry) {
    struct fetching *fetching = user;
    struct bzd_key_walk *walk = fetching->walk;
    fetching->keys[fetching->count++] = bzd_slice_of(entry->key, entry->key_size);
    if (entry->key == walk->room)
        walk->room += entry->key_size;
    if (fetching->count == FETCHED_AT_ONCE || walk->left == 0 ||
        walk->room > fetching->key_bytes + KEY_BYTES_AT_ONCE)
        show_fetched(fetching);
}

/** Walks the range and looks up the entries. The caller has locked every shard. */
static void walk_with_entries(const blitzdb *db, unsigned keyspace, uint32_t flags,
                              struct bzd_key_walk *walk) {
    struct fetching fetching; /* An initializer would clear the large arrays. */
    fetching.store = &db->core->store;
    fetching.keyspace = keyspace;
    fetching.flags = flags;
    fetching.now_ms = bzd_clock_ms(db);
    fetching.walk = walk;
    fetching.fn = walk->fn;
    fetching.user = walk->user;
    fetching.count = 0;
    walk->fn = fetch_key;
    walk->user = &fetching;
    walk->room = fetching.key_bytes;
    bzd_key_tree_walk(&db->core->orders.trees[keyspace], walk);
    show_fetched(&fetching);
}

/**
 * Returns true if nothing in a keyspace can expire, and then records that in `has_no_deadlines`. The caller
 * has locked every shard.
 */
static bool proves_timeless(struct bzd_orders *orders, unsigned keyspace) {
    const struct bzd_store *store = orders->lock.store;
    for (uint32_t i = 0; i < store->shard_count; i++)
        if (bzd_partition_total(bzd_shard_partition(&store->shards[i], keyspace), BZD_TOTAL_EXPIRING) > 0 ||
            store->shards[i].has_deadlines)
            return false;
    orders->observer.has_no_deadlines[keyspace] = true;
    return true;
}

static bool has_sorted_tree(const struct bzd_orders *orders, unsigned keyspace) {
    return bzd_orders_has_tree(orders, keyspace) && !orders->is_unsorted[keyspace];
}

/**
 * Walks the tree of sorted keys without reading entries. Returns false, without walking, if the tree is not
 * sorted yet, a key may expire, or the first shard's lock is busy. That lock is needed to exclude a swap of
 * keyspaces, which does not lock the tree.
 */
static bool walk_tree_alone(const blitzdb *db, struct bzd_key_walk *walk) {
    struct bzd_store *store = &db->core->store;
    struct bzd_orders *orders = &db->core->orders;
    bzd_observer_acquire_settled(&orders->lock, true);
    bool suffices = bzd_rwlock_read_try(&store->shards->lock);
    if (suffices) {
        unsigned keyspace = bzd_store_keyspace(store, db->keyspace);
        suffices = has_sorted_tree(orders, keyspace) && orders->observer.has_no_deadlines[keyspace];
        bzd_rwlock_read_release(&store->shards->lock);
        if (suffices)
            bzd_key_tree_walk(&orders->trees[keyspace], walk);
    }
    bzd_rwlock_read_release(&orders->lock.lock);
    return suffices;
}

/** Walks with all shards locked. Returns false if the keys are not sorted yet. */
static bool walk_under_shards(const blitzdb *db, uint32_t flags, struct bzd_key_walk *walk) {
    struct bzd_store *store = &db->core->store;
    struct bzd_orders *orders = &db->core->orders;
    uint32_t shards = db->section == NULL ? store->shard_count : 0;
    for (uint32_t i = 0; i < shards; i++)
        bzd_rwlock_read_acquire(&store->shards[i].lock);
    bzd_rwlock_read_acquire(&orders->lock.lock);
    unsigned keyspace = bzd_store_keyspace(store, db->keyspace);
    bool is_sorted = has_sorted_tree(orders, keyspace);
    bool needs_entries =
        is_sorted && ((flags & BLITZDB_KEYS_WITH_VALUES) != 0 || !proves_timeless(orders, keyspace));
    if (needs_entries)
        walk_with_entries(db, keyspace, flags, walk);
    for (uint32_t i = 0; i < shards; i++)
        bzd_rwlock_read_release(&store->shards[i].lock);
    if (is_sorted && !needs_entries)
        bzd_key_tree_walk(&orders->trees[keyspace], walk);
    bzd_rwlock_read_release(&orders->lock.lock);
    return is_sorted;
}

static blitzdb_status walk_in_order(const blitzdb *db, uint32_t flags, struct bzd_key_walk *walk) {
    struct bzd_orders *orders = &db->core->orders;
    bool with_values = (flags & BLITZDB_KEYS_WITH_VALUES) != 0, locks = db->section == NULL;
    blitzdb_status status = BLITZDB_OK;
    while (status == BLITZDB_OK) {
        if (!orders->is_wanted[db->keyspace])
            return BLITZDB_UNSUPPORTED;
        if ((locks && !with_values && walk_tree_alone(db, walk)) || walk_under_shards(db, flags, walk))
            return walk->status;
        status = bzd_orders_sort(orders, (flags & BLITZDB_KEYS_NO_WAIT) != 0 ? 0 : SIZE_MAX, locks);
    }
    return status;
}

blitzdb_status blitzdb_order_scan(blitzdb *db, const blitzdb_key_range *range, blitzdb_scan_fn scan,
                                  void *user, size_t *count_out) {
    blitzdb_key_range chosen;
    blitzdb_status status = bzd_enter(db);
    if (status == BLITZDB_OK)
        status =
            scan != NULL && bzd_may_use_all(db, false) ? bzd_key_range_read(range, &chosen) : BLITZDB_INVALID;
    if (status != BLITZDB_OK)
        return status;
    uint8_t room[BZD_KEY_ROOM];
    struct bzd_key_walk walk = {.fn = scan, .user = user, .room = room};
    aim_walk(&walk, &chosen);
    status = walk_in_order(db, chosen.flags, &walk);
    if (status == BLITZDB_OK && count_out != NULL)
        *count_out = chosen.limit - walk.left;
    return status;
}
