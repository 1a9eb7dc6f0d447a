/**
 * @file
 * @brief Open and close a database, choose a keyspace or a durability, and free what a call allocated.
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic.
 */
#ifndef BLITZDB_OPEN_H
#define BLITZDB_OPEN_H

#include <stdint.h>

#include <blitzdb/options.h>
#include <blitzdb/types.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * @brief Opens a database, creating and recovering it as needed.
 *
 * Recovery loads the snapshot and replays the log behind it. A torn tail of the log, as a power failure
 * leaves it, is cut off; damage anywhere else is refused and nothing is changed.
 *
 * @param[in] path directory of the database, created if absent (its parent must exist); NULL: memory only. A
 * directory with other files is taken, too; they are left alone.
 * @param[in] options NULL: all defaults; copied.
 * @param[out] db_out the handle, in keyspace 0; untouched on failure.
 * @retval BLITZDB_OK the database is open.
 * @retval BLITZDB_INVALID an option is out of range; `options->error` names it.
 * @retval BLITZDB_NOT_FOUND there is no database and the flags forbid creating one, or the directory's parent
 * does not exist; nothing was made.
 * @retval BLITZDB_CONDITION_FAILED there is a database and the flags ask for a new one.
 * @retval BLITZDB_LOCKED another handle or process has it open; close that one first.
 * @retval BLITZDB_CORRUPT a file is damaged; `options->error` names file and offset; restore a backup, or
 * save what is sound with `blitzdb-check DIR --salvage OUT`.
 * @retval BLITZDB_VERSION written by a newer version; use that one.
 * @retval BLITZDB_NOT_A_DATABASE the directory holds log or snapshot files but no MANIFEST; restore a backup,
 * or save what is sound with `blitzdb-check DIR --salvage OUT`.
 * @retval BLITZDB_CANCELED `options->progress` did not want to go on; nothing was changed.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_IO, BLITZDB_NO_SPACE the system refused; `options->error` has the errno.
 * @par Ownership
 * close the handle with blitzdb_close().
 * @par Durability
 * when the call returns, a new database and everything recovered are on disk.
 * @par Complexity
 * linear in snapshot and log; under 1 ms for an empty database in memory.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_open(const char *path, const blitzdb_options *options,
                                                          blitzdb **db_out);

/**
 * @brief Syncs the log, releases everything and invalidates all handles of the database.
 *
 * @param[in] db any handle of the database; NULL is allowed and does nothing.
 * @retval BLITZDB_OK everything acknowledged is on disk.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the last sync failed; the handle is gone all the
 * same.
 * @retval BLITZDB_INVALID it is the handle of a section; end that first, then close another handle.
 * @retval BLITZDB_FORKED the handle belongs to the parent process; leave it alone, nothing was closed.
 * @par Threads
 * no other call on the database may run or follow; iterators, batches and transactions are gone. The
 * exception is a call of wait.h that is waiting: it returns ::BLITZDB_CLOSED.
 * @par Durability
 * everything acknowledged is on disk, whatever its durability, if the answer is ::BLITZDB_OK.
 * @par Complexity
 * one sync, and linear in the memory given back. A snapshot of the library's thread is broken off.
 * @since 0.1.0
 */
BLITZDB_API blitzdb_status blitzdb_close(blitzdb *db);

/**
 * @brief Releases memory that a call of this database allocated for you.
 *
 * @param[in] db any handle of the database it came from; NULL does nothing.
 * @param[in] memory what the call gave you; NULL is allowed.
 * @par Complexity
 * constant.
 * @since 0.1.0
 */
BLITZDB_API void blitzdb_free(blitzdb *db, void *memory);

/**
 * @brief Gives the handle of one keyspace: a separate set of keys in the same database, as Redis's SELECT.
 *
 * The handle works with every call. It lives as long as the database and is not closed on its own.
 *
 * @param[in] db any handle of the database.
 * @param[in] keyspace below blitzdb_keyspace_count().
 * @param[out] keyspace_out the handle.
 * @retval BLITZDB_OK found; costs nothing.
 * @retval BLITZDB_INVALID no such keyspace, or a NULL; fix the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Ownership
 * none; the handle ends with the database.
 * @par Complexity
 * constant.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_keyspace(blitzdb *db, unsigned keyspace,
                                                              blitzdb **keyspace_out);

/**
 * @brief Gives a handle of the same keyspace whose writes are as durable as asked, whatever the call.
 *
 * Deletions, increments, appends, expiries, flushes, batches and transactions made with it included; a call
 * that names a durability of its own keeps it. The handle works with every call, and blitzdb_keyspace() on it
 * keeps the durability. It lives as long as the database and is not closed on its own.
 *
 * @param[in] db any handle of the database.
 * @param[in] durability ::blitzdb_durability; default: what the database was opened with.
 * @param[out] handle_out the handle.
 * @retval BLITZDB_OK found; costs nothing.
 * @retval BLITZDB_INVALID no such durability, a NULL, or the handle of a section; fix the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Ownership
 * none; the handle ends with the database.
 * @par Durability
 * this is the call that chooses it.
 * @par Complexity
 * constant.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_with_durability(blitzdb *db, uint32_t durability,
                                                                     blitzdb **handle_out);

#ifdef __cplusplus
}
#endif

#endif
