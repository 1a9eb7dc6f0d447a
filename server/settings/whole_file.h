/**
 * @file
 * @brief Small files that may hold passwords, read and replaced as a whole. No buffer keeps a copy.
 */
#ifndef BLITZDB_SERVER_WHOLE_FILE_H
#define BLITZDB_SERVER_WHOLE_FILE_H

#include <stdbool.h>
#include <stdio.h>

/** The text of a file, zero-terminated, to be wiped and freed; NULL: errno says why. */
char *bzs_whole_file_read(const char *path, size_t *size_out);

/** Writes the new text; false: errno says why not. Errors of the stream need not be looked at. */
typedef bool bzs_file_writer(void *user, FILE *out);

/**
 * Writes a file beside this one, or beside where its link leads, with its mode and, if possible, its owner,
 * and lets it take the place in one step. One that is missing gets the mode 600.
 * @return 0, or an errno: the old file is as it was
 */
int bzs_whole_file_replace(const char *name, bzs_file_writer *writer, void *user);

#endif
