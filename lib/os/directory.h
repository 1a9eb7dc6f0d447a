/**
 * @file
 * @brief Creates, locks and syncs the directory of a database.
 *
 * Functions that return an errno normalize it: ENOTSUP means that the file system cannot do the operation,
 * and ENOLCK means that it has no locks. Systems report these cases with various codes, which have other
 * meanings elsewhere.
 */
#ifndef BZD_DIRECTORY_H
#define BZD_DIRECTORY_H

#include <stdbool.h>

#include <blitzdb/env.h>
#include <blitzdb/options.h>
#include <blitzdb/status.h>

/** Creates the directory unless it exists, and sets `is_new_out` to true if it did not exist. */
blitzdb_status bzd_directory_make(const blitzdb_env *env, const char *dir, bool *is_new_out,
                                  blitzdb_error *error);
/**
 * Makes the directory's own name durable by syncing its parent. A failure is ignored unless the directory is
 * new, because the name of an older directory is probably durable already, and the user may have no access to
 * the parent.
 */
blitzdb_status bzd_directory_keep(const blitzdb_env *env, const char *dir, bool is_new, blitzdb_error *error);
/** Makes creations, renames and removals in the directory durable. Returns 0 or an errno. */
int bzd_directory_sync(const blitzdb_env *env, const char *dir);

/** Locks a file, and creates it if necessary. Returns 0, or an errno with `file_out` set to NULL. */
int bzd_directory_lock(const blitzdb_env *env, const char *path, blitzdb_file **file_out);
/** Works like bzd_directory_lock(), but fails instead of creating the file. */
int bzd_directory_lock_existing(const blitzdb_env *env, const char *path, blitzdb_file **file_out);

#endif
