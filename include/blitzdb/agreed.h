/**
 * @file
 * @brief A database whose log is kept by several machines that agree on it, by Raft for example.
 *
 * Opened with ::BLITZDB_OPEN_AGREED it has no files, is empty at position 0, and follows. While it leads,
 * writes are visible at once, and durable when you say that they are agreed on. See @ref changes.
 */
#ifndef BLITZDB_AGREED_H
#define BLITZDB_AGREED_H

#include <blitzdb/changes.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Takes writes from its position on. Drops half a frame. CONDITION_FAILED: a snapshot is not complete. */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_agreed_lead(blitzdb *db);

/** Refuses writes, also those under way, and takes blitzdb_changes_apply() from blitzdb_log_position() on,
 * which stands still from here. What was not proposed stays in the data and is not given out any more. */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_agreed_follow(blitzdb *db);

/** Makes one that follows as it was when it was opened; then it takes a snapshot, or changes from 0 on. */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_agreed_clear(blitzdb *db);

/** Copies the next bytes for the others, of one frame at most; `*size_out` is 0 if there are none.
 * `*position_out` is the position behind the frame if it ends with them, otherwise 0. Never waits. */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_agreed_propose(blitzdb *db, void *buffer, size_t size,
                                                                    size_t *size_out, uint64_t *position_out);

/** Says that all up to a proposed position is agreed on: blitzdb_durable_position() moves, waits end. */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_agreed_commit(blitzdb *db, uint64_t position);

/** Gives out all data while it leads or follows, and waits for no agreement. Whoever applies these bytes, and
 * then the frames from `*begin_out` (a frame's start) up to at least `*end_out`, has the database as of there.
 * BUSY: not now; CANCELED: by `fn`, blitzdb_snapshot_cancel() or blitzdb_agreed_clear(). */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_agreed_snapshot(blitzdb *db, blitzdb_changes_fn fn,
                                                                     void *user, uint64_t *begin_out,
                                                                     uint64_t *end_out);

#ifdef __cplusplus
}
#endif

#endif
