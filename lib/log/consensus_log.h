/**
 * @file
 * @brief The log in consensus mode, which has no files. Its WAL groups are proposed to the caller as frames,
 * and become durable when the caller commits them.
 *
 *     collecting --cut--> group --> proposal --> the caller's buffer
 *
 * The log always reports its records as written, so no thread writes a file or waits for such a write. On a
 * follower the log is in the failed state, so it accepts no records. After a leader has stepped down and its
 * data has been cleared, log positions are reused. The top bits of `position` therefore count how often the
 * log has stepped down, so that a writer that is still waiting does not mistake the commit of another record
 * for its own.
 */
#ifndef BZD_CONSENSUS_LOG_H
#define BZD_CONSENSUS_LOG_H

#include "log/frame.h"
#include "log/log.h"

/** The frame that the caller is reading. Only one thread at a time uses it. */
struct bzd_proposal {
    struct bzd_buffer wal_group; /**< empty if there is no frame */
    size_t given;                /**< the bytes of the frame that were read so far */
    uint64_t end;
    uint8_t header[BZD_FRAME_HEADER_SIZE];
};

/**
 * Makes the log accept records when this database becomes the leader. All earlier records are treated as
 * committed. The caller has locked every shard.
 */
void bzd_consensus_log_lead(struct bzd_log *log);
/**
 * Makes the log refuse records, drops its WAL groups and wakes all waiting threads. The caller has locked
 * every shard.
 */
void bzd_consensus_log_step_down(struct bzd_log *log);
/** Sets the position of a log that has stepped down. The new position is treated as committed. */
void bzd_consensus_log_move(struct bzd_log *log, uint64_t position);
/**
 * Ends the WAL group that is being collected, and marks the next group as independent of earlier PART records
 * (::BZD_LINK_FRESH). The caller has locked every shard. Returns BUSY if bzd_consensus_log_take() has not
 * taken the previous group yet.
 */
blitzdb_status bzd_consensus_log_refresh(struct bzd_log *log);

/**
 * Moves the next WAL group, if there is one, into `proposal`. The caller must have read all of the proposal's
 * previous frame. It moves nothing while a large record is being appended. If there is no group, it frees
 * large buffers. Returns NO_MEMORY if an allocation fails.
 */
blitzdb_status bzd_consensus_log_take(struct bzd_log *log, struct bzd_proposal *proposal);
/**
 * Copies the next bytes of the frame, and returns their number. After its last bytes the proposal is empty.
 */
size_t bzd_consensus_log_read(struct bzd_log *log, struct bzd_proposal *proposal, uint8_t *to, size_t size);

/**
 * Empties the buffer of a frame that was proposed or applied. A large buffer keeps its memory while large
 * frames are frequent, because allocating new pages costs much more than copying a frame.
 */
void bzd_frame_buffer_clear(struct bzd_log *log, struct bzd_buffer *buffer);
/** Empties a frame buffer when no frames are pending, and frees it if its capacity exceeds `keep`. */
void bzd_frame_buffer_trim(struct bzd_log *log, struct bzd_buffer *buffer, size_t keep);

/**
 * Commits the log up to a position. Returns INVALID if the position is beyond the end of the last proposal.
 */
blitzdb_status bzd_consensus_log_commit(struct bzd_log *log, uint64_t position);
/**
 * Waits until the log is committed up to `position`, which was returned by an append. Returns LOG_FAILED if
 * the log has stepped down.
 */
blitzdb_status bzd_consensus_log_await(struct bzd_log *log, uint64_t position);

#endif
