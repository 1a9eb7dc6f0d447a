/**
 * The calls of order.h: turning the key order on or off, and scanning a range atomically.
 *
 * A scan reads only the order tree if no values are wanted and nothing can expire. Otherwise it also locks
 * shards and reads entries (order_entries.h). If a shard is busy, the scan starts again and waits for all
 * shards.
 */
#include "api/db_order.h"

#include "api/order_entries.h"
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

/** Returns true if something in a keyspace can expire. It is only a hint unless all shards are locked. */
static bool has_deadlines(const struct bzd_store *store, unsigned keyspace) {
    for (uint32_t i = 0; i < store->shard_count; i++)
        if (bzd_partition_total(bzd_shard_partition(&store->shards[i], keyspace), BZD_TOTAL_EXPIRING) > 0 ||
            store->shards[i].has_deadlines)
            return true;
    return false;
}

static bool has_sorted_tree(const struct bzd_orders *orders, unsigned keyspace) {
    return bzd_orders_has_tree(orders, keyspace) && !orders->is_unsorted[keyspace];
}

/** Releases the read locks of the first `count` shards. */
static void release_shards(struct bzd_store *store, uint32_t count) {
    for (uint32_t i = 0; i < count; i++)
        bzd_rwlock_read_release(&store->shards[i].lock);
}

/**
 * Walks without waiting for a shard. Returns false, without walking, if the tree is not sorted yet or a shard
 * is busy. A scan without values also returns false if no key seems to expire any more, so that
 * walk_under_shards() can confirm and record this. The first shard is locked too, because that excludes a
 * swap of keyspaces, which does not lock the tree.
 */
static inline bool walk_under_tree(const blitzdb *db, uint32_t flags, struct bzd_key_walk *walk) {
    struct bzd_store *store = &db->core->store;
    struct bzd_orders *orders = &db->core->orders;
    const bool with_values = (flags & BLITZDB_KEYS_WITH_VALUES) != 0;
    bool needs_only_keys = false, has_walked = false;
    unsigned keyspace = 0;
    bzd_observer_acquire_settled(&orders->lock, true);
    if (bzd_rwlock_read_try(&store->shards->lock)) {
        uint32_t locked_shards = 1;
        keyspace = bzd_store_keyspace(store, db->keyspace);
        if (has_sorted_tree(orders, keyspace)) {
            needs_only_keys = !with_values && orders->observer.has_no_deadlines[keyspace];
            has_walked = !needs_only_keys && (with_values || has_deadlines(store, keyspace)) &&
                         bzd_order_walk_entries(db, keyspace, flags, walk, &locked_shards);
        }
        release_shards(store, locked_shards);
    }
    if (needs_only_keys)
        bzd_key_tree_walk(&orders->trees[keyspace], walk);
    bzd_rwlock_read_release(&orders->lock.lock);
    return needs_only_keys || has_walked;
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
        is_sorted && ((flags & BLITZDB_KEYS_WITH_VALUES) != 0 || has_deadlines(store, keyspace));
    if (needs_entries)
        (void)bzd_order_walk_entries(db, keyspace, flags, walk, &(uint32_t){store->shard_count});
    else if (is_sorted)
        orders->observer.has_no_deadlines[keyspace] = true;
    release_shards(store, shards);
    if (is_sorted && !needs_entries)
        bzd_key_tree_walk(&orders->trees[keyspace], walk);
    bzd_rwlock_read_release(&orders->lock.lock);
    return is_sorted;
}

static inline blitzdb_status walk_in_order(const blitzdb *db, uint32_t flags, struct bzd_key_walk *walk) {
    struct bzd_orders *orders = &db->core->orders;
    const bool locks = db->section == NULL;
    blitzdb_status status = BLITZDB_OK;
    while (status == BLITZDB_OK) {
        if (!orders->is_wanted[db->keyspace])
            return BLITZDB_UNSUPPORTED;
        if ((locks && walk_under_tree(db, flags, walk)) || walk_under_shards(db, flags, walk))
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
