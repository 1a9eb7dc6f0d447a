/**
 * @file
 * @brief Asynchronous replication: a primary produces a stream of bytes, and a replica applies it.
 *
 * The primary is a database with a write-ahead log. It produces a snapshot and then its durable changes. You
 * transport these bytes, in order, to a database that was opened with ::BLITZDB_OPEN_REPLICA. See
 * docs/library.md.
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
 * @brief Receives the next bytes of the stream. No lock is held, so it may block and may use any database.
 *
 * @param[in] user the pointer that was passed with the callback.
 * @param[in] bytes,size at least one byte; valid during the call only.
 * @return 0 to continue. Any other value ends the call with ::BLITZDB_CANCELED.
 */
typedef int (*blitzdb_changes_fn)(void *user, const void *bytes, size_t size);

/**
 * @brief Streams a consistent snapshot of the whole database, without blocking readers or writers.
 *
 * The snapshot shows the state at one instant during the call. It is throttled and canceled like any other
 * snapshot, and no other snapshot is written at the same time.
 *
 * @param[in] db a handle of the primary.
 * @param[in] fn,user the callback that receives the bytes.
 * @param[out] position_out receives the position at which blitzdb_changes_read() continues.
 * @retval BLITZDB_OK the whole snapshot was delivered.
 * @retval BLITZDB_UNSUPPORTED the database has no log files, or is a replica.
 * @retval BLITZDB_BUSY another snapshot is being written.
 * @retval BLITZDB_CANCELED `fn` or blitzdb_snapshot_cancel() canceled it.
 * @retval BLITZDB_LOG_FAILED repair the log with blitzdb_snapshot() first.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_NO_MEMORY, BLITZDB_CORRUPT the snapshot failed; the logger
 * receives the reason.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Durability
 * the log is synced before the last bytes are delivered.
 * @par Complexity
 * linear in the data and in the log that is written meanwhile. It needs as much memory as
 * blitzdb_snapshot_to().
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_changes_snapshot(blitzdb *db, blitzdb_changes_fn fn,
                                                                      void *user, uint64_t *position_out);

/**
 * @brief Streams all durable changes after a position, followed by the primary's current time.
 *
 * @param[in] db a handle of the primary.
 * @param[in,out] position a position from blitzdb_changes_snapshot(), from this call, or from
 * blitzdb_changes_position() of a replica. It advances past the changes that `fn` has accepted, even if the
 * call fails.
 * @param[in] wait_ms how long to wait at most if there is no change; the call may return earlier.
 * @param[in] fn,user the callback that receives the bytes.
 * @retval BLITZDB_OK success, even if there was no change.
 * @retval BLITZDB_NOT_FOUND the position is too old, or is after the durable position; start again with a
 * snapshot.
 * @retval BLITZDB_CORRUPT the log is damaged, or the position did not come from those calls; start again with
 * a snapshot.
 * @retval BLITZDB_UNSUPPORTED the database has no log files, or is a replica.
 * @retval BLITZDB_CANCELED `fn` canceled the call.
 * @retval BLITZDB_LOG_FAILED the log has failed, and all durable changes were delivered.
 * @retval BLITZDB_IO, BLITZDB_NO_MEMORY reading the log or an allocation failed; try again.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Durability
 * the call does not sync, and delivers nothing that a crash could lose.
 * @par Complexity
 * linear in the bytes delivered, and in the number of files in the directory.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_changes_read(blitzdb *db, uint64_t *position,
                                                                  uint32_t wait_ms, blitzdb_changes_fn fn,
                                                                  void *user);

/**
 * @brief Applies the next bytes of a snapshot or of changes to a replica, skipping changes that it already
 * has.
 *
 * After a failure the remaining bytes are discarded. Resume from blitzdb_changes_position(), or with a
 * snapshot if that position is 0. A replica that cannot finish a change empties itself.
 *
 * @param[in] db a handle of a replica, or of a consensus follower (consensus.h).
 * @param[in] bytes,size the bytes, which may be split anywhere. An incomplete part is kept for the next call.
 * Pass NULL and 0 to discard that part after a connection has broken. This also frees the buffer of up to
 * 64 MiB that is kept while large changes are frequent.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_CONDITION_FAILED the stream has a gap, belongs to another database or history, or contains
 * a second snapshot.
 * @retval BLITZDB_CORRUPT the bytes are damaged.
 * @retval BLITZDB_VERSION the bytes have a newer format.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_LOG_FAILED a consensus follower has emptied itself. No other status means that the follower
 * has lost its data.
 * @retval BLITZDB_UNSUPPORTED the database is not a replica.
 * @retval BLITZDB_BUSY there are two cases. If another thread is applying changes or promoting the replica,
 * no byte was consumed or discarded. If a frame must wait until blitzdb_consensus_snapshot() ends, the call
 * has consumed only the bytes before that frame.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Threads
 * one thread at a time. Once the snapshot is complete, readers see each batch, transaction and section
 * atomically.
 * @par Durability
 * none: the changes are in memory only.
 * @par Complexity
 * linear in the bytes. All shards are locked for 64 records at a time, or for one larger change.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_changes_apply(blitzdb *db, const void *bytes,
                                                                   size_t size);

/**
 * @brief Returns the position in the primary's log up to which a replica has applied all changes.
 *
 * @param[in] db the database handle.
 * @return the position. It is 0 if the database is not a replica, or has no complete snapshot yet; the data
 * of such a replica are meaningless.
 * @par Complexity
 * constant.
 * @since 0.1.1
 */
BLITZDB_API uint64_t blitzdb_changes_position(blitzdb *db);

/**
 * @brief Promotes a replica to an independent database, which accepts writes and no longer accepts replicated
 * changes.
 *
 * @param[in] db a handle of a replica.
 * @retval BLITZDB_OK success. If the database has a directory, all its data are now on disk.
 * @retval BLITZDB_CONDITION_FAILED the replica has no complete snapshot.
 * @retval BLITZDB_UNSUPPORTED the database is not a replica.
 * @retval BLITZDB_BUSY another thread is applying changes or promoting the replica.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_NO_MEMORY, BLITZDB_CANCELED as for blitzdb_snapshot(); the
 * database remains a replica.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * that of blitzdb_snapshot() if the database has a directory, otherwise constant.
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
