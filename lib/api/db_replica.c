/** The replica's side of replication: it receives frames, checks their order, and can be promoted. */
#include "api/replica_apply.h"
#include "write/section.h"

enum {
    /*
     * A replica removes expired keys this long after their deadline by the primary's clock, because a record
     * that uses such a key may still arrive. A write reads the clock before it is logged, a section may read
     * it long before, and clocks can be set back.
     */
    SWEEP_DELAY_MS = 60000,
};

/** Applies the frame that is next in order. */
static blitzdb_status apply_frame(struct bzd_core *core, const struct bzd_frame *frame) {
    struct bzd_replica *replica = &core->replica;
    if (frame->kind == BZD_FRAME_TIME) {
        int64_t time_ms = (int64_t)bzd_load_u64((const uint8_t *)frame->group.payload.data);
        if (time_ms > SWEEP_DELAY_MS && replica->complete_to != 0)
            replica->sweep_ms = time_ms - SWEEP_DELAY_MS;
        return BLITZDB_OK;
    }
    blitzdb_status status = bzd_replica_apply(core, frame->group.payload);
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

static void arrive(struct bzd_core *core, uint64_t position) {
    core->replica.position = position;
    if (position >= core->replica.complete_at)
        atomic_store_explicit(&core->replica.complete_to, position, memory_order_release);
    bzd_consensus_log_move(&core->log, position);
}

static blitzdb_status apply_group(struct bzd_core *core, const struct bzd_frame *frame,
                                  const struct bzd_replica_needs *needs) {
    atomic_store_explicit(&core->replica.reach, bzd_frame_end(frame), memory_order_release);
    if (frame->previous_link == BZD_LINK_FRESH) {
        bzd_store_write_acquire_all(&core->store);
        bzd_store_drop_all_parts(&core->store);
        bzd_store_write_release_all(&core->store);
    }
    if (bzd_replica_apply_group(core, frame->group.payload, needs) != BLITZDB_OK)
        return BLITZDB_LOG_FAILED;
    arrive(core, bzd_frame_end(frame));
    return BLITZDB_OK;
}

static blitzdb_status take_group(struct bzd_core *core, const struct bzd_frame *frame) {
    struct bzd_replica *replica = &core->replica;
    struct bzd_replica_needs needs = {0};
    if (frame->group.position != replica->position)
        return bzd_frame_end(frame) <= replica->position ? BLITZDB_OK : BLITZDB_CONDITION_FAILED;
    bzd_replica_find_needs(&core->store, &frame->group, &needs);
    /*
     * A snapshot must not begin in the middle of a WAL group whose records depend on other keys. A snapshot
     * that is already running needs a read view of each COPY record's source key. If it has no room for
     * another, the group is refused with BUSY.
     */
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
        bzd_replica_start_over(core);
        replica->complete_at = UINT64_MAX;
        replica->reach = replica->position = frame->group.position;
        bzd_store_write_release_all(&core->store);
    } else if (replica->complete_at != UINT64_MAX || frame->previous_link != replica->link) {
        return BLITZDB_CONDITION_FAILED;
    }
    if (bzd_replica_apply(core, frame->group.payload) != BLITZDB_OK)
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

/**
 * Decodes the next frame directly from `bytes`, or collects it in `arrived` if it spans several calls. Memory
 * is allocated only for bytes that have arrived, never for the size that a header claims. Returns NOT_FOUND
 * when the bytes are used up.
 */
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
            bzd_frame_buffer_clear(&core->log, arrived);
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
 * Warns once about the highest keyspace that has keys but is beyond the configured number of keyspaces. It
 * needs no lock, because only the calling thread changes the keyspace map.
 */
static void warn_of_hidden_keys(struct bzd_core *core) {
    const struct bzd_store *store = &core->store;
    const unsigned stored_end = store->keyspaces.end, map_end = store->keyspaces.map_end;
    for (unsigned needed = stored_end > map_end ? stored_end : map_end;
         needed > core->keyspace_count && needed > core->replica.keyspaces_needed; needed--) {
        if (bzd_store_count(store, bzd_store_keyspace(store, needed - 1), NULL) == 0)
            continue;
        core->replica.keyspaces_needed = needed;
        bzd_logger_write(&core->logger, BLITZDB_LOG_WARNING, "replica",
                         "keyspace %u has keys, but only %u keyspaces were asked for; "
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
        bzd_frame_buffer_trim(&db->core->log, &db->core->replica.arrived, 0);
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
        bzd_frame_buffer_trim(&core->log, &core->replica.arrived, 0);
        bzd_store_write_acquire_all(&core->store);
        bzd_store_clear_away(&core->store);
        bzd_core_set_replica(core, false);
        bzd_store_write_release_all(&core->store);
    }
    core->replica.is_busy = false;
    return status;
}
