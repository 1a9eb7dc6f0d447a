/**
 * @file
 * @brief The internal state of the Raft log.
 *
 * The log is an append-only stream of records, one for every entry that was ever appended. An LSN (log
 * sequence number) is a byte offset in this stream. A record is never modified: a later record replaces the
 * entries from its index on. The stream is split into segment files. Each is named after its first LSN, so
 * the end of one segment is the name of the next.
 *
 *     state_file.begin    state_file.limit - 1   flushed      end
 *     | segment | segment | segment              |            |
 *                                       | tail, in memory     |
 */
#ifndef BLITZDB_SERVER_RAFT_LOG_STATE_H
#define BLITZDB_SERVER_RAFT_LOG_STATE_H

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

/** The segment that is open for reading, and the range of it that is buffered. */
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
    int mode; /**< A ::blitzdb_open_mode. */
    blitzdb_file *lock;
    struct bzs_hard_state_file state_file;
    /** These flags describe what has happened since the last flush. */
    bool is_state_dirty, has_orphans, has_replaced;

    struct bzs_fifo slots;    /**< The entries from `state_file.first` on, with their LSNs. */
    struct bzs_fifo segments; /**< The first LSN of each segment. */
    struct bzs_fifo tail;     /**< The bytes before `end`: all unflushed ones, and some recent ones. */
    uint64_t flushed, end;
    blitzdb_file *newest;
    uint64_t preallocated; /**< The LSN up to which the newest segment is filled with zeros. */
    struct bzs_raft_log_window window;
    char dir[];
};

/** A file name that can be returned by value. */
struct bzs_segment_name {
    char text[32];
};

/** Adds the record at `end` to the in-memory index, and moves `end` past it. Returns 0 or ENOMEM. */
int bzs_raft_log_index_record(struct bzs_raft_log *log, const struct bzs_record *record);
/** Adds a segment that begins at `flushed` to the list of segments. Returns 0 or ENOMEM. */
int bzs_raft_log_index_segment(struct bzs_raft_log *log);

/** Returns the name of the segment that begins at an LSN. */
struct bzs_segment_name bzs_segment_name(uint64_t lsn);
/** Looks for a segment file that is not part of the log. Returns EEXIST if there is one, and 0 if not. */
int bzs_segment_find_orphan(const struct bzs_raft_log *log, uint64_t *lsn_out);
/** Removes the orphaned segment files. A removal that fails is retried by the next call. */
void bzs_segment_remove_orphans(struct bzs_raft_log *log);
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
/** Encodes the record that will be stored at an LSN. */
void bzs_segment_encode(const struct bzs_raft_log *log, uint64_t lsn, const struct bzs_record *record,
                        const void *bytes, uint8_t *to);

#endif
