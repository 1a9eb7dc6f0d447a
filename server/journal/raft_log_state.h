/**
 * @file
 * @brief The inside of a journal.
 *
 * A journal is an endless stream of records, one for each entry that was ever put; a *place* is an offset in
 * it. No record is changed: a later one replaces the entries from its index on. The stream is cut into
 * segments, each named after its place, so that the end of one is the name of the next.
 *
 *     root.begin        root.limit - 1     flushed
 *     | segment | segment | segment        |
 *                               | tail, in memory     |
 */
#ifndef BLITZDB_SERVER_RAFT_LOG_STATE_H
#define BLITZDB_SERVER_RAFT_LOG_STATE_H

#include <stdbool.h>

#include "journal/fifo.h"
#include "journal/files.h"
#include "journal/hard_state.h"
#include "journal/raft_entry.h"

/** Bytes before those of the entry. */
enum { BZS_RECORD_HEADER_SIZE = 48 };

/** The header of a record. */
struct bzs_record {
    struct bzs_raft_entry entry;
    uint64_t index;
    uint64_t flushed; /**< the stream was durable up to here when the record was written */
};

/** A segment that is being read, and a stretch of it. */
struct bzs_raft_log_window {
    blitzdb_file *file;
    uint64_t segment, lsn;
    uint64_t limit; /**< nothing is read from this place on */
    struct bzs_fifo bytes;
};

/** An open journal. */
struct bzs_raft_log {
    const blitzdb_env *env;
    uint64_t segment_bytes;
    int mode; /**< ::blitzdb_open_mode */
    blitzdb_file *lock;
    struct bzs_hard_state_file state_file;
    bool is_state_dirty, has_orphans, has_replaced; /**< since the last flush */

    struct bzs_fifo slots;    /**< the entries from root.first on, with their places */
    struct bzs_fifo segments; /**< their places */
    struct bzs_fifo tail;     /**< the stream before `end`: all that is not flushed, and some more */
    uint64_t flushed, end;
    blitzdb_file *newest;
    uint64_t preallocated; /**< where that file ends */
    struct bzs_raft_log_window window;
    char dir[];
};

/** The name of a file, as a value. */
struct bzs_segment_name {
    char text[32];
};

/** Lists a record that stands at `end`, and moves that behind it; ENOMEM. */
int bzs_raft_log_index_record(struct bzs_raft_log *log, const struct bzs_record *record);
/** Lists a segment that begins at `flushed`; ENOMEM. */
int bzs_raft_log_index_segment(struct bzs_raft_log *log);

/** The name of the segment at a place. */
struct bzs_segment_name bzs_segment_name(uint64_t lsn);
/** Finds a segment that is no part of the journal: EEXIST, or 0 if there is none. */
int bzs_segment_find_orphan(const struct bzs_raft_log *log, uint64_t *lsn_out);
/** Removes them; what fails is tried again the next time. */
void bzs_segment_remove_orphans(struct bzs_raft_log *log);
/** Turns the window to a segment; the caller sets its limit. */
int bzs_segment_select(struct bzs_raft_log *log, uint64_t segment);
/** Lends bytes of that segment until the next call; ENODATA if they pass the limit. */
int bzs_segment_peek(struct bzs_raft_log *log, uint64_t lsn, size_t size, const uint8_t **bytes_out);
/** Lends the bytes of the entry at a place likewise; ENODATA if no valid record stands there. */
int bzs_segment_read(struct bzs_raft_log *log, uint64_t lsn, struct bzs_record *record_out,
                     const uint8_t **bytes_out);
/** EBADMSG if a header behind a place proves that a record there was durable. */
int bzs_segment_check_torn(struct bzs_raft_log *log, uint64_t lsn);
/** Writes the record that is to stand at a place. */
void bzs_segment_encode(const struct bzs_raft_log *log, uint64_t lsn, const struct bzs_record *record,
                        const void *bytes, uint8_t *to);

#endif
