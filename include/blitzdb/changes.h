/**
 * @file
 * @brief Replication: a database as a stream of bytes, and a copy that follows it.
 *
 * The source, a database with a log, gives a snapshot and then its durable changes. You carry the bytes, in
 * their order, to a database that was opened with ::BLITZDB_OPEN_REPLICA. See docs/changes.md.
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic.
 */
#ifndef BLITZDB_CHANGES_H
#define BLITZDB_CHANGES_H

#include <stddef.h>
#include <stdint.h>

#include <blitzdb/types.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * @brief Takes the next bytes of a stream. No lock is held: it may wait, and use any database.
 *
 * @param[in] user as it was given.
 * @param[in] bytes,size at least one byte; valid during the call only.
 * @return 0 to go on; anything else ends the call with ::BLITZDB_CANCELED.
 */
typedef int (*blitzdb_changes_fn)(void *user, const void *bytes, size_t size);

/**
 * @brief Gives out the whole database, as of one moment during the call. Readers and writers go on.
 *
 * It is paced and canceled as other snapshots are, and none of them is written meanwhile.
 *
 * @param[in] db handle of the source.
 * @param[in] fn,user takes the bytes.
 * @param[out] position_out where blitzdb_changes_read() goes on.
 * @retval BLITZDB_OK all of it was given out.
 * @retval BLITZDB_UNSUPPORTED the database has no log in files, or is a copy.
 * @retval BLITZDB_BUSY another snapshot is being written.
 * @retval BLITZDB_CANCELED by `fn` or blitzdb_snapshot_cancel().
 * @retval BLITZDB_LOG_FAILED repair the log with blitzdb_snapshot() first.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_NO_MEMORY, BLITZDB_CORRUPT it failed; the logger is told why.
 * @retval BLITZDB_INVALID an argument is not valid, or this handle does not take the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Durability
 * the log is synced before the last bytes are given out.
 * @par Complexity
 * linear in the data and the log written meanwhile; memory as of blitzdb_snapshot_to().
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_changes_snapshot(blitzdb *db, blitzdb_changes_fn fn,
                                                                      void *user, uint64_t *position_out);

/**
 * @brief Gives out all durable changes behind a position, then the source's time.
 *
 * @param[in] db handle of the source.
 * @param[in,out] position from blitzdb_changes_snapshot(), this call, or blitzdb_changes_position() of a
 * copy. Moves behind the changes that `fn` has taken, also if the call fails.
 * @param[in] wait_ms the longest wait for a change, if there is none; it may end earlier.
 * @param[in] fn,user takes the bytes.
 * @retval BLITZDB_OK given out, if there were any.
 * @retval BLITZDB_NOT_FOUND the position is too old, or behind the durable one: take a snapshot.
 * @retval BLITZDB_CORRUPT the log is damaged, or the position is none of those above: take a snapshot.
 * @retval BLITZDB_UNSUPPORTED the database has no log in files, or is a copy.
 * @retval BLITZDB_CANCELED by `fn`.
 * @retval BLITZDB_LOG_FAILED the log has failed, and all that is durable was given out.
 * @retval BLITZDB_IO, BLITZDB_NO_MEMORY it failed; try again.
 * @retval BLITZDB_INVALID an argument is not valid, or this handle does not take the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Durability
 * it syncs nothing, and gives out nothing that a crash can lose.
 * @par Complexity
 * linear in what is given out, and in the number of files in the directory.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_changes_read(blitzdb *db, uint64_t *position,
                                                                  uint32_t wait_ms, blitzdb_changes_fn fn,
                                                                  void *user);

/**
 * @brief Applies the next bytes of a snapshot or of changes to a copy. Changes that it has are skipped.
 *
 * After a failure the rest of the bytes is dropped. Go on from blitzdb_changes_position(), or with a
 * snapshot if that is 0: a copy that cannot finish a change empties itself.
 *
 * @param[in] db handle of a copy, or of an agreed database that follows (consensus.h).
 * @param[in] bytes,size cut anywhere; what is incomplete is kept for the next call. NULL with 0 drops that:
 * say so when a connection has broken.
 * @retval BLITZDB_OK taken.
 * @retval BLITZDB_CONDITION_FAILED a gap, changes of another database or history, or a second snapshot.
 * @retval BLITZDB_CORRUPT the bytes are damaged.
 * @retval BLITZDB_VERSION they are of a newer format.
 * @retval BLITZDB_NO_MEMORY memory was refused.
 * @retval BLITZDB_LOG_FAILED an agreed database has emptied itself; with any other status it has not.
 * @retval BLITZDB_UNSUPPORTED the database is no copy.
 * @retval BLITZDB_BUSY another thread applies or takes over; nothing was taken or dropped. Or a frame has
 * to wait for the end of blitzdb_consensus_snapshot(): this call's bytes of it, and those behind, were not
 * taken.
 * @retval BLITZDB_INVALID an argument is not valid, or this handle does not take the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Threads
 * one at a time. Once the snapshot is complete, readers see each batch, transaction and section whole.
 * @par Durability
 * none: the changes are in memory only.
 * @par Complexity
 * linear in the bytes; every shard is locked for 64 records at a time, or for one larger change.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_changes_apply(blitzdb *db, const void *bytes,
                                                                   size_t size);

/**
 * @brief Tells up to which position in its source's log a copy has all changes.
 *
 * @param[in] db handle.
 * @return the position; 0 if it is no copy, or has no complete snapshot: what is read then means nothing.
 * @par Complexity
 * constant.
 * @since 0.1.1
 */
BLITZDB_API uint64_t blitzdb_changes_position(blitzdb *db);

/**
 * @brief Makes a copy a database of its own, which takes writes, and changes of its source no more.
 *
 * @param[in] db handle of a copy.
 * @retval BLITZDB_OK done; if it has a directory, all its data are on disk there.
 * @retval BLITZDB_CONDITION_FAILED it has no complete snapshot.
 * @retval BLITZDB_UNSUPPORTED the database is no copy.
 * @retval BLITZDB_BUSY another thread applies or takes over.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_NO_MEMORY, BLITZDB_CANCELED as blitzdb_snapshot(); it stays a
 * copy.
 * @retval BLITZDB_INVALID an argument is not valid, or this handle does not take the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * with a directory that of blitzdb_snapshot(), otherwise constant.
 * @since 0.1.2; in 0.1.1 it is called blitzdb_changes_take_over().
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_replica_promote(blitzdb *db);

/**
 * @brief The former name of blitzdb_replica_promote().
 * @copydetails blitzdb_replica_promote
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_changes_take_over(blitzdb *db);

#ifdef __cplusplus
}
#endif

#endif
