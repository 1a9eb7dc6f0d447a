/** The calls that write one key. Each is a transaction of one key on the stack, except for the fast paths of
 * a plain SET and DEL, and the direct writes of direct_write.h. */
#include "api/db_write.h"

#include "api/scoped.h"
#include "store/key_events.h"
#include "types/string_buffer.h"
#include "write/admit.h"
#include "write/change.h"
#include "write/direct_write.h"
#include "write/evict.h"
#include "write/large_string.h"
#include "write/optimistic.h"
#include "write/reclaim.h"
#include "write/spot.h"
#include "write/txn_log.h"

/** The transaction of a call that writes one key. */
struct writing {
    struct bzd_txn txn;
    struct bzd_txn_key txn_key;
};

static inline blitzdb_status enter_with_key(const blitzdb *db, const void *key, size_t key_size) {
    blitzdb_status status = bzd_enter(db);
    return status == BLITZDB_OK ? bzd_check_bytes(key, key_size) : status;
}

/** Checks the arguments, locks the key and looks it up. After OK, the caller must call write_end(). */
static blitzdb_status write_begin(blitzdb *db, const void *key, size_t key_size, size_t growth,
                                  struct writing *writing) {
    blitzdb_status status = enter_with_key(db, key, key_size);
    if (status != BLITZDB_OK)
        return status;
    writing->txn_key.key = bzd_slice_of(key, key_size);
    writing->txn_key.selected = db->keyspace;
    writing->txn_key.is_hashed = false;
    return bzd_txn_begin(&writing->txn, db, &writing->txn_key, 1, growth);
}

/** Commits the staged change if `status` is OK, and otherwise aborts the transaction and returns `status`. */
static blitzdb_status write_end(struct writing *writing, blitzdb_status status, unsigned durability) {
    if (status != BLITZDB_OK) {
        bzd_txn_abort(&writing->txn);
        return status;
    }
    bool has_expiry = writing->txn_key.present && writing->txn_key.now.expire_at_ms != 0;
    uint64_t claim_before = has_expiry ? writing->txn.core->store.table_claim : 0;
    status = bzd_txn_commit(&writing->txn, durability);
    if (status == BLITZDB_OK && has_expiry)
        bzd_admit_after_expiry(writing->txn.db, claim_before);
    return status;
}

/**
 * Sets a key. The arguments have been checked. `large` is NULL unless bzd_large_string_prepare() has prepared
 * the value.
 */
static __attribute__((cold)) blitzdb_status set_checked(blitzdb *db, struct bzd_slice key,
                                                        struct bzd_slice value,
                                                        const blitzdb_set_options *options,
                                                        struct bzd_large_string *large) {
    struct writing writing;
    blitzdb_status status =
        write_begin(db, key.data, key.size, key.size + (large == NULL ? value.size : 0), &writing);
    if (status != BLITZDB_OK)
        return status;
    status = bzd_set_options_copy_old(options, &db->core->env,
                                      writing.txn_key.present ? &writing.txn_key.now : NULL);
    if (status != BLITZDB_OK)
        return write_end(&writing, status, 0);
    status = large != NULL ? bzd_large_string_stage(large, &writing.txn, &writing.txn_key, options)
                           : bzd_change_set(&writing.txn, &writing.txn_key, value, options);
    status = write_end(&writing, status, options->durability);
    if (!writing.txn.published && status != BLITZDB_OK && status != BLITZDB_CONDITION_FAILED)
        bzd_set_options_free_old(options, &db->core->env);
    if (large != NULL)
        large->is_joined &= writing.txn.published;
    return status;
}

static __attribute__((cold)) blitzdb_status
set_large(blitzdb *db, struct bzd_slice key, struct bzd_slice value, const blitzdb_set_options *options) {
    struct bzd_large_string large = {0};
    const bool is_likely_to_fail =
        options->condition ==
        (blitzdb_exists(db, key.data, key.size) == BLITZDB_OK ? BLITZDB_IF_ABSENT : BLITZDB_IF_PRESENT);
    if (!is_likely_to_fail)
        bzd_large_string_prepare(&large, db, key, value);
    blitzdb_status status = set_checked(db, key, value, options, large.blob != NULL ? &large : NULL);
    bzd_large_string_end(&large, db->core);
    return status;
}

blitzdb_status blitzdb_set_with(blitzdb *db, const void *key, size_t key_size, const void *value,
                                size_t value_size, const blitzdb_set_options *given) {
    if (bzd_is_scoped(db))
        return bzd_scoped_set_with(db, key, key_size, value, value_size, given);
    blitzdb_set_options options;
    blitzdb_status status = bzd_set_options_read(given, &options);
    if (status == BLITZDB_OK && options.old_value_out != NULL) {
        *options.old_value_out = NULL;
        *options.old_size_out = 0;
    }
    if (status == BLITZDB_OK)
        status = bzd_check_bytes(value, value_size);
    if (status == BLITZDB_OK)
        status = enter_with_key(db, key, key_size);
    if (status != BLITZDB_OK)
        return status;
    const struct bzd_slice name = {key, key_size}, bytes = {value, value_size};
    if (bzd_large_string_applies(db, value_size))
        return set_large(db, name, bytes, &options);
    return bzd_direct_write_set(db, name, bytes, &options, &status)
               ? status
               : set_checked(db, name, bytes, &options, NULL);
}

/**
 * Appends the record of a SET if writes are logged. `ref` is the new entry, or 0 if the value is overwritten
 * in place. `position_out` receives the position after the record, and is unchanged without a log.
 */
static inline blitzdb_status append_set(const blitzdb *db, const struct bzd_spot *spot, struct bzd_slice key,
                                        struct bzd_slice value, bzd_ref ref, uint64_t *position_out) {
    if (!db->core->logging)
        return BLITZDB_OK;
    struct bzd_record record = {
        .type = BZD_RECORD_SET, .keyspace = spot->keyspace, .key = key, .value = value};
    return bzd_txn_log_append_set(db, &record, spot->shard, ref, position_out);
}

/**
 * Stores a value in a newly allocated entry, and logs the write. The entry replaces `old_ref`, which is 0 for
 * a new key.
 */
static blitzdb_status put_at(blitzdb *db, const struct bzd_spot *spot, bzd_ref old_ref, struct bzd_slice key,
                             struct bzd_slice value, uint64_t *position_out) {
    struct bzd_shard *shard = spot->shard;
    const struct bzd_entry entry = {.keyspace = spot->keyspace, .key = key, .value = value};
    bzd_ref ref;
    blitzdb_status status = old_ref == 0 ? bzd_shard_reserve(shard, spot->keyspace, 1) : BLITZDB_OK;
    if (status == BLITZDB_OK)
        status = bzd_shard_make_entry(shard, &entry, &ref);
    if (status != BLITZDB_OK)
        return status;
    status = append_set(db, spot, key, value, ref, position_out);
    if (status != BLITZDB_OK) {
        bzd_shard_drop_entry(shard, ref);
        return status;
    }
    bzd_shard_put(shard, spot->hash, old_ref, ref);
    bzd_shard_count_write(shard);
    bzd_shard_maintain(shard, spot->keyspace);
    return BLITZDB_OK;
}

/**
 * Returns true if a write must report a key event or count an expired entry. Only a transaction does that.
 * `ref` is 0 for a new key.
 */
static inline bool has_events(const blitzdb *db, const struct bzd_shard *shard, bzd_ref ref,
                              const uint8_t *block) {
    return bzd_key_events_wanted(shard) || (ref != 0 && bzd_shard_may_expire(shard, block) &&
                                            bzd_shard_has_expired(shard, block, bzd_clock_ms(db)));
}

/**
 * Returns true if a large string should be copied over the blob of an entry. The blob must not be shared. A
 * value in a string buffer is not copied, because a new entry can use the buffer's memory.
 */
static bool should_overwrite_blob(struct bzd_heap *heap, const uint8_t *block, struct bzd_slice value,
                                  bool may_grow) {
    return bzd_string_blob_is_private(heap, bzd_entry_blob(block), 1) &&
           !(may_grow && bzd_string_buffer_is_listed(heap, value));
}

/**
 * The fast path of a SET. It overwrites a value of the same size or, if it `may_grow`, stores a new entry,
 * and it logs the write. The caller has locked the shard. Returns NOT_FOUND, without a change, if the general
 * path is needed. `position_out` is set as by append_set().
 */
static __attribute__((noinline)) blitzdb_status set_at(blitzdb *db, const struct bzd_spot *spot,
                                                       struct bzd_slice key, struct bzd_slice value,
                                                       bool may_grow, uint64_t *position_out) {
    struct bzd_shard *shard = spot->shard;
    const uint8_t *block;
    if (bzd_shard_guards_key(shard, spot->keyspace, key, BLITZDB_TYPE_STRING))
        return BLITZDB_NOT_FOUND;
    bzd_ref ref = bzd_table_find_entry(bzd_spot_table(spot), spot->hash, key, &block);
    if (ref != 0)
        bzd_touch(db->core, shard, spot->keyspace, spot->hash, ref);
    bzd_shard_before_edit(shard, spot->hash, ref);
    bool fits = ref != 0 && bzd_entry_can_take(block, value.size) &&
                (value.size <= BZD_INLINE_STRING_MAX ||
                 should_overwrite_blob(shard->home.heap, block, value, may_grow));
    if (!fits)
        return may_grow && !has_events(db, shard, ref, block)
                   ? put_at(db, spot, ref, key, value, position_out)
                   : BLITZDB_NOT_FOUND;
    blitzdb_status status = append_set(db, spot, key, value, 0, position_out);
    if (status == BLITZDB_OK) {
        bzd_shard_overwrite(shard, spot->hash, ref, value);
        bzd_shard_count_write(shard);
    }
    return status;
}

/** Locks the shard of a key for writing. The handle must not belong to a section. */
static __attribute__((noinline)) void lock_outside(const blitzdb *db, struct bzd_slice key,
                                                   struct bzd_spot *spot_out) {
    bzd_spot_lock_outside(db, key, bzd_rwlock_write_acquire, bzd_rwlock_write_release, spot_out);
}

/** Unlocks a shard after set_at(). The fast path does not call bzd_admit(), so it prepares regions here. */
static __attribute__((noinline)) void unlock_outside(const blitzdb *db, struct bzd_shard *shard) {
    bzd_rwlock_write_release(&shard->lock);
    bzd_store_prepare_if_asked(&db->core->store);
}

/** Locks the key's shard, calls set_at() and unlocks the shard. The handle must not belong to a section. */
static inline blitzdb_status set_outside(blitzdb *db, struct bzd_slice key, struct bzd_slice value,
                                         bool may_grow, uint64_t *position_out) {
    struct bzd_spot spot;
    lock_outside(db, key, &spot);
    blitzdb_status status = set_at(db, &spot, key, value, may_grow, position_out);
    unlock_outside(db, spot.shard);
    return status;
}

/**
 * Waits until the record that ends at `position` is as durable as the handle requires. It returns `status` at
 * once if that is not OK, or if `position` is 0 because nothing was logged.
 */
static blitzdb_status settle(blitzdb *db, blitzdb_status status, uint64_t position) {
    return status == BLITZDB_OK && position != 0 ? bzd_txn_log_settle(db->core, position, db->durability)
                                                 : status;
}

/** The fast path in a section, which overwrites a value of the same size. */
static blitzdb_status set_inside(blitzdb *db, struct bzd_slice key, struct bzd_slice value,
                                 uint64_t *position_out) {
    struct bzd_spot spot;
    blitzdb_status status = bzd_section_find_spot(db, key, &spot);
    if (status == BLITZDB_OK && bzd_is_optimistic(db))
        status = bzd_optimistic_save(db->section, &spot, key);
    if (status != BLITZDB_OK)
        return status;
    /*
     * The state saved for a rollback shares a large string's blob, so the blob cannot be overwritten. Even a
     * value of the same size then gets a new entry.
     */
    const uint8_t *block;
    bool replaces = bzd_is_optimistic(db) && value.size > BZD_INLINE_STRING_MAX &&
                    bzd_spot_find(db, &spot, key, &block) != 0 && bzd_entry_can_take(block, value.size);
    return set_at(db, &spot, key, value, replaces, position_out);
}

/**
 * Tries a SET at the memory limit. Overwriting a value of the same size needs no memory, so it succeeds. Any
 * other SET returns MEMORY_LIMIT.
 */
static __attribute__((cold)) blitzdb_status set_at_limit(blitzdb *db, struct bzd_slice key,
                                                         struct bzd_slice value) {
    uint64_t position = 0;
    blitzdb_status status = db->section == NULL ? set_outside(db, key, value, false, &position)
                                                : set_inside(db, key, value, &position);
    return status == BLITZDB_NOT_FOUND ? BLITZDB_MEMORY_LIMIT : settle(db, status, position);
}

/** Sets a value of any size in a transaction. At the memory limit it falls back to set_at_limit(). */
static blitzdb_status set_grown(blitzdb *db, struct bzd_slice key, struct bzd_slice value) {
    blitzdb_status status = blitzdb_set_with(db, key.data, key.size, value.data, value.size, NULL);
    return status == BLITZDB_MEMORY_LIMIT ? set_at_limit(db, key, value) : status;
}

blitzdb_status bzd_set_any(blitzdb *db, const void *key, size_t key_size, const void *value,
                           size_t value_size) {
    if (bzd_is_scoped(db))
        return bzd_scoped_set_with(db, key, key_size, value, value_size, NULL);
    blitzdb_status status = bzd_enter(db);
    if (status == BLITZDB_OK)
        status = bzd_check_bytes(key, key_size);
    if (status == BLITZDB_OK)
        status = bzd_check_bytes(value, value_size);
    if (status != BLITZDB_OK)
        return status;
    struct bzd_slice name = bzd_slice_of(key, key_size);
    struct bzd_slice bytes = bzd_slice_of(value, value_size);
    uint64_t position = 0;
    if (db->section != NULL || bzd_large_string_applies(db, value_size))
        return set_grown(db, name, bytes);
    status = bzd_txn_log_admit(db->core);
    if (status != BLITZDB_OK)
        return status;
    bool may_grow = bzd_evict_has_room(db->core, key_size + value_size);
    /* Above the limit, every write evicts keys or helps to return memory. */
    if (may_grow ? bzd_reclaim_is_due(db->core, value_size) : !bzd_evict_has_room(db->core, 0))
        return set_grown(db, name, bytes);
    status = set_outside(db, name, bytes, may_grow, &position);
    return status == BLITZDB_NOT_FOUND ? set_grown(db, name, bytes) : settle(db, status, position);
}

blitzdb_status bzd_set_locked(blitzdb *db, const struct bzd_spot *spot, struct bzd_slice key,
                              struct bzd_slice value) {
    uint64_t position = 0;
    blitzdb_status status = bzd_check_bytes(value.data, value.size);
    if (status == BLITZDB_OK)
        status = bzd_large_string_applies(db, value.size) ? BLITZDB_NOT_FOUND
                                                          : set_at(db, spot, key, value, true, &position);
    unlock_outside(db, spot->shard);
    return status == BLITZDB_NOT_FOUND ? set_grown(db, key, value) : settle(db, status, position);
}

/** The general path of a DEL. */
static blitzdb_status del_any(blitzdb *db, const void *key, size_t key_size) {
    struct writing writing;
    blitzdb_status status = write_begin(db, key, key_size, 0, &writing);
    if (status != BLITZDB_OK)
        return status;
    status = bzd_change_del(&writing.txn_key);
    return write_end(&writing, status, BLITZDB_DURABILITY_DEFAULT);
}

/**
 * Removes an entry that has not expired, and logs a DEL record if writes are logged. The caller has locked
 * the entry's shard.
 */
static inline blitzdb_status del_at(blitzdb *db, const struct bzd_spot *spot, bzd_ref ref,
                                    struct bzd_slice key, uint64_t *position_out) {
    struct bzd_shard *shard = spot->shard;
    struct bzd_record record = {.type = BZD_RECORD_DEL, .keyspace = spot->keyspace, .key = key};
    blitzdb_status status = db->core->logging ? bzd_txn_log_append(db, &record, position_out) : BLITZDB_OK;
    if (status != BLITZDB_OK)
        return status;
    bzd_shard_remove(shard, spot->hash, ref);
    bzd_shard_count_write(shard);
    bzd_shard_maintain(shard, spot->keyspace);
    return BLITZDB_OK;
}

blitzdb_status blitzdb_del(blitzdb *db, const void *key, size_t key_size) {
    if (bzd_is_scoped(db))
        return bzd_scoped_del(db, key, key_size);
    blitzdb_status status = bzd_enter(db);
    if (status == BLITZDB_OK)
        status = bzd_check_bytes(key, key_size);
    if (status != BLITZDB_OK)
        return status;
    if (db->section != NULL || !bzd_evict_has_room(db->core, 0))
        return del_any(db, key, key_size);
    status = bzd_txn_log_admit(db->core);
    if (status != BLITZDB_OK)
        return status;
    struct bzd_slice name = bzd_slice_of(key, key_size);
    struct bzd_spot spot;
    uint64_t position = 0;
    const uint8_t *block;
    lock_outside(db, name, &spot);
    bzd_ref ref = bzd_table_find_entry(bzd_spot_table(&spot), spot.hash, name, &block);
    bool has_expired = ref != 0 && bzd_shard_may_expire(spot.shard, block) &&
                       bzd_shard_has_expired(spot.shard, block, bzd_now_ms(db->core));
    if (ref == 0)
        status = BLITZDB_NOT_FOUND;
    else if (!has_expired)
        status = del_at(db, &spot, ref, name, &position);
    bzd_rwlock_write_release(&spot.shard->lock);
    return has_expired ? del_any(db, key, key_size) : settle(db, status, position);
}

blitzdb_status blitzdb_increment(blitzdb *db, const void *key, size_t key_size, int64_t delta,
                                 int64_t *result_out) {
    if (bzd_is_scoped(db))
        return bzd_scoped_increment(db, key, key_size, delta, result_out);
    struct writing writing;
    blitzdb_status status = enter_with_key(db, key, key_size);
    if (status != BLITZDB_OK ||
        bzd_direct_write_increment(db, bzd_slice_of(key, key_size), delta, result_out, &status))
        return status;
    status = write_begin(db, key, key_size, key_size + sizeof delta, &writing);
    if (status != BLITZDB_OK)
        return status;
    int64_t result = 0;
    status = bzd_change_increment(&writing.txn, &writing.txn_key, delta, &result);
    status = write_end(&writing, status, BLITZDB_DURABILITY_DEFAULT);
    if (writing.txn.published && result_out != NULL)
        *result_out = result;
    return status;
}

blitzdb_status blitzdb_increment_double(blitzdb *db, const void *key, size_t key_size, double delta,
                                        double *result_out) {
    if (bzd_is_scoped(db))
        return bzd_scoped_increment_double(db, key, key_size, delta, result_out);
    struct writing writing;
    blitzdb_status status = write_begin(db, key, key_size, key_size + sizeof delta, &writing);
    if (status != BLITZDB_OK)
        return status;
    double result = 0;
    status = bzd_change_increment_double(&writing.txn, &writing.txn_key, delta, &result);
    status = write_end(&writing, status, BLITZDB_DURABILITY_DEFAULT);
    if (writing.txn.published && result_out != NULL)
        *result_out = result;
    return status;
}

blitzdb_status blitzdb_append(blitzdb *db, const void *key, size_t key_size, const void *data,
                              size_t data_size, size_t *value_size_out) {
    if (bzd_is_scoped(db))
        return bzd_scoped_append(db, key, key_size, data, data_size, value_size_out);
    struct writing writing;
    blitzdb_status status = bzd_check_bytes(data, data_size);
    if (status == BLITZDB_OK)
        status = write_begin(db, key, key_size, key_size + data_size, &writing);
    if (status != BLITZDB_OK)
        return status;
    size_t value_size = 0;
    status = bzd_change_append(&writing.txn, &writing.txn_key, bzd_slice_of(data, data_size), &value_size);
    status = write_end(&writing, status, BLITZDB_DURABILITY_DEFAULT);
    if (writing.txn.published && value_size_out != NULL)
        *value_size_out = value_size;
    if (writing.txn.published)
        /*
         * If the string had to be copied, the write has taken more memory than the appended bytes that it was
         * admitted for.
         */
        bzd_admit_after_write(db);
    return status;
}

blitzdb_status blitzdb_set_range(blitzdb *db, const void *key, size_t key_size, size_t offset,
                                 const void *data, size_t data_size, size_t *value_size_out) {
    if (bzd_is_scoped(db))
        return bzd_scoped_set_range(db, key, key_size, offset, data, data_size, value_size_out);
    struct writing writing;
    blitzdb_status status = bzd_enter(db);
    if (status == BLITZDB_OK)
        status = bzd_check_bytes(data, data_size);
    bool may_grow = status == BLITZDB_OK && bzd_admit_may_grow(db);
    if (status == BLITZDB_OK)
        status = write_begin(db, key, key_size, 0, &writing);
    if (status != BLITZDB_OK)
        return status;
    writing.txn.may_grow = may_grow;
    status =
        bzd_change_set_range(&writing.txn, &writing.txn_key, (struct bzd_patch){offset, {data, data_size}});
    size_t value_size = writing.txn_key.present ? writing.txn_key.now.value.size : 0;
    status = write_end(&writing, status, BLITZDB_DURABILITY_DEFAULT);
    if ((status == BLITZDB_OK || writing.txn.published) && value_size_out != NULL)
        *value_size_out = value_size;
    if (writing.txn.published)
        bzd_admit_after_write(db);
    return status;
}

blitzdb_status blitzdb_expire_at(blitzdb *db, const void *key, size_t key_size, int64_t expire_at_ms,
                                 unsigned flags) {
    struct writing writing;
    if (flags >= 2 * BLITZDB_EXPIRE_FROM_NOW) /* an unknown flag */
        return BLITZDB_INVALID;
    if (bzd_is_scoped(db))
        return bzd_scoped_expire_at(db, key, key_size, expire_at_ms, flags);
    blitzdb_status status = enter_with_key(db, key, key_size);
    if (status != BLITZDB_OK ||
        bzd_direct_write_expire(db, bzd_slice_of(key, key_size), expire_at_ms, flags, &status))
        return status;
    status = write_begin(db, key, key_size, 0, &writing);
    if (status != BLITZDB_OK)
        return status;
    status = bzd_change_expire_at(&writing.txn, &writing.txn_key, expire_at_ms, flags);
    return write_end(&writing, status, BLITZDB_DURABILITY_DEFAULT);
}

blitzdb_status blitzdb_expire(blitzdb *db, const void *key, size_t key_size, int64_t ttl_ms) {
    return blitzdb_expire_at(db, key, key_size, ttl_ms, BLITZDB_EXPIRE_FROM_NOW);
}

blitzdb_status blitzdb_persist(blitzdb *db, const void *key, size_t key_size) {
    if (bzd_is_scoped(db))
        return bzd_scoped_persist(db, key, key_size);
    struct writing writing;
    blitzdb_status status = write_begin(db, key, key_size, 0, &writing);
    if (status != BLITZDB_OK)
        return status;
    status = bzd_change_persist(&writing.txn, &writing.txn_key);
    return write_end(&writing, status, BLITZDB_DURABILITY_DEFAULT);
}
