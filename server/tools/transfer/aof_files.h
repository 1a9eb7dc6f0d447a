/**
 * @file
 * @brief Which files make up an append-only log of Redis: one file, or those that a manifest names.
 *
 * Redis 7.0 and later keep a folder with a manifest, a text of lines like
 *
 *     file appendonly.aof.1.base.aof seq 1 type b
 *     file appendonly.aof.1.incr.aof seq 1 type i
 *
 * The base (`b`) comes first, then the increments (`i`) in the order of their numbers; `h` is history and is
 * not read. The files lie beside the manifest.
 */
#ifndef BLITZDB_TRANSFER_AOF_FILES_H
#define BLITZDB_TRANSFER_AOF_FILES_H

#include <stddef.h>

#include "failure.h"

/** The files in the order in which they are read. Zeroed is empty. */
struct bzx_aof_files {
    char **paths;
    size_t count;
};

/** Finds the files that a path stands for: a file, a manifest, or a folder with just one manifest. */
bool bzx_aof_files_find(struct bzx_aof_files *files, const char *path, struct bzx_failure *failure);

/** Parses the text of the manifest at `path`. The text is changed. */
bool bzx_aof_files_parse(struct bzx_aof_files *files, const char *path, char *manifest, size_t size,
                         struct bzx_failure *failure);

void bzx_aof_files_deinit(struct bzx_aof_files *files);

#endif
