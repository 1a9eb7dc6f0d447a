/** A database as a copy: takes frames, applies their records beside its readers, and takes over. */
#include "log/frame.h"
#include "store/apply.h"
#include "write/section.h"

enum {
    RECORDS_AT_ONCE = 64,
    FRAME_KEPT_BYTES = 2 << 20,
    /* A write reads the clock before it is logged, a section long before; and clocks are set back. */
    SWEEP_DELAY_MS = 60000,
};

/** Forgets all that came from the source. Every shard is locked. */
static void start_over(struct bzd_core *core) {
    struct bzd_store *store = &core->store;
    core->copy.has_begun = false;
    core->copy.complete_to = 0;
    core->copy.sweep_ms = 0;
    bzd_store_flush(store, (1u << BLITZDB_KEYSPACES) - 1);
    bzd_store_clear_away(store);
    while (store->attachments != NULL)
        bzd_attachment_drop(store->env, &store->attachments);
}

/** Whether a record builds on a key that is absent: the sweep has taken it, in spite of the delay. */
static bool lacks_key(const struct bzd_store *store, const struct bzd_record *record) {
    bool copies = record->type == BZD_RECORD_COPY;
    if (!copies && record->type != BZD_RECORD_EDIT && record->type != BZD_RECORD_EXPIRE_AT)
        return false;
    unsigned keyspace = copies ? (unsigned)record->number : record->keyspace;
    struct bzd_slice key = copies ? record->value : record->key;
    uint64_t hash = bzd_store_hash(store, keyspace, key);
    return bzd_table_find(&store->shards[bzd_store_shard_index(store, hash)].table, hash, keyspace, key) == 0;
}

/** Every shard is locked. */
static blitzdb_status apply_record(struct bzd_core *core, const struct bzd_record *record) {
    struct bzd_store *store = &core->store;
    if (core->copy.complete_to != 0 && lacks_key(store, record))
        return BLITZDB_CONDITION_FAILED;
    uint64_t map = bzd_store_map(store);
    blitzdb_status status = bzd_store_apply_locked(store, record);
    if (record->type != BZD_RECORD_MAP)
        return status;
    bzd_core_choose_lanes(core);
    for (unsigned i = 0; i < BLITZDB_KEYSPACES; i++)
        if (bzd_map_keyspace(map ^ bzd_store_map(store), i) != 0)
            bzd_store_note_exchange(store, i, i);
    return status;
}

/** Applies some whole changes. Half of one cannot be taken back, and nobody may see it. */
static blitzdb_status apply_changes(struct bzd_core *core, struct bzd_cursor *records) {
    blitzdb_status status = BLITZDB_OK;
    bzd_store_write_acquire_all(&core->store);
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
    bzd_store_write_release_all(&core->store);
    bzd_heap_collect_bytes(&core->store.heap, UINT64_MAX);
    return status;
}

/** Applies the frame that is next. */
static blitzdb_status apply_frame(struct bzd_core *core, const struct bzd_frame *frame) {
    struct bzd_copy *copy = &core->copy;
    if (frame->kind == BZD_FRAME_TIME) {
        int64_t time_ms = (int64_t)bzd_load_u64((const uint8_t *)frame->group.payload.data);
        if (time_ms > SWEEP_DELAY_MS && copy->complete_to != 0)
            copy->sweep_ms = time_ms - SWEEP_DELAY_MS;
        return BLITZDB_OK;
    }
    for (struct bzd_cursor records = bzd_cursor_over(frame->group.payload); bzd_cursor_left(&records) > 0;) {
        blitzdb_status status = apply_changes(core, &records);
        if (status != BLITZDB_OK)
            return status;
    }
    copy->position = bzd_frame_end(frame);
    copy->link = frame->link;
    if (frame->kind == BZD_FRAME_END || copy->complete_to != 0)
        copy->complete_to = copy->position;
    return BLITZDB_OK;
}

/** Applies, skips or refuses a sound frame. */
static blitzdb_status take_frame(struct bzd_core *core, const struct bzd_frame *frame) {
    struct bzd_copy *copy = &core->copy;
    if (frame->kind <= BZD_FRAME_BLOCK && copy->complete_to != 0)
        return BLITZDB_CONDITION_FAILED;
    if (frame->kind == BZD_FRAME_BEGIN) {
        bzd_store_write_acquire_all(&core->store);
        start_over(core);
        bzd_store_write_release_all(&core->store);
        memcpy(copy->source_id, frame->database_id, sizeof copy->source_id);
        copy->has_begun = true;
        return apply_frame(core, frame);
    }
    if (!copy->has_begun || memcmp(copy->source_id, frame->database_id, sizeof copy->source_id) != 0)
        return BLITZDB_CONDITION_FAILED;
    if (frame->group.position == copy->position)
        return frame->previous_link == copy->link ? apply_frame(core, frame) : BLITZDB_CONDITION_FAILED;
    return bzd_frame_end(frame) <= copy->complete_to ? BLITZDB_OK : BLITZDB_CONDITION_FAILED;
}

/** Memory is asked for as bytes arrive, never on the word of a header. */
static blitzdb_status take_bytes(struct bzd_core *core, const uint8_t *bytes, size_t size) {
    struct bzd_buffer *arrived = &core->copy.arrived;
    blitzdb_status status = BLITZDB_OK;
    while (status == BLITZDB_OK) {
        struct bzd_frame frame;
        size_t missing;
        status = bzd_frame_decode(bzd_slice_of(arrived->data, arrived->size), &frame, &missing);
        if (status != BLITZDB_OK || (missing > 0 && size == 0))
            break;
        if (missing == 0) {
            status = take_frame(core, &frame);
            bzd_buffer_clear(arrived, FRAME_KEPT_BYTES);
            continue;
        }
        size_t taken = missing < size ? missing : size;
        status = bzd_buffer_append(arrived, bytes, taken);
        bytes += taken;
        size -= taken;
    }
    return status;
}

/** On OK the caller has the copy for itself, until it clears `is_busy`. */
static blitzdb_status enter_copy(const blitzdb *db) {
    blitzdb_status status = bzd_enter_outside(db);
    if (status != BLITZDB_OK)
        return status;
    bool was_busy = atomic_exchange(&db->core->copy.is_busy, true);
    if (!db->core->is_copy)
        return BLITZDB_UNSUPPORTED; /* for good */
    return was_busy ? BLITZDB_BUSY : BLITZDB_OK;
}

blitzdb_status blitzdb_changes_apply(blitzdb *db, const void *bytes, size_t size) {
    blitzdb_status status = bzd_size_is_valid(bytes, size) ? enter_copy(db) : BLITZDB_INVALID;
    if (status != BLITZDB_OK)
        return status;
    status = take_bytes(db->core, bytes, size);
    if (status != BLITZDB_OK || bytes == NULL)
        bzd_buffer_clear(&db->core->copy.arrived, 0);
    db->core->copy.is_busy = false;
    return status;
}

uint64_t blitzdb_changes_position(blitzdb *db) {
    return bzd_enter(db) == BLITZDB_OK && db->core->is_copy ? db->core->copy.complete_to : 0;
}

blitzdb_status blitzdb_changes_take_over(blitzdb *db) {
    blitzdb_status status = enter_copy(db);
    if (status != BLITZDB_OK)
        return status;
    struct bzd_core *core = db->core;
    if (core->copy.complete_to == 0)
        status = BLITZDB_CONDITION_FAILED;
    else if (core->dir != NULL)
        status = bzd_checkpoint_run(&core->checkpoint, &(struct bzd_checkpoint_request){0}, NULL);
    if (status == BLITZDB_OK) {
        bzd_buffer_clear(&core->copy.arrived, 0);
        bzd_store_write_acquire_all(&core->store);
        bzd_store_clear_away(&core->store);
        bzd_core_set_copy(core, false);
        bzd_store_write_release_all(&core->store);
    }
    core->copy.is_busy = false;
    return status;
}
