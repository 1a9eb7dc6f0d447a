#include "write/striped.h"

#include "base/invariant.h"
#include "store/compression.h"
#include "write/change.h"

/**
 * Finds the shards of all keys. The `held` mask of the first key in each shard collects the stripes of all
 * keys in that shard.
 */
static void place_keys(struct bzd_txn *txn, uint32_t first_of[]) {
    memset(&txn->shards, 0, sizeof txn->shards);
    for (uint32_t i = 0; i < txn->count; i++) {
        struct bzd_txn_key *key = &txn->txn_keys[i];
        const uint32_t index = bzd_txn_place(&txn->core->store, key);
        if (!bzd_shard_set_has(&txn->shards, index))
            first_of[index] = i;
        bzd_shard_set_add(&txn->shards, index);
        bzd_prefetch_for_write(&key->shard->lock);
        bzd_prefetch_for_write(&key->shard->table_lock);
        key->held = 0;
        txn->txn_keys[first_of[index]].held |= bzd_rwlock_stripe_of(key->hash);
    }
}

/** Takes the stripes of all keys, and then the table locks for reading. */
static void acquire_for_lookup(struct bzd_txn *txn) {
    struct bzd_store *store = &txn->core->store;
    uint32_t first_of[BZD_SHARDS_MAX]; /* valid for the shards in the set */
    uint16_t ascending[BZD_SHARDS_MAX];
    size_t count = 0;
    place_keys(txn, first_of);
    for (uint32_t word = 0; word * 64 < store->shard_count; word++)
        for (uint64_t bits = txn->shards.words[word]; bits != 0; bits &= bits - 1) {
            const uint32_t index = word * 64 + (uint32_t)__builtin_ctzll(bits);
            bzd_rwlock_stripes_acquire(&store->shards[index].lock, txn->txn_keys[first_of[index]].held);
            ascending[count++] = (uint16_t)index;
        }
    for (size_t i = 0; i < count; i++)
        bzd_rwlock_read_acquire(&store->shards[ascending[i]].table_lock);
}

static void release_tables(const struct bzd_txn *txn) {
    for (struct bzd_txn_key *key = txn->txn_keys, *end = key + txn->count; key < end; key++)
        if (key->held != 0)
            bzd_rwlock_read_release(&key->shard->table_lock);
}

static void release_stripes(const struct bzd_txn *txn) {
    for (struct bzd_txn_key *key = txn->txn_keys, *end = key + txn->count; key < end; key++)
        if (key->held != 0)
            bzd_rwlock_stripes_release(&key->shard->lock, key->held);
}

/** Returns true if the stripes are enough for the transaction, and false if it needs the write locks. */
static bool stripes_suffice(const struct bzd_txn *txn) {
    for (const struct bzd_txn_key *key = txn->txn_keys, *end = key + txn->count; key < end; key++)
        if (key->keyspace >= BZD_NARROW_KEYSPACES || bzd_shard_has_views(key->shard) ||
            key->shard->observers != NULL)
            return false;
    return txn->accepts_compressed || !bzd_compression_is_active(&txn->core->store);
}

/** Returns true if all values can be overwritten in place, and none of the keys may be watched. */
static bool can_overwrite_all(const struct bzd_txn *txn) {
    for (const struct bzd_txn_key *key = txn->txn_keys, *end = key + txn->count; key < end; key++)
        if (key->old_ref == 0 || key->now.value.size > BZD_INLINE_STRING_MAX ||
            !bzd_entry_can_take(key->old_block, key->now.value.size) ||
            bzd_shard_may_be_watched(key->shard, key->hash))
            return false;
    return true;
}

/** Logs and overwrites all values. That changes no table, so the table locks are held for reading. */
static blitzdb_status overwrite_all(struct bzd_txn *txn) {
    struct bzd_txn_key *const end = txn->txn_keys + txn->count;
    if (txn->core->logging) {
        for (struct bzd_txn_key *key = txn->txn_keys; key < end; key++) {
            key->change = BZD_CHANGE_SET;
            key->now.expire_at_ms = 0;
        }
        blitzdb_status status = bzd_txn_append_records(txn);
        if (status != BLITZDB_OK)
            return status;
    }
    for (struct bzd_txn_key *key = txn->txn_keys; key < end; key++) {
        bzd_touch(txn->core, key->shard, key->keyspace, key->hash, key->old_ref);
        bzd_entry_overwrite((uint8_t *)(uintptr_t)key->old_block, key->now.value);
        bzd_shard_mark_overwritten(key->shard, key->old_ref);
    }
    /* Only the sum over all shards is ever read, so one shard counts all keys. */
    atomic_fetch_add_explicit(&txn->txn_keys->shard->writes, txn->count, memory_order_relaxed);
    txn->published = true;
    return BLITZDB_OK;
}

static blitzdb_status read_or_overwrite(struct bzd_txn *txn, enum bzd_striped_work work) {
    bzd_txn_look_up_all(txn);
    if (work == BZD_STRIPED_PLAIN_SETS && can_overwrite_all(txn))
        return overwrite_all(txn);
    bzd_txn_read_all(txn);
    return BLITZDB_OK;
}

blitzdb_status bzd_striped_begin(struct bzd_txn *txn, const blitzdb *db, const struct bzd_distinct *keys,
                                 size_t growth, enum bzd_striped_work work) {
    blitzdb_status status = bzd_txn_init(txn, db, keys->txn_keys, keys->txn_key_count, growth);
    if (status != BLITZDB_OK)
        return status;
    txn->accepts_compressed = work <= BZD_STRIPED_IGNORES_VALUES;
    if (db->section == NULL && work != BZD_STRIPED_UNSUPPORTED) {
        const uint64_t version = bzd_store_map_version(&db->core->store);
        acquire_for_lookup(txn);
        txn->is_striped = bzd_store_map_version(&db->core->store) == version && stripes_suffice(txn);
        if (txn->is_striped)
            status = read_or_overwrite(txn, work);
        release_tables(txn);
        if (!txn->is_striped || status != BLITZDB_OK)
            release_stripes(txn);
    }
    return txn->is_striped ? status : bzd_txn_lock_and_read(txn);
}

/**
 * Prefetches the counters that an insert changes, which may be in the cache of another processor. Each key
 * does so when it is staged, because a processor may drop some prefetches if those of all keys come together.
 */
static void prefetch_for_insert(const struct bzd_txn_key *key) {
    const struct bzd_partition *partition = bzd_shard_partition(key->shard, key->keyspace);
    bzd_prefetch_for_write(&partition->table.entry_count);
    bzd_prefetch_for_write(partition->totals);
    bzd_prefetch_for_write(&partition->table_rests);
    bzd_prefetch_for_write(&partition->noted);
}

/**
 * Returns true if the transaction may write over the key's entry, provided that the value fits. An overwrite
 * updates no index, and only a striped transaction can change the expiry with it.
 */
static bool may_overwrite(const struct bzd_txn *txn, const struct bzd_txn_key *key, int64_t expire_at_ms) {
    return key->present && key->change == BZD_CHANGE_NONE &&
           (txn->is_striped || (txn->borrows_values && expire_at_ms == key->now.expire_at_ms &&
                                !bzd_txn_key_is_guarded(key, BLITZDB_TYPE_STRING)));
}

blitzdb_status bzd_striped_set(struct bzd_txn *txn, struct bzd_txn_key *key, struct bzd_slice value,
                               const blitzdb_set_options *options) {
    int64_t expire_at_ms;
    blitzdb_status status = bzd_change_check_set(txn, key, options, &expire_at_ms);
    if (status != BLITZDB_OK)
        return status;
    if (key->old_ref == 0)
        prefetch_for_insert(key);
    if (!may_overwrite(txn, key, expire_at_ms) ||
        !bzd_entry_fits_in_place(&key->now, value.size, expire_at_ms) ||
        (expire_at_ms != 0 && expire_at_ms <= bzd_txn_now_ms(txn)))
        return bzd_txn_set(txn, key, value, expire_at_ms);
    key->now.value = value;
    key->now.expire_at_ms = expire_at_ms;
    key->change = BZD_CHANGE_SET;
    return BLITZDB_OK;
}

static bool is_insert(const struct bzd_txn_key *key) {
    return key->staged != 0 && key->old_ref == 0;
}

/** Reserves room for a new key. The table keeps that room, whatever other transactions do meanwhile. */
static blitzdb_status reserve_room(const struct bzd_txn_key *key) {
    bzd_rwlock_write_acquire(&key->shard->table_lock);
    const blitzdb_status status = bzd_shard_promise_insert(key->shard, key->keyspace);
    bzd_rwlock_write_release(&key->shard->table_lock);
    return status;
}

static void publish_key(const struct bzd_txn *txn, struct bzd_txn_key *key) {
    /* The entry is overwritten in place, so its expiry is changed separately. */
    if (key->present && key->staged == 0 && key->now.expire_at_ms != 0) {
        struct bzd_entry old = key->now;
        old.expire_at_ms = bzd_entry_expire_at(key->old_block);
        bzd_shard_change_expiry(key->shard, key->hash, key->old_ref, &old, key->now.expire_at_ms);
    }
    bzd_txn_publish_key(txn, key);
}

/**
 * Resizes a key's table by up to `steps_max` steps. A table cannot shrink while room is reserved for inserts,
 * so the last insert performs the steps that were skipped.
 */
static void maintain_table(const struct bzd_txn_key *key, size_t steps_max) {
    const struct bzd_table *table = bzd_shard_table(key->shard, key->keyspace);
    while (bzd_shard_maintain(key->shard, key->keyspace) && --steps_max > 0 && table->promised_inserts == 0)
        continue;
}

/** Publishes the change of a key, or drops it if the transaction has failed. */
static void finish_key(struct bzd_txn *txn, struct bzd_txn_key *key, bool has_reserved) {
    bzd_rwlock_write_acquire(&key->shard->table_lock);
    if (has_reserved)
        bzd_shard_table(key->shard, key->keyspace)->promised_inserts--;
    if (txn->published)
        publish_key(txn, key);
    else
        bzd_shard_drop_entry(key->shard, key->staged);
    maintain_table(key, has_reserved ? txn->count : 1);
    bzd_rwlock_write_release(&key->shard->table_lock);
}

/** Prefetches the counters and free lists, which may be in the cache of another processor. */
static void prefetch_for_publishing(const struct bzd_txn *txn) {
    for (const struct bzd_txn_key *key = txn->txn_keys, *end = key + txn->count; key < end; key++) {
        bzd_prefetch_for_write(bzd_shard_partition(key->shard, key->keyspace)->totals);
        if (key->old_ref != 0 && (key->staged != 0 || !key->present))
            bzd_arena_prefetch_free(key->shard->arena, key->old_ref);
    }
}

static blitzdb_status commit_or_abort(struct bzd_txn *txn, blitzdb_status status) {
    struct bzd_txn_key *const end = txn->txn_keys + txn->count, *reserved_end = txn->txn_keys;
    BZD_ASSERT(txn->record_count == 0 && !txn->has_undo);
    prefetch_for_publishing(txn);
    while (status == BLITZDB_OK && reserved_end < end)
        if (!is_insert(reserved_end) || (status = reserve_room(reserved_end)) == BLITZDB_OK)
            reserved_end++;
    if (status == BLITZDB_OK && txn->core->logging)
        status = bzd_txn_append_records(txn);
    txn->published = status == BLITZDB_OK;
    for (struct bzd_txn_key *key = txn->txn_keys; key < end; key++)
        if (key->change != BZD_CHANGE_NONE)
            finish_key(txn, key, key < reserved_end && is_insert(key));
    return status;
}

blitzdb_status bzd_striped_end(struct bzd_txn *txn, blitzdb_status status, unsigned durability) {
    if (!txn->is_striped)
        return status == BLITZDB_OK ? bzd_txn_commit(txn, durability) : bzd_txn_end(txn, status);
    if (!txn->published && bzd_txn_has_changes(txn))
        status = commit_or_abort(txn, status);
    release_stripes(txn);
    return status == BLITZDB_OK ? bzd_txn_settle(txn, durability) : status;
}
