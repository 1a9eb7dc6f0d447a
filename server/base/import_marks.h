/**
 * @file
 * @brief Marks a database that holds only part of an import.
 *
 * A server uses attachments, which its Raft group replicates. A tool that writes to a directory creates the
 * file `import-partial` instead, because an attachment would raise the directory's format version, so that an
 * older program could no longer read it.
 */
#ifndef BZS_IMPORT_MARKS_H
#define BZS_IMPORT_MARKS_H

#include <stdbool.h>

#include <blitzdb/blitzdb.h>

#define BZS_IMPORT_PARTIAL_FILE "import-partial"
#define BZS_IMPORT_PARTIAL_ATTACHMENT "blitzdb.import.partial"
/** The attachment that holds the progress of the latest `import --follow`. */
#define BZS_IMPORT_STATE_ATTACHMENT "blitzdb.import"

/** Returns true if an `import --follow` has begun, and has neither ended nor been aborted. */
bool bzs_import_is_unfinished(blitzdb *db);
/**
 * Erases the progress of an unfinished `import --follow`, so that the import starts again. Call it before the
 * imported keys are flushed or their keyspace is swapped. For any other import, it records the flush.
 */
blitzdb_status bzs_import_note_flush(blitzdb *db);
/** Returns true if a keyspace was flushed or swapped since the last bzs_import_mark_partial(). */
bool bzs_import_was_flushed(blitzdb *db);
/**
 * Returns true if a restore, or an import without `--follow`, has begun and has not succeeded. `dir` may be
 * NULL.
 */
bool bzs_import_is_partial(blitzdb *db, const char *dir);
/** Returns true if a directory has the file `import-partial`. */
bool bzs_import_directory_is_marked(const char *dir);
/** Marks the database as partially imported, with an attachment. */
blitzdb_status bzs_import_mark_partial(blitzdb *db);
/** Creates the file `import-partial` in a directory, and syncs the directory. It may return ::BLITZDB_IO. */
blitzdb_status bzs_import_mark_directory(const char *dir);
/** Removes both the attachment and the file that mark a partial import. `dir` may be NULL. */
blitzdb_status bzs_import_clear_partial(blitzdb *db, const char *dir);

/** Warns on standard error that a server or a directory holds an unfinished import. */
void bzs_import_warn(const char *source_name);

#endif
