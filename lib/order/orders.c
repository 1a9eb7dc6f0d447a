#include "order/orders.h"

#include "store/flush.h"

/**
 * Marks a keyspace's tree as unsorted, which means that it may be missing keys. The scan of the hash tables
 * that adds those keys starts again from the beginning.
 */
static void restart_sorting(struct bzd_orders *orders, unsigned keyspace) {
    orders->unsorted_count += !orders->is_unsorted[keyspace];
    orders->is_unsorted[keyspace] = true;
    if (keyspace != orders->sorted_keyspace)
        return;
    orders->next_shard = 0;
    orders->next_bucket = 0;
}

static void note_sorted(struct bzd_orders *orders, unsigned keyspace) {
    orders->unsorted_count -= orders->is_unsorted[keyspace];
    orders->is_unsorted[keyspace] = false;
}

static void observe_key(struct bzd_observer *observer, struct bzd_shard *shard, const uint8_t *before,
                        bzd_ref after) {
    struct bzd_orders *orders = (struct bzd_orders *)observer;
    const uint8_t *block = after != 0 ? bzd_arena_at(shard->arena, after) : before;
    unsigned keyspace = bzd_entry_keyspace(block);
    if (observer->has_no_deadlines[keyspace] && bzd_shard_may_expire(shard, block))
        observer->has_no_deadlines[keyspace] = false;
    if ((before != NULL && after != 0) || !bzd_orders_has_tree(orders, keyspace))
        return;
    struct bzd_entry entry;
    bzd_entry_decode_general(block, &entry);
    struct bzd_key_tree *tree = &orders->trees[keyspace];
    bzd_observer_acquire_for(&orders->lock, shard);
    if (after == 0)
        bzd_key_tree_remove(tree, entry.key);
    else if (bzd_orders_has_tree(orders, keyspace) && bzd_key_tree_add(tree, entry.key) != BLITZDB_OK)
        restart_sorting(orders, keyspace);
    bzd_rwlock_write_release(&orders->lock.lock);
}

static uint64_t free_some_keys(struct bzd_store *store, uint64_t root) {
    enum { LEAVES_PER_PIECE = 32 };
    struct bzd_key_tree tree = {.heap = &store->heap};
    bzd_put_u64(tree.root, root);
    bzd_key_tree_free(&tree, LEAVES_PER_PIECE);
    return bzd_load_u64(tree.root);
}

/** Empties a tree. Most of a large tree is freed later, like the hash tables of a flushed keyspace. */
static void clear_key_tree(struct bzd_orders *orders, unsigned keyspace) {
    note_sorted(orders, keyspace);
    orders->observer.has_no_deadlines[keyspace] = false;
    struct bzd_store *store = orders->lock.store;
    struct bzd_key_tree *tree = &orders->trees[keyspace];
    uint64_t rest = free_some_keys(store, bzd_load_u64(tree->root));
    if (rest != 0 && !bzd_flush_detach_tree(store, free_some_keys, rest, 0))
        while (rest != 0)
            rest = free_some_keys(store, rest);
    bzd_put_u64(tree->root, 0);
}

static void observe_flush(struct bzd_observer *observer, unsigned flushed) {
    struct bzd_orders *orders = (struct bzd_orders *)observer;
    bzd_observer_acquire_for(&orders->lock, orders->lock.store->shards);
    for (unsigned keyspace = 0; keyspace < BLITZDB_KEYSPACES_MAX; keyspace++)
        if ((flushed == BZD_ALL_KEYSPACES || keyspace == flushed) && bzd_orders_has_tree(orders, keyspace))
            clear_key_tree(orders, keyspace);
    bzd_rwlock_write_release(&orders->lock.lock);
}

blitzdb_status bzd_orders_init(struct bzd_orders *orders, struct bzd_store *store) {
    orders->observer.change = observe_key;
    orders->observer.flush = observe_flush;
    return bzd_observer_lock_init(&orders->lock, store);
}

/**
 * Gives a key tree to each keyspace that should be ordered, and removes the trees of the others. The caller
 * holds a shard lock, and the write lock of the trees.
 */
static void keep_wanted_trees(struct bzd_orders *orders) {
    struct bzd_store *store = orders->lock.store;
    for (unsigned selected = 0; selected < BLITZDB_KEYSPACES_MAX; selected++) {
        unsigned keyspace = bzd_store_keyspace(store, selected);
        bool is_wanted = orders->is_wanted[selected];
        if (is_wanted == bzd_orders_has_tree(orders, keyspace))
            continue;
        orders->trees[keyspace].heap = &store->heap;
        if (is_wanted)
            restart_sorting(orders, keyspace);
        else
            clear_key_tree(orders, keyspace);
        store->observers.is_ordered[keyspace] = is_wanted;
    }
    orders->map_version = bzd_store_map_version(store);
}

void bzd_orders_choose(struct bzd_orders *orders, unsigned selected, bool is_wanted) {
    struct bzd_store *store = orders->lock.store;
    if (orders->is_wanted[selected] == is_wanted)
        return;
    bzd_store_write_acquire_all(store);
    bzd_rwlock_write_acquire(&orders->lock.lock);
    orders->wanted_count += (uint32_t)is_wanted - orders->is_wanted[selected];
    orders->is_wanted[selected] = is_wanted;
    keep_wanted_trees(orders);
    bzd_rwlock_write_release(&orders->lock.lock);
    store->observers.order = orders->wanted_count > 0 ? &orders->observer : NULL;
    bzd_observers_announce(store);
    bzd_store_write_release_all(store);
}

struct ordering {
    struct bzd_key_tree *tree;
    struct bzd_shard *shard;
    blitzdb_status status;
};

static void order_entry(void *user, bzd_ref ref) {
    struct ordering *ordering = user;
    struct bzd_entry entry;
    bzd_entry_decode_general(bzd_arena_at(ordering->shard->arena, ref), &entry);
    if (ordering->status == BLITZDB_OK)
        ordering->status = bzd_key_tree_add(ordering->tree, entry.key);
}

/** Moves the scan to the beginning of the next unsorted tree, unless the current tree is still unsorted. */
static void find_unsorted(struct bzd_orders *orders) {
    while (orders->unsorted_count > 0 && !orders->is_unsorted[orders->sorted_keyspace]) {
        orders->sorted_keyspace = (orders->sorted_keyspace + 1) % BLITZDB_KEYSPACES_MAX;
        orders->next_shard = 0;
        orders->next_bucket = 0;
    }
}

/**
 * Adds the keys of a few more buckets of shard `index` to the tree. It does nothing if another thread has
 * moved the scan to a different shard while the caller waited for the locks.
 */
static blitzdb_status order_buckets(struct bzd_orders *orders, uint32_t index) {
    enum { BUCKETS_IN_A_STEP = 8 };
    struct bzd_store *store = orders->lock.store;
    find_unsorted(orders);
    const unsigned keyspace = orders->sorted_keyspace;
    const struct bzd_table *table = bzd_shard_table(&store->shards[index], keyspace);
    struct ordering ordering = {&orders->trees[keyspace], &store->shards[index], BLITZDB_OK};
    for (unsigned i = 0;
         i < BUCKETS_IN_A_STEP && orders->is_unsorted[keyspace] && orders->next_shard == index; i++) {
        uint64_t next = bzd_table_scan(table, orders->next_bucket, order_entry, &ordering);
        if (ordering.status != BLITZDB_OK)
            break;
        orders->next_bucket = next;
        if (next == 0 && index + 1 == store->shard_count)
            note_sorted(orders, keyspace);
        else if (next == 0)
            orders->next_shard = index + 1;
    }
    return ordering.status;
}

/** Returns true if keyspaces were swapped since keep_wanted_trees() last ran. */
static bool is_map_stale(const struct bzd_orders *orders) {
    return orders->wanted_count > 0 && orders->map_version != bzd_store_map_version(orders->lock.store);
}

blitzdb_status bzd_orders_sort(struct bzd_orders *orders, size_t steps, bool locks) {
    struct bzd_store *store = orders->lock.store;
    blitzdb_status status = BLITZDB_OK;
    while (status == BLITZDB_OK && (is_map_stale(orders) || orders->unsorted_count > 0)) {
        uint32_t index = orders->next_shard;
        if (steps-- == 0)
            return BLITZDB_BUSY;
        if (locks)
            bzd_rwlock_read_acquire(&store->shards[index].lock);
        bzd_rwlock_write_acquire(&orders->lock.lock);
        if (is_map_stale(orders))
            keep_wanted_trees(orders);
        status = order_buckets(orders, index);
        bzd_rwlock_write_release(&orders->lock.lock);
        if (locks)
            bzd_rwlock_read_release(&store->shards[index].lock);
    }
    return status;
}
