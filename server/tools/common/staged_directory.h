/**
 * @file
 * @brief Writes a new database under a temporary name, so that an interrupted run can be repeated.
 *
 * A server would mistake the directory of a killed run for a new, empty database. So a tool writes to the
 * staging directory `OUTPUT.partial-blitzdb`, and renames it when it is complete. An output directory that
 * exists may be a mount point. In that case the staging directory is `OUTPUT/.partial-blitzdb`, and its files
 * are moved up. The next run reuses the staging directory of a killed run.
 */
#ifndef BLITZDB_TOOLS_STAGED_DIRECTORY_H
#define BLITZDB_TOOLS_STAGED_DIRECTORY_H

#include <blitzdb/blitzdb.h>

/** Writes a complete, durable database into the empty directory `path`, and closes the database. */
typedef blitzdb_status bzt_database_writer(void *user, const char *path);

/**
 * Calls `writer` with a staging directory, and publishes the result as `output`, which must be absent or
 * empty. The directory `source`, which the writer reads, is never reused for staging. Returns the status of
 * the writer, or ::BLITZDB_IO with a text in `error`.
 */
blitzdb_status bzt_staged_directory_write(const char *source, const char *output, bzt_database_writer *writer,
                                          void *user, blitzdb_error *error);

#endif
