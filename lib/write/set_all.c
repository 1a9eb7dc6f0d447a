#include "write/set_all.h"

#include "write/txn.h"

static void release_stripes(const struct bzd_txn *txn) {
    for (struct bzd_txn_key *key = txn->txn_keys, *end = key + txn->count; key < end; key++)
        if (key->held != 0)
            bzd_rwlock_stripes_release(&key->shard->lock, key->held);
}

/** Locks the stripes of all keys. The first key in each shard notes the stripes that are held there. */
static void acquire_stripes(struct bzd_txn *txn) {
    struct bzd_store *store = &txn->core->store;
    uint32_t first_of[BZD_SHARDS_MAX]; /* valid for the shards in the set */
    memset(&txn->shards, 0, sizeof txn->shards);
    for (uint32_t i = 0; i < txn->count; i++) {
        struct bzd_txn_key *key = &txn->txn_keys[i];
        const uint32_t index = bzd_txn_place(store, key);
        if (!bzd_shard_set_has(&txn->shards, index))
            first_of[index] = i;
        bzd_shard_set_add(&txn->shards, index);
        bzd_rwlock_prefetch(&key->shard->lock);
        key->held = 0;
        txn->txn_keys[first_of[index]].held |= bzd_rwlock_stripe_of(key->hash);
    }
    for (uint32_t word = 0; word * 64 < store->shard_count; word++)
        for (uint64_t bits = txn->shards.words[word]; bits != 0; bits &= bits - 1) {
            const struct bzd_txn_key *key =
                &txn->txn_keys[first_of[word * 64 + (uint32_t)__builtin_ctzll(bits)]];
            bzd_rwlock_stripes_acquire(&key->shard->lock, key->held);
        }
}

/** Turns the stripes into write locks. Returns false, with nothing locked, if that would have to wait. */
static bool upgrade(const struct bzd_txn *txn) {
    for (struct bzd_txn_key *key = txn->txn_keys, *end = key + txn->count; key < end; key++) {
        if (key->held == 0 || bzd_rwlock_upgrade_try(&key->shard->lock, key->held))
            continue;
        for (struct bzd_txn_key *upgraded = txn->txn_keys; upgraded < key; upgraded++) {
            if (upgraded->held != 0)
                bzd_rwlock_write_release(&upgraded->shard->lock);
            upgraded->held = 0;
        }
        release_stripes(txn);
        return false;
    }
    return true;
}

/** Returns true if all values can be overwritten in place, and no view, watch or observer has to know. */
static bool can_overwrite_all(const struct bzd_txn *txn) {
    for (const struct bzd_txn_key *key = txn->txn_keys, *end = key + txn->count; key < end; key++) {
        const struct bzd_shard *shard = key->shard;
        if (key->old_ref == 0 || key->now.value.size > BZD_INLINE_STRING_MAX ||
            !bzd_entry_can_take(key->old_block, key->now.value.size) ||
            key->keyspace >= BZD_NARROW_KEYSPACES || bzd_shard_has_views(shard) || shard->observers != NULL ||
            bzd_shard_may_be_watched(shard, key->hash))
            return false;
    }
    return true;
}

/** Logs and overwrites all values, and releases the stripes. */
static blitzdb_status overwrite_all(struct bzd_txn *txn, unsigned durability) {
    struct bzd_txn_key *const end = txn->txn_keys + txn->count;
    uint64_t position = 0;
    blitzdb_status status = BLITZDB_OK;
    if (txn->core->logging) {
        for (struct bzd_txn_key *key = txn->txn_keys; key < end; key++) {
            key->change = BZD_CHANGE_SET;
            key->now.expire_at_ms = 0;
        }
        status = bzd_txn_append_records(txn, &position);
    }
    txn->published = status == BLITZDB_OK;
    for (struct bzd_txn_key *key = txn->txn_keys; txn->published && key < end; key++) {
        bzd_touch(txn->core, key->shard, key->keyspace, key->hash, key->old_ref);
        bzd_entry_overwrite((uint8_t *)(uintptr_t)key->old_block, key->now.value);
    }
    /* The counter shares the lock's cache line, which the other threads may have taken meanwhile. */
    for (struct bzd_txn_key *key = txn->txn_keys; txn->published && key < end; key++)
        atomic_fetch_add_explicit(&key->shard->writes, 1, memory_order_relaxed);
    release_stripes(txn);
    return txn->published ? bzd_txn_settle(txn, position, durability) : status;
}

blitzdb_status bzd_set_all_begin(struct bzd_txn *txn, const blitzdb *db, const struct bzd_distinct *keys,
                                 size_t growth, unsigned durability) {
    if (db->section != NULL)
        return bzd_txn_begin(txn, db, keys->txn_keys, keys->txn_key_count, growth);
    blitzdb_status status = bzd_txn_init(txn, db, keys->txn_keys, keys->txn_key_count, growth);
    if (status != BLITZDB_OK)
        return status;
    const uint64_t version = bzd_store_map_version(&db->core->store);
    acquire_stripes(txn);
    if (bzd_store_map_version(&db->core->store) != version) {
        release_stripes(txn);
        return bzd_txn_lock_and_read(txn);
    }
    bzd_txn_look_up_all(txn);
    if (can_overwrite_all(txn))
        return overwrite_all(txn, durability);
    if (!upgrade(txn))
        return bzd_txn_lock_and_read(txn);
    bzd_txn_read_all(txn);
    return BLITZDB_OK;
}
