/**
 * @file
 * @brief Loads shared libraries on demand, because each of them takes more memory than an idle server.
 */
#ifndef BLITZDB_SERVER_SHARED_LIBRARY_H
#define BLITZDB_SERVER_SHARED_LIBRARY_H

#include <stdbool.h>

/** The buffer size for an error message of the dynamic loader. */
enum { BZS_LOADER_TROUBLE_SIZE = 256 };

/**
 * Loads a library, which is never unloaded.
 * @param file as for dlopen(3)
 * @param names the names of the symbols, each zero-terminated, followed by an empty name
 * @param table_out a structure with one pointer for each name
 * @param error_out the reason for a failure; unchanged on success
 */
bool bzs_shared_library_load(const char *file, const char *names, void *table_out,
                             char error_out[BZS_LOADER_TROUBLE_SIZE]);

#endif
