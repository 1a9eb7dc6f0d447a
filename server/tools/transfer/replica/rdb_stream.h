/**
 * @file
 * @brief Reads an RDB while it arrives, with memory in proportion to its largest key.
 *
 * Records do not state their size. A record that reaches beyond the buffered bytes is therefore read again
 * once twice as many have arrived, which keeps the total work linear.
 */
#ifndef BLITZDB_TRANSFER_REPLICA_RDB_STREAM_H
#define BLITZDB_TRANSFER_REPLICA_RDB_STREAM_H

#include "rdb_source.h"

/**
 * The state of reading one RDB. The caller sets the first three fields and the reader's `tally` and `choice`,
 * and zeroes the rest.
 */
struct bzx_rdb_stream {
    const char *name; /**< the source's name for messages */
    /** Waits for more bytes and appends them. Returns ::BZX_STEP_END after the last byte of the RDB. */
    enum bzx_step (*fill)(void *user, struct bzx_byte_buffer *buffer, struct bzx_failure *failure);
    void *user;
    struct bzx_rdb_reader reader;
    struct bzx_byte_buffer window;
    uint64_t window_offset; /**< the offset of the window's first byte in the RDB */
    size_t parsed;          /**< the bytes of the window that belong to finished records */
    size_t wanted;          /**< the bytes that should be buffered before the next record is read */
    bool has_header, has_all;
};

/** Returns the next entry. At the end the checksum has been verified. */
enum bzx_step bzx_rdb_stream_next(struct bzx_rdb_stream *stream, struct bzx_entry *entry_out,
                                  struct bzx_failure *failure);

void bzx_rdb_stream_deinit(struct bzx_rdb_stream *stream);

#endif
