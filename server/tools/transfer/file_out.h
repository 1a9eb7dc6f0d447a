/**
 * @file
 * @brief Writes a file that is there as a whole or not at all, or a pipe.
 *
 * The bytes go to a file of another name beside it, `NAME.blitzdb-tmp`, which is locked; when all are written
 * and synced, it gets its name and the directory is synced. Until then a file of that name stays as it was.
 * What a killed process left is taken over: a regular file with one name, of the same user, readable and
 * writable for nobody else. Anything else of that other name is left alone, and a failure. Standard output,
 * what is no regular file (a pipe, a device) and what somebody has open (/dev/fd/3) are written as they are.
 */
#ifndef BLITZDB_TRANSFER_FILE_OUT_H
#define BLITZDB_TRANSFER_FILE_OUT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "byte_buffer.h"
#include "failure.h"

/** What is written to. */
struct bzx_file_out {
    const char *name; /**< for messages; borrowed */
    char *target;     /**< what the name leads to */
    char *temporary;  /**< the other name; NULL: there is none */
    int fd;
    size_t cached_bytes; /**< the bytes written since the page cache was last released */
    struct bzx_byte_buffer pending;
};

/** Opens a file for writing; "-" is standard output. */
bool bzx_file_out_open(struct bzx_file_out *file, const char *path, struct bzx_failure *failure);

bool bzx_file_out_write(struct bzx_file_out *file, const void *data, size_t size,
                        struct bzx_failure *failure);

/** Hands everything over to the system. */
bool bzx_file_out_flush(struct bzx_file_out *file, struct bzx_failure *failure);

/** Hands everything over and gives the file its name. */
bool bzx_file_out_finish(struct bzx_file_out *file, struct bzx_failure *failure);

/** Releases; a file that was not finished is removed. */
void bzx_file_out_close(struct bzx_file_out *file);

#endif
