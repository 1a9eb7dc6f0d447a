/**
 * @file
 * @brief A database as the state machine of a consensus protocol such as Raft.
 *
 * A database that is opened with ::BLITZDB_OPEN_CONSENSUS has no files. It starts as an empty follower at log
 * position 0. Its log is replicated in *frames*, each of which holds the changes that the leader has logged
 * since the previous frame. On the leader a write is visible at once, and becomes durable when you report
 * that it is committed. See docs/library.md.
 *
 * With ::BLITZDB_OPEN_DETACHED and a path, the follower starts with the data of that directory, at log
 * position 1. The other nodes must get these data from a blitzdb_consensus_snapshot() of this follower. After
 * that call, blitzdb_format_used() returns the format that the snapshot needs.
 *
 * The *exclusive calls* must not overlap each other. They are blitzdb_consensus_lead(),
 * blitzdb_consensus_follow(), blitzdb_consensus_clear(), blitzdb_consensus_propose() and
 * blitzdb_changes_apply().
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic.
 */
#ifndef BLITZDB_CONSENSUS_H
#define BLITZDB_CONSENSUS_H

#include <blitzdb/changes.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * @brief Makes the database the leader. It accepts writes, and everything before its position counts as
 * committed.
 *
 * A partly received frame is discarded, and a running blitzdb_consensus_snapshot() is canceled.
 *
 * @param[in] db the database handle.
 * @retval BLITZDB_OK the database is now the leader, or already was.
 * @retval BLITZDB_CONDITION_FAILED the database has received only a part of a snapshot.
 * @retval BLITZDB_UNSUPPORTED the database was not opened with ::BLITZDB_OPEN_CONSENSUS.
 * @retval BLITZDB_BUSY another thread is in an exclusive call.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Threads
 * one exclusive call at a time. Readers and writers may run concurrently.
 * @par Complexity
 * constant, after it has locked every shard.
 * @since 0.1.2; in 0.1.1 it is called blitzdb_agreed_lead().
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_consensus_lead(blitzdb *db);

/**
 * @brief Makes the database a follower, which refuses writes and accepts blitzdb_changes_apply().
 *
 * The next frame must begin at blitzdb_log_position(), and only applied frames advance that position. Writes
 * in progress, and calls that wait for a commit, fail with ::BLITZDB_LOG_FAILED. Later writes return
 * ::BLITZDB_UNSUPPORTED. Changes that were not yet proposed remain in the data, but are never proposed. A
 * running blitzdb_consensus_snapshot() is canceled.
 *
 * @param[in] db the database handle.
 * @retval BLITZDB_OK the database is now a follower, or already was.
 * @retval BLITZDB_UNSUPPORTED the database was not opened with ::BLITZDB_OPEN_CONSENSUS.
 * @retval BLITZDB_BUSY another thread is in an exclusive call.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Threads
 * one exclusive call at a time. Readers and writers may run concurrently.
 * @par Complexity
 * constant, after it has locked every shard. It waits for transactions and sections that are not paused.
 * @since 0.1.2; in 0.1.1 it is called blitzdb_agreed_follow().
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_consensus_follow(blitzdb *db);

/**
 * @brief Empties a follower, which then accepts a snapshot, or changes from position 0 on.
 *
 * @param[in] db the database handle.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_CONDITION_FAILED the database is the leader.
 * @retval BLITZDB_UNSUPPORTED the database was not opened with ::BLITZDB_OPEN_CONSENSUS.
 * @retval BLITZDB_BUSY another thread is in an exclusive call.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Threads
 * one exclusive call at a time. Readers and writers may run concurrently.
 * @par Complexity
 * linear in the data.
 * @since 0.1.2; in 0.1.1 it is called blitzdb_agreed_clear().
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_consensus_clear(blitzdb *db);

/**
 * @brief Copies the next bytes to replicate, at most to the end of one frame. It never waits.
 *
 * A frame contains everything that was logged since the previous frame, including expiries and evictions.
 * While another thread is logging a large change, the call may copy nothing. Call it again after that write.
 * While large frames are frequent, the database keeps two buffers. Each has at most 64 MiB, and about
 * 1/128 of the memory limit at most. A call that finds no changes frees them.
 *
 * @param[in] db the database handle.
 * @param[out] buffer,size a buffer of at least one byte.
 * @param[out] size_out receives the number of bytes copied; 0 if there are none, or if the database is a
 * follower.
 * @param[out] position_out receives the position after the frame if these bytes complete it, otherwise 0.
 * @retval BLITZDB_OK success, even if there were no bytes.
 * @retval BLITZDB_NO_MEMORY nothing was copied or lost; try again.
 * @retval BLITZDB_UNSUPPORTED the database was not opened with ::BLITZDB_OPEN_CONSENSUS.
 * @retval BLITZDB_BUSY another thread is in an exclusive call.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Threads
 * one exclusive call at a time. Readers and writers may run concurrently.
 * @par Complexity
 * linear in the bytes copied. The first call for a frame is linear in the size of the frame.
 * @since 0.1.2; in 0.1.1 it is called blitzdb_agreed_propose().
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_consensus_propose(blitzdb *db, void *buffer, size_t size,
                                                                       size_t *size_out,
                                                                       uint64_t *position_out);

/**
 * @brief Reports that the log is committed up to a position, which advances blitzdb_durable_position() and
 * wakes waiting writers.
 *
 * @param[in] db the database handle.
 * @param[in] position a position from blitzdb_consensus_propose(). A position that is already durable changes
 * nothing. A position after the last proposed frame is ::BLITZDB_INVALID.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_UNSUPPORTED the database was not opened with ::BLITZDB_OPEN_CONSENSUS.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * constant.
 * @since 0.1.2; in 0.1.1 it is called blitzdb_agreed_commit().
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_consensus_commit(blitzdb *db, uint64_t position);

/**
 * @brief Returns a log position after the last change that may have affected a key on the leader.
 *
 * Call it after you have read the key. Once the position is committed, the read has seen only committed data,
 * even if changes of other keys are still uncommitted. The position may be later than necessary, for three
 * reasons. A flush, a swap of keyspaces, a change of an attachment or a change of thousands of keys counts as
 * a change of every key. Keys of the same name in different keyspaces share one position. The hashes of two
 * keys may also collide.
 *
 * @param[in] db,key,key_size the handle and the key, which need not exist.
 * @return a position up to blitzdb_log_position(). It is 0 if nothing has affected the key since
 * blitzdb_consensus_lead(). It equals blitzdb_log_position() if the database is not a leader, or if an
 * argument is invalid.
 * @par Complexity
 * constant. It takes no lock.
 * @since 0.1.2
 */
BLITZDB_API uint64_t blitzdb_consensus_key_position(blitzdb *db, const void *key, size_t key_size);

/**
 * @brief Streams a snapshot of a leader or a follower, without waiting for a commit.
 *
 * A database that applies these bytes, and then the frames from `*begin_out` up to at least `*end_out`, has
 * the state at the end of those frames. The snapshot is throttled like any other snapshot.
 *
 * @param[in] db the database handle.
 * @param[in] fn,user the callback that receives the bytes.
 * @param[out] begin_out receives the position at which the first of those frames starts.
 * @param[out] end_out receives the position to reach. It may be inside a frame, even one that has not been
 * proposed yet.
 * @retval BLITZDB_OK the whole snapshot was delivered.
 * @retval BLITZDB_BUSY try again later. The database is sending or receiving another snapshot, is in the
 * middle of a large change, or has proposed nothing since the last snapshot began.
 * @retval BLITZDB_CANCELED `fn`, blitzdb_snapshot_cancel() or a change of role canceled it, or the database
 * was emptied.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_UNSUPPORTED the database was not opened with ::BLITZDB_OPEN_CONSENSUS.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * linear in the data. It needs as much memory as blitzdb_snapshot_to().
 * @since 0.1.2; in 0.1.1 it is called blitzdb_agreed_snapshot().
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_consensus_snapshot(blitzdb *db, blitzdb_changes_fn fn,
                                                                        void *user, uint64_t *begin_out,
                                                                        uint64_t *end_out);

#ifdef __cplusplus
}
#endif

#endif
