#include "write/direct_write.h"

#include "store/key_events.h"
#include "types/string.h"
#include "write/admit.h"
#include "write/change.h"
#include "write/optimistic.h"
#include "write/spot.h"
#include "write/txn_log.h"

/** A key whose shard is locked. */
struct direct_write {
    blitzdb *db;
    struct bzd_spot spot;
    bzd_ref ref;            /**< 0 if the key is absent */
    struct bzd_entry entry; /**< For an absent key, this is an empty string without an expiry. */
    int64_t now_ms;         /**< 0 if the clock has not been read */
    blitzdb_status status;
    bool is_published;
};

static inline bool decline(const struct direct_write *write) {
    bzd_spot_unlock(write->db, write->spot.shard, bzd_rwlock_write_release);
    return false;
}

/**
 * Admits the write, locks the shard and looks the key up. If this returns false, nothing is locked, and
 * `status` is OK unless the write was refused.
 */
static bool begin(struct direct_write *write, blitzdb *db, struct bzd_slice key, size_t growth,
                  bool needs_time) {
    struct bzd_spot *spot = &write->spot;
    write->db = db;
    write->now_ms = 0;
    write->is_published = false;
    write->status = bzd_admit(db, growth);
    if (write->status == BLITZDB_OK)
        write->status = bzd_spot_lock(db, key, bzd_rwlock_write_acquire, bzd_rwlock_write_release, spot);
    if (write->status != BLITZDB_OK)
        return false;
    const struct bzd_table *table = bzd_spot_table(spot);
    if (needs_time) { /* Prefetch the bucket, and read the clock while it loads. */
        struct bzd_probe probe;
        bzd_probe_begin(&probe, table, spot->hash);
        write->now_ms = bzd_clock_ms(db);
    }
    const uint8_t *block;
    write->ref = bzd_table_look_up(table, spot->hash, key, &block);
    if (write->ref != 0)
        bzd_entry_decode(block, &write->entry);
    else
        write->entry = (struct bzd_entry){.keyspace = spot->keyspace, .key = key};
    if (write->ref != 0 && bzd_shard_may_expire(spot->shard, block)) {
        if (!needs_time)
            write->now_ms = bzd_clock_ms(db);
        if (write->entry.collection != 0 ? bzd_shard_has_expired(spot->shard, block, write->now_ms)
                                         : write->entry.expire_at_ms <= write->now_ms)
            return decline(write);
    }
    if (write->ref != 0)
        bzd_touch(db->core, spot->shard, spot->keyspace, spot->hash, write->ref);
    return true;
}

/** Returns true if the new state of a key can be written over its entry. */
static inline bool fits_in_place(const struct direct_write *write, const struct bzd_entry *next,
                                 bool has_value) {
    const struct bzd_entry *old = &write->entry;
    return write->ref != 0 && (has_value ? bzd_entry_fits_in_place(old, next->value.size, next->expire_at_ms)
                                         : (old->expire_at_ms != 0) == (next->expire_at_ms != 0));
}

/**
 * Does every step that can fail: allocating and logging. `ref_out` receives the new entry, unless the old one
 * will be changed in place.
 */
static blitzdb_status prepare(const struct direct_write *write, const struct bzd_entry *next, bool has_value,
                              bzd_ref *ref_out, uint64_t *position_out) {
    const struct bzd_spot *spot = &write->spot;
    blitzdb_status status = BLITZDB_OK;
    if (write->ref == 0)
        status = bzd_shard_reserve(spot->shard, spot->keyspace, 1);
    if (status == BLITZDB_OK && !fits_in_place(write, next, has_value))
        status = bzd_shard_make_entry(spot->shard, next, ref_out);
    if (status == BLITZDB_OK && bzd_is_optimistic(write->db))
        status = bzd_optimistic_save(write->db->section, spot, next->key);
    if (status != BLITZDB_OK || !write->db->core->logging)
        return status;
    const struct bzd_record record = {.type = !has_value                ? BZD_RECORD_EXPIRE_AT
                                              : next->expire_at_ms != 0 ? BZD_RECORD_SET_EXPIRING
                                                                        : BZD_RECORD_SET,
                                      .keyspace = spot->keyspace,
                                      .key = next->key,
                                      .value = next->value,
                                      .expire_at_ms = next->expire_at_ms};
    return bzd_txn_log_append_set(write->db, &record, spot->shard, has_value ? *ref_out : 0, position_out);
}

/** Makes the change visible. `ref` is the new entry, or 0 for a change in place. */
static inline void publish(struct direct_write *write, const struct bzd_entry *next, bool has_value,
                           bzd_ref ref) {
    const struct bzd_spot *spot = &write->spot;
    struct bzd_shard *shard = spot->shard;
    if (ref == 0) {
        bzd_shard_note_put(shard, spot->hash);
        if (has_value && next->value.size > 0) { /* The new value may overlap the current one. */
            memmove((void *)(uintptr_t)write->entry.value.data, next->value.data, next->value.size);
            bzd_shard_mark_overwritten(shard, write->ref);
        }
        if (next->expire_at_ms != write->entry.expire_at_ms)
            bzd_shard_change_expiry(shard, spot->hash, write->ref, &write->entry, next->expire_at_ms);
    } else {
        if (write->ref == 0 && bzd_key_events_wanted(shard))
            bzd_key_events_tell(&write->db->core->store, shard, spot->keyspace, next->key,
                                BLITZDB_KEY_CREATED);
        bzd_shard_put(shard, spot->hash, write->ref, ref);
        bzd_shard_maintain(shard, spot->keyspace);
    }
    bzd_shard_count_write(shard);
    write->is_published = true;
}

/**
 * Writes `next` to the key unless `write->status` is already an error, and unlocks the shard. Without
 * `has_value` only the expiry changes. Returns false if the write needs a transaction.
 */
static bool end(struct direct_write *write, const struct bzd_entry *next, bool has_value,
                unsigned durability) {
    const struct bzd_spot *spot = &write->spot;
    blitzdb *db = write->db;
    uint64_t position = 0;
    bzd_ref ref = 0;
    if (write->status != BLITZDB_OK)
        return !decline(write);
    if (bzd_shard_guards_key(spot->shard, spot->keyspace, next->key, bzd_entry_type(next)))
        return decline(write);
    bzd_shard_before_edit(spot->shard, spot->hash, write->ref);
    const bool adds_deadline = next->expire_at_ms != 0 && write->entry.expire_at_ms == 0;
    const uint64_t claim_before = adds_deadline ? db->core->store.table_claim : 0;
    write->status = prepare(write, next, has_value, &ref, &position);
    if (write->status == BLITZDB_OK)
        publish(write, next, has_value, ref);
    else
        bzd_shard_drop_entry(spot->shard, ref);
    bzd_spot_unlock(db, spot->shard, bzd_rwlock_write_release);
    if (position != 0)
        write->status = bzd_txn_log_settle(
            db->core, position, durability != BLITZDB_DURABILITY_DEFAULT ? durability : db->durability);
    if (adds_deadline && write->status == BLITZDB_OK)
        bzd_admit_after_expiry(db, claim_before);
    return true;
}

/** Returns true if this expiry is in the future and not out of range. */
static inline bool is_ahead(const struct direct_write *write, int64_t expire_at_ms) {
    return expire_at_ms > 0 && expire_at_ms > write->now_ms && expire_at_ms <= BLITZDB_EXPIRE_MAX_MS;
}

bool bzd_direct_write_set(blitzdb *db, struct bzd_slice key, struct bzd_slice value,
                          const blitzdb_set_options *options, blitzdb_status *status_out) {
    const bool sets_expiry = options->ttl_ms != 0 || options->expire_at_ms != 0;
    struct direct_write write;
    if (options->condition > BLITZDB_IF_PRESENT)
        return false;
    if (!begin(&write, db, key, key.size + value.size, sets_expiry))
        return (*status_out = write.status) != BLITZDB_OK;
    struct bzd_entry next = {.keyspace = write.spot.keyspace, .key = key, .value = value};
    if (options->keep_ttl != 0)
        next.expire_at_ms = write.entry.expire_at_ms;
    else
        next.expire_at_ms = options->ttl_ms != 0 ? write.now_ms + options->ttl_ms : options->expire_at_ms;
    if ((sets_expiry && !is_ahead(&write, next.expire_at_ms)) ||
        (options->old_value_out != NULL && write.entry.dictionary != 0))
        return decline(&write);
    if (options->old_value_out != NULL && write.ref != 0)
        write.status = bzd_set_options_copy_old(options, &db->core->env, &write.entry);
    if (write.status == BLITZDB_OK &&
        options->condition == (write.ref != 0 ? BLITZDB_IF_ABSENT : BLITZDB_IF_PRESENT))
        write.status = BLITZDB_CONDITION_FAILED;
    const bool is_done = end(&write, &next, true, options->durability);
    if (!write.is_published && write.status != BLITZDB_CONDITION_FAILED)
        bzd_set_options_free_old(options, &db->core->env);
    *status_out = write.status;
    return is_done;
}

bool bzd_direct_write_expire(blitzdb *db, struct bzd_slice key, int64_t expire_at_ms, unsigned flags,
                             blitzdb_status *status_out) {
    struct direct_write write;
    if (!begin(&write, db, key, 0, true))
        return (*status_out = write.status) != BLITZDB_OK;
    if ((flags & BLITZDB_EXPIRE_FROM_NOW) != 0 && expire_at_ms > 0 && expire_at_ms <= BLITZDB_EXPIRE_MAX_MS)
        expire_at_ms += write.now_ms;
    if (!is_ahead(&write, expire_at_ms))
        return decline(&write);
    if (write.ref == 0)
        write.status = BLITZDB_NOT_FOUND;
    else if (!bzd_expiry_is_allowed(write.entry.expire_at_ms, expire_at_ms, flags))
        write.status = BLITZDB_CONDITION_FAILED;
    struct bzd_entry next = write.entry;
    next.expire_at_ms = expire_at_ms;
    const bool is_done = end(&write, &next, false, BLITZDB_DURABILITY_DEFAULT);
    *status_out = write.status;
    return is_done;
}

bool bzd_direct_write_increment(blitzdb *db, struct bzd_slice key, int64_t delta, int64_t *result_out,
                                blitzdb_status *status_out) {
    struct direct_write write;
    struct bzd_string_number number = {0};
    int64_t result = 0;
    if (!begin(&write, db, key, key.size + sizeof delta, false))
        return (*status_out = write.status) != BLITZDB_OK;
    if (write.entry.dictionary != 0)
        return decline(&write);
    write.status =
        write.entry.collection != 0
            ? BLITZDB_WRONG_TYPE
            : bzd_string_increment(write.ref != 0 ? &write.entry.value : NULL, delta, &number, &result);
    const struct bzd_entry next = {.keyspace = write.spot.keyspace,
                                   .key = key,
                                   .value = {number.text, number.size},
                                   .expire_at_ms = write.entry.expire_at_ms};
    const bool is_done = end(&write, &next, true, BLITZDB_DURABILITY_DEFAULT);
    if (write.is_published && result_out != NULL)
        *result_out = result;
    *status_out = write.status;
    return is_done;
}
