#include "write/parts_log.h"

#include "write/txn_log.h"

enum {
    UNSYNCED_MAX = 1024 * 1024,
    PIECE_BYTES = 256 * 1024,  /* Paced parts wait for a commit after this many bytes. */
    BYTES_IN_PART = 64 * 1024, /* the size of one element of encoded records */
    UNLOCKED_COMPUTATIONS_MAX = 3,
};

uint32_t bzd_large_change_ask(struct bzd_core *core, uint32_t event) {
    bzd_rwlock_read_acquire(&core->store.shards->lock);
    const blitzdb_large_change_fn fn = core->large_changes.fn;
    void *user = core->large_changes.user;
    bzd_rwlock_read_release(&core->store.shards->lock);
    return fn != NULL ? (uint32_t)fn(user, event) : 0;
}

bool bzd_large_change_retries(struct bzd_core *core, unsigned attempts) {
    return attempts < UNLOCKED_COMPUTATIONS_MAX && bzd_large_change_ask(core, BLITZDB_LARGE_CHANGE_CONFLICT);
}

/** Returns how many bytes of the log may stay uncommitted after a piece, or 0 if parts are not paced. */
static uint32_t pacing_window(struct bzd_core *core) {
    return core->uses_consensus && !core->is_replica ? bzd_large_change_ask(core, BLITZDB_LARGE_CHANGE_PIECE)
                                                     : 0;
}

bool bzd_parts_log_may_join(struct bzd_core *core) {
    bzd_rwlock_read_acquire(&core->store.shards->lock);
    const bool has_format = !core->logs_whole_values;
    bzd_rwlock_read_release(&core->store.shards->lock);
    return has_format && pacing_window(core) != 0;
}

/* -- Appending one record ---------------------------------------------------------------------------- */

/** One attempt to log all parts. */
struct attempt {
    struct bzd_core *core;
    struct bzd_parts_log *parts;
    bool is_locked;
    uint64_t position; /**< the log position after the last record */
    size_t bytes_in_piece;
};

/**
 * Appends a record directly to the log, outside any section or batch, because it has no effect by itself. The
 * caller has locked some shard.
 */
static blitzdb_status append(struct attempt *attempt, const struct bzd_record *record) {
    struct bzd_core *core = attempt->core;
    if (!core->logging || core->checkpoint.windows != attempt->parts->windows)
        return BLITZDB_CANCELED;
    return bzd_txn_log_append(&core->handles[0][0], record, &attempt->position);
}

/**
 * Counts a record towards the current piece, which is a run of parts of about PIECE_BYTES. When that piece
 * is full, this waits until the uncommitted log fits into the window.
 */
static blitzdb_status pace(struct attempt *attempt, size_t size) {
    attempt->bytes_in_piece += size;
    if (attempt->bytes_in_piece < PIECE_BYTES)
        return BLITZDB_OK;
    attempt->bytes_in_piece = 0;
    const uint64_t window = pacing_window(attempt->core);
    if (window == 0 || window >= (attempt->position & BZD_LOG_POSITION_MAX))
        return BLITZDB_OK;
    return bzd_consensus_log_await(&attempt->core->log, attempt->position - window);
}

/**
 * Writes the WAL, and syncs it whenever more than UNSYNCED_MAX bytes are unsynced. Other threads can keep
 * writing during this sync, whereas they must wait during the sync that ends a WAL segment. Syncing here
 * keeps that later sync short.
 */
static blitzdb_status write_out(struct bzd_log *log) {
    bzd_log_relieve(log);
    uint64_t durable = atomic_load(&log->durable), written = atomic_load(&log->written);
    return written > durable + UNSYNCED_MAX ? bzd_log_sync(log, written) : BLITZDB_OK;
}

/** Appends a record for a caller that holds no lock, and so can wait for the log. */
static blitzdb_status append_unlocked(struct attempt *attempt, const struct bzd_record *record) {
    struct bzd_core *core = attempt->core;
    blitzdb_status status = bzd_txn_log_admit(core);
    if (status != BLITZDB_OK)
        return status;
    bzd_rwlock_read_acquire(&core->store.shards->lock);
    status = append(attempt, record);
    bzd_rwlock_read_release(&core->store.shards->lock);
    if (status != BLITZDB_OK)
        return status;
    return core->uses_consensus ? pace(attempt, record->value.size) : write_out(&core->log);
}

/* -- Logging all parts ------------------------------------------------------------------------------- */

static uint64_t count_elements(const struct bzd_parts_source *source) {
    if (source->value != NULL)
        return bzd_value_count(source->value);
    return 1 + (source->body.size + BYTES_IN_PART - 1) / BYTES_IN_PART;
}

/**
 * Works like bzd_record_next_part() for a source of bytes. The bytes are logged as a list whose first element
 * is `head`, and whose other elements are slices of `body`.
 */
static blitzdb_status next_part_of_bytes(const struct bzd_parts_source *source, uint64_t *rank,
                                         struct bzd_buffer *edits, struct bzd_record *part) {
    struct bzd_slice bytes = source->head;
    if (*rank > 0) {
        const size_t offset = (size_t)(*rank - 1) * BYTES_IN_PART, left = source->body.size - offset;
        bytes = bzd_slice_of((const uint8_t *)source->body.data + offset,
                             left < BYTES_IN_PART ? left : BYTES_IN_PART);
    }
    const struct bzd_edit put = {.kind = BZD_EDIT_PUT, .element = {.data = bytes.data, .size = bytes.size}};
    edits->size = 0;
    blitzdb_status status = bzd_edit_append(edits, &put);
    part->type = BZD_RECORD_PART;
    part->collection = BLITZDB_TYPE_LIST;
    part->count = (uint32_t)(*rank)++;
    part->value = bzd_slice_of(edits->data, edits->size);
    return status;
}

static blitzdb_status log_all(struct attempt attempt, const struct bzd_parts_source *source) {
    struct bzd_parts_log *parts = attempt.parts;
    struct bzd_record part = {.number = atomic_fetch_add(&attempt.core->values, 1) + 1};
    struct bzd_buffer edits = {.env = &attempt.core->env};
    blitzdb_status status = BLITZDB_OK;
    parts->count = count_elements(source);
    for (uint64_t rank = 0; status == BLITZDB_OK && rank < parts->count;) {
        status = source->value != NULL ? bzd_record_next_part(source->value, &rank, &edits, &part)
                                       : next_part_of_bytes(source, &rank, &edits, &part);
        if (status == BLITZDB_OK)
            status = attempt.is_locked ? append(&attempt, &part) : append_unlocked(&attempt, &part);
    }
    bzd_buffer_deinit(&edits);
    if (!attempt.is_locked)
        parts->unused = part.number;
    parts->number = status == BLITZDB_OK ? part.number : 0;
    return status;
}

/** Prepares an attempt without locks. Returns false if writes are not logged. */
static bool begin(struct bzd_parts_log *parts, struct bzd_core *core) {
    const uint32_t window = pacing_window(core);
    bzd_rwlock_read_acquire(&core->store.shards->lock);
    const bool is_logging = core->logging;
    parts->windows = core->checkpoint.windows;
    if (window != 0 && !parts->delays_snapshots && !core->large_changes.has_delayed_snapshot) {
        parts->delays_snapshots = true;
        core->large_changes.delaying++;
    }
    bzd_rwlock_read_release(&core->store.shards->lock);
    return is_logging;
}

void bzd_parts_log_ahead(struct bzd_parts_log *parts, struct bzd_core *core,
                         const struct bzd_parts_source *source) {
    enum { ATTEMPTS = 2 };
    blitzdb_status status = BLITZDB_CANCELED;
    for (unsigned i = 0; i < ATTEMPTS && status == BLITZDB_CANCELED && begin(parts, core); i++)
        status = log_all((struct attempt){.core = core, .parts = parts}, source);
}

blitzdb_status bzd_parts_log_locked(struct bzd_parts_log *parts, struct bzd_core *core,
                                    const struct bzd_value *value) {
    parts->windows = core->checkpoint.windows;
    return log_all((struct attempt){.core = core, .parts = parts, .is_locked = true},
                   &(struct bzd_parts_source){.value = value});
}

void bzd_parts_log_end(struct bzd_parts_log *parts, struct bzd_core *core) {
    const struct bzd_record forget = {.type = BZD_RECORD_FORGET, .number = parts->unused};
    if (parts->unused != 0) /* If this fails, a replay merely keeps the parts for longer. */
        (void)append_unlocked(&(struct attempt){.core = core, .parts = parts}, &forget);
    if (parts->delays_snapshots)
        core->large_changes.delaying--;
    *parts = (struct bzd_parts_log){0};
}
