/**
 * @file
 * @brief Reads and replaces small files as a whole. They may hold passwords, so no buffer keeps a copy.
 */
#ifndef BLITZDB_SERVER_WHOLE_FILE_H
#define BLITZDB_SERVER_WHOLE_FILE_H

#include <stdbool.h>
#include <stdio.h>

/**
 * Returns the zero-terminated text of a file, which the caller wipes and frees. Returns NULL and sets errno
 * on failure.
 */
char *bzs_whole_file_read(const char *path, size_t *size_out);

/** Writes the new text, or returns false and sets errno. It need not check the stream for errors. */
typedef bool bzs_file_writer(void *user, FILE *out);

/**
 * Writes a new file next to this one, or next to the target of its link, and renames it into place
 * atomically. The new file keeps the mode and, if possible, the owner. If there was no file, it gets the mode
 * 600. Returns 0, or an errno, in which case the old file is unchanged.
 */
int bzs_whole_file_replace(const char *name, bzs_file_writer *writer, void *user);

#endif
