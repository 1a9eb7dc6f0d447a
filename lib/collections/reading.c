#include "collections/reading.h"

#include "types/plain.h"
#include "write/spot.h"

/** Gives the reading its own reference to the collection of an entry, which may be compressed. */
static __attribute__((noinline)) blitzdb_status
take_value(struct bzd_reading *reading, struct bzd_shard *shard, const uint8_t *block, bool is_use) {
    struct bzd_entry entry;
    struct bzd_plain plain;
    bzd_entry_decode_general(block, &entry);
    if (entry.collection == 0)
        entry.dictionary = 0; /* Only the type of a string is read. */
    if (entry.dictionary != 0 && is_use)
        bzd_shard_vote(shard, &entry);
    const blitzdb_status status = bzd_plain_init(&plain, shard->home, &entry);
    bzd_value_of_entry(&reading->value, shard->home, &entry);
    bzd_value_retain(&reading->value);
    reading->has_read_view = true;
    bzd_plain_deinit(&plain);
    return status;
}

/** Takes a read view of the collection, so that no lock is held while the caller reads it. */
static blitzdb_status begin_in_view(struct bzd_reading *reading, const blitzdb *db, struct bzd_slice key) {
    struct bzd_shard *shard;
    const uint8_t *block;
    blitzdb_status status = bzd_scope_view_find(db, key, &shard, &block);
    reading->now_ms = 0;
    if (status != BLITZDB_OK) {
        bzd_value_init(&reading->value, db->core->store.shards->home, NULL);
        return status == BLITZDB_NOT_FOUND ? BLITZDB_OK : status;
    }
    status = take_value(reading, shard, block, false);
    bzd_rwlock_read_release(&shard->lock);
    if (bzd_value_has_deadlines(&reading->value))
        reading->now_ms = db->scope->txn->now_ms;
    return status;
}

static blitzdb_status begin_in_scope(struct bzd_reading *reading, const blitzdb *db, struct bzd_slice key) {
    const struct bzd_scope *scope = db->scope;
    if (scope->view != NULL)
        return begin_in_view(reading, db, key);
    if (scope->value != NULL) {
        reading->value = scope->value->value;
        reading->now_ms = bzd_value_has_deadlines(&reading->value) ? scope->value->now_ms : 0;
        return BLITZDB_OK;
    }
    const struct bzd_txn_key *txn_key = bzd_scope_txn_key(scope, db->keyspace, key);
    if (txn_key == NULL)
        return bzd_scope_refuse_key(db);
    bzd_txn_key_value(txn_key, &reading->value);
    reading->now_ms = bzd_value_has_deadlines(&reading->value) ? bzd_txn_now_ms(scope->txn) : 0;
    return BLITZDB_OK;
}

static blitzdb_status begin(struct bzd_reading *reading, const blitzdb *db, struct bzd_slice key,
                            bool is_use) {
    reading->lock = NULL;
    reading->has_read_view = false;
    if (db->scope != NULL)
        return begin_in_scope(reading, db, key);
    struct bzd_spot spot;
    const uint8_t *block;
    blitzdb_status status = bzd_spot_lock(db, key, bzd_rwlock_read_acquire, bzd_rwlock_read_release, &spot);
    if (status != BLITZDB_OK)
        return status;
    reading->lock = db->section == NULL ? &spot.shard->lock : NULL;
    bzd_ref ref = bzd_spot_find(db, &spot, key, &block);
    if (ref == 0) {
        bzd_value_init(&reading->value, spot.shard->home, NULL);
    } else if (!bzd_entry_is_compressed(block)) {
        bzd_shard_value(spot.shard, ref, &reading->value);
    } else if (take_value(reading, spot.shard, block, is_use) != BLITZDB_OK) {
        bzd_reading_end(reading);
        return BLITZDB_NO_MEMORY;
    }
    if (ref != 0 && is_use)
        bzd_touch(db->core, spot.shard, spot.keyspace, spot.hash, ref);
    reading->now_ms =
        spot.shard->has_deadlines && bzd_value_has_deadlines(&reading->value) ? bzd_clock_ms(db) : 0;
    return BLITZDB_OK;
}

blitzdb_status bzd_reading_begin_any(struct bzd_reading *reading, const blitzdb *db, struct bzd_slice key,
                                     bool is_use) {
    blitzdb_status status = bzd_scope_enter(db, key, BLITZDB_TYPE_NONE);
    return status == BLITZDB_OK ? begin(reading, db, key, is_use) : status;
}

blitzdb_status bzd_reading_begin_collection(struct bzd_reading *reading, const blitzdb *db,
                                            struct bzd_slice key, unsigned type) {
    blitzdb_status status = bzd_scope_enter(db, key, type);
    if (status == BLITZDB_OK)
        status = begin(reading, db, key, true);
    if (status != BLITZDB_OK)
        return status;
    status = bzd_check_type(&reading->value, type);
    if (status != BLITZDB_OK)
        bzd_reading_end(reading);
    return status;
}

blitzdb_status bzd_reading_begin(struct bzd_reading *reading, const blitzdb *db, struct bzd_slice key,
                                 unsigned type) {
    blitzdb_status status = bzd_reading_begin_collection(reading, db, key, type);
    if (status != BLITZDB_OK || !bzd_type_hides_elements(reading->value.type))
        return status;
    bzd_reading_end(reading);
    return BLITZDB_WRONG_TYPE;
}

void bzd_reading_expect(struct bzd_reading *reading, uint64_t count) {
    enum { FEW_BYTES = 256 * 1024 };
    uint64_t length = bzd_value_count(&reading->value);
    if (reading->has_read_view || length == 0)
        return;
    /* If no lock is held, the callback may write to the value, so a read view is always needed. */
    if (reading->lock != NULL && count <= BZD_FEW_ELEMENTS &&
        count * bzd_value_bytes(&reading->value) <= FEW_BYTES * length)
        return;
    bzd_value_retain(&reading->value);
    if (reading->lock != NULL)
        bzd_rwlock_read_release(reading->lock);
    reading->lock = NULL;
    reading->has_read_view = true;
}

void bzd_reading_end(struct bzd_reading *reading) {
    if (reading->lock != NULL)
        bzd_rwlock_read_release(reading->lock);
    if (reading->has_read_view)
        bzd_value_release(&reading->value);
}

blitzdb_status bzd_reading_find(struct bzd_reading *reading, const blitzdb *db, struct bzd_slice key,
                                unsigned type, struct bzd_slice name, struct bzd_found *found_out) {
    blitzdb_status status = bzd_check_bytes(name.data, name.size);
    if (status == BLITZDB_OK)
        status = bzd_reading_begin(reading, db, key, type);
    if (status != BLITZDB_OK || bzd_value_find(&reading->value, name, reading->now_ms, found_out) != NULL)
        return status;
    bzd_reading_end(reading);
    return BLITZDB_NOT_FOUND;
}

blitzdb_status bzd_reading_freeze(struct blitzdb_value *value, const blitzdb *db, struct bzd_slice key) {
    struct bzd_reading reading;
    blitzdb_status status = bzd_reading_begin_any(&reading, db, key, true);
    if (status != BLITZDB_OK)
        return status;
    value->value = reading.value;
    if (reading.now_ms != 0)
        value->now_ms = reading.now_ms;
    bzd_value_retain(&value->value);
    bzd_reading_end(&reading);
    return BLITZDB_OK;
}
