/** Keyspace handles, and the calls that go beyond single keys: count, flush, swap, attachments and random
 * keys. */
#include "api/db_keyspace.h"

#include "base/slot.h"
#include "index/alias.h"
#include "index/indexes.h"
#include "store/apply.h"
#include "store/flush.h"
#include "write/admit.h"
#include "write/optimistic.h"
#include "write/txn_log.h"

blitzdb_status blitzdb_keyspace(blitzdb *db, unsigned keyspace, blitzdb **keyspace_out) {
    if (db != NULL && db->scope != NULL)
        return bzd_refuse(db,
                          "a transaction or a batch reaches another keyspace with blitzdb_txn_handle() or "
                          "blitzdb_batch_select()");
    blitzdb_status status = bzd_enter(db);
    if (status != BLITZDB_OK)
        return status;
    if (keyspace >= db->core->keyspace_count || keyspace_out == NULL)
        return BLITZDB_INVALID;
    *keyspace_out = db->section != NULL ? bzd_section_handle(db->section, keyspace)
                                        : &db->core->handles[db->durability][keyspace];
    return BLITZDB_OK;
}

unsigned blitzdb_keyspace_count(const blitzdb *db) {
    return db != NULL ? db->core->keyspace_count : 0;
}

blitzdb_status blitzdb_with_durability(blitzdb *db, uint32_t durability, blitzdb **handle_out) {
    blitzdb_status status = bzd_enter(db);
    if (status != BLITZDB_OK)
        return status;
    if (durability > BLITZDB_DURABILITY_ALWAYS || handle_out == NULL || db->section != NULL)
        return BLITZDB_INVALID;
    *handle_out = &db->core->handles[durability][db->keyspace];
    return BLITZDB_OK;
}

blitzdb_status blitzdb_count(blitzdb *db, uint64_t *keys_out, uint64_t *keys_with_expiry_out) {
    blitzdb_status status = bzd_enter(db);
    if (status != BLITZDB_OK)
        return status;
    if (keys_out == NULL)
        return BLITZDB_INVALID;
    const struct bzd_store *store = &db->core->store;
    unsigned keyspace = bzd_store_keyspace(store, db->keyspace);
    *keys_out = bzd_store_count(store, keyspace, keys_with_expiry_out);
    return BLITZDB_OK;
}

unsigned blitzdb_slot_of(const void *key, size_t key_size) {
    return bzd_slot_of(bzd_slice_of(key, key != NULL ? key_size : 0));
}

blitzdb_status blitzdb_count_slot(blitzdb *db, unsigned slot, uint64_t *keys_out) {
    blitzdb_status status = slot < BLITZDB_SLOTS && keys_out != NULL ? bzd_enter(db) : BLITZDB_INVALID;
    if (status != BLITZDB_OK)
        return status;
    const struct bzd_store *store = &db->core->store;
    if (!store->keyspaces.counts_slots)
        return BLITZDB_UNSUPPORTED;
    const struct bzd_keyspace *keyspace =
        bzd_keyspaces_find(&store->keyspaces, bzd_store_keyspace(store, db->keyspace));
    *keys_out =
        keyspace != NULL ? atomic_load_explicit(&keyspace->slot_counts[slot], memory_order_relaxed) : 0;
    return BLITZDB_OK;
}

blitzdb_status bzd_lock_all(const blitzdb *db) {
    if (!bzd_may_use_all(db, true))
        return BLITZDB_INVALID;
    blitzdb_status status = bzd_admit(db, 0);
    if (status == BLITZDB_OK && db->section == NULL)
        bzd_store_write_acquire_all(&db->core->store);
    return status == BLITZDB_OK && bzd_is_optimistic(db) ? bzd_optimistic_commit(db->section) : status;
}

blitzdb_status bzd_unlock_all(const blitzdb *db, blitzdb_status status, uint64_t position) {
    struct bzd_core *core = db->core;
    if (status == BLITZDB_OK)
        bzd_shard_count_write(&core->store.shards[0]);
    if (db->section == NULL)
        bzd_store_write_release_all(&core->store);
    if (status != BLITZDB_OK || position == 0)
        return status;
    return bzd_txn_log_settle(core, position, db->durability);
}

/** Returns the record that empties a stored keyspace. */
static struct bzd_record flush_record(unsigned keyspace) {
    if (keyspace < BZD_NARROW_KEYSPACES)
        return (struct bzd_record){.type = BZD_RECORD_FLUSH, .number = UINT64_C(1) << keyspace};
    return (struct bzd_record){.type = BZD_RECORD_WIDE_FLUSH, .number = keyspace};
}

blitzdb_status blitzdb_flush(blitzdb *db, uint32_t flags) {
    blitzdb_status status = flags < 2 * BLITZDB_FLUSH_ASYNC ? bzd_enter(db) : BLITZDB_INVALID;
    if (status == BLITZDB_OK)
        status = bzd_lock_all(db);
    if (status != BLITZDB_OK)
        return status;
    struct bzd_core *core = db->core;
    uint64_t position = 0;
    struct bzd_record record = {.type = BZD_RECORD_FLUSH, .number = BZD_FLUSH_ALL};
    if ((flags & BLITZDB_FLUSH_ALL) == 0)
        record = flush_record(bzd_store_keyspace(&core->store, db->keyspace));
    status = bzd_txn_log_append(db, &record, &position);
    if (status == BLITZDB_OK)
        status = bzd_store_apply_locked(&core->store, &record);
    if (core->evict_shard != 0 && bzd_store_count_all(&core->store, NULL) == 0)
        core->evict_shard = 0;
    status = bzd_unlock_all(db, status, position);
    if (db->section != NULL && (flags & BLITZDB_FLUSH_ASYNC) == 0)
        db->section->frees_flushed = true;
    else if (db->section != NULL)
        db->section->leaves_flushed = true;
    else if ((flags & BLITZDB_FLUSH_ASYNC) == 0)
        bzd_flush_finish(&core->store);
    else if (core->has_thread)
        bzd_core_free_detached(core);
    return status;
}

blitzdb_status blitzdb_flush_keyspace(blitzdb *db) {
    return blitzdb_flush(db, 0);
}

blitzdb_status blitzdb_flush_all(blitzdb *db) {
    return blitzdb_flush(db, BLITZDB_FLUSH_ALL);
}

blitzdb_status blitzdb_swap_keyspaces(blitzdb *db, unsigned first, unsigned second) {
    blitzdb_status status = bzd_enter(db);
    if (status != BLITZDB_OK)
        return status;
    if (first >= db->core->keyspace_count || second >= db->core->keyspace_count)
        return BLITZDB_INVALID;
    struct bzd_core *core = db->core;
    uint64_t position = 0;
    status = first == second ? bzd_admit(db, 0) : bzd_lock_all(db);
    if (status != BLITZDB_OK || first == second)
        return status;
    uint8_t room[BZD_MAP_BYTES_MAX];
    const struct bzd_record record = bzd_keyspaces_map_record(&core->store.keyspaces, first, second, room);
    status = bzd_txn_log_append(db, &record, &position);
    if (status == BLITZDB_OK) {
        bzd_indexes_block_queries(core);
        bzd_keyspaces_apply_map(&core->store.keyspaces, &record);
        bzd_core_choose_fast_path(core, first);
        bzd_core_choose_fast_path(core, second);
        bzd_store_note_exchange(&core->store, first, second);
    }
    return bzd_unlock_all(db, status, position);
}

/**
 * Removing an absent attachment logs nothing, because an ATTACH record would needlessly raise the format
 * version of the database's directory.
 */
blitzdb_status bzd_attach(const blitzdb *db, const struct bzd_record *record, uint64_t *position_out) {
    struct bzd_core *core = db->core;
    if (record->value.size == 0 && bzd_attachment_find(&core->store.attachments, record->key) == NULL)
        return BLITZDB_OK;
    struct bzd_attachment *attachment = bzd_attachment_create(&core->env, record);
    if (attachment == NULL)
        return BLITZDB_NO_MEMORY;
    blitzdb_status status = bzd_txn_log_append(db, record, position_out);
    if (status == BLITZDB_OK)
        bzd_attachment_put(&core->env, &core->store.attachments, attachment);
    else
        bzd_free(&core->env, attachment);
    return status;
}

static blitzdb_status attach_tail(const blitzdb *db, const struct bzd_record *record,
                                  uint64_t *position_out) {
    struct bzd_core *core = db->core;
    struct bzd_attachment *attachment;
    blitzdb_status status =
        bzd_attachment_reserve_tail(&core->env, &core->store.attachments, record, &attachment);
    if (status == BLITZDB_OK)
        status = record->number + record->value.size > BLITZDB_SIZE_MAX
                     ? BLITZDB_TOO_LARGE
                     : bzd_txn_log_need_format(db, bzd_record_format(record->type));
    if (status == BLITZDB_OK)
        status = bzd_txn_log_append(db, record, position_out);
    if (status == BLITZDB_OK)
        bzd_attachment_write_tail(attachment, record);
    return status;
}

blitzdb_status blitzdb_attachment_set_tail(blitzdb *db, const char *name, size_t offset, const void *tail,
                                           size_t tail_size) {
    blitzdb_status status = name != NULL ? bzd_enter(db) : BLITZDB_INVALID;
    if (status == BLITZDB_OK)
        status = strlen(name) > BLITZDB_SIZE_MAX ? BLITZDB_TOO_LARGE : bzd_check_bytes(tail, tail_size);
    if (status == BLITZDB_OK)
        status =
            bzd_declaration_has_name(bzd_slice_of(name, strlen(name))) ? BLITZDB_INVALID : bzd_lock_all(db);
    if (status != BLITZDB_OK)
        return status;
    const struct bzd_record record = {.type = offset > 0 ? BZD_RECORD_ATTACH_TAIL : BZD_RECORD_ATTACH,
                                      .key = {name, strlen(name)},
                                      .value = {tail, tail_size},
                                      .number = offset};
    uint64_t position = 0;
    status = (offset > 0 ? attach_tail : bzd_attach)(db, &record, &position);
    return bzd_unlock_all(db, status, position);
}

blitzdb_status blitzdb_attachment_set(blitzdb *db, const char *name, const void *value, size_t value_size) {
    return blitzdb_attachment_set_tail(db, name, 0, value, value_size);
}

/** Copies bytes for the caller, and appends a zero byte. */
static blitzdb_status hand_out(const struct bzd_core *core, struct bzd_slice bytes, void **copy_out,
                               size_t *size_out) {
    char *copy = bzd_alloc(&core->env, bytes.size + 1);
    if (copy == NULL)
        return BLITZDB_NO_MEMORY;
    memcpy(copy, bytes.data, bytes.size);
    copy[bytes.size] = '\0';
    *copy_out = copy;
    *size_out = bytes.size;
    return BLITZDB_OK;
}

blitzdb_status blitzdb_attachment_get_tail(blitzdb *db, const char *name, size_t offset, void **tail_out,
                                           size_t *tail_size_out) {
    blitzdb_status status =
        name != NULL && tail_out != NULL && tail_size_out != NULL ? bzd_enter(db) : BLITZDB_INVALID;
    if (status != BLITZDB_OK)
        return status;
    struct bzd_store *store = &db->core->store;
    bzd_attachments_lock(db);
    const struct bzd_attachment *found =
        bzd_attachment_find(&store->attachments, bzd_slice_of(name, strlen(name)));
    status = found == NULL ? BLITZDB_NOT_FOUND : BLITZDB_OUT_OF_RANGE;
    if (found != NULL && offset <= found->record.value.size)
        status = hand_out(
            db->core,
            bzd_slice_of((const char *)found->record.value.data + offset, found->record.value.size - offset),
            tail_out, tail_size_out);
    bzd_attachments_unlock(db);
    return status;
}

blitzdb_status blitzdb_attachment_get(blitzdb *db, const char *name, void **value_out,
                                      size_t *value_size_out) {
    return blitzdb_attachment_get_tail(db, name, 0, value_out, value_size_out);
}

/** The state of picking one unexpired entry uniformly at random from the entries that consider() is given. */
struct draw {
    struct bzd_core *core;
    const struct bzd_shard *shard;
    int64_t now_ms;
    bool may_expire; /**< The shard has deadlines, and `now_ms` is set. */
    uint64_t dice, highest;
    bzd_ref ref; /**< 0 until an entry has been picked */
};

static void consider(void *user, bzd_ref ref) {
    struct draw *draw = user;
    /*
     * Each entry gets a pseudo-random number, and the highest number wins. Only an entry that would take the
     * lead has to be read to check its expiry.
     */
    draw->dice *= UINT64_C(0xD1342543DE82EF95);
    if (draw->dice > draw->highest &&
        (!draw->may_expire ||
         !bzd_shard_has_expired(draw->shard, bzd_arena_at(draw->shard->arena, ref), draw->now_ms))) {
        draw->highest = draw->dice;
        draw->ref = ref;
    }
}

/** Copies the drawn key, if there is one. The shard is locked. */
static blitzdb_status copy_key(struct draw *draw, void **key_out, size_t *key_size_out) {
    if (draw->ref == 0)
        return BLITZDB_NOT_FOUND;
    struct bzd_entry entry;
    bzd_entry_decode(bzd_arena_at(draw->shard->arena, draw->ref), &entry);
    return hand_out(draw->core, entry.key, key_out, key_size_out);
}

/**
 * Picks a random key from a shard. It starts at a random bucket, and tries a few buckets, or all of them if
 * `thorough` is set. Returns NOT_FOUND if they hold no unexpired key.
 */
static blitzdb_status draw_from(const blitzdb *db, uint32_t index, bool thorough, void **key_out,
                                size_t *key_size_out) {
    enum { BUCKETS_TRIED = 4 };
    struct bzd_core *core = db->core;
    struct bzd_shard *shard = &core->store.shards[index];
    struct draw draw = {.core = core, .shard = shard, .dice = bzd_random(core) | 1};
    if (db->section == NULL)
        bzd_rwlock_read_acquire(&shard->lock);
    const struct bzd_table *table = bzd_shard_table(shard, bzd_store_keyspace(&core->store, db->keyspace));
    uint32_t buckets = table->bucket_count;
    const uint64_t first = draw.dice >> 1;
    draw.may_expire = shard->has_deadlines || bzd_shard_total(shard, BZD_TOTAL_EXPIRING) > 0;
    draw.now_ms = draw.may_expire ? bzd_clock_ms(db) : 0;
    for (uint32_t i = 0; i < buckets && draw.ref == 0 && (thorough || i < BUCKETS_TRIED); i++)
        bzd_table_visit_bucket(table, (uint32_t)((first + i) % buckets), consider, &draw);
    blitzdb_status status = copy_key(&draw, key_out, key_size_out);
    if (db->section == NULL)
        bzd_rwlock_read_release(&shard->lock);
    return status;
}

static bool has_keys(const struct bzd_keyspace *keyspace, uint32_t shard_index) {
    const struct bzd_partition *partition = bzd_keyspace_partition(keyspace, shard_index);
    return partition != NULL && bzd_partition_total(partition, BZD_TOTAL_KEYS) > 0;
}

/**
 * Returns one of the shards in which the keyspace has keys, each with the same chance. Returns the number of
 * shards if the keyspace is empty.
 */
static uint32_t draw_shard(const blitzdb *db) {
    const struct bzd_store *store = &db->core->store;
    const struct bzd_keyspace *keyspace =
        bzd_keyspaces_find(&store->keyspaces, bzd_store_keyspace(store, db->keyspace));
    const uint64_t random = bzd_random(db->core);
    const uint32_t guess = (uint32_t)(random % store->shard_count);
    uint16_t used[BZD_SHARDS_MAX];
    uint32_t count = 0;
    if (has_keys(keyspace, guess))
        return guess;
    for (uint32_t i = 0; i < store->shard_count; i++)
        if (has_keys(keyspace, i))
            used[count++] = (uint16_t)i;
    return count > 0 ? used[(random >> 32) % count] : store->shard_count;
}

blitzdb_status blitzdb_random_key(blitzdb *db, void **key_out, size_t *key_size_out) {
    enum { QUICK_TRIES = 16 };
    blitzdb_status status = bzd_enter(db);
    if (status != BLITZDB_OK)
        return status;
    if (key_out == NULL || key_size_out == NULL || !bzd_may_use_all(db, false))
        return BLITZDB_INVALID;
    struct bzd_core *core = db->core;
    uint32_t shard_count = core->store.shard_count;
    status = BLITZDB_NOT_FOUND;
    for (unsigned i = 0; i < QUICK_TRIES && status == BLITZDB_NOT_FOUND; i++) {
        uint32_t index = draw_shard(db);
        if (index == shard_count)
            break;
        status = draw_from(db, index, false, key_out, key_size_out);
    }
    for (uint32_t i = 0; status == BLITZDB_NOT_FOUND &&
                         (i = bzd_store_next_used(&core->store, db->keyspace, i)) < shard_count;
         i++)
        status = draw_from(db, i, true, key_out, key_size_out);
    return status;
}
