#include "api/replica_apply.h"

#include "index/indexes.h"
#include "store/apply.h"
#include "store/apply_large.h"
#include "store/compression.h"
#include "store/flush.h"
#include "table/table_lookup.h"
#include "write/evict.h"

enum { RECORDS_AT_ONCE = 64 };

/**
 * Applies a record that holds a valid keyspace map, and notifies the handles and watches. The caller has
 * locked every shard.
 */
static __attribute__((cold)) void change_map(struct bzd_core *core, const struct bzd_record *record) {
    uint16_t before[BLITZDB_KEYSPACES_MAX];
    const unsigned count = core->keyspace_count;
    for (unsigned i = 0; i < count; i++)
        before[i] = (uint16_t)bzd_store_keyspace(&core->store, i);
    bzd_indexes_block_queries(core);
    bzd_keyspaces_apply_map(&core->store.keyspaces, record);
    for (unsigned i = 0; i < count; i++) {
        bzd_core_choose_fast_path(core, i);
        if (before[i] != bzd_store_keyspace(&core->store, i))
            bzd_store_note_exchange(&core->store, i, i);
    }
}

__attribute__((cold)) void bzd_replica_start_over(struct bzd_core *core) {
    struct bzd_store *store = &core->store;
    core->replica.has_begun = false;
    core->replica.complete_to = 0;
    core->replica.sweep_ms = 0;
    for (struct bzd_read_view *view = store->views; view != NULL; view = view->next)
        bzd_read_view_fail(view, BLITZDB_CANCELED);
    bzd_flush_detach(store, BZD_ALL_KEYSPACES);
    bzd_store_clear_away(store);
    bzd_indexes_drop_declared(core, NULL);
    bzd_attachment_drop_all(store->env, &store->attachments);
    if (!core->uses_consensus)
        return;
    change_map(core, &(struct bzd_record){.type = BZD_RECORD_MAP, .number = BZD_MAP_IDENTITY});
    bzd_shard_count_write(store->shards);
    core->checkpoint.windows++;
    core->replica.reach = core->replica.complete_at = core->replica.position = 0;
    bzd_consensus_log_move(&core->log, 0);
}

void bzd_replica_clear(struct bzd_core *core) {
    bzd_checkpoint_cancel(&core->checkpoint);
    bzd_store_write_acquire_all(&core->store);
    bzd_replica_start_over(core);
    bzd_store_write_release_all(&core->store);
    bzd_core_free_detached(core);
}

/** Returns true if an edit changes the expiry of a field that the hash lacks. */
static bool lacks_field(const struct bzd_shard *shard, bzd_ref ref, const struct bzd_record *record) {
    struct bzd_cursor edits = bzd_cursor_over(record->value);
    struct bzd_value value;
    struct bzd_edit edit;
    struct bzd_found found;
    bzd_shard_value(shard, ref, &value);
    while (value.type == &bzd_type_hash && value.version == record->version && bzd_edit_decode(&edits, &edit))
        if (edit.kind == BZD_EDIT_EXPIRE &&
            bzd_value_find(&value, bzd_element_name(&edit.element), 0, &found) == NULL)
            return true;
    return false;
}

static bzd_ref find_key(const struct bzd_store *store, unsigned keyspace, struct bzd_slice key,
                        struct bzd_shard **shard_out) {
    uint64_t hash = bzd_store_hash(store, keyspace, key);
    *shard_out = &store->shards[bzd_store_shard_index(store, hash)];
    return bzd_table_find(bzd_shard_table(*shard_out, keyspace), hash, key);
}

/**
 * Returns true if a record depends on a key or a hash field that is absent. That happens if the replica has
 * already removed it as expired, despite SWEEP_DELAY_MS (db_replica.c).
 */
static bool lacks_key(const struct bzd_store *store, const struct bzd_record *record) {
    struct bzd_shard *shard;
    if (bzd_record_is_copy(record->type) && bzd_store_find_source(store, record, &shard) == 0)
        return true;
    const bool pushes = record->type == BZD_RECORD_COPY_ELEMENT && (record->count & BZD_ELEMENT_CREATES) == 0;
    if (!pushes && record->type != BZD_RECORD_EDIT && record->type != BZD_RECORD_PATCH &&
        record->type != BZD_RECORD_EXPIRE_AT)
        return false;
    bzd_ref ref = find_key(store, record->keyspace, record->key, &shard);
    return ref == 0 || (record->collection == BLITZDB_TYPE_HASH && lacks_field(shard, ref, record));
}

/**
 * Gives the running snapshot a read view of the source key of a COPY record. If that fails, it cancels the
 * snapshot.
 */
static void freeze_source(struct bzd_core *core, const struct bzd_record *record) {
    struct bzd_copy_sources *sources = &core->checkpoint.copy_sources;
    struct bzd_shard *shard;
    bzd_ref ref = find_key(&core->store, (unsigned)record->number, record->value, &shard);
    if (ref != 0 && !bzd_copy_sources_cover(sources, shard, bzd_arena_at(shard->arena, ref)) &&
        bzd_copy_sources_add(sources, shard, bzd_arena_at(shard->arena, ref)) != BLITZDB_OK)
        bzd_checkpoint_cancel(&core->checkpoint);
}

/** Applies one record. The caller has locked the shards that it needs. */
static blitzdb_status apply_record(struct bzd_core *core, const struct bzd_record *record) {
    struct bzd_store *store = &core->store;
    if (bzd_record_is_copy(record->type) && core->checkpoint.window == BZD_WINDOW_OPEN)
        freeze_source(core, record);
    if (core->replica.complete_to != 0 && lacks_key(store, record))
        return BLITZDB_CONDITION_FAILED;
    if (bzd_record_is_map(record->type) && bzd_map_record_is_valid(record)) {
        change_map(core, record);
        return BLITZDB_OK;
    }
    blitzdb_status status = bzd_store_apply_locked(store, record);
    if (record->type == BZD_RECORD_ATTACH && status == BLITZDB_OK)
        status = bzd_indexes_attach(core, record);
    return status;
}

/** Prefetches the entries of the next records. The caller has locked their shards. */
static void load_ahead(const struct bzd_store *store, struct bzd_cursor records) {
    struct bzd_probe probes[RECORDS_AT_ONCE];
    uint32_t count = 0;
    for (unsigned i = 0; i < RECORDS_AT_ONCE && bzd_cursor_left(&records) > 0; i++) {
        struct bzd_record record;
        (void)bzd_record_decode_trusted(&records, &record);
        if (record.type == BZD_RECORD_PART)
            break;
        if (!bzd_record_is_independent(record.type))
            continue;
        uint64_t hash = bzd_store_hash(store, record.keyspace, record.key);
        bzd_probe_begin(&probes[count++], bzd_store_table(store, record.keyspace, hash), hash);
    }
    bzd_probe_entries(probes, count);
}

/* -- Under the locks of the keys --------------------------------------------------------------------- */

static void need_shard(const struct bzd_store *store, uint32_t index, struct bzd_replica_needs *needs) {
    bzd_shard_set_add(&needs->shards, index);
    needs->shard = &store->shards[index];
}

static void need_key(const struct bzd_store *store, const struct bzd_record *record,
                     struct bzd_replica_needs *needs) {
    need_shard(store, bzd_store_shard_index(store, bzd_store_hash(store, record->keyspace, record->key)),
               needs);
}

void bzd_replica_find_needs(const struct bzd_store *store, const struct bzd_wal_group *group,
                            struct bzd_replica_needs *needs) {
    for (struct bzd_cursor records = bzd_cursor_over(group->payload); bzd_cursor_left(&records) > 0;) {
        struct bzd_record record;
        (void)bzd_record_decode_trusted(&records, &record);
        needs->has_large_change |= bzd_record_is_large(&record);
        if (!bzd_record_is_independent(record.type)) {
            needs->needs_other_keys |= record.type != BZD_RECORD_BATCH;
            needs->copies |= bzd_record_is_copy(record.type);
        } else if (group->record_count <= RECORDS_AT_ONCE) {
            need_key(store, &record, needs);
        }
    }
}

/** Applies all records in one step, under the locks of the shards in `needs`. */
static blitzdb_status apply_at_once(struct bzd_core *core, struct bzd_slice payload,
                                    const struct bzd_replica_needs *needs) {
    blitzdb_status status = BLITZDB_OK;
    bzd_store_write_acquire(&core->store, &needs->shards);
    load_ahead(&core->store, bzd_cursor_over(payload));
    for (struct bzd_cursor records = bzd_cursor_over(payload);
         bzd_cursor_left(&records) > 0 && status == BLITZDB_OK;) {
        struct bzd_record record;
        (void)bzd_record_decode_trusted(&records, &record);
        status = apply_record(core, &record);
    }
    if (status != BLITZDB_OK)
        core->replica.complete_to = 0; /* This must happen before a reader can see the partial change. */
    bzd_shard_count_write(needs->shard);
    bzd_store_write_release(&core->store, &needs->shards);
    if (status != BLITZDB_OK)
        bzd_replica_clear(core);
    bzd_heap_collect_bytes(&core->store.heap, UINT64_MAX);
    bzd_core_free_detached(core);
    return status;
}

/* -- Changes that were logged in parts --------------------------------------------------------------- */

/**
 * Finds the shards that the records in `joined` need. These records were reassembled from the parts of a
 * large change. Returns false if they are not valid.
 */
static bool check_joined(const struct bzd_store *store, struct bzd_slice joined,
                         struct bzd_replica_needs *needs) {
    for (struct bzd_cursor records = bzd_cursor_over(joined); bzd_cursor_left(&records) > 0;) {
        struct bzd_record record;
        if (!bzd_record_decode(&records, &record))
            return false;
        if (bzd_record_is_independent(record.type))
            need_key(store, &record, needs);
        else
            needs->needs_other_keys = true;
    }
    for (uint32_t i = 0; needs->needs_other_keys && i < store->shard_count; i++)
        need_shard(store, i, needs);
    return needs->shard != NULL;
}

/**
 * Applies a change of `count` records. The first is a JOIN record, which refers to the parts that were logged
 * before it.
 */
static __attribute__((cold)) blitzdb_status apply_joined(struct bzd_core *core, struct bzd_cursor *records,
                                                         uint64_t count) {
    struct bzd_buffer joined = {.env = &core->env};
    struct bzd_replica_needs needs = {0};
    struct bzd_record record;
    (void)bzd_record_decode_trusted(records, &record);
    blitzdb_status status = bzd_store_join_parts(&core->store, &record, &joined);
    const uint8_t *rest = records->at;
    while (--count > 0)
        (void)bzd_record_decode_trusted(records, &record);
    if (status == BLITZDB_OK)
        status = bzd_buffer_append(&joined, rest, (size_t)(records->at - rest));
    if (status == BLITZDB_OK && !check_joined(&core->store, bzd_slice_of(joined.data, joined.size), &needs))
        status = BLITZDB_CORRUPT;
    if (status == BLITZDB_OK)
        status = apply_at_once(core, bzd_slice_of(joined.data, joined.size), &needs);
    else
        bzd_replica_clear(core);
    bzd_buffer_deinit(&joined);
    return status;
}

/* -- Under all locks --------------------------------------------------------------------------------- */

/** Returns true if `first` is a BATCH record and the next record, at which `rest` points, is a JOIN. */
static bool is_joined_batch(const struct bzd_record *first, const struct bzd_cursor *rest) {
    return first->type == BZD_RECORD_BATCH && first->number > 0 && *rest->at == BZD_RECORD_JOIN;
}

/** Applies a few complete changes under all locks. It stops before a change that would take long. */
static blitzdb_status apply_changes(struct bzd_core *core, struct bzd_cursor *records) {
    blitzdb_status status = BLITZDB_OK;
    bzd_store_write_acquire_all(&core->store);
    load_ahead(&core->store, *records);
    for (uint64_t count = 0, batch_left = 0; bzd_cursor_left(records) > 0 && status == BLITZDB_OK; count++) {
        struct bzd_cursor rest = *records;
        struct bzd_record record;
        (void)bzd_record_decode_trusted(&rest, &record);
        if (batch_left == 0 && count > 0 &&
            (count >= RECORDS_AT_ONCE || record.type == BZD_RECORD_PART || bzd_record_is_large(&record) ||
             is_joined_batch(&record, &rest)))
            break;
        batch_left = record.type == BZD_RECORD_BATCH ? record.number : batch_left - (batch_left > 0);
        *records = rest;
        status = apply_record(core, &record);
    }
    if (status != BLITZDB_OK)
        bzd_replica_start_over(core);
    else if (core->uses_consensus) /* Paused transactions that use all keys must see a conflict. */
        bzd_shard_count_write(core->store.shards);
    bzd_store_write_release_all(&core->store);
    bzd_heap_collect_bytes(&core->store.heap, UINT64_MAX);
    bzd_core_free_detached(core);
    return status;
}

/** Applies the next large change, or else the next few changes. */
static blitzdb_status apply_next(struct bzd_core *core, struct bzd_cursor *records) {
    struct bzd_cursor rest = *records;
    struct bzd_record first;
    (void)bzd_record_decode_trusted(&rest, &first);
    if (first.type == BZD_RECORD_JOIN)
        return apply_joined(core, records, 1);
    const bool is_batch = is_joined_batch(&first, &rest);
    if (!is_batch && !(bzd_record_is_large(&first) && bzd_store_apply_to_copy(&core->store, &first)))
        return apply_changes(core, records);
    *records = rest;
    return is_batch ? apply_joined(core, records, first.number) : BLITZDB_OK;
}

/**
 * Compresses values to make room for the next records, which may arrive faster than maintenance can compress
 * values. A replica never evicts keys.
 */
static void compress_before(struct bzd_core *core, struct bzd_slice payload) {
    if (core->replica.complete_to == 0)
        bzd_compression_catch_up(&core->store);
    else if (bzd_compression_is_active(&core->store))
        (void)bzd_evict_make_room(core, payload.size);
}

blitzdb_status bzd_replica_apply(struct bzd_core *core, struct bzd_slice payload) {
    blitzdb_status status = BLITZDB_OK;
    compress_before(core, payload);
    for (struct bzd_cursor records = bzd_cursor_over(payload);
         bzd_cursor_left(&records) > 0 && status == BLITZDB_OK;)
        status = apply_next(core, &records);
    return status;
}

blitzdb_status bzd_replica_apply_group(struct bzd_core *core, struct bzd_slice payload,
                                       const struct bzd_replica_needs *needs) {
    if (needs->shard == NULL || needs->needs_other_keys || needs->has_large_change)
        return bzd_replica_apply(core, payload);
    compress_before(core, payload);
    return apply_at_once(core, payload, needs);
}
