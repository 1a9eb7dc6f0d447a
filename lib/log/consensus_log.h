/**
 * @file
 * @brief The log in consensus mode, which has no files. Its WAL groups are proposed to the caller as frames,
 * and become durable when the caller commits them.
 *
 *     collecting --cut--> group --> proposal --> the caller's buffer
 *
 * The log always counts as written, so no writer waits for a write or does one. On a follower it counts as
 * failed, so no write is accepted. Positions are used again after a clear. The top bits of `position`
 * therefore count how often the log has stepped down, which tells a late writer that a commit is not about
 * its record.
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

/** Makes the log accept records. Everything before them counts as committed. Every shard is locked. */
void bzd_consensus_log_lead(struct bzd_log *log);
/** Makes the log refuse records, drops its WAL groups and ends all waits. Every shard is locked. */
void bzd_consensus_log_step_down(struct bzd_log *log);
/** Moves a log that has stepped down to a committed position. */
void bzd_consensus_log_move(struct bzd_log *log, uint64_t position);
/**
 * Ends the WAL group that is being collected, so that the next one is fresh (::BZD_LINK_FRESH). Every shard
 * is locked. Returns BUSY if the group that was ended before has not been taken yet.
 */
blitzdb_status bzd_consensus_log_refresh(struct bzd_log *log);

/**
 * Moves the next WAL group, if there is one, into `proposal`. The caller must have read all of the proposal's
 * previous frame. Returns NO_MEMORY if an allocation fails.
 */
blitzdb_status bzd_consensus_log_take(struct bzd_log *log, struct bzd_proposal *proposal);
/**
 * Copies the next bytes of the frame, and returns their number. After its last bytes the proposal is empty.
 */
size_t bzd_proposal_read(struct bzd_proposal *proposal, uint8_t *to, size_t size);

/** Commits the log up to a position. Returns INVALID if the position is after all that was proposed. */
blitzdb_status bzd_consensus_log_commit(struct bzd_log *log, uint64_t position);
/**
 * Waits until a position that an append has returned is committed. Returns LOG_FAILED if the log has stepped
 * down.
 */
blitzdb_status bzd_consensus_log_await(struct bzd_log *log, uint64_t position);

#endif
