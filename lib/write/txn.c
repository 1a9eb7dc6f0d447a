#include "write/txn.h"

#include "base/invariant.h"
#include "store/compressible.h"
#include "store/compression.h"
#include "store/patched.h"
#include "table/table_lookup.h"
#include "write/admit.h"
#include "write/evict.h"
#include "write/optimistic.h"
#include "write/txn_events.h"
#include "write/txn_log.h"

enum { PROBES_MAX = 64 }; /* the number of lookups that are prefetched together */

__attribute__((noinline)) int64_t bzd_txn_now_ms(struct bzd_txn *txn) {
    if (txn->now_ms == 0)
        txn->now_ms = bzd_clock_ms(txn->db);
    return txn->now_ms;
}

__attribute__((noinline)) uint32_t bzd_txn_place(struct bzd_store *store, struct bzd_txn_key *txn_key) {
    txn_key->keyspace = bzd_store_keyspace(store, txn_key->selected);
    if (!txn_key->is_hashed || txn_key->keyspace != txn_key->selected) {
        txn_key->hash = bzd_store_hash(store, txn_key->keyspace, txn_key->key);
        txn_key->is_hashed = txn_key->keyspace == txn_key->selected;
    }
    uint32_t index = bzd_store_shard_index(store, txn_key->hash);
    txn_key->shard = &store->shards[index];
    return index;
}

/** Finds the shards of all keys and locks them. */
static void acquire(struct bzd_txn *txn) {
    struct bzd_store *store = &txn->core->store;
    if (txn->count == 1) {
        (void)bzd_txn_place(store, &txn->txn_keys[0]);
        bzd_rwlock_write_acquire(&txn->txn_keys[0].shard->lock);
        return;
    }
    memset(&txn->shards, 0, sizeof txn->shards);
    for (size_t i = 0; i < txn->count; i++) {
        bzd_shard_set_add(&txn->shards, bzd_txn_place(store, &txn->txn_keys[i]));
        bzd_prefetch_for_write(&txn->txn_keys[i].shard->lock);
    }
    bzd_store_write_acquire(store, &txn->shards);
}

static inline void unlock(struct bzd_txn *txn) {
    if (txn->db->section != NULL)
        return;
    if (txn->count == 1)
        bzd_rwlock_write_release(&txn->txn_keys[0].shard->lock);
    else
        bzd_store_write_release(&txn->core->store, &txn->shards);
}

/** Finds the shards of all keys in a section. Returns INVALID if the section has not locked one of them. */
static blitzdb_status find_txn_keys(struct bzd_txn *txn) {
    struct bzd_store *store = &txn->core->store;
    for (size_t i = 0; i < txn->count; i++)
        if (!bzd_shard_set_has(&txn->db->section->shards, bzd_txn_place(store, &txn->txn_keys[i])))
            return bzd_section_refuse_key(txn->db);
    return BLITZDB_OK;
}

/** Locks the shards of all keys, and retries if two keyspaces were swapped before the locks were taken. */
static blitzdb_status lock_txn_keys(struct bzd_txn *txn) {
    struct bzd_store *store = &txn->core->store;
    if (txn->db->section != NULL)
        return find_txn_keys(txn);
    for (;;) {
        uint64_t version = bzd_store_map_version(store);
        acquire(txn);
        if (bzd_store_map_version(store) == version)
            return BLITZDB_OK;
        unlock(txn);
    }
}

static inline void release(struct bzd_txn *txn) {
    for (size_t i = 0; txn->has_undo && i < txn->count; i++)
        bzd_undo_clear(&txn->txn_keys[i].undo, &txn->core->env);
    if (txn->promised > 0)
        bzd_log_withdraw(&txn->core->log, txn->promised);
    unlock(txn);
    if (txn->held_guard != NULL)
        txn->held_guard->release(txn->held_guard);
    bzd_buffer_free_beyond(&txn->records, txn->records_room);
}

/** Fills in the state of a transaction key from the entry that the lookup has found. */
static void show(struct bzd_txn *txn, struct bzd_txn_key *txn_key) {
    txn_key->present = txn_key->had_expired = false;
    txn_key->expired_fields = 0;
    txn_key->change = BZD_CHANGE_NONE;
    txn_key->has_records = false;
    txn_key->staged = 0;
    txn_key->undo = NULL;
    if (txn_key->old_ref == 0)
        return;
    bzd_shard_before_edit(txn_key->shard, txn_key->hash, txn_key->old_ref);
    bzd_entry_decode(txn_key->old_block, &txn_key->now);
    txn_key->present = !bzd_shard_may_expire(txn_key->shard, txn_key->old_block) ||
                       !bzd_shard_has_expired(txn_key->shard, txn_key->old_block, bzd_txn_now_ms(txn));
    txn_key->had_expired = !txn_key->present;
    if (txn_key->had_expired)
        bzd_core_report_expired(txn->core, txn_key->shard, txn_key->keyspace, txn_key->hash);
    bzd_touch(txn->core, txn_key->shard, txn_key->keyspace, txn_key->hash, txn_key->old_ref);
}

static void look_up_one(struct bzd_txn *txn, struct bzd_txn_key *txn_key) {
    const struct bzd_partition *partition = bzd_shard_partition(txn_key->shard, txn_key->keyspace);
    bzd_deadlines_prefetch(&partition->deadlines[BZD_KEY_DEADLINES], txn_key->hash);
    txn_key->old_ref = bzd_table_look_up(&partition->table, txn_key->hash, txn_key->key, &txn_key->old_block);
    show(txn, txn_key);
}

void bzd_txn_look_up_all(const struct bzd_txn *txn) {
    struct bzd_probe probes[PROBES_MAX];
    for (size_t begin = 0, count; begin < txn->count; begin += count) {
        struct bzd_txn_key *txn_keys = txn->txn_keys + begin;
        count = txn->count - begin < PROBES_MAX ? txn->count - begin : PROBES_MAX;
        for (size_t i = 0; i < count; i++)
            bzd_probe_begin(&probes[i], bzd_shard_table(txn_keys[i].shard, txn_keys[i].keyspace),
                            txn_keys[i].hash);
        bzd_probe_entries(probes, count);
        for (size_t i = 0; i < count; i++)
            txn_keys[i].old_ref = bzd_probe_finish(&probes[i], txn_keys[i].key, &txn_keys[i].old_block);
    }
}

void bzd_txn_read_all(struct bzd_txn *txn) {
    for (size_t i = 0; i < txn->count; i++)
        show(txn, &txn->txn_keys[i]);
}

blitzdb_status bzd_txn_init(struct bzd_txn *txn, const blitzdb *db, struct bzd_txn_key *txn_keys,
                            size_t count, size_t growth) {
    struct bzd_core *core = db->core;
    blitzdb_status status = bzd_admit(db, growth);
    if (status != BLITZDB_OK)
        return status;
    txn->db = db;
    txn->core = core;
    txn->txn_keys = txn_keys;
    txn->count = count;
    txn->published = false;
    txn->is_striped = false;
    txn->may_grow = true;
    txn->accepts_compressed = txn->borrows_record = txn->borrows_values = false;
    txn->last_patched = NULL;
    txn->has_undo = false;
    txn->now_ms = 0;
    txn->log_position = 0;
    txn->records = (struct bzd_buffer){
        .env = &core->env, .data = txn->records_room, .capacity = sizeof txn->records_room};
    txn->record_count = txn->format = 0;
    txn->promised = 0;
    txn->held_guard = NULL;
    return BLITZDB_OK;
}

/** Decompresses the values of the keys. If that fails, it unlocks the keys, which ends the transaction. */
static __attribute__((cold, noinline)) blitzdb_status decompress_keys(struct bzd_txn *txn) {
    for (struct bzd_txn_key *at = txn->txn_keys; at < txn->txn_keys + txn->count; at++) {
        if (!at->present || at->now.dictionary == 0 || txn->accepts_compressed)
            continue;
        if (bzd_shard_decompress_for_write(at->shard, at->hash, &at->old_ref) != BLITZDB_OK) {
            unlock(txn);
            return BLITZDB_NO_MEMORY;
        }
        at->old_block = bzd_arena_at(at->shard->arena, at->old_ref);
        bzd_entry_decode_general(at->old_block, &at->now);
    }
    return BLITZDB_OK;
}

blitzdb_status bzd_txn_lock_and_read(struct bzd_txn *txn) {
    blitzdb_status status = lock_txn_keys(txn);
    if (status != BLITZDB_OK)
        return status;
    if (txn->count == 1) {
        look_up_one(txn, txn->txn_keys);
    } else {
        bzd_txn_look_up_all(txn);
        bzd_txn_read_all(txn);
    }
    return bzd_compression_is_active(&txn->core->store) ? decompress_keys(txn) : BLITZDB_OK;
}

blitzdb_status bzd_txn_begin(struct bzd_txn *txn, const blitzdb *db, struct bzd_txn_key *txn_keys,
                             size_t count, size_t growth) {
    blitzdb_status status = bzd_txn_init(txn, db, txn_keys, count, growth);
    return status == BLITZDB_OK ? bzd_txn_lock_and_read(txn) : status;
}

void bzd_txn_stage(struct bzd_txn_key *txn_key, bzd_ref ref, enum bzd_change change) {
    bzd_shard_drop_entry(txn_key->shard, txn_key->staged);
    txn_key->staged = ref;
    txn_key->change = change;
    txn_key->present = true;
    bzd_entry_decode(bzd_arena_at(txn_key->shard->arena, ref), &txn_key->now);
}

__attribute__((noinline)) blitzdb_status
bzd_txn_stage_entry(struct bzd_txn_key *txn_key, const struct bzd_entry *entry, enum bzd_change change) {
    struct bzd_entry with_key = *entry;
    with_key.keyspace = txn_key->keyspace;
    with_key.key = txn_key->key;
    bzd_ref ref;
    blitzdb_status status = bzd_shard_make_entry(txn_key->shard, &with_key, &ref);
    if (status == BLITZDB_OK)
        bzd_txn_stage(txn_key, ref, change);
    return status;
}

/**
 * Returns true if a short value, such as a counter, can be kept in `short_value` until the commit, which then
 * overwrites the entry in place.
 */
static bool can_overwrite(const struct bzd_txn *txn, const struct bzd_txn_key *txn_key, size_t size,
                          int64_t expire_at_ms) {
    return txn->count == 1 && txn_key->present && txn_key->change == BZD_CHANGE_NONE && size > 0 &&
           size <= sizeof txn->short_value && bzd_entry_is_small(txn_key->old_block) &&
           txn_key->now.value.size == size && txn_key->now.expire_at_ms == expire_at_ms &&
           !bzd_txn_key_is_guarded(txn_key, BLITZDB_TYPE_STRING);
}

blitzdb_status bzd_txn_set(struct bzd_txn *txn, struct bzd_txn_key *txn_key, struct bzd_slice value,
                           int64_t expire_at_ms) {
    if (can_overwrite(txn, txn_key, value.size, expire_at_ms)) {
        memcpy(txn->short_value, value.data, value.size);
        txn_key->now.value.data = txn->short_value;
        txn_key->change = BZD_CHANGE_SET;
        return BLITZDB_OK;
    }
    if (expire_at_ms == 0 || expire_at_ms > bzd_txn_now_ms(txn))
        return bzd_txn_stage_entry(txn_key, &(struct bzd_entry){.value = value, .expire_at_ms = expire_at_ms},
                                   BZD_CHANGE_SET);
    bzd_txn_del(txn_key);
    return BLITZDB_OK;
}

blitzdb_status bzd_txn_expire_at(struct bzd_txn *txn, struct bzd_txn_key *txn_key, int64_t expire_at_ms) {
    BZD_ASSERT(txn_key->present);
    if (expire_at_ms != 0 && expire_at_ms <= bzd_txn_now_ms(txn)) {
        bzd_txn_del(txn_key);
        return BLITZDB_OK;
    }
    if (expire_at_ms == 0 && txn_key->now.expire_at_ms == 0)
        return BLITZDB_OK; /* Nothing changes, so nothing is logged and no watcher is told. */
    enum bzd_change change = txn_key->change == BZD_CHANGE_SET ? BZD_CHANGE_SET : BZD_CHANGE_EXPIRY;
    struct bzd_entry entry = txn_key->now;
    entry.expire_at_ms = expire_at_ms;
    return bzd_txn_stage_entry(txn_key, &entry, change);
}

blitzdb_status bzd_txn_reserve_bytes(struct bzd_txn *txn, size_t size) {
    return bzd_buffer_reserve_beyond(&txn->records, txn->records_room, size);
}

/** Raises the log's format if a keyspace needs that, or returns FORMAT_LIMIT if it may not be raised. */
static blitzdb_status admit_keyspace(const struct bzd_txn *txn, unsigned keyspace) {
    return keyspace < BZD_NARROW_KEYSPACES ? BLITZDB_OK
                                           : bzd_txn_log_need_format(txn->db, BLITZDB_FORMAT_PARTIAL_WRITES);
}

/**
 * Makes sure that the log will take `count` records of a keyspace at the commit. An edit in place cannot be
 * undone, so this makes the checks of the commit in advance.
 */
static blitzdb_status promise_log(struct bzd_txn *txn, unsigned keyspace, size_t size, uint32_t count) {
    const blitzdb_status status = admit_keyspace(txn, keyspace);
    return status == BLITZDB_OK ? bzd_txn_log_promise(txn->db, size, count, &txn->promised) : status;
}

blitzdb_status bzd_txn_reserve(struct bzd_txn *txn, const struct bzd_record *record, bool is_all) {
    if (!txn->core->logging)
        return BLITZDB_OK;
    if (record->collection == BLITZDB_TYPE_JSON && !bzd_txn_may_log_parts(txn))
        return BLITZDB_FORMAT_LIMIT;
    size_t size = bzd_record_size(record);
    blitzdb_status status = txn->borrows_record ? BLITZDB_OK : bzd_txn_reserve_bytes(txn, size);
    return status == BLITZDB_OK && is_all ? promise_log(txn, record->keyspace, size, 1) : status;
}

void bzd_txn_need_format(struct bzd_txn *txn, uint32_t format) {
    if (format <= txn->format)
        return;
    txn->format = format;
    /* After a change of role during a pause, the format may no longer be allowed. */
    if (format >= BLITZDB_FORMAT_PARTIAL_WRITES && bzd_is_optimistic(txn->db))
        txn->db->section->optimistic->needs_window = true;
}

void bzd_txn_record(struct bzd_txn *txn, struct bzd_txn_key *txn_key, const struct bzd_record *record) {
    struct bzd_buffer *records = &txn->records;
    txn_key->has_records = true;
    if (txn_key->change != BZD_CHANGE_EXPIRY)
        txn_key->change = BZD_CHANGE_RECORDED;
    if (txn_key->staged == 0 && txn_key->now.collection != 0)
        bzd_shard_note_put(txn_key->shard, txn_key->hash);
    if (!txn->core->logging)
        return;
    if (bzd_is_optimistic(txn->db) && (record->type == BZD_RECORD_ADOPT || bzd_record_is_copy(record->type)))
        txn->db->section->optimistic->needs_window = true;
    BZD_ASSERT(!txn->borrows_record || txn->record_count == 0);
    if (txn->borrows_record)
        txn->only_record = *record;
    else
        records->size = (size_t)(bzd_record_encode(records->data + records->size, record) - records->data);
    txn->record_count++;
    txn->last_patched = NULL;
    bzd_txn_need_format(txn, bzd_record_format_of(record));
}

blitzdb_status bzd_txn_put(struct bzd_txn *txn, struct bzd_txn_key *txn_key, const struct bzd_value *value,
                           const struct bzd_record *record) {
    uint8_t anchor[BZD_ANCHOR_SIZE_MAX];
    struct bzd_entry entry = {.value = bzd_value_anchor(value, anchor),
                              .expire_at_ms = record->expire_at_ms,
                              .collection = value->type->number};
    blitzdb_status status = bzd_txn_reserve(txn, record, false);
    if (status == BLITZDB_OK)
        status = bzd_txn_stage_entry(txn_key, &entry, txn_key->change);
    if (status == BLITZDB_OK)
        bzd_txn_record(txn, txn_key, record);
    return status;
}

__attribute__((noinline)) void bzd_txn_del(struct bzd_txn_key *txn_key) {
    bool was_there = txn_key->old_ref != 0 || txn_key->has_records;
    bzd_shard_drop_entry(txn_key->shard, txn_key->staged);
    txn_key->staged = 0;
    txn_key->present = false;
    txn_key->change = was_there ? BZD_CHANGE_DEL : BZD_CHANGE_NONE;
}

/** Reverts the key's patches in place, newest first, until `end` is the head of its undo log. */
static void revert_patches(const struct bzd_txn *txn, struct bzd_txn_key *txn_key,
                           const struct bzd_undo *end) {
    while (txn_key->undo != end) {
        bzd_patched_revert(txn_key->shard, txn_key->old_ref, txn_key->undo);
        bzd_undo_pop(&txn_key->undo, &txn->core->env);
    }
}

__attribute__((cold)) void bzd_txn_save(struct bzd_txn *txn, struct bzd_txn_key *txn_key,
                                        struct bzd_savepoint *saved_out) {
    txn->last_patched = NULL; /* A later patch must not extend a record from before the savepoint. */
    saved_out->txn_key = *txn_key;
    saved_out->records_size = txn->records.size;
    saved_out->record_count = txn->record_count;
    txn_key->staged = 0;
}

__attribute__((cold)) blitzdb_status bzd_txn_keep_or_restore(struct bzd_txn *txn, struct bzd_txn_key *txn_key,
                                                             const struct bzd_savepoint *saved,
                                                             blitzdb_status status) {
    if (status != BLITZDB_OK) {
        bzd_shard_drop_entry(txn_key->shard, txn_key->staged);
        revert_patches(txn, txn_key, saved->txn_key.undo);
        *txn_key = saved->txn_key;
        txn->last_patched = NULL;
        txn->records.size = saved->records_size;
        txn->record_count = saved->record_count;
    } else if (txn_key->present && txn_key->staged == 0) {
        /* No entry was staged since the savepoint, so the saved one is current. It may have been patched. */
        txn_key->staged = saved->txn_key.staged;
    } else {
        bzd_shard_drop_entry(txn_key->shard, saved->txn_key.staged);
    }
    return status;
}

static bool needs_record(const struct bzd_txn_key *txn_key) {
    return txn_key->change != BZD_CHANGE_NONE && txn_key->change != BZD_CHANGE_RECORDED;
}

/** Builds the record for a key's staged change. */
static __attribute__((noinline)) struct bzd_record record_of(const struct bzd_txn_key *txn_key) {
    struct bzd_record record = {.keyspace = txn_key->keyspace, .key = txn_key->key};
    if (txn_key->change == BZD_CHANGE_DEL) {
        record.type = BZD_RECORD_DEL;
        return record;
    }
    record.value = txn_key->now.value;
    record.expire_at_ms = txn_key->now.expire_at_ms;
    record.type = BZD_RECORD_SET_EXPIRING;
    if (txn_key->change == BZD_CHANGE_EXPIRY)
        record.type = BZD_RECORD_EXPIRE_AT;
    else if (record.expire_at_ms == 0)
        record.type = BZD_RECORD_SET;
    return record;
}

__attribute__((cold)) blitzdb_status bzd_txn_record_set(struct bzd_txn *txn, struct bzd_txn_key *txn_key) {
    const struct bzd_record record = record_of(txn_key);
    blitzdb_status status = bzd_txn_reserve(txn, &record, false);
    if (status == BLITZDB_OK)
        bzd_txn_record(txn, txn_key, &record);
    return status;
}

/** Reserves room in the tables for all new keys, so that publishing cannot fail. */
static blitzdb_status reserve_room(struct bzd_txn *txn) {
    blitzdb_status status = BLITZDB_OK;
    bool has_inserts = false;
    for (size_t i = 0; i < txn->count; i++) {
        struct bzd_txn_key *txn_key = &txn->txn_keys[i];
        bool inserts = txn_key->staged != 0 && txn_key->old_ref == 0;
        has_inserts |= inserts;
        if (txn_key->change != BZD_CHANGE_NONE && status == BLITZDB_OK)
            status = admit_keyspace(txn, txn_key->keyspace);
        if (inserts && status == BLITZDB_OK)
            status = bzd_shard_promise_insert(txn_key->shard, txn_key->keyspace);
    }
    for (size_t i = 0; has_inserts && i < txn->count; i++)
        bzd_shard_end_promises(txn->txn_keys[i].shard, txn->txn_keys[i].keyspace);
    return status;
}

/** Lets an optimistic transaction save the entries that are about to be replaced or removed. */
static blitzdb_status save_rollback_state(const struct bzd_txn *txn) {
    blitzdb_status status = BLITZDB_OK;
    for (size_t i = 0; i < txn->count && status == BLITZDB_OK; i++) {
        const struct bzd_txn_key *txn_key = &txn->txn_keys[i];
        const struct bzd_spot spot = bzd_txn_key_spot(txn_key);
        if (txn_key->staged != 0 || needs_record(txn_key))
            status = bzd_optimistic_save(txn->db->section, &spot, txn_key->key);
    }
    return status;
}

/** Returns the total size of the records of all changes, and stores their number in `count_out`. */
static size_t measure_records(const struct bzd_txn *txn, uint32_t *count_out) {
    size_t size =
        txn->borrows_record && txn->record_count > 0 ? bzd_record_size(&txn->only_record) : txn->records.size;
    *count_out = txn->record_count;
    for (size_t i = 0; i < txn->count; i++) {
        if (!needs_record(&txn->txn_keys[i]))
            continue;
        struct bzd_record record = record_of(&txn->txn_keys[i]);
        size += bzd_record_size(&record);
        ++*count_out;
    }
    return size;
}

blitzdb_status bzd_txn_reserve_move(struct bzd_txn *txn, const struct bzd_record records[], uint32_t count,
                                    const struct bzd_txn_key *from, size_t element_size) {
    const struct bzd_spot spot = bzd_txn_key_spot(from);
    struct bzd_tracked_key *tracked = NULL;
    blitzdb_status status = count < 2 ? reserve_room(txn) : BLITZDB_OK;
    if (status == BLITZDB_OK && bzd_is_optimistic(txn->db))
        status = count < 2 ? save_rollback_state(txn)
                           : bzd_optimistic_find(txn->db->section, &spot, from->key, &tracked);
    if (status == BLITZDB_OK && tracked != NULL)
        status = bzd_tracked_key_reserve(tracked, element_size);
    if (status != BLITZDB_OK || !txn->core->logging || count == 0)
        return status;
    uint32_t staged_count;
    const size_t staged_size = measure_records(txn, &staged_count);
    const size_t size = bzd_record_size(&records[0]) + (count > 1 ? bzd_record_size(&records[1]) : 0);
    status = bzd_txn_reserve_bytes(txn, size);
    return status == BLITZDB_OK ? promise_log(txn, from->keyspace, staged_size + size, staged_count + count)
                                : status;
}

static void encode_records(const struct bzd_txn *txn, uint8_t *to) {
    if (txn->record_count > 0) {
        bzd_log_need_format(&txn->core->log, txn->format);
        if (txn->borrows_record)
            to = bzd_record_encode(to, &txn->only_record);
        else
            to = (uint8_t *)memcpy(to, txn->records.data, txn->records.size) + txn->records.size;
    }
    for (size_t i = 0; i < txn->count; i++) {
        if (!needs_record(&txn->txn_keys[i]))
            continue;
        struct bzd_record record = record_of(&txn->txn_keys[i]);
        to = bzd_record_encode(to, &record);
    }
}

blitzdb_status bzd_txn_append_records(struct bzd_txn *txn) {
    uint32_t count;
    uint8_t *to;
    size_t size = measure_records(txn, &count);
    blitzdb_status status = bzd_txn_log_append_begin(txn->db, size, count, txn->promised, &to);
    txn->promised = 0;
    if (status != BLITZDB_OK || to == NULL)
        return status;
    encode_records(txn, to);
    bzd_txn_log_append_end(txn->db, size, count, &txn->log_position);
    return BLITZDB_OK;
}

__attribute__((noinline)) void bzd_txn_publish_key(const struct bzd_txn *txn, struct bzd_txn_key *txn_key) {
    if (bzd_txn_events_are_possible(txn_key))
        bzd_txn_events_report(txn->db, txn_key, txn->now_ms);
    if (txn_key->staged != 0)
        bzd_shard_put(txn_key->shard, txn_key->hash, txn_key->old_ref, txn_key->staged);
    else if (txn_key->present && txn_key->now.blob != NULL) /* The string was patched in place. */
        bzd_shard_note_put(txn_key->shard, txn_key->hash);
    else if (txn_key->change == BZD_CHANGE_SET)
        bzd_shard_overwrite(txn_key->shard, txn_key->hash, txn_key->old_ref, txn_key->now.value);
    else if (!txn_key->present && txn_key->old_ref != 0)
        bzd_shard_remove(txn_key->shard, txn_key->hash, txn_key->old_ref);
    txn_key->staged = 0;
    bzd_shard_count_write(txn_key->shard);
}

/**
 * Makes the changes visible, which cannot fail. The tables are resized only after all changes, because
 * resizing may use up the room that was reserved for inserts.
 */
static void publish(struct bzd_txn *txn) {
    bool changes_tables = false;
    for (size_t i = 0; i < txn->count; i++) {
        struct bzd_txn_key *txn_key = &txn->txn_keys[i];
        if (txn_key->change == BZD_CHANGE_NONE)
            continue;
        changes_tables |= txn_key->staged != 0 || !txn_key->present;
        bzd_txn_publish_key(txn, txn_key);
    }
    for (size_t i = 0; changes_tables && i < txn->count; i++)
        if (txn->txn_keys[i].change != BZD_CHANGE_NONE)
            bzd_shard_maintain(txn->txn_keys[i].shard, txn->txn_keys[i].keyspace);
}

bool bzd_txn_fits(const struct bzd_txn *txn, bool may_grow) {
    size_t taken = 0; /* These blocks are allocated, so they already count as used memory. */
    size_t freed = 0;
    for (size_t i = 0; i < txn->count; i++) {
        const struct bzd_txn_key *txn_key = &txn->txn_keys[i];
        taken += bzd_shard_memory_of(txn_key->shard, txn_key->staged);
        bool replaces = txn_key->change != BZD_CHANGE_NONE &&
                        (txn_key->staged != 0 || !txn_key->present || txn_key->now.blob == NULL);
        freed += replaces ? bzd_shard_memory_of(txn_key->shard, txn_key->old_ref) : 0;
    }
    if (taken <= freed || bzd_passes_limit(txn->db) || bzd_evict_has_room(txn->core, 0))
        return true;
    /* Eviction makes room after the commit, when no lock is held. */
    return may_grow && bzd_evict_can_make_room(txn->core, taken);
}

bool bzd_txn_has_changes(const struct bzd_txn *txn) {
    for (size_t i = 0; i < txn->count; i++)
        if (txn->txn_keys[i].change != BZD_CHANGE_NONE)
            return true;
    return false;
}

blitzdb_status bzd_txn_settle(const struct bzd_txn *txn, unsigned durability) {
    if (txn->log_position == 0)
        return BLITZDB_OK; /* nothing was logged */
    bool says = durability != BLITZDB_DURABILITY_DEFAULT;
    return bzd_txn_log_settle(txn->core, txn->log_position, says ? durability : txn->db->durability);
}

blitzdb_status bzd_txn_commit(struct bzd_txn *txn, unsigned durability) {
    struct bzd_core *core = txn->core;
    if (!bzd_txn_has_changes(txn)) {
        bzd_txn_abort(txn);
        return BLITZDB_OK;
    }
    blitzdb_status status = reserve_room(txn);
    struct bzd_guard *guard = core->unique_indexes_made > 0 ? core->store.observers.guard : NULL;
    if (guard != NULL && status == BLITZDB_OK)
        status = guard->admit(guard, txn);
    if (status == BLITZDB_OK && bzd_is_optimistic(txn->db))
        status = save_rollback_state(txn);
    if (status == BLITZDB_OK && core->logging)
        status = bzd_txn_append_records(txn);
    if (status != BLITZDB_OK) {
        bzd_txn_abort(txn);
        return status;
    }
    publish(txn);
    txn->published = true;
    release(txn);
    return bzd_txn_settle(txn, durability);
}

blitzdb_status bzd_txn_end(struct bzd_txn *txn, blitzdb_status status) {
    if (status == BLITZDB_OK)
        return bzd_txn_commit(txn, BLITZDB_DURABILITY_DEFAULT);
    bzd_txn_abort(txn);
    return status;
}

void bzd_txn_abort(struct bzd_txn *txn) {
    for (size_t i = 0; i < txn->count; i++) {
        revert_patches(txn, &txn->txn_keys[i], NULL);
        bzd_shard_drop_entry(txn->txn_keys[i].shard, txn->txn_keys[i].staged);
    }
    release(txn);
}
