#include "order/orders.h"

static void sort_anew(struct bzd_orders *orders, uint32_t keyspaces) {
    orders->unsorted |= keyspaces;
    orders->next_shard = 0;
    orders->next_bucket = 0;
}

static void follow_key(struct bzd_follower *follower, struct bzd_shard *shard, const uint8_t *before,
                       bzd_ref after) {
    struct bzd_orders *orders = (struct bzd_orders *)follower;
    const uint8_t *block = after != 0 ? bzd_arena_at(shard->arena, after) : before;
    uint32_t keyspace = 1u << (block[0] & BZD_ENTRY_KEYSPACE_MASK);
    if ((orders->follower.timeless & keyspace) != 0 && bzd_shard_may_expire(shard, block))
        orders->follower.timeless &= ~keyspace;
    if ((before != NULL && after != 0) || (orders->kept & keyspace) == 0)
        return;
    struct bzd_entry entry;
    bzd_entry_decode_general(block, &entry);
    struct bzd_key_tree *tree = &orders->trees[entry.keyspace];
    bzd_follower_acquire_for(&orders->lock, shard);
    if (after == 0)
        bzd_key_tree_remove(tree, entry.key);
    else if ((orders->kept & keyspace) != 0 && bzd_key_tree_add(tree, entry.key) != BLITZDB_OK)
        sort_anew(orders, keyspace);
    bzd_rwlock_write_release(&orders->lock.lock);
}

static void clear_key_trees(struct bzd_orders *orders, uint32_t keyspaces) {
    orders->unsorted &= ~keyspaces;
    orders->follower.timeless &= ~keyspaces;
    for (; keyspaces != 0; keyspaces &= keyspaces - 1)
        bzd_key_tree_clear(&orders->trees[__builtin_ctz(keyspaces)]);
}

static void follow_flush_of_keys(struct bzd_follower *follower, uint64_t keyspaces) {
    struct bzd_orders *orders = (struct bzd_orders *)follower;
    bzd_follower_acquire_for(&orders->lock, orders->lock.store->shards);
    clear_key_trees(orders, orders->kept & (uint32_t)keyspaces);
    bzd_rwlock_write_release(&orders->lock.lock);
}

blitzdb_status bzd_orders_init(struct bzd_orders *orders, struct bzd_store *store) {
    orders->follower.change = follow_key;
    orders->follower.flush = follow_flush_of_keys;
    for (unsigned i = 0; i < BLITZDB_KEYSPACES; i++)
        orders->trees[i].heap = &store->heap;
    return bzd_follower_lock_init(&orders->lock, store);
}

/** The stored keyspaces that should have a tree. It holds while any shard is locked. */
static uint32_t wanted_trees(const struct bzd_orders *orders) {
    uint32_t stored = 0;
    for (uint32_t rest = orders->wanted; rest != 0; rest &= rest - 1)
        stored |= 1u << bzd_map_keyspace(bzd_store_map(orders->lock.store), (unsigned)__builtin_ctz(rest));
    return stored;
}

/** A shard is locked, and the trees for writing. */
static void keep_wanted_trees(struct bzd_orders *orders) {
    uint32_t before = orders->kept, wanted = wanted_trees(orders);
    clear_key_trees(orders, before & ~wanted);
    if ((wanted & ~before) != 0)
        sort_anew(orders, wanted & ~before);
    orders->kept = wanted;
    orders->lock.store->followers.ordered = wanted;
}

void bzd_orders_choose(struct bzd_orders *orders, unsigned selected, bool is_wanted) {
    struct bzd_store *store = orders->lock.store;
    if ((orders->wanted >> selected & 1) == is_wanted)
        return;
    bzd_store_write_acquire_all(store);
    bzd_rwlock_write_acquire(&orders->lock.lock);
    orders->wanted = (orders->wanted & ~(1u << selected)) | (uint32_t)is_wanted << selected;
    keep_wanted_trees(orders);
    bzd_rwlock_write_release(&orders->lock.lock);
    store->followers.order = orders->wanted != 0 ? &orders->follower : NULL;
    bzd_followers_announce(store);
    bzd_store_write_release_all(store);
}

struct ordering {
    struct bzd_orders *orders;
    struct bzd_shard *shard;
    blitzdb_status status;
};

static void order_entry(void *user, bzd_ref ref) {
    struct ordering *ordering = user;
    struct bzd_entry entry;
    bzd_entry_decode_general(bzd_arena_at(ordering->shard->arena, ref), &entry);
    if (ordering->status == BLITZDB_OK && (ordering->orders->unsorted >> entry.keyspace & 1) != 0)
        ordering->status = bzd_key_tree_add(&ordering->orders->trees[entry.keyspace], entry.key);
}

/** Goes on for some buckets, unless the work has left this shard while the locks were waited for. */
static blitzdb_status order_buckets(struct bzd_orders *orders, uint32_t index) {
    enum { BUCKETS_IN_A_STEP = 8 };
    struct bzd_store *store = orders->lock.store;
    struct ordering ordering = {orders, &store->shards[index], BLITZDB_OK};
    for (unsigned i = 0; i < BUCKETS_IN_A_STEP && orders->unsorted != 0 && orders->next_shard == index; i++) {
        uint64_t next = bzd_table_scan(&ordering.shard->table, orders->next_bucket, order_entry, &ordering);
        if (ordering.status != BLITZDB_OK)
            break;
        orders->next_bucket = next;
        if (next == 0 && index + 1 == store->shard_count)
            orders->unsorted = 0;
        else if (next == 0)
            orders->next_shard = index + 1;
    }
    return ordering.status;
}

blitzdb_status bzd_orders_sort(struct bzd_orders *orders, size_t steps, bool locks) {
    struct bzd_store *store = orders->lock.store;
    blitzdb_status status = BLITZDB_OK;
    while (status == BLITZDB_OK && (orders->kept != wanted_trees(orders) || orders->unsorted != 0)) {
        uint32_t index = orders->next_shard;
        if (steps-- == 0)
            return BLITZDB_BUSY;
        if (locks)
            bzd_rwlock_read_acquire(&store->shards[index].lock);
        bzd_rwlock_write_acquire(&orders->lock.lock);
        keep_wanted_trees(orders);
        status = order_buckets(orders, index);
        bzd_rwlock_write_release(&orders->lock.lock);
        if (locks)
            bzd_rwlock_read_release(&store->shards[index].lock);
    }
    return status;
}
