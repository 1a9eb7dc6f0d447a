/**
 * @file
 * @brief Splits the replication stream into commands, and tracks the offset and the selected database.
 */
#ifndef BLITZDB_TRANSFER_REPLICA_COMMAND_STREAM_H
#define BLITZDB_TRANSFER_REPLICA_COMMAND_STREAM_H

#include "protocol/resp.h"
#include "replica/link.h"

/** A zeroed stream is empty, at offset 0 of database 0. */
struct bzx_command_stream {
    struct bzx_byte_buffer bytes; /**< the caller appends to it after ::BZX_LINK_IDLE */
    size_t parsed;
    struct bzs_resp resp;
    uint64_t offset; /**< the offset after the last command that was returned */
    unsigned keyspace;
};

/** Returns ::BZX_LINK_COMMAND, ::BZX_LINK_IDLE if more bytes are needed, or ::BZX_LINK_FAILED. */
enum bzx_link_event bzx_command_stream_next(struct bzx_command_stream *stream,
                                            struct bzx_link_command *command_out,
                                            struct bzx_failure *failure);

/** Releases the memory and leaves the stream zeroed. */
void bzx_command_stream_deinit(struct bzx_command_stream *stream);

#endif
