#include "write/txn_log.h"

#include "base/invariant.h"

/**
 * Handles a record that cannot be logged. In a database without a log of its own, the snapshot fails instead
 * of the write.
 */
static blitzdb_status refuse(struct bzd_core *core, blitzdb_status status) {
    if (core->has_log)
        return status;
    bzd_checkpoint_spoil(&core->checkpoint, status);
    return BLITZDB_OK;
}

blitzdb_status bzd_txn_log_admit(struct bzd_core *core) {
    if (atomic_load_explicit(&core->is_replica, memory_order_relaxed))
        return BLITZDB_UNSUPPORTED;
    if (core->has_log)
        return bzd_log_admit(&core->log);
    if (bzd_checkpoint_is_running(&core->checkpoint))
        (void)bzd_log_admit(&core->log); /* This bounds the log's memory. An error fails only the snapshot. */
    return BLITZDB_OK;
}

/* -- Appending -------------------------------------------------------------------------------------- */

/** Returns the BATCH record that precedes several records of one change. */
static __attribute__((noinline)) struct bzd_record batch_header_of(uint32_t count) {
    return (struct bzd_record){.type = BZD_RECORD_BATCH, .number = count};
}

/** Returns the size of that BATCH record, or 0 for a single record, which needs none. */
static size_t batch_header_size(uint32_t count) {
    if (count <= 1)
        return 0;
    struct bzd_record header = batch_header_of(count);
    return bzd_record_size(&header);
}

blitzdb_status bzd_txn_log_promise(const blitzdb *db, size_t size, uint32_t count, size_t *promised_out) {
    uint8_t *to;
    size += batch_header_size(count);
    blitzdb_status status = db->section != NULL ? bzd_section_append_begin(db->section, size, &to)
                                                : bzd_log_promise(&db->core->log, size);
    *promised_out = status == BLITZDB_OK && db->section == NULL ? size : 0;
    return status == BLITZDB_OK ? status : refuse(db->core, status);
}

blitzdb_status bzd_txn_log_append_begin(const blitzdb *db, size_t size, uint32_t count, size_t promised,
                                        uint8_t **to_out) {
    struct bzd_core *core = db->core;
    blitzdb_status status = BLITZDB_OK;
    *to_out = promised > 0 ? bzd_log_append_anyway(&core->log, promised) : NULL;
    if (promised == 0)
        status = db->section != NULL
                     ? bzd_section_append_begin(db->section, size, to_out)
                     : bzd_log_append_begin(&core->log, batch_header_size(count) + size, to_out);
    if (status != BLITZDB_OK)
        return refuse(core, status);
    if (db->section == NULL && count > 1) {
        struct bzd_record header = batch_header_of(count);
        *to_out = bzd_record_encode(*to_out, &header);
    }
    return BLITZDB_OK;
}

void bzd_txn_log_append_end(const blitzdb *db, size_t size, uint32_t count, uint64_t *position_out) {
    if (db->section != NULL) {
        bzd_section_append_end(db->section, size, count);
        return;
    }
    *position_out = bzd_log_append_end(&db->core->log, batch_header_size(count) + size, count + (count > 1));
}

blitzdb_status bzd_txn_log_need_format(const blitzdb *db, uint32_t format) {
    if (!db->core->logging)
        return BLITZDB_OK;
    if (format >= BLITZDB_FORMAT_PARTIAL_WRITES && db->core->logs_whole_values)
        return BLITZDB_FORMAT_LIMIT;
    bzd_log_need_format(&db->core->log, format);
    return BLITZDB_OK;
}

blitzdb_status bzd_txn_log_append(const blitzdb *db, const struct bzd_record *record,
                                  uint64_t *position_out) {
    uint8_t *to;
    if (!db->core->logging)
        return BLITZDB_OK;
    size_t size = bzd_record_size(record);
    blitzdb_status status = bzd_txn_log_need_format(db, bzd_record_format_of(record));
    if (status == BLITZDB_OK)
        status = bzd_txn_log_append_begin(db, size, 1, 0, &to);
    if (status != BLITZDB_OK || to == NULL)
        return status;
    (void)bzd_record_encode(to, record);
    bzd_txn_log_append_end(db, size, 1, position_out);
    return BLITZDB_OK;
}

/**
 * A string to which the log refers must be copied before it is changed, and deleting it frees nothing. Under
 * a memory limit, that would cause needless evictions and refusals. A reference from before the limit was
 * set can still cause them, until it has been written.
 */
static bool may_log_by_reference(const blitzdb *db) {
    return db->section == NULL && !db->core->uses_consensus && !db->core->store.heap.has_memory_limit;
}

blitzdb_status bzd_txn_log_append_set(const blitzdb *db, const struct bzd_record *set,
                                      const struct bzd_shard *shard, bzd_ref ref, uint64_t *position_out) {
    struct bzd_core *core = db->core;
    if (set->value.size >= BZD_LOG_REFERENCE_BYTES_MIN && ref != 0 && may_log_by_reference(db) &&
        bzd_txn_log_need_format(db, bzd_record_format_of(set)) == BLITZDB_OK &&
        bzd_log_append_by_reference(&core->log, set, bzd_entry_blob(bzd_arena_at(shard->arena, ref)),
                                    position_out))
        return BLITZDB_OK;
    return bzd_txn_log_append(db, set, position_out);
}

blitzdb_status bzd_txn_log_append_removal(struct bzd_core *core, const struct bzd_entry *entry) {
    const struct bzd_record record = {.type = BZD_RECORD_DEL, .keyspace = entry->keyspace, .key = entry->key};
    uint64_t position;
    return bzd_txn_log_append(&core->handles[0][0], &record, &position);
}

blitzdb_status bzd_txn_log_append_section(struct bzd_section *section, uint64_t *position_out) {
    struct bzd_log *log = &section->core->log;
    size_t size = batch_header_size(section->record_count) + section->records.size;
    uint8_t *to;
    if (section->promised == 0)
        return BLITZDB_OK;
    if (size == 0) {
        bzd_log_withdraw(log, section->promised);
        return BLITZDB_OK;
    }
    BZD_ASSERT(section->is_lost || size <= section->promised);
    blitzdb_status status = bzd_log_append_promised(log, section->promised, size, &to);
    if (status != BLITZDB_OK)
        return refuse(section->core, status);
    if (section->record_count > 1) {
        struct bzd_record header = batch_header_of(section->record_count);
        to = bzd_record_encode(to, &header);
    }
    memcpy(to, section->records.data, section->records.size);
    *position_out = bzd_log_append_end(log, size, section->record_count + (section->record_count > 1));
    return BLITZDB_OK;
}

/* -- Waiting for durability -------------------------------------------------------------------------- */

/**
 * Returns the log position up to which the periodic sync must sync. That is the end of the log, unless the
 * database's durability is NONE. Then it is the end of the last write that asked for INTERVAL.
 */
static uint64_t interval_position(struct bzd_core *core) {
    if (core->durability == BLITZDB_DURABILITY_NONE)
        return atomic_load_explicit(&core->interval_position, memory_order_relaxed);
    return atomic_load_explicit(&core->log.position, memory_order_relaxed);
}

/**
 * Returns true if a write awaits the periodic sync, and the last sync was at least `intervals` intervals ago.
 */
static bool sync_is_due(struct bzd_core *core, unsigned intervals) {
    struct bzd_log *log = &core->log;
    if (!core->has_log || core->uses_consensus ||
        interval_position(core) <= atomic_load_explicit(&log->durable, memory_order_relaxed))
        return false;
    uint64_t last_sync_ns = atomic_load_explicit(&log->last_sync_ns, memory_order_relaxed);
    return bzd_ms_since(core, last_sync_ns) >= (uint64_t)core->sync_interval_ms * intervals;
}

/** Records the position of a write with durability INTERVAL in a database whose own durability is NONE. */
static void raise_interval_position(struct bzd_core *core, uint64_t position) {
    uint64_t before = atomic_load_explicit(&core->interval_position, memory_order_relaxed);
    while (before < position &&
           !atomic_compare_exchange_weak_explicit(&core->interval_position, &before, position,
                                                  memory_order_relaxed, memory_order_relaxed))
        continue;
}

blitzdb_status bzd_txn_log_sync(struct bzd_core *core, uint64_t position) {
    return core->uses_consensus ? bzd_consensus_log_await(&core->log, position)
                                : bzd_log_sync(&core->log, position);
}

/** Does the syncing or waiting that the durability of a logged write requires. */
static blitzdb_status settle(struct bzd_core *core, uint64_t position, unsigned durability) {
    if (durability == BLITZDB_DURABILITY_ALWAYS)
        return bzd_txn_log_sync(core, position);
    if (durability == BLITZDB_DURABILITY_INTERVAL) {
        if (core->durability == BLITZDB_DURABILITY_NONE)
            raise_interval_position(core, position);
        /* The background thread syncs in time, even while it writes a snapshot. Without that thread, the
         * write syncs the log itself if blitzdb_pump() has not done so for two intervals. */
        if (!core->has_thread && sync_is_due(core, 2))
            return bzd_log_sync(&core->log, position);
    }
    bzd_log_relieve(&core->log);
    return BLITZDB_OK;
}

blitzdb_status bzd_txn_log_settle(struct bzd_core *core, uint64_t position, unsigned durability) {
    if (!core->has_log) { /* The log exists only for a snapshot, which does its own waiting. */
        bzd_log_relieve(&core->log);
        return BLITZDB_OK;
    }
    blitzdb_status status =
        settle(core, position, durability == BLITZDB_DURABILITY_DEFAULT ? core->durability : durability);
    /* The change is already visible, so do not return NO_MEMORY, which would suggest that nothing changed. */
    return status == BLITZDB_NO_MEMORY ? BLITZDB_IO : status;
}

__attribute__((cold)) blitzdb_status bzd_txn_log_sync_if_due(struct bzd_core *core) {
    struct bzd_log *log = &core->log;
    const blitzdb_status status =
        bzd_log_sync(log, sync_is_due(core, 1) ? log->position : log->early_sync_position);
    return core->has_log ? status : BLITZDB_OK; /* Without a WAL, an error fails only the running snapshot. */
}

void bzd_txn_log_pause(void *core) {
    (void)bzd_txn_log_sync_if_due(core); /* A failure is kept in the log's status. */
}
