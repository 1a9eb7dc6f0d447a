/**
 * @file
 * @brief Reads the commands of one append-only file of Redis, without interpreting them.
 *
 * Such a file is a sequence of commands in the protocol (`*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n...`), with
 * `#TS:...` lines between them if Redis was configured to write timestamps. rdb_source.h reads any RDB
 * preamble first. As in Redis, the commands after a MULTI count only once its EXEC has been read.
 *
 * The input is untrusted, so memory grows only with the bytes that arrive.
 */
#ifndef BLITZDB_TRANSFER_AOF_READER_H
#define BLITZDB_TRANSFER_AOF_READER_H

#include "byte_buffer.h"
#include "failure.h"
#include "file_in.h"

/** What the file has next. */
enum bzx_aof_step {
    BZX_AOF_COMMAND,   /**< a command */
    BZX_AOF_END,       /**< its end, behind a whole command */
    BZX_AOF_TRUNCATED, /**< its end, in a command: `begin` says where that began */
    BZX_AOF_FAILED,    /**< the failure says why */
};

/** One argument: where it lies in the command. */
struct bzx_aof_argument {
    size_t begin;
    size_t size;
};

/** A file that is being read. */
struct bzx_aof_reader {
    struct bzx_file_in *in;       /**< borrowed */
    uint64_t begin;               /**< offset of the current command */
    struct bzx_byte_buffer bytes; /**< the current command as it stands in the file */
    struct bzx_byte_buffer argv;  /**< its arguments, an array of bzx_aof_argument */
    size_t argc;
};

void bzx_aof_reader_begin(struct bzx_aof_reader *reader, struct bzx_file_in *in);
void bzx_aof_reader_deinit(struct bzx_aof_reader *reader);

/** Reads the next command. */
enum bzx_aof_step bzx_aof_reader_next(struct bzx_aof_reader *reader, struct bzx_failure *failure);

/** An argument of the current command, valid until the next one is read. */
const char *bzx_aof_reader_argument(const struct bzx_aof_reader *reader, size_t index, size_t *size_out);

#endif
