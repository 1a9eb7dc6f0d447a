/** The replica's side of replication: it receives frames, applies their records while readers run, and can be
 * promoted. */
#include "api/db_replica.h"

#include "index/indexes.h"
#include "store/apply.h"
#include "store/flush.h"
#include "table/table_lookup.h"
#include "write/section.h"

enum {
    RECORDS_AT_ONCE = 64,
    FRAME_KEPT_BYTES = 2 << 20,
    /* The expiry sweep lags behind the primary's time by this much. A write reads the clock before it is
     * logged, a section reads it long before, and clocks can be set back. */
    SWEEP_DELAY_MS = 60000,
};

/** Applies a valid keyspace map, and notifies the handles and watches. The caller has locked every shard. */
static __attribute__((cold)) void change_map(struct bzd_core *core, const struct bzd_record *record) {
    uint16_t before[BLITZDB_KEYSPACES_MAX];
    const unsigned count = core->keyspace_count;
    for (unsigned i = 0; i < count; i++)
        before[i] = (uint16_t)bzd_store_keyspace(&core->store, i);
    bzd_indexes_block_queries(core);
    bzd_keyspaces_apply_map(&core->store.keyspaces, record);
    bzd_core_choose_fast_paths(core);
    for (unsigned i = 0; i < count; i++)
        if (before[i] != bzd_store_keyspace(&core->store, i))
            bzd_store_note_exchange(&core->store, i, i);
}

/** Discards everything that came from the primary. The caller has locked every shard. */
static __attribute__((cold)) void start_over(struct bzd_core *core) {
    struct bzd_store *store = &core->store;
    core->replica.has_begun = false;
    core->replica.complete_to = 0;
    core->replica.sweep_ms = 0;
    bzd_flush_detach(store, BZD_ALL_KEYSPACES);
    bzd_store_clear_away(store);
    bzd_indexes_drop_declared(core, NULL);
    while (store->attachments != NULL)
        bzd_attachment_drop(store->env, &store->attachments);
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
    start_over(core);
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

/** Returns true if a record depends on a key or field that is absent. The expiry sweep has then removed it
 * despite the delay. */
static bool lacks_key(const struct bzd_store *store, const struct bzd_record *record) {
    bool copies = bzd_record_is_copy(record->type);
    if (!copies && record->type != BZD_RECORD_EDIT && record->type != BZD_RECORD_PATCH &&
        record->type != BZD_RECORD_EXPIRE_AT)
        return false;
    unsigned keyspace = copies ? (unsigned)record->number : record->keyspace;
    struct bzd_shard *shard;
    bzd_ref ref = find_key(store, keyspace, copies ? record->value : record->key, &shard);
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
        bzd_copy_sources_add(sources, shard, ref) != BLITZDB_OK)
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
        (void)bzd_record_decode(&records, &record);
        if (!bzd_record_is_independent(record.type))
            continue;
        uint64_t hash = bzd_store_hash(store, record.keyspace, record.key);
        bzd_probe_begin(&probes[count++], bzd_store_table(store, record.keyspace, hash), hash);
    }
    bzd_probe_entries(probes, count);
}

/** Applies a few complete changes under all locks. A partial change cannot be rolled back, and no reader may
 * see it. */
static blitzdb_status apply_changes(struct bzd_core *core, struct bzd_cursor *records) {
    blitzdb_status status = BLITZDB_OK;
    bzd_store_write_acquire_all(&core->store);
    load_ahead(&core->store, *records);
    for (uint64_t left = RECORDS_AT_ONCE; left > 0 && bzd_cursor_left(records) > 0 && status == BLITZDB_OK;
         left--) {
        struct bzd_record record;
        (void)bzd_record_decode(records, &record); /* was found sound */
        if (record.type == BZD_RECORD_BATCH && record.number >= left)
            left = record.number + 1;
        status = apply_record(core, &record);
    }
    if (status != BLITZDB_OK)
        start_over(core);
    else if (core->uses_consensus) /* This makes paused transactions that use all keys conflict. */
        bzd_shard_count_write(core->store.shards);
    bzd_store_write_release_all(&core->store);
    bzd_heap_collect_bytes(&core->store.heap, UINT64_MAX);
    bzd_core_free_detached(core);
    return status;
}

static blitzdb_status apply_records(struct bzd_core *core, struct bzd_slice payload) {
    blitzdb_status status = BLITZDB_OK;
    for (struct bzd_cursor records = bzd_cursor_over(payload);
         bzd_cursor_left(&records) > 0 && status == BLITZDB_OK;)
        status = apply_changes(core, &records);
    return status;
}

/** Applies the frame that is next in order. */
static blitzdb_status apply_frame(struct bzd_core *core, const struct bzd_frame *frame) {
    struct bzd_replica *replica = &core->replica;
    if (frame->kind == BZD_FRAME_TIME) {
        int64_t time_ms = (int64_t)bzd_load_u64((const uint8_t *)frame->group.payload.data);
        if (time_ms > SWEEP_DELAY_MS && replica->complete_to != 0)
            replica->sweep_ms = time_ms - SWEEP_DELAY_MS;
        return BLITZDB_OK;
    }
    blitzdb_status status = apply_records(core, frame->group.payload);
    if (status != BLITZDB_OK)
        return status;
    replica->position = bzd_frame_end(frame);
    replica->link = frame->link;
    if (frame->kind == BZD_FRAME_END || replica->complete_to != 0)
        replica->complete_to = replica->position;
    return BLITZDB_OK;
}

/** Applies, skips or refuses a frame whose checksum is right. */
static blitzdb_status take_frame(struct bzd_core *core, const struct bzd_frame *frame) {
    struct bzd_replica *replica = &core->replica;
    if (frame->kind <= BZD_FRAME_BLOCK && replica->complete_to != 0)
        return BLITZDB_CONDITION_FAILED;
    if (frame->kind == BZD_FRAME_BEGIN) {
        bzd_replica_clear(core);
        memcpy(replica->source_id, frame->database_id, sizeof replica->source_id);
        replica->has_begun = true;
        return apply_frame(core, frame);
    }
    if (!replica->has_begun || memcmp(replica->source_id, frame->database_id, sizeof replica->source_id) != 0)
        return BLITZDB_CONDITION_FAILED;
    if (frame->group.position == replica->position)
        return frame->previous_link == replica->link ? apply_frame(core, frame) : BLITZDB_CONDITION_FAILED;
    return bzd_frame_end(frame) <= replica->complete_to ? BLITZDB_OK : BLITZDB_CONDITION_FAILED;
}

/* -- Frames of a consensus database. LOG_FAILED means that the database has emptied itself. -- */

/** The locks and keys that the records of a WAL group need. */
struct needs {
    bool needs_other_keys; /**< a record depends on more than its own key */
    bool copies;
    struct bzd_shard *shard; /**< one of `shards`; NULL if the group has too many records */
    struct bzd_shard_set shards;
};

static void find_needs(const struct bzd_store *store, const struct bzd_wal_group *group,
                       struct needs *needs) {
    for (struct bzd_cursor records = bzd_cursor_over(group->payload); bzd_cursor_left(&records) > 0;) {
        struct bzd_record record;
        (void)bzd_record_decode(&records, &record);
        if (!bzd_record_is_independent(record.type)) {
            needs->needs_other_keys |= record.type != BZD_RECORD_BATCH;
            needs->copies |= bzd_record_is_copy(record.type);
        } else if (group->record_count <= RECORDS_AT_ONCE) {
            uint32_t index = bzd_store_shard_index(store, bzd_store_hash(store, record.keyspace, record.key));
            bzd_shard_set_add(&needs->shards, index);
            needs->shard = &store->shards[index];
        }
    }
}

/** Applies a small WAL group under the locks of its keys. */
static blitzdb_status apply_few(struct bzd_core *core, struct bzd_slice payload, const struct needs *needs) {
    blitzdb_status status = BLITZDB_OK;
    bzd_store_write_acquire(&core->store, &needs->shards);
    load_ahead(&core->store, bzd_cursor_over(payload));
    for (struct bzd_cursor records = bzd_cursor_over(payload);
         bzd_cursor_left(&records) > 0 && status == BLITZDB_OK;) {
        struct bzd_record record;
        (void)bzd_record_decode(&records, &record);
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

static void arrive(struct bzd_core *core, uint64_t position) {
    core->replica.position = position;
    if (position >= core->replica.complete_at)
        atomic_store_explicit(&core->replica.complete_to, position, memory_order_release);
    bzd_consensus_log_move(&core->log, position);
}

static blitzdb_status apply_group(struct bzd_core *core, const struct bzd_frame *frame,
                                  const struct needs *needs) {
    atomic_store_explicit(&core->replica.reach, bzd_frame_end(frame), memory_order_release);
    if (frame->previous_link == BZD_LINK_FRESH) {
        bzd_store_write_acquire_all(&core->store);
        bzd_store_drop_all_parts(&core->store);
        bzd_store_write_release_all(&core->store);
    }
    blitzdb_status status = needs->shard != NULL && !needs->needs_other_keys
                                ? apply_few(core, frame->group.payload, needs)
                                : apply_records(core, frame->group.payload);
    if (status != BLITZDB_OK)
        return BLITZDB_LOG_FAILED;
    arrive(core, bzd_frame_end(frame));
    return BLITZDB_OK;
}

static blitzdb_status take_group(struct bzd_core *core, const struct bzd_frame *frame) {
    struct bzd_replica *replica = &core->replica;
    struct needs needs = {0};
    if (frame->group.position != replica->position)
        return bzd_frame_end(frame) <= replica->position ? BLITZDB_OK : BLITZDB_CONDITION_FAILED;
    find_needs(&core->store, &frame->group, &needs);
    /* No snapshot may begin in the middle of a group that needs other keys. A running snapshot takes read
     * views of the source keys of COPY records. */
    replica->needs_other_keys = needs.needs_other_keys;
    bool gives_way = needs.copies && core->checkpoint.state == BZD_CHECKPOINT_RUNNING &&
                     !bzd_copy_sources_have_room(&core->checkpoint.copy_sources);
    blitzdb_status status = gives_way ? BLITZDB_BUSY : apply_group(core, frame, &needs);
    atomic_store_explicit(&replica->needs_other_keys, false, memory_order_release);
    return status;
}

static __attribute__((cold)) blitzdb_status take_snapshot_frame(struct bzd_core *core,
                                                                const struct bzd_frame *frame) {
    struct bzd_replica *replica = &core->replica;
    if (frame->kind == BZD_FRAME_BEGIN && replica->complete_to == 0) {
        bzd_store_write_acquire_all(&core->store);
        start_over(core);
        replica->complete_at = UINT64_MAX;
        replica->reach = replica->position = frame->group.position;
        bzd_store_write_release_all(&core->store);
    } else if (replica->complete_at != UINT64_MAX || frame->previous_link != replica->link) {
        return BLITZDB_CONDITION_FAILED;
    }
    if (apply_records(core, frame->group.payload) != BLITZDB_OK)
        return BLITZDB_LOG_FAILED;
    replica->link = frame->link;
    if (frame->kind == BZD_FRAME_END)
        replica->complete_at = frame->group.position;
    arrive(core, replica->position);
    return BLITZDB_OK;
}

static blitzdb_status take_consensus_frame(struct bzd_core *core, const struct bzd_frame *frame) {
    if (memcmp(core->log.writer.database_id, frame->database_id, BZD_DATABASE_ID_SIZE) != 0 ||
        frame->kind == BZD_FRAME_TIME || bzd_frame_end(frame) > BZD_LOG_POSITION_MAX)
        return BLITZDB_CONDITION_FAILED;
    if (frame->kind != BZD_FRAME_WAL_GROUP)
        return take_snapshot_frame(core, frame);
    return core->replica.complete_at != UINT64_MAX ? take_group(core, frame) : BLITZDB_CONDITION_FAILED;
}

/* -- Bytes ---------------------------------------------------------------------------------------------- */

/** Decodes the next frame in place, or assembles it from several calls. Memory is allocated only for bytes
 * that have arrived, never for the size that a header claims. Returns NOT_FOUND when the bytes are used
 * up. */
static blitzdb_status next_frame(struct bzd_buffer *arrived, struct bzd_slice *bytes,
                                 struct bzd_frame *frame_out) {
    for (;;) {
        size_t missing;
        bool is_in_place = arrived->size == 0;
        blitzdb_status status = bzd_frame_decode(
            is_in_place ? *bytes : bzd_slice_of(arrived->data, arrived->size), frame_out, &missing);
        if (status != BLITZDB_OK || (missing > 0 && bytes->size == 0))
            return status != BLITZDB_OK ? status : BLITZDB_NOT_FOUND;
        size_t taken = is_in_place || missing > bytes->size ? bytes->size : missing;
        if (is_in_place && missing == 0)
            taken = BZD_FRAME_HEADER_SIZE + frame_out->group.payload.size;
        else
            status = bzd_buffer_append(arrived, bytes->data, taken);
        *bytes = bzd_slice_of((const uint8_t *)bytes->data + taken, bytes->size - taken);
        if (status != BLITZDB_OK || missing == 0)
            return status;
    }
}

static blitzdb_status take_bytes(struct bzd_core *core, struct bzd_slice bytes) {
    struct bzd_buffer *arrived = &core->replica.arrived;
    blitzdb_status status = BLITZDB_OK;
    while (status == BLITZDB_OK && bytes.size > 0) {
        struct bzd_frame frame;
        size_t before = arrived->size;
        status = next_frame(arrived, &bytes, &frame);
        if (status != BLITZDB_OK)
            return status == BLITZDB_NOT_FOUND ? BLITZDB_OK : status;
        status = core->uses_consensus ? take_consensus_frame(core, &frame) : take_frame(core, &frame);
        if (status == BLITZDB_BUSY)
            arrived->size = before;
        else
            bzd_buffer_clear(arrived, FRAME_KEPT_BYTES);
    }
    return status;
}

/**
 * Begins a call on a replica. After BLITZDB_OK, the caller has exclusive use of the replica until it clears
 * `is_busy`.
 */
static blitzdb_status enter_replica(const blitzdb *db) {
    blitzdb_status status = bzd_enter_outside(db);
    if (status != BLITZDB_OK)
        return status;
    bool was_busy = atomic_exchange(&db->core->replica.is_busy, true);
    if (db->core->is_replica)
        return was_busy ? BLITZDB_BUSY : BLITZDB_OK;
    if (!was_busy)
        db->core->replica.is_busy = false;
    return BLITZDB_UNSUPPORTED;
}

/**
 * Warns once about the highest keyspace that has keys but that no handle can select. It needs no lock,
 * because only the caller changes the map.
 */
static void warn_of_hidden_keys(struct bzd_core *core) {
    const struct bzd_store *store = &core->store;
    const unsigned stored_end = store->keyspaces.end, map_end = store->keyspaces.map_end;
    for (unsigned needed = stored_end > map_end ? stored_end : map_end;
         needed > core->keyspace_count && needed > core->replica.keyspaces_needed; needed--) {
        if (bzd_store_count(store, bzd_store_keyspace(store, needed - 1), NULL) == 0)
            continue;
        core->replica.keyspaces_needed = needed;
        bzd_logger_write(
            &core->logger, BLITZDB_LOG_WARNING, "replica",
            "keyspace %u has keys that cannot be reached, because only %u keyspaces were asked for; "
            "set the option keyspaces (databases in a server) to at least %u",
            needed - 1, core->keyspace_count, needed);
    }
}

blitzdb_status blitzdb_changes_apply(blitzdb *db, const void *bytes, size_t size) {
    blitzdb_status status = bzd_size_is_valid(bytes, size) ? enter_replica(db) : BLITZDB_INVALID;
    if (status != BLITZDB_OK)
        return status;
    status = take_bytes(db->core, bzd_slice_of(bytes, size));
    if ((status != BLITZDB_OK && status != BLITZDB_BUSY) || bytes == NULL)
        bzd_buffer_clear(&db->core->replica.arrived, 0);
    warn_of_hidden_keys(db->core);
    db->core->replica.is_busy = false;
    return status;
}

uint64_t blitzdb_changes_position(blitzdb *db) {
    return bzd_enter(db) == BLITZDB_OK && db->core->is_replica ? db->core->replica.complete_to : 0;
}

blitzdb_status blitzdb_replica_promote(blitzdb *db) {
    blitzdb_status status = enter_replica(db);
    if (status != BLITZDB_OK)
        return status;
    struct bzd_core *core = db->core;
    if (core->uses_consensus)
        status = BLITZDB_UNSUPPORTED;
    else if (core->replica.complete_to == 0)
        status = BLITZDB_CONDITION_FAILED;
    else if (core->dir != NULL)
        status = bzd_checkpoint_run(&core->checkpoint, &(struct bzd_checkpoint_request){0}, NULL);
    if (status == BLITZDB_OK) {
        bzd_buffer_clear(&core->replica.arrived, 0);
        bzd_store_write_acquire_all(&core->store);
        bzd_store_clear_away(&core->store);
        bzd_core_set_replica(core, false);
        bzd_store_write_release_all(&core->store);
    }
    core->replica.is_busy = false;
    return status;
}
