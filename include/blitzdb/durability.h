/**
 * @file
 * @brief When a write is safe: the modes, waiting for the disk, and the work that falls due with time.
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic.
 */
#ifndef BLITZDB_DURABILITY_H
#define BLITZDB_DURABILITY_H

#include <stdint.h>

#include <blitzdb/types.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * When a write is safe. See docs/durability.md for what each survives. A database without a log has nothing
 * to wait for: every write counts as done at once.
 */
enum blitzdb_durability {
    BLITZDB_DURABILITY_DEFAULT =
        0, /**< of a write: its handle's, then the database's; of a database: interval */
    BLITZDB_DURABILITY_NONE = 1,     /**< logged, never synced on its own; the next sync covers it */
    BLITZDB_DURABILITY_INTERVAL = 2, /**< the writer does not wait; synced within `sync_interval_ms` by the
                                          thread of ::BLITZDB_BACKGROUND_THREAD or your blitzdb_pump(), by
                                          nobody without them */
    BLITZDB_DURABILITY_ALWAYS = 3,   /**< on disk before the call returns; concurrent writers share a sync */
};

/**
 * @brief Waits until everything acknowledged before the call is on disk.
 *
 * @param[in] db handle.
 * @retval BLITZDB_OK it is; at once for a database without a log.
 * @retval BLITZDB_NO_SPACE, BLITZDB_NO_MEMORY it may not be; writing works again when there is room.
 * @retval BLITZDB_IO, BLITZDB_LOG_FAILED it may not be; writes are refused from now on until a snapshot has
 * put all data into new files (automatic, or blitzdb_snapshot()), or a reopen.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Threads
 * concurrent callers share one sync.
 * @par Durability
 * what was acknowledged before the call survives a power failure, if the answer is ::BLITZDB_OK.
 * @par Complexity
 * one sync of the disk at most, some milliseconds as a rule.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_sync(blitzdb *db);

/**
 * @brief Hands everything acknowledged before the call to the operating system, without a sync.
 *
 * After this the writes survive the death of the process, not a power failure.
 *
 * @param[in] db handle.
 * @retval BLITZDB_OK handed over; at once for a database without a log.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_NO_MEMORY, BLITZDB_LOG_FAILED it was not.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Durability
 * what was acknowledged before the call survives the death of the process, not a power failure.
 * @par Complexity
 * linear in the bytes that have not been written yet.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_write_out(blitzdb *db);

/**
 * @brief Tells the end of the log: the position after the newest write.
 *
 * A write is durable once blitzdb_durable_position() has reached the position read after it.
 *
 * @param[in] db handle.
 * @return bytes since the database was created; 0 without a log or in a forked child.
 * @par Complexity
 * constant.
 * @since 0.1.0
 */
BLITZDB_API uint64_t blitzdb_log_position(blitzdb *db);

/**
 * @brief Tells how far the log is on disk; see blitzdb_log_position().
 *
 * @param[in] db handle.
 * @return bytes since the database was created; 0 without a log or in a forked child.
 * @par Complexity
 * constant.
 * @since 0.1.0
 */
BLITZDB_API uint64_t blitzdb_durable_position(blitzdb *db);

/**
 * @brief Does what fell due with time: interval sync, a bounded piece of reclaiming expired entries,
 *        automatic snapshot, memory for a large database that grows. Not needed with
 *        ::BLITZDB_BACKGROUND_THREAD.
 *
 * In every durability mode, it also syncs a log file that has less room left than it has unsynced bytes.
 * Writers wait for the sync that ends a file, and that wait is then short.
 *
 * An automatic snapshot is written whole in the call that finds it due. While other threads of the program
 * are busy it pauses between its pieces, and so takes up to ten times as long as it works, or as
 * blitzdb_set_snapshot_share() says; what else falls due is done meanwhile. Who cannot spare a thread for
 * that turns automatic snapshots off and calls blitzdb_snapshot() where it fits.
 *
 * @param[in] db handle.
 * @param[out] next_ms_out after how many milliseconds to call again, 0: at once; may be NULL.
 * @retval BLITZDB_OK done.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log could not be synced.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Threads
 * safe from any thread; a snapshot that is due is written by one of them.
 * @par Durability
 * in mode interval a write is on disk after the first call that comes `sync_interval_ms` behind it.
 * @par Complexity
 * bounded, a sync aside; with a snapshot as blitzdb_snapshot(), and the pauses.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_pump(blitzdb *db, uint32_t *next_ms_out);

#ifdef __cplusplus
}
#endif

#endif
