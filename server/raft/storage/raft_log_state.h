/**
 * @file
 * @brief The internal state of the Raft log.
 *
 * The log is an append-only stream of records, one for every entry that was ever appended. An LSN (log
 * sequence number) is a byte offset in this stream. A record is never modified: a later record replaces the
 * entries from its index on. The stream is split into segment files. Each is named after its first LSN, so
 * the end of one segment is the name of the next.
 *
 *     state_file.begin    state_file.limit - 1   flushed     sealed      end
 *     | segment | segment | segment              | in a flush |          |
 *                                       | tail, in memory                |
 */
#ifndef BLITZDB_SERVER_RAFT_LOG_STATE_H
#define BLITZDB_SERVER_RAFT_LOG_STATE_H

#include <assert.h>
#include <stdbool.h>

#include "raft/storage/fifo.h"
#include "raft/storage/files.h"
#include "raft/storage/hard_state.h"
#include "raft/storage/raft_entry.h"

/** The size of the record header, which precedes the payload of the entry. */
enum { BZS_RECORD_HEADER_SIZE = 48 };

/** The header of a record. */
struct bzs_record {
    struct bzs_raft_entry entry;
    uint64_t index;
    uint64_t flushed; /**< The stream was durable up to this LSN when the record was written. */
};

/** An entry, and the LSN of its record. */
struct bzs_raft_log_slot {
    struct bzs_raft_entry entry;
    uint64_t lsn;
};

/**
 * The state of a flush. From bzs_raft_log_begin_flush() to bzs_raft_log_end_flush(), it belongs to the thread
 * that writes.
 */
struct bzs_raft_log_flush {
    struct bzs_hard_state_file state_file;
    bool is_state_dirty, has_orphans;
    const uint8_t *bytes; /**< The records from the LSN `begin` to `end`. */
    uint64_t begin, end;
    int failure;
    blitzdb_file *newest;
    uint64_t preallocated; /**< The LSN up to which the newest segment is filled with zeros. */
};

/** The segment that is read while the log is opened, and the range of it that is buffered. */
struct bzs_raft_log_window {
    blitzdb_file *file;
    uint64_t segment, lsn;
    uint64_t limit; /**< Nothing is read at or after this LSN. */
    struct bzs_fifo bytes;
};

/** An open Raft log. */
struct bzs_raft_log {
    const blitzdb_env *env;
    uint64_t segment_bytes;
    struct bzs_raft_history *history; /**< The point-in-time history, or NULL. */
    int mode;                         /**< A ::blitzdb_open_mode. */
    blitzdb_file *lock;
    struct bzs_hard_state_file state_file;
    struct bzs_hard_state synced_state;
    /** Since the last flush began, the hard state has changed, or segments have become obsolete. */
    bool is_state_dirty, has_orphans;
    bool is_flushing;

    struct bzs_fifo slots;    /**< The entries from `state_file.first` on, with their LSNs. */
    struct bzs_fifo segments; /**< The first LSN of each segment. */
    struct bzs_fifo tail;     /**< The bytes before `end`: all unflushed ones, and some recent ones. */
    void *old_tail; /**< The tail's previous memory, which is kept while a flush still writes from it. */
    struct bzs_fifo configurations; /**< The slot and the payload of each configuration record. */
    uint64_t flushed, sealed, end;
    uint64_t replaced; /**< The end of the last record that has replaced entries. */
    struct bzs_raft_log_flush flush;
    struct bzs_raft_log_window window;
    char dir[];
};

/** A file name that can be returned by value. */
struct bzs_segment_name {
    char text[32];
};

/** Returns the slot of an entry that is in the log. */
static inline const struct bzs_raft_log_slot *bzs_raft_log_slot(const struct bzs_raft_log *log,
                                                                uint64_t index) {
    uint64_t offset = (index - log->state_file.first) * sizeof(struct bzs_raft_log_slot);
    assert(index >= log->state_file.first);
    assert(offset < log->slots.size);
    return bzs_fifo_at(&log->slots, offset);
}

/** Returns the number of segments. */
static inline size_t bzs_raft_log_segment_count(const struct bzs_raft_log *log) {
    return log->segments.size / sizeof(uint64_t);
}

/** Returns the LSN at which a segment begins, which is where the previous one ends. */
static inline uint64_t bzs_raft_log_segment_lsn(const struct bzs_raft_log *log, size_t number) {
    const uint64_t *lsns = bzs_fifo_at(&log->segments, 0);
    return number < bzs_raft_log_segment_count(log) ? lsns[number] : log->flushed;
}

/** Returns the address of an LSN that is in the tail. */
static inline uint8_t *bzs_raft_log_tail_at(const struct bzs_raft_log *log, uint64_t lsn) {
    assert(log->end - lsn <= log->tail.size);
    return bzs_fifo_at(&log->tail, log->tail.size - (log->end - lsn));
}

/** Adds the record at `end` to the in-memory index, and moves `end` past it. Returns 0 or ENOMEM. */
int bzs_raft_log_index_record(struct bzs_raft_log *log, const struct bzs_record *record, const void *bytes);
/** Adds a segment that begins at `flushed` to the list of segments. Returns 0 or ENOMEM. */
int bzs_raft_log_index_segment(struct bzs_raft_log *log);

/** Returns the name of the segment that begins at an LSN. */
struct bzs_segment_name bzs_segment_name(uint64_t lsn);
/** Looks for a segment file that is not part of the log. Returns EEXIST if there is one, and 0 if not. */
int bzs_segment_find_orphan(const struct bzs_raft_log *log, const struct bzs_hard_state_file *state_file,
                            uint64_t *lsn_out);
/** Removes the orphaned segment files. A removal that fails is retried by the next call. */
void bzs_segment_remove_orphans(const struct bzs_raft_log *log, const struct bzs_hard_state_file *state_file);
/** Opens a segment in the read window. The caller sets the window's limit. */
int bzs_segment_select(struct bzs_raft_log *log, uint64_t segment);
/**
 * Returns a pointer to bytes of the selected segment. The pointer is valid until the next call. Returns
 * ENODATA if the bytes extend past the limit.
 */
int bzs_segment_peek(struct bzs_raft_log *log, uint64_t lsn, size_t size, const uint8_t **bytes_out);
/**
 * Reads the record at an LSN, and returns a pointer to its payload that is valid until the next call. Returns
 * ENODATA if there is no valid record.
 */
int bzs_segment_read(struct bzs_raft_log *log, uint64_t lsn, struct bzs_record *record_out,
                     const uint8_t **bytes_out);
/**
 * Decides whether the invalid record at `lsn` is a torn tail or damage. Returns EBADMSG if a later header
 * proves that the record at `lsn` had been synced.
 */
int bzs_segment_check_torn(struct bzs_raft_log *log, uint64_t lsn);
/** Returns true if `bytes` are whole records with the right checksums for their LSN. Any thread may call it.
 */
bool bzs_segment_are_intact(const struct bzs_raft_log *log, uint64_t lsn, const uint8_t *bytes, size_t size);
/** Returns the entry that a record header describes. */
struct bzs_raft_entry bzs_segment_decode_entry(const uint8_t *header);
/** Encodes the record that will be stored at an LSN. */
void bzs_segment_encode(const struct bzs_raft_log *log, uint64_t lsn, const struct bzs_record *record,
                        const void *bytes, uint8_t *to);

#endif
