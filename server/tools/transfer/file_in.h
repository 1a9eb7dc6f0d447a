/**
 * @file
 * @brief Reads a file or a pipe from its beginning to its end and knows the offset.
 */
#ifndef BLITZDB_TRANSFER_FILE_IN_H
#define BLITZDB_TRANSFER_FILE_IN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "byte_buffer.h"
#include "failure.h"

/** What is read from. */
struct bzx_file_in {
    const char *name;      /**< for messages; borrowed */
    int fd;                /**< -1 if there is none */
    uint64_t offset;       /**< of the next byte in the file */
    uint64_t size;         /**< of a regular file, else 0 */
    const uint8_t *window; /**< bytes that were read ahead; also all of a file in memory */
    size_t window_size;    /**< their number */
    uint8_t *room;         /**< where the window lies, if it was read from a descriptor */
    bool is_whole;         /**< the window extends to the end of the file */
    void *mapped;          /**< `size` bytes, or NULL */
    /** Fills the empty window instead of read(), or leaves it empty at the end. It may be NULL. */
    bool (*refill)(struct bzx_file_in *file, struct bzx_failure *failure);
};

/** Opens a file for reading; "-" is standard input. */
bool bzx_file_in_open(struct bzx_file_in *file, const char *path, struct bzx_failure *failure);
/** Reads bytes in memory as if they were a file; they are borrowed. */
void bzx_file_in_memory(struct bzx_file_in *file, const void *data, size_t size);
void bzx_file_in_close(struct bzx_file_in *file);

/**
 * Appends up to `size` bytes to a buffer whose memory grows as they arrive, however many were asked for.
 * @param[out] got_out fewer than asked for: the file ends
 */
bool bzx_file_in_read(struct bzx_file_in *file, size_t size, struct bzx_byte_buffer *buffer, size_t *got_out,
                      struct bzx_failure *failure);

/**
 * Appends one line to a buffer, with its line feed; a last line may have none.
 * @param[in] size_max a longer line is a failure
 */
bool bzx_file_in_line(struct bzx_file_in *file, size_t size_max, struct bzx_byte_buffer *buffer,
                      struct bzx_failure *failure);

/**
 * Extends the window to the rest of the file. A regular file is mapped, and anything else is read into
 * memory.
 */
bool bzx_file_in_whole(struct bzx_file_in *file, struct bzx_failure *failure);

/** Goes back to where a regular file was opened. bzx_file_in_whole() must not have been called. */
bool bzx_file_in_rewind(struct bzx_file_in *file, struct bzx_failure *failure);

/** Skips bytes of the window. */
void bzx_file_in_pass(struct bzx_file_in *file, size_t size);

/** Copies and skips up to `size` bytes of the window, and returns their number. */
size_t bzx_file_in_copy(struct bzx_file_in *file, void *bytes_out, size_t size);

/** Looks at the next byte without passing over it; -1: the file ends here. */
bool bzx_file_in_peek(struct bzx_file_in *file, int *byte_out, struct bzx_failure *failure);

#endif
