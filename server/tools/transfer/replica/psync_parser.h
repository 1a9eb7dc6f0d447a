/**
 * @file
 * @brief Splits what a master sends after PSYNC into its reply, the RDB and the stream. It does no I/O.
 *
 *     +CONTINUE [id] CRLF                                               stream
 *     +FULLRESYNC id offset CRLF   $size CRLF        RDB                stream
 *     +FULLRESYNC id offset CRLF   $EOF:mark CRLF    RDB   mark         stream
 *
 * The id and the mark have 40 bytes. A master that is still preparing the RDB sends line feeds before either
 * line. Only the bytes of the stream count towards the replication offset.
 */
#ifndef BLITZDB_TRANSFER_REPLICA_PSYNC_PARSER_H
#define BLITZDB_TRANSFER_REPLICA_PSYNC_PARSER_H

#include <stdint.h>

#include "base/slice.h"

enum {
    BZX_PSYNC_ID_LENGTH = 40,
    BZX_PSYNC_LINE_MAX = 1024, /**< the parser never leaves more bytes than this unconsumed */
};

enum bzx_psync_part {
    BZX_PSYNC_MORE,      /**< the remaining bytes must be passed again, with more after them */
    BZX_PSYNC_CONTINUE,  /**< the bytes are the new replication id, or empty */
    BZX_PSYNC_FULL,      /**< the bytes are the replication id, and `offset` is set */
    BZX_PSYNC_RDB,       /**< some bytes of the RDB */
    BZX_PSYNC_RDB_END,   /**< the RDB is complete */
    BZX_PSYNC_STREAM,    /**< some bytes of the stream */
    BZX_PSYNC_ERROR,     /**< the bytes are the master's error message */
    BZX_PSYNC_MALFORMED, /**< the master does not follow the protocol */
};

/** The parser of one connection. It starts zeroed. */
struct bzx_psync_parser {
    enum { BZX_AT_REPLY, BZX_AT_RDB_HEADER, BZX_IN_SIZED_RDB, BZX_IN_MARKED_RDB, BZX_IN_STREAM } state;
    uint64_t offset; /**< from +FULLRESYNC */
    uint64_t rdb_left;
    char mark[BZX_PSYNC_ID_LENGTH];
};

/** Consumes the next part from the front of `input`. The bytes of the part are borrowed from the input. */
enum bzx_psync_part bzx_psync_parser_next(struct bzx_psync_parser *parser, struct bzs_slice *input,
                                          struct bzs_slice *bytes_out);

#endif
