/**
 * @file
 * @brief Handles a single server's files while its directory is converted for a member of a Raft group
 * (raft/consensus/conversion.h).
 *
 * One rename of the MANIFEST decides who owns the directory. Before the rename, the single server's files are
 * intact, and the member's files hold nothing of value. After the rename, no version of BlitzDB opens the
 * single server's files.
 *
 * The functions return 0 or an errno.
 */
#ifndef BLITZDB_SERVER_SINGLE_FILES_H
#define BLITZDB_SERVER_SINGLE_FILES_H

#include <blitzdb/env.h>

#include <stdbool.h>

/** The name of the MANIFEST from the rename until the single server's other files are gone. */
#define BZS_RETIRED_MANIFEST_NAME "MANIFEST.converted"

/** Finds out whether a directory has a file. */
int bzs_single_files_find(const blitzdb_env *env, const char *dir, const char *name, bool *exists_out);
/** Takes the single server's lock. Returns EWOULDBLOCK if the database is open. */
int bzs_single_files_lock(const blitzdb_env *env, const char *dir, blitzdb_file **lock_out);
/** Durably renames the MANIFEST. After a failure, it may have either name. */
int bzs_single_files_retire(const blitzdb_env *env, const char *dir);
/** Removes the WAL and the snapshots, and then the renamed MANIFEST. Files with other names stay. */
int bzs_single_files_remove(const blitzdb_env *env, const char *dir);

#endif
