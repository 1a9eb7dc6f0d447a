/**
 * @file
 * @brief A database whose log is kept by several machines that agree on it, by Raft for example.
 *
 * Opened with ::BLITZDB_OPEN_CONSENSUS it has no files, is empty at position 0, and follows. While it leads,
 * writes are visible at once, and durable when you say that they are agreed on. See docs/changes.md.
 *
 * These go one at a time: leading, following, clearing, proposing, and blitzdb_changes_apply().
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
 * @brief Takes writes from its position on; all before that counts as agreed on.
 *
 * Half a frame is dropped, and a snapshot that is being given out is canceled.
 *
 * @param[in] db handle.
 * @retval BLITZDB_OK it leads, or did so before.
 * @retval BLITZDB_CONDITION_FAILED the snapshot that it takes is not complete.
 * @retval BLITZDB_UNSUPPORTED it was not opened with ::BLITZDB_OPEN_CONSENSUS.
 * @retval BLITZDB_BUSY another thread is in one of the calls that go one at a time.
 * @retval BLITZDB_INVALID an argument is not valid, or this handle does not take the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Threads
 * one at a time, beside readers and writers.
 * @par Complexity
 * constant, once it has the lock of every shard.
 * @since 0.1.2; in 0.1.1 it is called blitzdb_agreed_lead().
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_consensus_lead(blitzdb *db);

/**
 * @brief Refuses writes, and takes blitzdb_changes_apply() from blitzdb_log_position() on.
 *
 * Nothing else moves that position from here. Writes under way, and waits for an agreement, end with
 * ::BLITZDB_LOG_FAILED; later ones get ::BLITZDB_UNSUPPORTED as their answer. What was not proposed stays in
 * the data and is not given out any more. A snapshot that is being given out is canceled.
 *
 * @param[in] db handle.
 * @retval BLITZDB_OK it follows, or did so before.
 * @retval BLITZDB_UNSUPPORTED it was not opened with ::BLITZDB_OPEN_CONSENSUS.
 * @retval BLITZDB_BUSY another thread is in one of the calls that go one at a time.
 * @retval BLITZDB_INVALID an argument is not valid, or this handle does not take the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Threads
 * one at a time, beside readers and writers.
 * @par Complexity
 * constant, once it has the lock of every shard: it waits for transactions and sections that do not pause.
 * @since 0.1.2; in 0.1.1 it is called blitzdb_agreed_follow().
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_consensus_follow(blitzdb *db);

/**
 * @brief Empties one that follows; then it takes a snapshot, or changes from position 0 on.
 *
 * @param[in] db handle.
 * @retval BLITZDB_OK done.
 * @retval BLITZDB_CONDITION_FAILED it leads.
 * @retval BLITZDB_UNSUPPORTED it was not opened with ::BLITZDB_OPEN_CONSENSUS.
 * @retval BLITZDB_BUSY another thread is in one of the calls that go one at a time.
 * @retval BLITZDB_INVALID an argument is not valid, or this handle does not take the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Threads
 * one at a time, beside readers and writers.
 * @par Complexity
 * linear in the data.
 * @since 0.1.2; in 0.1.1 it is called blitzdb_agreed_clear().
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_consensus_clear(blitzdb *db);

/**
 * @brief Copies the next bytes for the others, of one frame at most. Never waits.
 *
 * A frame holds all that was logged since the one before, also by expiry and eviction.
 *
 * @param[in] db handle.
 * @param[out] buffer,size room for at least one byte.
 * @param[out] size_out bytes copied; 0 if there are none, or if it follows.
 * @param[out] position_out the position behind the frame if it ends with them, otherwise 0.
 * @retval BLITZDB_OK copied, if there were any.
 * @retval BLITZDB_NO_MEMORY nothing was copied or lost; try again.
 * @retval BLITZDB_UNSUPPORTED it was not opened with ::BLITZDB_OPEN_CONSENSUS.
 * @retval BLITZDB_BUSY another thread is in one of the calls that go one at a time.
 * @retval BLITZDB_INVALID an argument is not valid, or this handle does not take the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Threads
 * one at a time, beside readers and writers.
 * @par Complexity
 * linear in the bytes; for the first ones of a frame, in the frame.
 * @since 0.1.2; in 0.1.1 it is called blitzdb_agreed_propose().
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_consensus_propose(blitzdb *db, void *buffer, size_t size,
                                                                       size_t *size_out,
                                                                       uint64_t *position_out);

/**
 * @brief Says that all up to a position is agreed on: blitzdb_durable_position() moves, and waits end.
 *
 * @param[in] db handle.
 * @param[in] position from blitzdb_consensus_propose(); one that is durable already changes nothing.
 * One behind every frame that was given out is ::BLITZDB_INVALID.
 * @retval BLITZDB_OK noted.
 * @retval BLITZDB_UNSUPPORTED it was not opened with ::BLITZDB_OPEN_CONSENSUS.
 * @retval BLITZDB_INVALID an argument is not valid, or this handle does not take the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * constant.
 * @since 0.1.2; in 0.1.1 it is called blitzdb_agreed_commit().
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_consensus_commit(blitzdb *db, uint64_t position);

/**
 * @brief Gives out all data while it leads or follows, and waits for no agreement.
 *
 * Whoever applies these bytes, and then the frames from `*begin_out` up to at least `*end_out`, has the
 * database as of there. It is paced as other snapshots are.
 *
 * @param[in] db handle.
 * @param[in] fn,user takes the bytes.
 * @param[out] begin_out the start of a frame.
 * @param[out] end_out may lie within a frame, and in one that is yet to be proposed.
 * @retval BLITZDB_OK all of it was given out.
 * @retval BLITZDB_BUSY try again later: it gives or takes another snapshot, has applied only a part of a
 * change, or has not proposed since the last snapshot began.
 * @retval BLITZDB_CANCELED by `fn`, blitzdb_snapshot_cancel(), a change of role, or because it was emptied.
 * @retval BLITZDB_NO_MEMORY memory was refused.
 * @retval BLITZDB_UNSUPPORTED it was not opened with ::BLITZDB_OPEN_CONSENSUS.
 * @retval BLITZDB_INVALID an argument is not valid, or this handle does not take the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * linear in the data; memory as of blitzdb_snapshot_to().
 * @since 0.1.2; in 0.1.1 it is called blitzdb_agreed_snapshot().
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_consensus_snapshot(blitzdb *db, blitzdb_changes_fn fn,
                                                                        void *user, uint64_t *begin_out,
                                                                        uint64_t *end_out);

#ifdef __cplusplus
}
#endif

#endif
