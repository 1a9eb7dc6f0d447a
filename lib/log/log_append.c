#include "log/log_append.h"

#include "base/alloc.h"
#include "base/invariant.h"

enum { LARGE_RECORD_BYTES = 256 << 10 };

static uint64_t position_of(const struct bzd_log *log) {
    return atomic_load_explicit(&log->position, memory_order_relaxed);
}

/**
 * Grows a buffer that is mostly unused, and copies only its records. realloc() would copy promised room too,
 * and a long transaction would pay for that again after each write to the file.
 */
static __attribute__((cold)) blitzdb_status grow_sparse(struct bzd_buffer *buffer, size_t extra) {
    const size_t needed = buffer->size + extra;
    const size_t capacity = needed > 2 * buffer->capacity ? needed : 2 * buffer->capacity;
    uint8_t *data = bzd_alloc(buffer->env, capacity);
    if (data == NULL)
        return BLITZDB_NO_MEMORY;
    memcpy(data, buffer->data, buffer->size);
    bzd_free(buffer->env, buffer->data);
    buffer->data = data;
    buffer->capacity = capacity;
    return BLITZDB_OK;
}

/** Makes room for `size` bytes in addition to the promised ones. The mutex is held. */
static blitzdb_status make_room(struct bzd_log *log, size_t size) {
    size_t wanted = log->promised + size;
    if (atomic_load_explicit(&log->status, memory_order_relaxed) == BLITZDB_LOG_FAILED)
        return BLITZDB_LOG_FAILED;
    if (log->collecting.size + wanted > BZD_LOG_BUFFER_MAX)
        return BLITZDB_NO_MEMORY; /* others have filled the group: there is room in the next one */
    if (log->collecting.size + wanted > log->collecting.capacity &&
        log->collecting.size < log->collecting.capacity / 2)
        return grow_sparse(&log->collecting, wanted);
    return bzd_buffer_reserve(&log->collecting, wanted);
}

blitzdb_status bzd_log_promise(struct bzd_log *log, size_t size) {
    bzd_log_lock(log);
    blitzdb_status status = make_room(log, BZD_WAL_GROUP_HEADER_SIZE + size);
    if (status == BLITZDB_OK)
        log->promised += size;
    bzd_log_unlock(log);
    return status;
}

void bzd_log_withdraw(struct bzd_log *log, size_t promised) {
    bzd_log_lock(log);
    log->promised -= promised;
    bzd_log_unlock(log);
}

blitzdb_status bzd_log_append_begin(struct bzd_log *log, size_t size, uint8_t **to_out) {
    return bzd_log_append_promised(log, 0, size, to_out);
}

/**
 * Returns where the next record goes, after the header of its WAL group. There is room, and the mutex is
 * held.
 */
static uint8_t *open_wal_group(struct bzd_log *log, size_t size) {
    size_t header = log->collecting.size == 0 ? BZD_WAL_GROUP_HEADER_SIZE : 0;
    log->collecting.size += header;
    atomic_store_explicit(&log->position, position_of(log) + header, memory_order_release);
    if (size > LARGE_RECORD_BYTES)
        log->large_record_at = position_of(log);
    return log->collecting.data + log->collecting.size;
}

blitzdb_status bzd_log_append_promised(struct bzd_log *log, size_t promised, size_t size, uint8_t **to_out) {
    bzd_log_lock(log);
    log->promised -= promised;
    size_t header = log->collecting.size == 0 ? BZD_WAL_GROUP_HEADER_SIZE : 0;
    blitzdb_status status = size > BZD_LOG_RECORD_MAX ? BLITZDB_TOO_LARGE : make_room(log, header + size);
    if (status == BLITZDB_OK)
        *to_out = open_wal_group(log, size);
    else
        bzd_log_unlock(log);
    return status;
}

uint8_t *bzd_log_append_anyway(struct bzd_log *log, size_t promised) {
    bzd_log_lock(log);
    log->promised -= promised;
    return open_wal_group(log, promised);
}

bool bzd_log_append_by_reference(struct bzd_log *log, const struct bzd_record *set,
                                 struct bzd_string_blob *blob, uint64_t *position_out) {
    const size_t size = bzd_record_size(set) - blob->size;
    uint8_t *to;
    BZD_ASSERT(set->value.size == blob->size && log->key_positions == NULL);
    if (bzd_log_append_begin(log, size, &to) != BLITZDB_OK)
        return false;
    /* A WAL group can refer to only one value. The group's header exists, so nothing has to be undone. */
    if (log->collecting_reference.blob != NULL) {
        bzd_log_unlock(log);
        return false;
    }
    const uint8_t *gap = bzd_record_encode_without_value(to, set);
    bzd_string_blob_retain(blob);
    log->collecting_reference = (struct bzd_wal_reference){blob, (size_t)(gap - log->collecting.data)};
    *position_out = bzd_log_append_end_partly_buffered(log, size, blob->size, 1);
    return true;
}

uint64_t bzd_log_group_start(struct bzd_log *log) {
    bzd_log_lock(log);
    uint64_t start = position_of(log) - bzd_wal_group_size(log->collecting.size, log->collecting_reference);
    bzd_log_unlock(log);
    return start;
}

__attribute__((cold)) blitzdb_status bzd_log_append_nothing(struct bzd_log *log, uint64_t *position_out) {
    uint8_t *to;
    blitzdb_status status = bzd_log_append_begin(log, 0, &to);
    if (status == BLITZDB_OK)
        *position_out = bzd_log_append_end(log, 0, 0);
    return status;
}

/** Appends and writes a group without records, and makes it the end of the file. */
static blitzdb_status write_seal(struct bzd_log *log, uint64_t *position_out) {
    blitzdb_status status = bzd_log_append_nothing(log, position_out);
    if (status == BLITZDB_OK)
        status = bzd_log_write_out(log, *position_out);
    if (status == BLITZDB_OK)
        bzd_wal_writer_trim(&log->writer);
    return status;
}

__attribute__((cold)) blitzdb_status bzd_log_seal(struct bzd_log *log, bool *is_sealed_out) {
    *is_sealed_out = false;
    blitzdb_status status = bzd_log_sync(log, atomic_load_explicit(&log->position, memory_order_acquire));
    if (status != BLITZDB_OK)
        return status;
    uint64_t position = 0;
    status = write_seal(log, &position);
    if (status == BLITZDB_NO_MEMORY || status == BLITZDB_NO_SPACE)
        return BLITZDB_OK; /* all is on disk; nobody's data depend on the seal */
    if (status == BLITZDB_OK)
        status = bzd_log_sync(log, position);
    *is_sealed_out = status == BLITZDB_OK;
    return status;
}
