/**
 * @file
 * @brief Appends records to the WAL group that is being collected, and the empty WAL group that marks a clean
 * close. log.h writes and syncs the WAL groups.
 */
#ifndef BZD_LOG_APPEND_H
#define BZD_LOG_APPEND_H

#include "log/log.h"
#include "types/record.h"

/** Largest record, a batch with all it holds included. */
#define BZD_LOG_RECORD_MAX ((size_t)2 << 30)

/** The maximum size of a buffer, which leaves room in the WAL group for one referenced value. */
#define BZD_LOG_BUFFER_MAX (BZD_WAL_PAYLOAD_MAX - BLITZDB_SIZE_MAX)

/** A referenced value needs up to two more writes. Copying a smaller value costs less than those. */
enum { BZD_LOG_REFERENCE_BYTES_MIN = 64 * 1024 };

/** Opens the collecting buffer for `size` bytes of one record (or one batch) and holds the log's mutex. */
blitzdb_status bzd_log_append_begin(struct bzd_log *log, size_t size, uint8_t **to_out);

/**
 * The fast path of bzd_log_append_begin(), for a WAL group that has begun and has room. If it returns NULL,
 * the mutex is not held.
 */
static inline uint8_t *bzd_log_append_try(struct bzd_log *log, size_t size) {
    const struct bzd_buffer *buffer = &log->collecting;
    bzd_spin_mutex_acquire(&log->mutex);
    size_t end = buffer->size + log->promised + size;
    if (__builtin_expect(buffer->size > 0 && end <= buffer->capacity && end <= BZD_LOG_BUFFER_MAX &&
                             atomic_load_explicit(&log->status, memory_order_relaxed) == BLITZDB_OK,
                         1))
        return buffer->data + buffer->size;
    bzd_spin_mutex_release(&log->mutex);
    return NULL;
}

/** Works like bzd_log_append_end() for records that have `referenced_size` more bytes outside the buffer. */
static inline uint64_t bzd_log_append_end_partly_buffered(struct bzd_log *log, size_t size,
                                                          size_t referenced_size, uint32_t records) {
    uint64_t position = atomic_load_explicit(&log->position, memory_order_relaxed) + size + referenced_size;
    log->collecting.size += size;
    log->collecting_records += records;
    atomic_store_explicit(&log->position, position, memory_order_release);
    if (__builtin_expect(bzd_log_waiting_bytes(log, position) > (int64_t)log->buffer_limit, 0))
        atomic_store_explicit(&log->is_full, true, memory_order_relaxed);
    if (__builtin_expect(log->key_positions != NULL, 0))
        bzd_key_positions_note(log->key_positions,
                               bzd_slice_of(log->collecting.data + log->collecting.size - size, size),
                               records, position & BZD_LOG_POSITION_MAX);
    bzd_spin_mutex_release(&log->mutex);
    return position;
}

/**
 * Ends an append, and returns the position after it. `records` counts a BATCH record and each record in the
 * batch.
 */
static inline uint64_t bzd_log_append_end(struct bzd_log *log, size_t size, uint32_t records) {
    return bzd_log_append_end_partly_buffered(log, size, 0, records);
}

/**
 * Appends a SET record without copying its value, which equals the bytes of `blob`. The log holds a reference
 * to the blob until it has written them, so a writer that changes the string meanwhile makes a copy. A WAL
 * group can refer to only one value. If the result is false, nothing was appended, and the caller appends the
 * record in the ordinary way. This must not be called in consensus mode.
 */
bool bzd_log_append_by_reference(struct bzd_log *log, const struct bzd_record *set,
                                 struct bzd_string_blob *blob, uint64_t *position_out);

/**
 * Keeps room for `size` more bytes of a record that is being put together, so that its append cannot fail for
 * lack of memory. NO_MEMORY, LOG_FAILED: it was not kept.
 */
blitzdb_status bzd_log_promise(struct bzd_log *log, size_t size);
/** Cancels a promise without appending a record. */
void bzd_log_withdraw(struct bzd_log *log, size_t promised);
/** As bzd_log_append_begin(), for a record of at most `promised` bytes; the promise is over, whatever the
 * answer. LOG_FAILED. */
blitzdb_status bzd_log_append_promised(struct bzd_log *log, size_t promised, size_t size, uint8_t **to_out);
/**
 * Appends under a promise for a change that has already been made. If the log has failed since the promise,
 * the record is lost or kept together with those before it.
 */
uint8_t *bzd_log_append_anyway(struct bzd_log *log, size_t promised);
/** A position from which the log replays to the present: the start of the group being collected. */
uint64_t bzd_log_group_start(struct bzd_log *log);

/** Makes sure that a WAL group is being collected, even if it has no records. */
blitzdb_status bzd_log_append_nothing(struct bzd_log *log, uint64_t *position_out);

/** Syncs, then writes an empty group that vouches for everything before it, and syncs that. The group is left
 * out if there is no memory or space for it: nobody's data depend on it, but the log is not sealed then. */
blitzdb_status bzd_log_seal(struct bzd_log *log, bool *is_sealed_out);

#endif
