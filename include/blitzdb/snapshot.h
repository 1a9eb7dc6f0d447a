/**
 * @file
 * @brief Snapshots, and copies of a running database in another directory.
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic.
 */
#ifndef BLITZDB_SNAPSHOT_H
#define BLITZDB_SNAPSHOT_H

#include <blitzdb/types.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * @brief Writes a snapshot now and removes the log it replaces. Readers and writers go on meanwhile.
 *
 * If the log has failed (::BLITZDB_LOG_FAILED), the snapshot replaces it: once all data are on disk in new
 * files, writes are taken again.
 *
 * @param[in] db handle.
 * @param[out] error details of a failure; may be NULL.
 * @retval BLITZDB_OK the snapshot is on disk.
 * @retval BLITZDB_UNSUPPORTED the database is in memory only; see blitzdb_snapshot_to().
 * @retval BLITZDB_BUSY another snapshot is being written, here or to another directory.
 * @retval BLITZDB_CANCELED blitzdb_snapshot_cancel() was called; the old snapshot and log stay valid.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_NO_MEMORY it failed; the old snapshot and log stay valid, and
 * a log that has failed stays so.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Durability
 * everything acknowledged before the call is on disk when it returns ::BLITZDB_OK.
 * @par Complexity
 * linear in the data; memory bounded by a buffer of 1 MiB and the entries of one bucket, some ten.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_snapshot(blitzdb *db, blitzdb_error *error);

/**
 * @brief Writes a copy of the whole database, as of one moment during the call, to another directory: a
 * backup of a running database, or the way to disk for one in memory. Readers and writers go on meanwhile.
 *
 * The copy is a database of its own, which blitzdb_open() opens. It does not count as a snapshot: neither the
 * log nor the statistics of the last snapshot change. A database whose log has failed can be copied, too.
 *
 * @param[in] db handle.
 * @param[in] dir directory for the copy; created if its parent exists. It must not hold a database or log and
 * snapshot files; other files in it are left alone.
 * @param[out] error details of a failure; may be NULL.
 * @retval BLITZDB_OK the copy is complete and on disk, its name included.
 * @retval BLITZDB_INVALID the path is NULL, empty or too long, or `db` is NULL or of a section; fix the call.
 * @retval BLITZDB_CONDITION_FAILED the directory holds a database, or files of one.
 * @retval BLITZDB_LOCKED a database is open there; it may be this one.
 * @retval BLITZDB_BUSY a snapshot or another copy is being written.
 * @retval BLITZDB_CANCELED blitzdb_snapshot_cancel() was called.
 * @retval BLITZDB_LOG_FAILED the log failed during the call; a second one copies what is in memory.
 * @retval BLITZDB_NOT_FOUND the directory's parent does not exist.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_NO_MEMORY it failed. After these, as after
 * ::BLITZDB_CANCELED, the directory holds no database; the copied one is not affected.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Durability
 * the copy has everything acknowledged before the call, whatever its durability. A crash during the call
 * leaves a directory that blitzdb_open() refuses as ::BLITZDB_NOT_A_DATABASE, or accepts as complete.
 * @par Complexity
 * linear in the data and the log written meanwhile; memory as of blitzdb_snapshot(), and 1 MiB to copy the
 * log.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_snapshot_to(blitzdb *db, const char *dir,
                                                                 blitzdb_error *error);

/**
 * @brief Asks the snapshot that is being written, here or to another directory, to end soon; its caller is
 *        answered ::BLITZDB_CANCELED. Does not wait for that.
 *
 * A snapshot that is about to be put in place may still succeed. An automatic one is tried again after 60
 * seconds.
 *
 * @param[in] db handle.
 * @retval BLITZDB_OK it was asked, or none is being written.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * constant.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_snapshot_cancel(blitzdb *db);

/**
 * @brief Sets how much of one processor a snapshot, here or to another directory, may take while other
 *        threads of the program are busy.
 *
 * It works for some tenths of a millisecond, then pauses. As long as all other threads together use less than
 * a twentieth of a processor it does not pause at all. Less means that readers and writers notice less of it,
 * and that it takes longer. The snapshot that is being written is affected, too.
 *
 * @param[in] db handle.
 * @param[in] percent 1 to 100; 0: the default, 10. 100: no pauses.
 * @retval BLITZDB_OK in force.
 * @retval BLITZDB_INVALID more than 100, or `db` is NULL; fix the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * constant.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_set_snapshot_share(blitzdb *db, unsigned percent);

#ifdef __cplusplus
}
#endif

#endif
